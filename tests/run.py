"""`./dev test` and `./dev long`: installs and builds what the chosen tests need, and runs them. See README.md."""

import dataclasses
import itertools
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

from tests import report
from tests.lanes import GATE, PARTS, QUICK, Lane
from tests.selection import PRODUCT, Refusal, Test, gtest_filter, read_tests, select

TOP = Path(__file__).resolve().parents[1]
PRESETS = {"--release": "release", "--asan": "asan", "--tsan": "tsan"}
COMPILERS = {"dev": ["dev"], **dict.fromkeys(("fuzz", "asan", "tsan"), ["build", "check"])}  # the sets of packages that have their runtimes
OPTION_WITH_VALUE = re.compile(r"-([EIjLOR]|LE|F[ACS])|--[\w-]*(regex|exclude|fixture|junit|log|parallel|repeat|timeout)[\w-]*")  # of ctest
SELECTS_TESTS = re.compile(r"-[EILR]|--(tests-|label-|exclude-|rerun-failed)")  # likewise
TEST_USAGE = """usage: ./dev test [--release | --asan | --tsan] [WHAT...] [ARGUMENT_OF_CTEST...]
       ./dev test --all | --slow [ARGUMENT_OF_CTEST...]

Without WHAT, it runs the unit tests and a few smoke tests. WHAT is one of these:

  broker/storage                     a folder or a file of the product: the unit tests of that folder
  broker/tls/stores_test.cc          the cases in this file
  storage                            a feature: its unit tests, and the tests of tests/storage that are in the gate
  storage.crash                      one test of any lane, by its name or its file

The first options choose another build than the development build. --all runs the gate: the quick tests, and then the
tests across processes and the linters on the release build. --slow runs only that second half.
-N only lists the tests, and --build-only only builds their programs."""


def packages_for(tests: list[Test]) -> list[str]:
    """Returns the sets of cmake/install-packages that the tests need besides the compiler."""
    others = [test for test in tests if "unit" not in test.labels and not any(label.split("/")[0] in PRODUCT for label in test.labels)]
    wanted = {"test": bool(others),
              "slow": any(QUICK.label not in test.labels for test in others),
              "check": any("tests/lint" in test.labels for test in others),
              "long": any(label.startswith("long-") for test in others for label in test.labels)}
    return [name for name, is_wanted in wanted.items() if is_wanted]


def build(folder: Path, tests: list[Test]) -> None:
    if targets := sorted({os.path.relpath(file, folder) for test in tests for file in test.required_files}):
        script = 'NINJA_STATUS="[%f/%t] " cmake --build "$0" --target "$@" | python3 cmake/progress.py'
        subprocess.run(["bash", "-o", "pipefail", "-c", script, folder, *targets], check=True)


def run(lane: Lane, words: list[str], arguments: list[str], forbids_skips: bool) -> int:
    """Runs the tests of `words`, or else those of the lane. Returns the exit status."""
    folder = TOP / "build" / lane.preset
    try:
        subprocess.run(["cmake/install-packages", *COMPILERS.get(lane.preset, ["build"])], check=True)
        subprocess.run(["cmake/configure", lane.preset], check=True)
        if words:
            known = read_tests(folder)
            names = sorted({test.name for word in words for test in select(known, TOP, word)})
            arguments = ["-R", f"^({'|'.join(map(re.escape, names))})$", *arguments]
        else:
            arguments = ["-L", f"^{lane.label}$", *arguments]
        tests = read_tests(folder, *(word for word in arguments if word not in ("-N", "--build-only")))
        if "-N" in arguments:  # ctest itself would complain of each program that is not built.
            print(*(test.name for test in tests), sep="\n")
            return 0
        if packages := packages_for(tests):
            subprocess.run(["cmake/install-packages", *packages], check=True)
        build(folder, tests)
        if "--build-only" in arguments:
            return 0
    except subprocess.CalledProcessError as failure:
        return failure.returncode  # The command has printed the cause.
    slots = int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or len(os.sched_getaffinity(0))) + lane.extra_slots
    return report.run(str(folder), ["-j", str(slots), *arguments], forbids_skips)


