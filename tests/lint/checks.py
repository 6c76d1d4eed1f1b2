#!/usr/bin/env python3
"""Runs the expensive checks that have not yet passed with the same inputs, the most recently changed code first.

  development  the development build, with the commands of the README and the quick start
  address      the unit tests with AddressSanitizer and UndefinedBehaviorSanitizer
  thread       the unit tests with ThreadSanitizer
  fuzz         each fuzzer for 20 seconds
  simulation   simulated clusters for MILLRACE_SIM_SECONDS, by default 600
  analyzer     clang's static analyzer on new and changed sources
  clang-tidy   the linter on the other sources

It stops at MILLRACE_DEADLINE, in seconds since 1970, or else after --minutes, and lists the checks that are left.
"""

import argparse
import functools
import math
import os
import re
import sys
import time
from collections.abc import Callable

import development
from changes import Changes
from programs import KINDS, Programs
from results import Results
from runner import Runner
from schedule import Check, in_order, run_all
from tidy import Tidy
from tools import exit_status, system_tool

NAMES = ["development", *KINDS, "analyzer", "clang-tidy"]


def pending(changes: Changes, results: Results, kinds: list[str]) -> list[Check]:
    system_tool("clang++")
    tidy = functools.cache(lambda: Tidy(changes, results))
    others: dict[str, Callable[[], list[Check]]] = {"development": lambda: development.checks(changes, results),
                                                    "analyzer": lambda: tidy().of_analyzer(), "clang-tidy": lambda: tidy().of_other_files()}
    return [check for kind in kinds for check in (others[kind]() if kind in others else Programs(changes, results, kind).checks())]


def run(arguments: argparse.Namespace, deadline: float, changes: Changes) -> bool:
    if time.time() >= deadline and not arguments.list:  # Finding the single checks would take another minute.
        for kind in arguments.kinds or NAMES:
            print(f"POSTPONED: {kind} (all checks that have not passed before)")
        return True
    results = Results()
    checks = [check for check in pending(changes, results, arguments.kinds or NAMES) if arguments.only.search(check.subject)]
    if arguments.list:
        print(*in_order(checks), sep="\n")
        return True
    return run_all(checks, Runner(changes.top, deadline), results)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev check", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kinds", nargs="*", metavar="KIND", help="by default all")
    parser.add_argument("--only", type=re.compile, default="", metavar="REGEX", help="selects checks by their folder, program or first file")
    parser.add_argument("--minutes", type=float, default=math.inf, help="by default there is no limit")
    parser.add_argument("--list", action="store_true", help="only lists the checks that would run")
    arguments = parser.parse_args()
    if unknown := set(arguments.kinds).difference(NAMES):
        parser.error(f"there is no kind {min(unknown)}: choose from {', '.join(NAMES)}")
    if (given := os.environ.get("MILLRACE_DEADLINE", "")) and not given.isdecimal():
        parser.error(f"MILLRACE_DEADLINE is {given}, but must be a time in seconds since 1970")
    return exit_status("checks", functools.partial(run, arguments, int(given) if given else time.time() + arguments.minutes * 60))


if __name__ == "__main__":
    sys.exit(main())
