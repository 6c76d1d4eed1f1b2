"""Checks the history of a share group against docs/guides/queues.md."""

import dataclasses
import math
from collections.abc import Iterator

from tests.kubernetes.game_day.checks.records import Place, some

DELIVERY_LIMIT = 5
IN_FLIGHT_SECONDS = 3  # A worker can receive a response until its request times out.


@dataclasses.dataclass
class Job:
    deliveries: list[float] = dataclasses.field(default_factory=list)
    delivery_count: int = 0  # the highest that a broker has reported
    accepted: float = math.inf  # when a worker first tried to
    rejected: float = math.inf
    confirmed: float = math.inf  # when a broker confirmed the acceptance


def judge(keys: dict[Place, str], jobs: dict[Place, Job], dead_letters: set[Place]) -> Iterator[str]:
    """`keys` has all records that the group had to process."""
    known = {place: jobs.get(place, Job()) for place in sorted(keys)}
    failed = {place for place, job in known.items() if job.rejected < math.inf or job.delivery_count >= DELIVERY_LIMIT}
    yield from some("jobs that are neither accepted nor dead letters", {place for place, job in known.items() if job.accepted == math.inf} - dead_letters)
    yield from some("dead letters of jobs that have not failed", (dead_letters & known.keys()) - failed)
    yield from some("jobs delivered after their confirmation",
                    ((place, job) for place, job in known.items() if max(job.deliveries, default=0) > job.confirmed + IN_FLIGHT_SECONDS))
    finished: dict[str, float] = {}
    early = []
    for place, job in known.items():
        if min(job.deliveries, default=math.inf) < finished.get(keys[place], 0):
            early.append(place)
        finished[keys[place]] = min(job.accepted, job.rejected, job.deliveries[-1] if place in failed else math.inf)
    yield from some("jobs delivered before the previous one with their key had finished", early)
