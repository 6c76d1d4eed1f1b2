#!/usr/bin/env python3
"""Runs one linter. The exit status is 0 without findings, 1 with findings, and 77 if the linter is not installed.

  format       clang-format on all C++ files
  ruff         ruff on new Python files
  mypy         mypy --strict on new Python files that are not tests
  shellcheck   shellcheck on new shell scripts
  actionlint   actionlint on the workflows of GitHub
  prettier     Prettier on the console's JavaScript
  eslint       ESLint on the same files
  tsc          tsc --checkJs --strict on the same files
  clang-tidy   clang-tidy and Clang's thread annotations on new and changed C++ files
  old-sources  the same on the other C++ sources
  analyzer     Clang's static analyzer on new and changed sources
  headers      Clang on each header alone

tests/lint/changes.py says which files are new or changed.
"""

import argparse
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
    "actionlint": scripts.actionlint,
    "prettier": javascript.prettier,
    "eslint": javascript.eslint,
    "tsc": javascript.tsc,
    "clang-tidy": tidy.recent_files,
    "old-sources": tidy.old_sources,
    "analyzer": tidy.analyzer,
    "headers": tidy.headers,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("name", choices=LINTERS)
    name = parser.parse_args().name
    return exit_status(name, LINTERS[name])


if __name__ == "__main__":
    sys.exit(main())
