"""Looks for anomalies in a history of sends, reads and transactions, with the method of Jepsen's Kafka workload.

A history has a line of JSON for each operation, in the order in which they ended:

    client    one producer and one consumer
    kind      plain (no transaction), transaction, member (a transaction that commits its reads for the group), or last
              (a part of the read of all records after the faults)
    outcome   done, failed (no commit was attempted), or unknown
    steps     ["send", partition, offset or -1, value], ["read", partition, offset, value], or ["seek", partition]

Each value is sent once. All consumers read with read_committed.
"""

import bisect
import collections
import json
import pathlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

NO_OFFSET = -1
Place = tuple[int, int]  # partition and offset


class Step(NamedTuple):
    verb: str
    partition: int
    offset: int = NO_OFFSET
    value: int = 0

    @property
    def place(self) -> Place:
        return self.partition, self.offset


@dataclass(frozen=True, eq=False)
class Operation:
    client: str
    kind: str
    outcome: str
    steps: list[Step]

    def each(self, verb: str) -> Iterator[Step]:
        return (step for step in self.steps if step.verb == verb)

    def has_acknowledged(self, send: Step) -> bool:
        return send.offset != NO_OFFSET if self.kind == "plain" else self.outcome == "done"


class Anomaly(NamedTuple):
    name: str
    evidence: str


def load(file: pathlib.Path) -> list[Operation]:
    with file.open() as lines:
        return [Operation(one["client"], one["kind"], one["outcome"], [Step(*step) for step in one["steps"]]) for one in map(json.loads, lines)]


class History:
    def __init__(self, operations: Iterable[Operation]) -> None:
        self.operations = list(operations)
        self.writer = {send.value: operation for operation, send in self.each("send")}
        self.kept = {read.value for operation, read in self.each("read") if operation.kind == "last"}
        self.read = {read.value: read for _, read in self.each("read")}
        self.readable: dict[int, list[int]] = collections.defaultdict(list)  # the offsets of each partition that somebody has read
        for partition, offset in sorted({read.place for read in self.read.values()}):
            self.readable[partition].append(offset)

    def each(self, verb: str) -> Iterator[tuple[Operation, Step]]:
        return ((operation, step) for operation in self.operations for step in operation.each(verb))

    def anomalies(self) -> list[Anomaly]:
        checks = (self.check_offsets, self.check_losses, self.check_isolation, self.check_cycles, self.check_order, self.check_group)
        return [anomaly for check in checks for anomaly in check()]

    def check_offsets(self) -> Iterator[Anomaly]:
        values: dict[Place, set[int]] = collections.defaultdict(set)
        places: dict[int, set[Place]] = collections.defaultdict(set)
        for operation in self.operations:
            for step in operation.steps:
                if step.offset != NO_OFFSET:
                    values[step.place].add(step.value)
                    places[step.value].add(step.place)
        yield from (Anomaly("inconsistent offsets", f"{place} has {sorted(all_)}") for place, all_ in values.items() if len(all_) > 1)
        yield from (Anomaly("duplicate", f"{value} is at {sorted(all_)}") for value, all_ in places.items() if len(all_) > 1)

    def check_losses(self) -> Iterator[Anomaly]:
        acknowledged = {send.value: send for operation, send in self.each("send") if operation.has_acknowledged(send)}
        for value, step in {**acknowledged, **self.read}.items():
            if value not in self.kept:
                is_passed = any(offset >= step.offset for offset in self.readable[step.partition][-1:])
                yield Anomaly("lost write" if is_passed else "unseen", f"{value} at {step.place}")

    def check_isolation(self) -> Iterator[Anomaly]:
        for operation, read in self.each("read"):
            writer = self.writer.get(read.value)
            if writer is None:
                yield Anomaly("unwritten read", f"{operation.client} read {read.value} at {read.place}")
            elif writer.outcome == "failed":
                yield Anomaly("aborted read", f"{operation.client} read {read.value} of {writer.client} at {read.place}")
            elif writer is operation and operation.kind != "plain":
                yield Anomaly("precommitted read", f"{operation.client} read its own {read.value}")
        for operation in self.operations:
            sent = {send.value for send in operation.each("send")}
            if operation.kind != "plain" and sent & self.kept and sent - self.kept:
                yield Anomaly("torn transaction", f"{operation.client} committed {sorted(sent & self.kept)} without {sorted(sent - self.kept)}")

    def check_cycles(self) -> Iterator[Anomaly]:
        """Transactions may interleave their writes, so only reads count. Removes transactions until only cycles and their readers remain."""
        sources: dict[Operation, set[Operation]] = collections.defaultdict(set)
        readers: dict[Operation, set[Operation]] = collections.defaultdict(set)
        for reader, read in self.each("read"):
            writer = self.writer.get(read.value)
            if writer is not None and writer is not reader and writer.kind != "plain":
                sources[reader].add(writer)
                readers[writer].add(reader)
        free = [operation for operation in self.operations if not sources[operation]]
        while free:
            writer = free.pop()
            for reader in readers[writer]:
                sources[reader].remove(writer)
                if not sources[reader]:
                    free.append(reader)
        if first := next((operation for operation in self.operations if sources[operation]), None):
            yield Anomaly("circular information flow", f"it reaches {first}")

    def check_order(self) -> Iterator[Anomaly]:
        latest: dict[tuple[str, str, int], int] = {}  # the offset of a client's last send or read in a partition
        for operation in self.operations:
            for step in operation.steps:
                if step.verb == "seek":
                    latest.pop((operation.client, "read", step.partition), None)
                if step.offset == NO_OFFSET:
                    continue
                key = operation.client, step.verb, step.partition
                before, latest[key] = latest.get(key), step.offset
                if before is None:
                    continue
                evidence = f"{operation.client} went from offset {before} to {step.place}"
                if step.offset <= before:
                    yield Anomaly("nonmonotonic send" if step.verb == "send" else "nonmonotonic poll", evidence)
                elif step.verb == "read" and self.has_between(step.partition, before, step.offset):
                    yield Anomaly("poll skip", evidence)

    def has_between(self, partition: int, low: int, high: int) -> bool:
        offsets = self.readable[partition]
        return bisect.bisect_right(offsets, low) < bisect.bisect_left(offsets, high)

    def check_group(self) -> Iterator[Anomaly]:
        """The committed transactions of the group's members read each record once."""
        committed: collections.Counter[Place] = collections.Counter()
        possible: set[Place] = set()
        for operation, read in self.each("read"):
            if operation.kind == "member" and operation.outcome != "failed":
                possible.add(read.place)
                committed[read.place] += operation.outcome == "done" or any(send.value in self.kept for send in operation.each("send"))
        yield from (Anomaly("processed twice", str(place)) for place, count in committed.items() if count > 1)
        reached = dict(sorted(+committed))
        for partition, end in reached.items():
            yield from (Anomaly("never processed", str((partition, offset))) for offset in self.readable[partition]
                        if offset < end and (partition, offset) not in possible)
