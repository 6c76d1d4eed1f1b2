#!/usr/bin/env python3
"""Copies Ninja's output, and replaces its status lines with the progress and an estimate of the time left.

A terminal shows one line that is rewritten. A file or pipe gets a line every 20 seconds.
"""

import re
import sys
import time

SECONDS_BETWEEN_LINES = 20
STEPS_FOR_AN_ESTIMATE = 12  # The first steps are short, because they generate code.


def status(done: int, total: int, seconds: float) -> str:
    text = f"Building: {done} of {total} steps"
    if done < STEPS_FOR_AN_ESTIMATE or done == total:
        return text
    left = seconds / done * (total - done)
    return f"{text}, " + ("less than a minute left" if left < 60 else f"about {round(left / 60)} min left")


def main() -> None:
    is_terminal = sys.stdout.isatty()
    erase = "\r\x1b[K" if is_terminal else ""
    began = shown = time.monotonic()
    for raw in sys.stdin.buffer:
        line, now = raw.decode(errors="replace"), time.monotonic()
        if not (step := re.match(r"\[(\d+)/(\d+)\] ", line)):
            if line != "ninja: no work to do.\n":
                print(erase + line, end="", flush=True)
        elif is_terminal or now - shown >= SECONDS_BETWEEN_LINES:
            print(erase + status(int(step[1]), int(step[2]), now - began), end="" if is_terminal else "\n", flush=True)
            shown = now
    if (seconds := round(time.monotonic() - began)) >= SECONDS_BETWEEN_LINES:
        print(f"{erase}The build took {seconds // 60} min {seconds % 60} s.")
    else:
        print(erase, end="")


if __name__ == "__main__":
    main()
