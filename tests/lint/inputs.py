"""Computes the key of a check: a hash of everything that its result depends on.

A key has no path of the checkout, so a result also counts for other checkouts on the same machine.
"""

import functools
import hashlib
import os
import re
from collections.abc import Iterable
from pathlib import Path

INCLUDE = re.compile(rb'^[ \t]*#[ \t]*include[ \t]*["<]([^">\n]+)[">]', re.MULTILINE)
CPP_SUFFIXES = (".cc", ".h", ".inc", ".hxx")
SYSTEM_HEADERS = (Path("/usr/include"), Path("/usr/local/include"))


def stamp(file: Path) -> str:
    """Identifies a version of a file without reading it."""
    try:
        status = file.stat()
    except OSError:
        return "missing"
    return f"{status.st_size} {status.st_mtime_ns}"


@functools.cache
def system_headers() -> str:
    """Changes when a library's headers are installed, upgraded or removed."""
    files = (Path(folder, name) for root in SYSTEM_HEADERS for folder, _, names in os.walk(root) for name in names)
    return hashlib.sha256(os.fsencode("\n".join(sorted(f"{file} {stamp(file)}" for file in files)))).hexdigest()


class Inputs:
    """Reads each file of a checkout and of one of its builds once. The build must have generated its code."""

    def __init__(self, top: Path, build: Path) -> None:
        self.top = top
        self.search = [top, *(Path(folder) for folder, _, _ in os.walk(build / "generated"))]
        self.stamps: dict[Path, str] = {}
        self.digest = functools.cache(self._digest)
        self.includes = functools.cache(self._includes)
        self.find = functools.cache(self._find)

    def read(self, file: Path) -> bytes:
        self.stamps.setdefault(file, stamp(file))
        return file.read_bytes()

    def _digest(self, file: Path) -> str:
        return hashlib.sha256(self.read(file)).hexdigest() if file.is_relative_to(self.top) else stamp(file)

    def _find(self, name: str) -> list[Path]:
        return [folder / name for folder in self.search if (folder / name).is_file()]

    def _includes(self, file: Path) -> list[Path]:
        """Conditions are ignored, and a name that is in several folders counts for each, so no file is missed."""
        if file.suffix not in CPP_SUFFIXES or not file.is_relative_to(self.top):
            return []
        names = [os.fsdecode(name) for name in INCLUDE.findall(self.read(file))]
        beside = [(file.parent / name).resolve() for name in names if (file.parent / name).is_file()]
        return beside + [found for name in names for found in self.find(name)]

    def closure(self, files: Iterable[Path]) -> set[Path]:
        """Returns the files and all that they include, except for system headers."""
        found = set(files)
        waiting = list(found)
        while waiting:
            more = [file for file in self.includes(waiting.pop()) if file not in found]
            found.update(more)
            waiting += more
        return found

    def key(self, settings: Iterable[str], files: Iterable[Path]) -> str:
        lines = [system_headers(), *settings, *sorted(f"{file} {self.digest(file)}" for file in files)]
        return hashlib.sha256(os.fsencode("\n".join(lines).replace(str(self.top), ""))).hexdigest()

    def are_current(self, files: Iterable[Path]) -> bool:
        """Tells whether the files are still as they were read."""
        return all(stamp(file) == self.stamps[file] for file in files if file in self.stamps)
