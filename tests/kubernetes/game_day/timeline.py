"""Records what happened and what was wrong. A finding does not end the run."""

import collections
import contextlib
import contextvars
import pathlib
import shutil
import threading
import time
import traceback
from collections.abc import Callable, Iterable, Iterator

FINDINGS_OF_A_SOURCE_MAX = 10  # Further ones are only in the file.


class Timeline:
    def __init__(self, folder: pathlib.Path) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        self.folder, self.lock = folder, threading.Lock()
        self.findings: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()

    def note(self, text: str) -> str:
        line = f"{time.strftime('%H:%M:%S', time.gmtime())} {text}"
        with self.lock, (self.folder / "timeline.txt").open("a") as file:
            print(line, file=file)
        return line

    def say(self, text: str) -> None:
        print(self.note(text) + "\n", end="", flush=True)

    def report(self, source: str, findings: Iterable[str]) -> None:
        for finding in findings:
            line = self.note(f"FINDING {source}: {finding}")
            self.counts[source] += 1
            if self.counts[source] <= FINDINGS_OF_A_SOURCE_MAX:
                self.findings.append(line)
                print(line, flush=True)

    @contextlib.contextmanager
    def collecting(self, source: str) -> Iterator[None]:
        """Turns an exception into a finding."""
        try:
            yield
        except Exception as error:
            self.report(source, [f"{type(error).__name__}: {error}"])
            self.note(traceback.format_exc())

    def spawn(self, source: str, work: Callable[[], object]) -> threading.Thread:
        thread = threading.Thread(target=contextvars.copy_context().run, args=[self.collecting(source)(work)], daemon=True)
        thread.start()
        return thread

    def together(self, works: dict[str, Callable[[], object]]) -> None:
        for thread in [self.spawn(source, work) for source, work in works.items()]:
            thread.join()
