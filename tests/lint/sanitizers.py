#!/usr/bin/env python3
"""Builds and runs the unit tests of changed folders with sanitizers.

  address  AddressSanitizer and UndefinedBehaviorSanitizer, with the preset asan
  thread   ThreadSanitizer, with the preset tsan

MILLRACE_BASE names the commit that changes are measured from. tests/lint/changes.py has the default.
"""

import argparse
import re
import sys
from pathlib import Path

from changes import Changes
from tools import JOBS, TOP, build, exit_status, passes

PRESETS = {"address": "asan", "thread": "tsan"}


def unit_test_of(top: Path, name: str) -> str | None:
    """Returns ctest's name for the unit tests that the nearest CMakeLists.txt above a file declares."""
    for folder in Path(name).parents:
        if (lists := top / folder / "CMakeLists.txt").is_file():
            call = re.search(r"\b(broker|operator)_library\(\s*([\w/]+)[^)]*\bTESTS\b", re.sub(r"#.*", "", lists.read_text()))
            return f"{call[1]}/{call[2]}" if call else None
    return None


def select(changes: Changes) -> list[str]:
    names = [name for name in changes.changed() if Path(name).name != "CMakeLists.txt" and not name.endswith(".md")]
    return sorted({test for name in names if (test := unit_test_of(changes.top, name))})


def check(changes: Changes, preset: str, everything: bool) -> bool:
    if everything:
        targets, selection = ["unit_tests"], ["-L", "^unit$"]
    elif tests := select(changes):
        print(f"{preset}: building and running the unit tests of {', '.join(tests)}", flush=True)
        targets, selection = [f"{test.replace('/', '_')}_test" for test in tests], ["-R", f"^({'|'.join(tests)})$"]
    else:
        print(f"{preset}: No folder with unit tests has changed.")
        return True
    build(changes.top, preset, targets)
    # Kubernetes tests run at the same time, and their kubectl has this priority.
    return passes(changes.top, "nice", "-n", "10", sys.executable, "-B", str(TOP / "tests/report.py"), f"build/{preset}", "-j", str(JOBS), *selection)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sanitizer", choices=PRESETS)
    parser.add_argument("--all", action="store_true", help="run the unit tests of all folders")
    arguments = parser.parse_args()
    preset = PRESETS[arguments.sanitizer]
    return exit_status(preset, lambda changes: check(changes, preset, arguments.all))


if __name__ == "__main__":
    sys.exit(main())
