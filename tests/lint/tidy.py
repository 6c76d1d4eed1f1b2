"""Runs clang-tidy, with clang's thread annotations, on changed sources and headers.

A unit without findings is remembered in the user's cache directory. The key has the contents of all files that the unit
reads, its flags, the checks and the version of clang-tidy, but not the path of the checkout.
"""

import concurrent.futures
import functools
import hashlib
import os
import re
import shlex
import subprocess
from pathlib import Path

from changes import Changes
from tools import JOBS, build, output_of, system_tool
from units import Unit, header_units, read_units, source_units

PRESET = "check"
# As errors, violations of thread annotations pass the header filter, so they also count in old headers.
THREAD_SAFETY = ("-Wthread-safety", "-Werror=thread-safety")


class Tidy:
    def __init__(self, tool: str, top: Path, units: list[Unit], new_headers: set[str]) -> None:
        self.tool, self.top, self.units, self.new_headers = tool, top, units, new_headers
        self.build = top / "build" / PRESET
        self.cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "millrace/clang-tidy"
        # The other lines of the version describe the machine.
        self.version = [line for line in output_of(top, tool, "--version").splitlines() if "version" in line]
        self.inputs_of: dict[Unit, list[str]] = {}

    def main_file(self, unit: Unit) -> str:
        if not unit.included:
            return str(self.top / unit.files[0])
        content = "".join(f'#include "{name}"\n' for name in unit.files)
        file = self.build / "tidy" / f"{hashlib.sha256(content.encode()).hexdigest()[:16]}.cc"
        file.parent.mkdir(exist_ok=True)
        file.write_text(content)
        return str(file)

    def inputs(self, unit: Unit) -> list[str]:
        """Returns the files that a unit reads, those of the checkout as paths from its top. A preprocessor error gives none."""
        if unit not in self.inputs_of:
            flags = shlex.split(re.sub(r"-Xclang -include-pch -Xclang ('[^']*'|\S+)", "", shlex.join(unit.flags)))
            done = subprocess.run([unit.compiler, *flags, "-M", self.main_file(unit)], cwd=self.build, capture_output=True, text=True, check=False)
            listed = shlex.split(done.stdout.replace("\\\n", " "))[1:] if done.returncode == 0 else []
            self.inputs_of[unit] = [str((self.build / name).resolve()).removeprefix(f"{self.top}/") for name in listed]
        return self.inputs_of[unit]

    def findings(self, unit: Unit) -> str:
        """Returns what clang-tidy objects to, or an empty string."""
        inputs = self.inputs(unit)
        shown = "|".join([r"\.cc$", *(f"(^|/){re.escape(name)}$" for name in sorted(self.new_headers.intersection(inputs)))])
        arguments = ["--quiet", f"--config-file={self.top}/.clang-tidy", f"--header-filter={shown}", self.main_file(unit), "--", *unit.flags, *THREAD_SAFETY]
        state = [*self.version, *arguments, *(f"{name} {digest(self.top / name)}" for name in [".clang-tidy", *inputs])]
        clean = self.cache / hashlib.sha256("\n".join(state).replace(str(self.top), "").encode()).hexdigest()
        if inputs and clean.exists():
            print(f"clang-tidy: {describe(unit)}: clean in the cache", flush=True)
            return ""
        done = subprocess.run([self.tool, *arguments], cwd=self.build, capture_output=True, text=True, errors="replace", check=False)
        print(f"clang-tidy: {describe(unit)}: {'clean' if done.returncode == 0 else 'not clean'}", flush=True)
        if done.returncode != 0:
            return f"{done.stdout}{done.stderr}clang-tidy ended with status {done.returncode}."
        if inputs:
            remember(clean)
        return ""

    def passes(self, unit: Unit) -> bool:
        found = self.findings(unit)
        if "[clang-diagnostic-error]" in found:
            # A source may depend on the includes of an earlier source in its batch, so the whole batch decides.
            found = next((self.findings(batch) for batch in self.units if set(unit.files) < set(batch.files)), found)
        if found:
            print(found, flush=True)
        return not found


@functools.cache
def digest(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def remember(marker: Path) -> None:
    try:
        marker.parent.mkdir(parents=True, exist_ok=True)
        marker.touch()
    except OSError as error:
        print(f"clang-tidy: The result is not cached: {error}")


def describe(unit: Unit) -> str:
    return unit.files[0] + (f" and {len(unit.files) - 1} more" if len(unit.files) > 1 else "")


def check(changes: Changes, everything: bool = False) -> bool:
    tool, top = system_tool("clang-tidy"), changes.top
    system_tool("clang++")
    known = set(changes.repository.files())
    chosen = known if everything else set(changes.changed())
    new_headers = {name for name in changes.new() if name.endswith(".h")}
    headers = new_headers if everything else {name for name in chosen if name.endswith(".h")}
    # The annotations in a header mostly concern the source of the same name.
    sources = {name for name in chosen if name.endswith(".cc")} | ({name.removesuffix(".h") + ".cc" for name in headers} & known)
    if not sources and not headers:
        print("clang-tidy: No C++ file has changed.")
        return True
    build(top, PRESET, ["generated"])
    units = read_units(top, top / "build" / PRESET, known)
    work = source_units(units, sources)
    if left_out := sources.difference(*(unit.files for unit in work)):
        print(f"SKIPPED: the preset {PRESET} does not compile {', '.join(sorted(left_out))}")
    tidy = Tidy(tool, top, units, new_headers)
    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        work += header_units(units, headers.difference(*pool.map(tidy.inputs, work)))
        results = list(pool.map(tidy.passes, sorted(work, key=lambda unit: -len(unit.files))))
    return all(results)
