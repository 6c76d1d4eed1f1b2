#!/usr/bin/env python3
"""Runs one linter. The exit status is 0 without findings, 1 with findings, and 77 if the linter is not installed.

  format      clang-format on all C++ files
  ruff        ruff on new Python files
  mypy        mypy --strict on new Python files that are not tests
  shellcheck  shellcheck on new shell scripts
  eslint      ESLint on the console's JavaScript
  tsc         tsc --checkJs --strict on the same files
  clang-tidy  clang-tidy and clang's thread annotations on changed C++ files

MILLRACE_BASE names the commit that changes are measured from. tests/lint/changes.py has the default.
"""

import argparse
import functools
import sys
from collections.abc import Callable

import formatting
import javascript
import scripts
import tidy
from changes import Changes
from tools import exit_status

LINTERS: dict[str, Callable[[Changes], bool]] = {
    "format": formatting.check,
    "ruff": scripts.ruff,
    "mypy": scripts.mypy,
    "shellcheck": scripts.shellcheck,
    "eslint": javascript.eslint,
    "tsc": javascript.tsc,
    "clang-tidy": tidy.check,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("name", choices=LINTERS)
    parser.add_argument("--all", action="store_true", help="run clang-tidy on all sources")
    arguments = parser.parse_args()
    if arguments.all and arguments.name != "clang-tidy":
        parser.error("--all only applies to clang-tidy")
    return exit_status(arguments.name, functools.partial(tidy.check, everything=True) if arguments.all else LINTERS[arguments.name])


if __name__ == "__main__":
    sys.exit(main())
