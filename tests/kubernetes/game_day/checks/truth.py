"""Compares alerts and conditions with the faults that the test has caused, in both directions.

A signal is an alert or a bad condition, such as "east MillraceBrokerDown" or "east KafkaCluster/orders Ready".
A pending alert counts, so that the shipped rules need no shorter durations: if it stays pending, it will fire.
"""

import dataclasses
import math
import re
import time
from collections.abc import Iterator, Sequence

BRIEF_SECONDS = 20  # An election raises true signals, which take some scrapes and reconciliations to clear.
# No election explains these, however briefly.
DELIBERATE = ("UpdateAvailable", "RolloutFailed", "Stalled")
# These look back, by their definitions.
MEMORY_SECONDS = {"MillraceBrokerCrashed": 900, "Warning:BrokerCrashed": 3600, "MillraceDamagedObjects": 900, "MillraceProduceSlow": 300,
                  "Warning:WorkerCrashed": 3600, "MillraceOperatorFails": 600, "MillraceConnectorFails": 180, "MillraceDeadLettersFail": 300}


@dataclasses.dataclass
class Sample:
    at: float
    raised: dict[str, str]  # signal: its message
    firing: frozenset[str] = frozenset()


@dataclasses.dataclass
class Span:
    """A time in which the signals that match a regular expression may or must be raised."""

    cause: str
    pattern: str
    begin: float
    end: float = math.inf

    def covers(self, signal: str, at: float, longer: float = 0) -> bool:
        return self.begin <= at <= self.end + longer and bool(re.fullmatch(self.pattern, signal))


def memory_of(signal: str) -> int:
    return MEMORY_SECONDS.get(signal.rpartition(" ")[2], 0)


def clock(at: float) -> str:
    return time.strftime("%H:%M:%S", time.gmtime(at))


def false_alarms(samples: Sequence[Sample], allowed: Sequence[Span]) -> Iterator[str]:
    since: dict[str, float] = {}
    for sample in samples:
        since = {signal: since.get(signal, sample.at) for signal in sample.raised
                 if not any(span.covers(signal, sample.at, memory_of(signal)) for span in allowed)}
        for signal, begin in since.items():
            if begin < math.inf and (signal in sample.firing or signal.endswith(DELIBERATE) or sample.at - begin > BRIEF_SECONDS):
                yield f"{signal} was raised without a cause from {clock(begin)}: {sample.raised[signal]}"
                since[signal] = math.inf  # reported


def silences(samples: Sequence[Sample], demanded: Sequence[Span], excused: Sequence[Span]) -> Iterator[str]:
    """A demand names one signal. It must be raised without a break, because each break restarts the duration of an alert."""
    for demand in demanded:
        signal, during = demand.pattern, [sample for sample in samples if demand.begin <= sample.at <= demand.end]
        silent = [sample.at for sample in during if signal not in sample.raised and not any(span.covers(signal, sample.at) for span in excused)]
        if not during:
            yield f"nobody has looked for {signal} during {demand.cause}"
        elif silent:
            yield f"{signal} was silent during {demand.cause} in {len(silent)} of {len(during)} samples, first at {clock(silent[0])}"
