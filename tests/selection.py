"""Reads the tests of a build from ctest, and finds those that belong to a folder, a file, a feature or a name."""

import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from tests.lanes import GATE, QUICK

PRODUCT = ("broker", "operator", "cli")
TREES = ("tests", *PRODUCT)
GTEST_CASE = re.compile(r"^\w*TEST\w*\(\s*(\w+),\s*(\w+)\)", re.MULTILINE)


class Refusal(Exception):
    """The command cannot do what was asked. The message says why."""


@dataclass(frozen=True)
class Test:
    name: str
    command: list[str]
    labels: list[str]
    required_files: list[str]

    def runs(self, file: PurePosixPath) -> bool:
        """Tells whether the command names this Python file, which is a path from the top."""
        return file.suffix == ".py" and (str(file) in self.command or ".".join(file.with_suffix("").parts) in self.command)

    def is_under(self, folder: PurePosixPath) -> bool:
        return any(PurePosixPath(label).is_relative_to(folder) for label in self.labels)


def read_tests(build: Path, *arguments: str) -> list[Test]:
    """Returns the tests that ctest would run with these arguments, and the tests that set up their fixtures."""
    done = subprocess.run(["ctest", "--test-dir", build, *arguments, "--show-only=json-v1"], capture_output=True, text=True, check=False)
    if done.returncode != 0 or "{" not in done.stdout:
        raise Refusal(f"ctest cannot list the tests: {done.stdout}{done.stderr}".strip())
    tests = []
    for test in json.JSONDecoder().raw_decode(done.stdout, done.stdout.index("{"))[0]["tests"]:
        properties = {one["name"]: one["value"] for one in test.get("properties", [])}
        # ctest leaves out the command of a program that is not built yet.
        tests.append(Test(test["name"], test.get("command", []), properties.get("LABELS", []), properties.get("REQUIRED_FILES", [])))
    return tests


def of_folder(tests: list[Test], folder: PurePosixPath) -> list[Test]:
    """A folder of the product stands for its quick tests, and any other folder for its tests in the gate."""
    lanes = {QUICK.label} if folder.parts[0] in PRODUCT else {QUICK.label, GATE.label}
    return [test for test in tests if test.is_under(folder) and lanes.intersection(test.labels)]


def of_path(tests: list[Test], path: PurePosixPath) -> list[Test]:
    """A file that is no test itself belongs to the nearest folder with tests. The top of a tree is never near."""
    if found := [test for test in tests if test.runs(path)] or of_folder(tests, path):
        return found
    folder = next((parent for parent in path.parents if str(parent) not in (".", *TREES) and of_folder(tests, parent)), None)
    return [test for test in of_folder(tests, folder) if str(folder) in test.labels] if folder else []


def select(tests: list[Test], top: Path, word: str) -> list[Test]:
    """`word` is a path, the name of a feature, or the name of a test."""
    path = (top / word).resolve()
    is_path = path.exists() and path.is_relative_to(top) and path != top
    found = of_path(tests, PurePosixPath(path.relative_to(top))) if is_path else []
    if re.fullmatch(r"\w+", word) and word not in TREES:
        found += [test for tree in TREES for test in of_folder(tests, PurePosixPath(tree, word))]
    if found := found or [test for test in tests if test.name == word]:
        return found
    if long := [test.name for test in tests if {f"tests/{word}", word.rstrip("/")}.intersection(test.labels)]:
        raise Refusal(f"{word} has tests only in the long lane; name one of them: {', '.join(long)}")
    features = sorted({label.split("/")[1] for test in tests for label in test.labels if label.startswith("tests/")})
    if is_path:
        raise Refusal(f"no test belongs to {word} alone; tests/README.md says what to run for it")
    raise Refusal(f"{word} is no folder, file, feature or test; the features are {', '.join(features)}")


def gtest_filter(top: Path, words: list[str]) -> str | None:
    """If all words are files of unit tests, returns the pattern of their cases."""
    files = [top / word for word in words]
    cases = [GTEST_CASE.findall(file.read_text()) if file.name.endswith("_test.cc") else [] for file in files]
    return ":".join(f"*{suite}*.{name}*" for of_file in cases for suite, name in of_file) if cases and all(cases) else None
