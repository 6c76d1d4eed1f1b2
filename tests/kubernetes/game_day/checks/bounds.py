"""Decides whether a quantity has stayed bounded."""

import dataclasses
from collections.abc import Iterator, Sequence

TREND_SECONDS_MIN = 1800  # Caches and retention periods are still filling in shorter runs.


@dataclasses.dataclass(frozen=True)
class Bound:
    ceiling: float
    noise: float  # a rise between two quarters of the run that means nothing


def judge(series: Sequence[tuple[float, float]], bound: Bound) -> Iterator[str]:
    """`series` has times and values. Faults cause peaks, so a leak shows in the lowest values after the first quarter."""
    if not series:
        yield "it was never measured"
        return
    if (peak := max(value for _, value in series)) > bound.ceiling:
        yield f"it has reached {peak:.0f}, which is above {bound.ceiling:.0f}"
    if series[-1][0] - series[0][0] >= TREND_SECONDS_MIN and len(series) >= 4:
        lows = [min(value for _, value in series[len(series) * index // 4:len(series) * (index + 1) // 4]) for index in (1, 2, 3)]
        if min(lows[1] - lows[0], lows[2] - lows[1]) > bound.noise:
            yield f"it keeps growing: its lowest values in the last three quarters are {[round(low) for low in lows]}"
