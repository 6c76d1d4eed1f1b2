#!/usr/bin/env python3
"""Runs scenarios of the simulation on all cores at the lowest priority. They have no deadline, and always run.

usage: scenarios.py CLUSTER_SIM SCENARIO...      A scenario is one word with options, such as "--tiers --seeds 4".
"""

import functools
import signal
import sys

from results import Results
from runner import Runner
from schedule import Check, run_all
from tools import TOP


def simulate(command: list[str], runner: Runner) -> list[str]:
    runner.run(*command)
    return []  # Without a key, the result is not remembered.


def main(program: str, *scenarios: str) -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the simulations are ended, too
    (TOP / "build").mkdir(exist_ok=True)
    checks = [Check("./dev sim", options, 0, functools.partial(simulate, [program, *options.split()])) for options in scenarios]
    return 0 if run_all(checks, Runner(TOP), Results()) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[2:] else __doc__)
