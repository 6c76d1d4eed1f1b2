"""Each test file is in a lane. MILLRACE_BUILD names a build directory that is configured."""

import os
import re
import unittest
from pathlib import Path, PurePosixPath

from tests.lanes import GATE, PARTS, QUICK
from tests.selection import read_tests, select

TOP = Path(__file__).resolve().parents[1]
TESTS = read_tests(Path(os.environ.get("MILLRACE_BUILD", TOP / "build/dev")))
# A part that repeats tests of another lane in another build does not count as their lane.
LANES = {QUICK.label, GATE.label, *(part.label for part in PARTS if part.label == f"long-{part.name}")}
PYTHON_TEST = r"_tests?\.py$|^test_.*\.py$"
NO_SOURCES = {".git", "build", "node_modules", "millrace-data", "millrace-local"}


def files(pattern):
    for folder, folders, names in os.walk(TOP):
        folders[:] = set(folders) - NO_SOURCES
        yield from (Path(folder, name) for name in names if re.search(pattern, name))


class Lanes(unittest.TestCase):
    def test_each_python_test_runs_as_a_whole(self):
        whole = [test for test in TESTS if test.command and re.search(r"^-v$|_test\.py$", test.command[-1])]
        found = [PurePosixPath(file.relative_to(TOP)) for file in files(PYTHON_TEST)]
        self.assertIn(PurePosixPath("tests/lanes_test.py"), found)
        self.assertEqual([str(file) for file in found if not any(test.runs(file) for test in whole)], [],
                         "These files are in no lane. Add each to the CMakeLists.txt of its folder, as tests/README.md describes.")

    def test_each_python_test_starts_its_cases(self):
        self.assertEqual([str(file) for file in files(PYTHON_TEST) if not re.search(r"^ *(unittest\.)?main\(", file.read_text(), re.MULTILINE)], [],
                         "These files would pass without running a case. End each with unittest.main().")

    def test_each_cpp_test_is_in_the_program_of_its_folder(self):
        names, missing = {label for test in TESTS if "unit" in test.labels for label in test.labels}, []
        for file in files(r"_test\.cc$"):
            folder = next(parent for parent in file.parents if (parent / "CMakeLists.txt").exists())
            text = re.sub(r"#.*", "", (folder / "CMakeLists.txt").read_text())
            listed = " ".join(re.findall(r"\b(?:HOT_)?TESTS\s([^A-Z)]*)", text) + re.findall(r"millrace_fuzzer\(([^)]*)\)", text)).split()
            if str(file.relative_to(folder)) not in listed or str(folder.relative_to(TOP)) not in names:
                missing.append(str(file.relative_to(TOP)))
        self.assertEqual(missing, [], "These files are in no lane. Add each to TESTS in the CMakeLists.txt of its folder.")

    def test_there_is_no_test_in_a_language_that_no_lane_runs(self):
        self.assertEqual([str(file) for file in files(r"(_test|\.test|\.spec|Test)\.(go|m?js|ts|java|sh)$")], [],
                         "Start each from a Python test, and give it a name without the word test.")

    def test_each_test_is_selected_by_its_name(self):
        self.assertEqual([test.name for test in TESTS if test not in select(TESTS, TOP, test.name)], [])

    def test_each_registered_test_has_a_lane(self):
        self.assertEqual([test.name for test in TESTS if not {*LANES, "setup"}.intersection(test.labels)], [], f"The lanes are {sorted(LANES)}.")

    def test_each_lane_has_tests(self):
        labels = {label for test in TESTS for label in test.labels} | {"fuzz"}  # Only the preset `fuzz` has tests with that label.
        self.assertEqual([lane.name for lane in (QUICK, GATE, *PARTS) if lane.label not in labels], [])

    def test_no_test_has_the_label_of_a_part_that_does_not_exist(self):
        self.assertEqual({label for test in TESTS for label in test.labels if label.startswith("long-")} - LANES, set())


if __name__ == "__main__":
    unittest.main()
