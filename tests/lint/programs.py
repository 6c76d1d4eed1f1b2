"""Makes the checks that build a program and run it: unit tests with sanitizers, fuzzers and the long simulation.

millrace_check() in cmake/MillraceChecks.cmake declares the programs.
"""

import dataclasses
import functools
import os
import re
import shlex
import sys
from collections.abc import Callable
from pathlib import Path

from changes import Changes
from inputs import Inputs
from results import Results
from runner import LOWEST_PRIORITY, Runner
from schedule import Check
from tools import configure, output_of, system_tool, version_of

# These files decide how a program is run, and what counts as passing.
RULES = ("tests/lint/programs.py", "tests/report.py", "tests/expected-skips.txt", "tests/fuzz/fuzz", "cmake/MillraceLibrary.cmake", "cmake/tsan.supp")
SOURCE_DIR = re.compile(rb'source_dir\(\)(?:\)? *[+/] *"/?([^"]+)")?')
# Unit tests that use the real clock must not starve. The kubectl of the Kubernetes tests has this priority, too.
UNIT_TEST_NICENESS = 10


@dataclasses.dataclass(frozen=True)
class Program:
    name: str
    target: str
    # The folder that declares it, and the files that it reads. All are paths from the top.
    folder: str
    data: list[str]


@dataclasses.dataclass(frozen=True)
class Kind:
    preset: str
    group: str  # of millrace_check()
    command: Callable[[Program], list[str]]
    niceness: int = LOWEST_PRIORITY


def sanitizer(preset: str) -> Kind:
    report = [sys.executable, "-B", "tests/report.py", f"build/{preset}", "-R"]
    # A test stops at its first failure, which the deadline could otherwise hide.
    return Kind(preset, "unit", lambda program: ["env", "CI=true", "GTEST_FAIL_FAST=1", *report, f"^{program.name}$"], UNIT_TEST_NICENESS)


KINDS = {
    "address": sanitizer("asan"),
    "thread": sanitizer("tsan"),
    "fuzz": Kind("fuzz", "fuzz", lambda program: ["tests/fuzz/fuzz", "run", program.name]),
    # The quick and slow tests run the seeds before this one.
    "simulation": Kind("release", "simulation", lambda program: [f"build/release/tests/{program.target}", "--seed", "16", "--seconds",
                                                                 os.environ.get("MILLRACE_SIM_SECONDS", "600")]),
}


def declared(build: Path, group: str) -> list[Program]:
    rows = [line.split("\t") for line in (build / "checks.tsv").read_text().splitlines()]
    return [Program(name, target, folder, data) for of_group, name, target, folder, *data in rows if of_group == group]


def read_at_run_time(sources: list[bytes]) -> list[str]:
    """Returns the paths that tests append to source_dir(). If one is not a literal, the result has the whole checkout."""
    return [os.fsdecode(path) for source in sources for path in SOURCE_DIR.findall(source)]


class Programs:
    def __init__(self, changes: Changes, results: Results, kind: str) -> None:
        self.changes, self.results, self.name, self.kind = changes, results, kind, KINDS[kind]
        self.top, self.ninja = changes.top, system_tool("ninja")
        self.build = configure(self.top, self.kind.preset)
        self.inputs = Inputs(self.top, self.build)
        self.compiler = version_of(re.findall(r"^CMAKE_CXX_COMPILER:\w+=(.*)", (self.build / "CMakeCache.txt").read_text(), re.MULTILINE)[0])
        self.known = {self.top / name: name for name in changes.repository.files()}

    def files_of(self, program: Program) -> set[Path]:
        """Returns the sources, headers and libraries of a program, and its data. Objects follow from these."""
        listed = [self.build / name for name in shlex.split(output_of(self.build, self.ninja, "-t", "inputs", program.target))]
        sources = self.inputs.closure(file for file in listed if self.is_source(file))
        tests = [self.inputs.read(file) for file in sources if re.search(r"_test(_support)?\.(cc|h)$", file.name)]
        data = (*program.data, *read_at_run_time(tests), *RULES, f"{program.folder}/CMakeLists.txt")
        return sources | {file for file, name in self.known.items() if name.startswith(data)}

    def is_source(self, file: Path) -> bool:
        return file.suffix in (".cc", ".hxx") if file.is_relative_to(self.build) else file.is_file()

    def age_of(self, program: Program, files: set[Path]) -> int:
        """A unit test is as recent as its own folder. The other programs check all the code that they contain."""
        names = [self.known[file] for file in files if file in self.known and file.suffix in (".cc", ".h")]
        own = [name for name in names if name.startswith(f"{program.folder}/")] if self.kind.group == "unit" else names
        return self.changes.age(own)

    def checks(self) -> list[Check]:
        """Returns the checks that have not passed with these inputs."""
        found = []
        for program in declared(self.build, self.kind.group):
            files = self.files_of(program)
            build_commands = sorted(output_of(self.build, self.ninja, "-t", "commands", program.target).splitlines())
            key = self.inputs.key([self.compiler, *self.kind.command(program), *build_commands], files)
            if not self.results.has_passed(key):
                found.append(Check(self.name, program.name, self.age_of(program, files), functools.partial(self.run, program, files, key)))
        return found

    def run(self, program: Program, files: set[Path], key: str, runner: Runner) -> list[str]:
        runner.build(self.kind.preset, program.target)
        runner.run(*self.kind.command(program), niceness=self.kind.niceness)
        return [key] if self.inputs.are_current(files) else []
