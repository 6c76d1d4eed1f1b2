#!/usr/bin/env python3
"""Runs ctest, and prints the ten slowest tests and all skips before its summary.

usage: report.py BUILD_DIRECTORY [ARGUMENT_OF_CTEST...]

With CI=true, a skipped test or test case fails the run, unless a line of tests/expected-skips.txt matches it, or a line
of the file that MILLRACE_EXPECTED_SKIPS names.
"""

import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

SLOWEST = 10
OUTPUT_BYTES_MAX = 64 << 20  # of one test; ctest cuts longer output
# The first form is that of our own scripts and unit tests. The second is that of `unittest -v`.
SKIP = re.compile(r"""SKIPPED: (.*)|(?:^|\.\.\. )skipped ['"](.*)['"]$""", re.MULTILINE)
SKIPPED_CASES = re.compile(r"^OK \(.*\bskipped=\d+", re.MULTILINE)
NO_CASE = re.compile(r"^Ran 0 tests|^\[=+\] 0 tests from", re.MULTILINE)  # Python 3.11 and GoogleTest count that as a success.
EXCUSED_CASE = re.compile(r"YOU HAVE \d+ DISABLED TEST|^OK \(.*\bexpected failures=", re.MULTILINE)
CUT = "since it exceeds the threshold of"
PROGRESS = re.compile(r" *\d+/\d+ Test | +Start +\d+: ")
SUMMARY = re.compile(r"\d+% tests passed")


@dataclass(frozen=True)
class Test:
    name: str
    seconds: float
    skips: list[str]


def skips_of(case: ElementTree.Element) -> list[str]:
    output = case.findtext("system-out", "")
    reasons = [found[1] or found[2] or "no reason" for found in SKIP.finditer(output)]
    if NO_CASE.search(output):
        reasons.append("it ran no case")
    if EXCUSED_CASE.search(output):
        reasons.append("a case is disabled or expected to fail")
    if CUT in output:
        reasons.append("its output is too long to be searched for skips")
    if not reasons and (case.get("status") in ("notrun", "disabled") or SKIPPED_CASES.search(output)):
        reasons.append("it did not run completely, and printed no reason")
    return list(dict.fromkeys(reasons))


def read_results(file: Path) -> list[Test]:
    cases = ElementTree.fromstring(file.read_text(errors="replace")).iter("testcase")
    return [Test(case.attrib["name"], float(case.attrib["time"]), skips_of(case)) for case in cases]


def expected_skips() -> list[str]:
    files = [Path(__file__).with_name("expected-skips.txt")]
    if more := os.environ.get("MILLRACE_EXPECTED_SKIPS"):
        files.append(Path(more))
    lines = [line.strip() for file in files for line in file.read_text(encoding="utf-8-sig").splitlines()]
    return [line for line in lines if line and not line.startswith("#")]


def run_ctest(command: list[str]) -> tuple[int, str]:
    """Shows ctest's output up to its summary. Returns its exit status and the summary."""
    summary = ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace") as ctest:
        for line in ctest.stdout or ():
            if SUMMARY.match(line) or PROGRESS.match(line):
                print(summary, end="")  # An earlier summary came from a test that runs ctest itself.
                summary = ""
            if summary or SUMMARY.match(line):
                summary += line
            else:
                print(line, end="", flush=True)
    return ctest.returncode, summary


def show(title: str, lines: list[str]) -> None:
    if lines:
        print(title, *lines, sep="\n  ", end="\n\n")


def run(build: str, arguments: list[str], forbids_skips: bool) -> int:
    expected = expected_skips()
    with tempfile.TemporaryDirectory() as folder:
        results = Path(folder, "results.xml")
        status, summary = run_ctest(["ctest", "--test-dir", build, "--output-on-failure", "--no-tests=error", "--no-label-summary",
                                     "--output-junit", str(results), "--test-output-size-passed", str(OUTPUT_BYTES_MAX),
                                     "--test-output-size-failed", str(OUTPUT_BYTES_MAX), *arguments])
        tests = read_results(results) if results.exists() else []  # There is none if ctest has only listed tests.
    slowest = sorted(tests, key=lambda test: -test.seconds)[:SLOWEST]
    show("The slowest tests:", [f"{test.seconds:6.0f} s  {test.name}" for test in slowest])
    skips = [f"{test.name}: {reason}" for test in tests for reason in test.skips]
    unexpected = [skip for skip in skips if not any(re.search(pattern, skip) for pattern in expected)]
    show("Expected skips:", [skip for skip in skips if skip not in unexpected])
    show("Unexpected skips:", unexpected)
    print(summary, end="")
    if (unexpected or not tests) and forbids_skips:
        print("\nThe run fails, because it allows no unexpected skips." if tests else "\nThe run fails, because no test has run.")
        return status or 1
    return status


if __name__ == "__main__":
    sys.exit(run(sys.argv[1], sys.argv[2:], os.environ.get("CI") == "true") if len(sys.argv) > 1 else __doc__)
