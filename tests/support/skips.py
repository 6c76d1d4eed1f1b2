"""Skips one test or one class where the checks of harness.py would end the whole program."""

import contextlib
import io
import unittest
from collections.abc import Callable

from tests.support.harness import SKIPPED


def require(check: Callable[..., object], *arguments: object) -> None:
    """Calls a check such as need() inside a test or its set-up, and turns its exit into a skip with the same reason."""
    printed = io.StringIO()
    try:
        with contextlib.redirect_stdout(printed):
            check(*arguments)
    except SystemExit as end:
        if end.code != SKIPPED:
            raise
        raise unittest.SkipTest(printed.getvalue().rpartition("SKIPPED: ")[2].strip()) from None
