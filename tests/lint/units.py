"""Makes the translation units for clang-tidy from the compilation database of a build."""

import dataclasses
import functools
import json
import os
import re
import shlex
from collections.abc import Iterable
from pathlib import Path

from repository import LintError

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*["<]([^">\n]+)[">]', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Unit:
    """Files of the project that are compiled together, as paths from the top."""

    files: tuple[str, ...]
    compiler: str
    flags: tuple[str, ...]
    # Whether a generated file includes the files. Otherwise the only file is compiled directly.
    included: bool


def read_units(top: Path, build: Path, known: set[str]) -> list[Unit]:
    """Returns the units of a build that consist of files in `known`, which leaves out generated code."""
    units: dict[tuple[str, ...], Unit] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file = Path(entry["file"]).resolve()
        included = file.is_relative_to(build.resolve()) and file.parent.name in ("batches", "alone")
        names = re.findall(r'#include "(.+)"', file.read_text()) if included else [os.path.relpath(file, top)]
        if files := tuple(dict.fromkeys(name for name in names if name in known)):
            words = shlex.split(entry["command"])
            units.setdefault(files, Unit(files, words[0], tuple(words[1 : words.index("-o")]), included))
    return list(units.values())


def source_units(units: list[Unit], sources: set[str]) -> list[Unit]:
    """Reduces each unit to the chosen sources. They stay together, because most of the time goes into shared headers."""
    reduced = (dataclasses.replace(unit, files=tuple(name for name in unit.files if name in sources)) for unit in units)
    return [unit for unit in reduced if unit.files]


def header_units(units: list[Unit], headers: set[str]) -> list[Unit]:
    """Returns one unit for the headers of each folder."""
    made = []
    for folder in sorted({Path(name).parent for name in headers}):
        files = tuple(sorted(name for name in headers if Path(name).parent == folder))
        # The flags come from a unit that compiles a header alone, or else from a source in the nearest folder.
        near = [unit for unit in units if files[0] in unit.files]
        near += [unit for parent in (folder, *folder.parents) for unit in units if Path(unit.files[0]).parent == parent]
        if not near:
            raise LintError(f"No target has sources in {folder} or above it, so the flags for {files[0]} are unknown.")
        made.append(dataclasses.replace(near[0], files=files, included=True))
    return made


def included_by(top: Path, names: Iterable[str]) -> set[str]:
    """Returns these files, and all files of the checkout that they include by a path from the top or from their folder."""
    found = set(names)
    waiting = list(found)
    while waiting:
        more = includes_of(top, top / waiting.pop()) - found
        found |= more
        waiting += more
    return found


@functools.cache
def includes_of(top: Path, file: Path) -> frozenset[str]:
    candidates = (folder / name for name in INCLUDE.findall(file.read_text(errors="replace")) for folder in (top, file.parent))
    return frozenset(os.path.relpath(one, top) for one in candidates if one.is_file())
