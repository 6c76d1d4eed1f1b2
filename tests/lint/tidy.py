"""Makes the checks that run clang-tidy: the linter with clang's thread annotations, and the static analyzer.

Results are remembered for each source, and the sources that have none are checked together.
"""

import dataclasses
import functools
import hashlib
import re
import shutil
from pathlib import Path

from changes import Changes
from inputs import Inputs
from merging import group, merge
from repository import LintError
from results import Results
from runner import Failed, Runner
from schedule import Check
from tools import configure, output_of, system_tool, version_of
from units import Unit, header_units, read_units, source_units

RULES = (".clang-tidy", "tests/lint/merging.py", "tests/lint/tidy.py")
ANALYZER = "clang-analyzer-"
# The steps that the analyzer spends on one function, at most. It prefers statements that it has not reached yet. Its
# default of 225,000 takes six times as long.
ANALYZER_FLAGS = ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=25000")
HUGE_PAGES = "GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864"  # as for the compilers


@dataclasses.dataclass(frozen=True)
class Toolchain:
    """clang-tidy reads only the precompiled headers of its own version, so each version has a preset."""

    preset: str
    suffix: str  # of the programs' names


DEFAULT = Toolchain("check", "")


def fastest() -> Toolchain:
    """Version 22 does not search system headers for findings. Older versions spend most of their time there."""
    return Toolchain("lint", "-22") if shutil.which("clang-tidy-22") and shutil.which("clang++-22") else DEFAULT


@dataclasses.dataclass(frozen=True)
class Kind:
    name: str
    checks: str  # added to those of .clang-tidy
    flags: tuple[str, ...]
    # The beginning of the name of the file that includes the sources.
    wrapper: str
    sources_max: int


# As errors, violations of thread annotations pass the header filter, so they also count in old headers.
LINTER = Kind("clang-tidy", f"-{ANALYZER}*", ("-Wthread-safety", "-Werror=thread-safety"), "batch", 150)


def analyzer(tool: str, top: Path) -> Kind:
    """The analyzer follows paths only in the main file, or in the sources that a file named UnifiedSource… includes.

    It is slow, so its units are small enough to fit into the time before a deadline.
    """
    enabled = output_of(top, tool, f"--config-file={top}/.clang-tidy", "--list-checks").split()
    return Kind("analyzer", ",".join(["-*", *(name for name in enabled if name.startswith(ANALYZER))]), ANALYZER_FLAGS, "UnifiedSource", 8)


