"""Remembers the keys of the checks that have passed on this machine, as empty files in the user's cache directory."""

import contextlib
import os
import time
from collections.abc import Iterable
from pathlib import Path

UNUSED_SECONDS_MAX = 30 * 24 * 3600


class Results:
    def __init__(self) -> None:
        self.folder = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "millrace/passed"

    def has_passed(self, key: str) -> bool:
        try:
            os.utime(self.folder / key)
        except OSError:
            return False
        return True

    def remember(self, keys: Iterable[str]) -> None:
        try:
            self.folder.mkdir(parents=True, exist_ok=True)
            for key in keys:
                (self.folder / key).touch()
        except OSError as error:
            print(f"The result is not remembered: {error}", flush=True)

    def forget_unused(self) -> None:
        with contextlib.suppress(OSError):
            for file in self.folder.iterdir():
                if file.stat().st_mtime < time.time() - UNUSED_SECONDS_MAX:
                    file.unlink()
