"""An idempotent producer and a classic consumer group in one zone, on a tiered topic."""

import itertools
import time
from collections.abc import Iterator

from tests.kubernetes.connect_support import Json

from tests.support import history

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.apps.application import Application, Loop, Session
from tests.kubernetes.game_day.checks import records
from tests.kubernetes.game_day.sites import Site, Space
from tests.kubernetes.game_day.timeline import Timeline

TOPIC, PARTITIONS, GROUP = "shop.ledger", 6, "shop.readers"
RECORDS_PER_SECOND = 20


class TimedHistory(history.History):
    def __init__(self, timeline: Timeline) -> None:
        super().__init__(TOPIC, PARTITIONS, group_id=GROUP)
        self.timeline = timeline
        self.times: dict[str, float] = {}  # of each value's acknowledgement

    def add_ack(self, partition: int, offset: int | None, value: str) -> None:
        self.times[value] = time.time()
        super().add_ack(partition, offset, value)

    def add_error(self, what: str) -> None:
        self.timeline.note(f"ledger: {what}")

    def add_wrong(self, what: str) -> None:
        self.timeline.report("ledger", [what])


class Ledger(Application):
    def __init__(self, timeline: Timeline, team: Space) -> None:
        super().__init__(timeline, team)
        self.told, self.writers = TimedHistory(timeline), itertools.count()
        self.next, self.confirmed = [0] * PARTITIONS, [0] * PARTITIONS
        self.seen: list[dict[int, bytes]] = [{} for _ in range(PARTITIONS)]
        self.commits: list[tuple[float, dict[int, int]]] = []

    def resources(self, site: Site) -> list[Json]:
        return [manifests.topic(site, TOPIC, PARTITIONS, manifests.TIERED)]

    def loops(self) -> list[Loop]:
        return [self.write_and_read]

    def write_and_read(self, session: Session) -> None:
        bootstrap = session.login["bootstrap.servers"]
        self.told.login = {**session.login, "enable.sparse.connections": False,  # as docs/operate/production.md advises
                           "client.rack": self.site.cluster()["status"]["brokers"][0].get("rack", "")}
        writer = history.Writer(self.told, bootstrap, f"w{next(self.writers)}", RECORDS_PER_SECOND, timeout_ms=0,
                                unacknowledged_max=history.UNACKNOWLEDGED_WITHOUT_SPIN_MAX).start()
        reader = history.GroupReader(self.told, bootstrap)
        reader.next, reader.confirmed, reader.records = self.next, self.confirmed, self.seen
        reader.start()
        try:
            passed = list(self.confirmed)
            while session.lasts(1):
                now = list(self.confirmed)
                self.commits.append((time.time(), dict(enumerate(now))))
                if all(new > old for new, old in zip(now, passed, strict=True)):
                    self.progress, passed = self.progress + 1, now
        finally:
            reader.end()
            writer.end()

    def audit(self, site: Site, point: float) -> Iterator[str]:
        login = site.login(self.team)
        log = clients.read(login, TOPIC, PARTITIONS)
        due = {value for value, at in self.told.times.copy().items() if at < point}
        confirmed = [offsets for at, offsets in self.commits if at < point][-1]
        yield from records.some("lost records", due - set(log.values()))
        for index in range(PARTITIONS):
            yield from records.unchanged({(index, offset): value for offset, value in self.told.acked[index].copy().items() if value in due}, log)
            yield from records.unchanged({(index, offset): value.decode() for offset, value in self.seen[index].copy().items()
                                          if offset < confirmed[index]}, log)
        yield from records.consecutive(log)
        yield from records.commits_kept(confirmed, clients.committed(login, GROUP, TOPIC, PARTITIONS), log)
        self.timeline.say(f"  {site.title} has {len(log)} records of the ledger")