class Tidy:
    def __init__(self, changes: Changes, results: Results, toolchain: Toolchain = DEFAULT) -> None:
        self.changes, self.results, self.top, self.preset = changes, results, changes.top, toolchain.preset
        self.tool = system_tool(f"clang-tidy{toolchain.suffix}")
        system_tool(f"clang++{toolchain.suffix}")
        self.build = configure(self.top, self.preset)
        self.inputs = Inputs(self.top, self.build)
        known = set(changes.repository.files())
        self.units = read_units(self.top, self.build, known)
        self.new_headers = {self.top / name for name in changes.new() if name.endswith(".h")}
        recent = {*changes.new(), *changes.changed()}
        self.headers = {name for name in recent if name.endswith(".h")}
        # The annotations and inline functions of a header mostly concern the source of the same name.
        self.sources = {name for name in recent if name.endswith(".cc")} | ({name.removesuffix(".h") + ".cc" for name in self.headers} & known)
        self.other_sources = {name for name in known if name.endswith(".cc")} - self.sources
        if left_out := self.sources.difference(*(unit.files for unit in self.units)):
            raise LintError(f"The preset {self.preset} does not compile {', '.join(sorted(left_out))}, so the flags are unknown.")

    def of_recent_files(self) -> list[Check]:
        included = {str(file.relative_to(self.top)) for file in self.files_of(*self.sources)}
        return self.checks(LINTER, source_units(self.units, self.sources) + header_units(self.units, self.headers - included))

    def of_other_files(self) -> list[Check]:
        return self.checks(LINTER, source_units(self.units, self.other_sources))

    def of_analyzer(self) -> list[Check]:
        alone = {unit.files[0] for unit in self.units if not unit.included}
        return self.checks(analyzer(self.tool, self.top), source_units(self.units, self.sources | alone))

    def files_of(self, *names: str) -> set[Path]:
        return self.inputs.closure(self.top / name for name in names)

    def header_filter(self, *names: str) -> str:
        shown = sorted(str(file.relative_to(self.top)) for file in self.files_of(*names) & self.new_headers)
        return "|".join([r"\.cc$", *(f"(^|/){re.escape(name)}$" for name in shown)])

    def key(self, kind: Kind, unit: Unit, name: str) -> str:
        settings = [version_of(self.tool), kind.name, *unit.flags, self.header_filter(name), name]
        return self.inputs.key(settings, self.files_of(name, *RULES))

    def checks(self, kind: Kind, units: list[Unit]) -> list[Check]:
        """Returns the checks of the files that have not passed with these inputs."""
        pending: dict[Unit, list[str]] = {}
        for unit in units:
            keys = {name: key for name in unit.files if not self.results.has_passed(key := self.key(kind, unit, name))}
            newest_first = sorted(keys, key=lambda name: self.changes.age([name]))
            for begin in range(0, len(keys), kind.sources_max):
                names = tuple(name for name in keys if name in newest_first[begin : begin + kind.sources_max])
                pending[dataclasses.replace(unit, files=names)] = [keys[name] for name in names]
        found = []
        for members in group(self.top, list(pending), kind.sources_max) if kind is LINTER else [[unit] for unit in pending]:
            names = tuple(name for unit in members for name in unit.files)
            run = functools.partial(self.run_merged, kind, {unit: pending[unit] for unit in members})
            found.append(Check(kind.name, names[0] + (f" and {len(names) - 1} more" if names[1:] else ""), self.changes.age(names), run))
        return found

    def run_merged(self, kind: Kind, keys_of: dict[Unit, list[str]], runner: Runner) -> list[str]:
        """Merging can itself cause an error, so the separate units decide after a failure."""
        runner.build(self.preset, "precompiled")
        if len(keys_of) > 1:
            merged = merge(list(keys_of))
            try:
                runner.run(*self.command(kind, merged))
            except Failed as failure:
                cause = next((line for line in str(failure).splitlines() if "error: " in line), "no error message")
                print(f"{kind.name}: checking {len(keys_of)} units separately, because they failed as one ({cause})", flush=True)
            else:
                is_current = self.inputs.are_current(self.files_of(*merged.files, *RULES))
                return [key for keys in keys_of.values() for key in keys] if is_current else []
        return [key for unit, keys in keys_of.items() for key in self.run(kind, unit, keys, runner)]

    def run(self, kind: Kind, unit: Unit, keys: list[str], runner: Runner) -> list[str]:
        try:
            runner.run(*self.command(kind, unit))
        except Failed as failure:
            # A source may depend on the includes of an earlier source in its batch, so the batch decides up to there.
            batch = next((batch for batch in self.units if set(unit.files) < set(batch.files)), None)
            if "[clang-diagnostic-error]" not in str(failure) or not batch:
                raise
            runner.run(*self.command(kind, dataclasses.replace(batch, files=batch.files[: batch.files.index(unit.files[-1]) + 1])))
        return keys if self.inputs.are_current(self.files_of(*unit.files, *RULES)) else []

    def command(self, kind: Kind, unit: Unit) -> list[str]:
        main_file = self.top / unit.files[0]
        if unit.included:
            content = "".join(f'#include "{name}"\n' for name in unit.files)
            main_file = self.build / "tidy" / f"{kind.wrapper}-{hashlib.sha256(content.encode()).hexdigest()[:16]}.cc"
            main_file.parent.mkdir(exist_ok=True)
            main_file.write_text(content)
        return ["env", HUGE_PAGES, self.tool, "--quiet", f"--config-file={self.top}/.clang-tidy", f"--checks={kind.checks}",
                f"--header-filter={self.header_filter(*unit.files)}", str(main_file), "--", *unit.flags, *kind.flags]
