"""Runs checks side by side, those of the most recently changed code first, until all have run or the time is over."""

import concurrent.futures
import dataclasses
import enum
import sys
import time
from collections.abc import Callable
from typing import TextIO

from results import Results
from runner import Failed, OutOfTime, Runner
from tools import JOBS


@dataclasses.dataclass(frozen=True)
class Check:
    kind: str
    subject: str
    # The number of commits since the checked code was last changed.
    age: int
    # Raises Failed or OutOfTime. Otherwise it returns the keys that have passed.
    run: Callable[[Runner], list[str]]

    def __str__(self) -> str:
        return f"{self.kind} {self.subject}"


class Outcome(enum.Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    POSTPONED = "postponed"


def in_order(checks: list[Check]) -> list[Check]:
    """Checks of the same age take turns by kind, so that after a wide change each kind gets some of the time."""
    turns: dict[tuple[int, str], int] = {}

    def position(check: Check) -> tuple[int, int]:
        turn = turns[check.age, check.kind] = turns.get((check.age, check.kind), 0) + 1
        return check.age, turn

    return sorted(checks, key=position)


def run_one(check: Check, runner: Runner, results: Results, log: TextIO) -> Outcome:
    began, outcome, output = time.monotonic(), Outcome.PASSED, ""
    try:
        results.remember(check.run(runner))
    except OutOfTime:
        return Outcome.POSTPONED
    except Failed as failure:
        outcome, output = Outcome.FAILED, f"{failure}\n"
    for stream in (sys.stdout, log):
        print(f"{output}{check}: {outcome.value} in {time.monotonic() - began:.0f} s\n", end="", file=stream, flush=True)
    return outcome


def run_all(checks: list[Check], runner: Runner, results: Results) -> bool:
    """Returns whether no check has failed. tests/report.py repeats the lines that begin with POSTPONED."""
    checks = in_order(checks)
    # ctest shows the output of a test only at its end, so the results also go to a file.
    with (runner.top / "build/checks.log").open("w") as log, concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        try:
            outcomes = list(pool.map(lambda check: run_one(check, runner, results, log), checks))
        finally:
            runner.deadline = 0  # After an interrupt, this ends the commands that still run.
    results.forget_unused()
    for wanted in (Outcome.POSTPONED, Outcome.FAILED):
        for check, outcome in zip(checks, outcomes, strict=True):
            if outcome is wanted:
                print(f"{wanted.name}: {check}")
    print("Checks:", ", ".join(f"{outcomes.count(outcome)} {outcome.name.lower()}" for outcome in Outcome))
    return Outcome.FAILED not in outcomes
