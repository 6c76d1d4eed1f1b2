"""Merges units of different folders for the linter, which otherwise spends most of its time on their common headers."""

import re
from pathlib import Path

from units import Unit

SEARCH_FLAGS = ("-isystem", "-I", "-D")


def namespaces(top: Path, unit: Unit) -> set[str]:
    text = "".join((top / name).read_text(errors="replace") for name in unit.files)
    return set(re.findall(r"^namespace ([\w:]+) \{", text, re.MULTILINE)) or {""}


def is_of_command(unit: Unit) -> bool:
    """The broker and the command are different programs, so their headers may define the same name."""
    return unit.files[0].startswith(("operator/", "cli/"))


def group(top: Path, units: list[Unit], files_max: int) -> list[list[Unit]]:
    """Groups units that share no namespace, so that their local names cannot collide.

    A source that is compiled directly stays alone, because some findings are reported only for the main file.
    """
    groups: list[tuple[list[Unit], set[str]]] = []
    for unit in (unit for unit in units if unit.included):
        own = namespaces(top, unit)
        for members, taken in groups:
            fits = sum(len(one.files) for one in (*members, unit)) <= files_max
            if fits and taken.isdisjoint(own) and is_of_command(unit) == is_of_command(members[0]):
                members.append(unit)
                taken.update(own)
                break
        else:
            groups.append(([unit], own))
    return [members for members, _ in groups] + [[unit] for unit in units if not unit.included]


def merge(units: list[Unit]) -> Unit:
    """Returns a unit with all files, all definitions and include paths, and the other flags of the first unit."""
    flags = list(units[0].flags)
    for unit in units[1:]:
        words = iter(unit.flags)
        for word in words:
            if word.startswith(SEARCH_FLAGS):
                flags.append(word + next(words) if word in SEARCH_FLAGS else word)
    return Unit(tuple(name for unit in units for name in unit.files), units[0].compiler, tuple(flags), included=True)
