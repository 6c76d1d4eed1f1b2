"""Compares what clients were told with the records that a cluster has. Each function yields its findings."""

import collections
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

Place = tuple[int, int]  # partition and offset
Log = dict[Place, str]


def some(what: str, items: Iterable[Any]) -> Iterator[str]:
    if found := sorted(items):
        yield f"{what}: {len(found)}, beginning with {found[:5]}"


def unchanged(told: Log, log: Log) -> Iterator[str]:
    yield from some("lost or changed records", (one for one in told.items() if log.get(one[0]) != one[1]))


def exactly_once(wanted: Iterable[str], found: Iterable[str]) -> Iterator[str]:
    expected, counts = set(wanted), collections.Counter(found)
    yield from some("missing records", expected - counts.keys())
    yield from some("unexpected records", counts.keys() - expected)
    yield from some("repeated records", (value for value, count in counts.items() if count > 1))


def consecutive(log: Log) -> Iterator[str]:
    """A value ends with a number, which counts from 0 among the values that are otherwise equal."""
    upcoming: dict[str, int] = {}
    wrong = []
    for place, value in sorted(log.items()):
        series, _, number = value.rpartition(" ")
        if int(number) != upcoming.get(series, 0):
            wrong.append((place, value))
        upcoming[series] = int(number) + 1
    yield from some("records out of sequence", wrong)


def commits_kept(confirmed: Mapping[int, int], stored: Mapping[int, int], log: Log) -> Iterator[str]:
    """`log` has no gaps."""
    yield from some("lost commits", ((index, offset, stored.get(index)) for index, offset in confirmed.items() if stored.get(index, 0) < offset))
    yield from some("commits beyond the log", ((index, offset) for index, offset in stored.items() if offset > 0 and (index, offset - 1) not in log))


def within_quota(acks: Sequence[tuple[float, int]], bytes_per_second: int) -> Iterator[str]:
    """`acks` has times and sizes. Each new leader grants a burst of ten seconds' worth, so a minute may have twice the quota."""
    minutes: collections.Counter[int] = collections.Counter()
    for at, size in acks:
        minutes[int(at - acks[0][0]) // 60] += size
    yield from some("minutes above the quota", (one for one in minutes.items() if one[1] > 2 * 60 * bytes_per_second))