def run_all_cases() -> None:
    """A lane must not pass with some of its cases, whatever the caller has set."""
    for name in [name for name in os.environ if name.startswith("GTEST_") or name == "MILLRACE_SAMPLE"]:
        del os.environ[name]


def run_tests(arguments: list[str]) -> int:
    if {"-h", "--help"}.intersection(arguments):
        print(TEST_USAGE)
        return 0
    options = [word for word in arguments if word in (*PRESETS, "--all", "--slow")]
    arguments = [word for word in arguments if word not in options]
    words = list(itertools.takewhile(lambda word: not word.startswith("-"), arguments))
    if options[1:] or (words and options and options[0] not in PRESETS):
        raise Refusal(f"these arguments cannot be combined: {' '.join(options + words)}; see ./dev test --help")
    is_ci, for_ctest = os.environ.get("CI") == "true", arguments[len(words):]
    if words and {"-R", "--tests-regex"}.intersection(for_ctest):
        raise Refusal(f"-R cannot be combined with {words[0]}")
    for option, word in itertools.pairwise(for_ctest):
        if not word.startswith("-") and not OPTION_WITH_VALUE.fullmatch(option):
            raise Refusal(f"{word} must come before the options of ctest")
    if not options and not is_ci and os.environ.setdefault("MILLRACE_SAMPLE", "1") == "1":
        print("The longest tests try a sample of their seeds and cases. Set MILLRACE_SAMPLE=0 to try all of them, as CI does.", flush=True)
    else:
        os.environ.pop("MILLRACE_SAMPLE", None)
    if is_ci or options in (["--all"], ["--slow"]):
        run_all_cases()
    if options == ["--all"]:
        if any(map(SELECTS_TESTS.match, for_ctest)):
            raise Refusal("--all runs the whole gate; to run a part of it, name that part, as ./dev test --help explains")
        return run(QUICK, [], for_ctest, is_ci) or run(GATE, [], for_ctest, is_ci)
    if options == ["--slow"]:
        return run(GATE, [], for_ctest, is_ci)
    if all((TOP / word).is_file() for word in words) and (cases := gtest_filter(TOP, words)):
        os.environ["GTEST_FILTER"] = cases
    return run(dataclasses.replace(QUICK, preset=PRESETS[options[0]]) if options else QUICK, words, for_ctest, is_ci)


def run_long(names: list[str]) -> int:
    parts = {part.name: part for part in PARTS}
    if names == ["--json"]:
        print(json.dumps([dataclasses.asdict(part) for part in PARTS]))
        return 0
    if {"-h", "--help"}.intersection(names):
        print("usage: ./dev long [PART...] | --json\n\nWithout PART, it runs all parts. Those with * need a Kubernetes cluster.\n")
        print(*(f"  {part.name + '*' * part.needs_kubernetes:17}{part.what}" for part in PARTS), sep="\n")
        return 0
    if unknown := [name for name in names if name not in parts]:
        raise Refusal(f"the long lane has no part {unknown[0]}; choose from {', '.join(parts)}")
    run_all_cases()
    rows, failed = [], False
    for name in names or parts:
        print(f"==== {name}: {parts[name].what}", flush=True)
        began, status = time.monotonic(), run(parts[name], [], [], forbids_skips=True)
        rows.append(f"{name:17}{'FAILED' if status else 'passed':8}{(time.monotonic() - began) / 60:5.1f} min")
        failed |= status != 0
    print("\nThe long lane:", *rows, sep="\n  ")
    return int(failed)


def main(verb: str, *arguments: str) -> int:
    try:
        return (run_long if verb == "long" else run_tests)(list(arguments))
    except Refusal as refusal:
        print(f"dev: {refusal}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
