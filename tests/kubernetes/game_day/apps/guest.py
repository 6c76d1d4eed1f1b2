"""A tenant that writes more than its quota allows, and that must be kept out of another tenant's topic."""

import time
from collections.abc import Iterator

from tests.kubernetes.connect_support import Json

from confluent_kafka import KafkaError

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.apps import ledger
from tests.kubernetes.game_day.apps.application import Application, Loop, Session
from tests.kubernetes.game_day.checks import records
from tests.kubernetes.game_day.sites import Site, Space
from tests.kubernetes.game_day.timeline import Timeline

TOPIC = "guest.uploads"
QUOTA = 2000  # bytes per second, and the size of a record


class Guest(Application):
    def __init__(self, timeline: Timeline, team: Space) -> None:
        super().__init__(timeline, team)
        self.has_quota = False
        self.acks: list[tuple[float, int]] = []  # under the quota

    def resources(self, site: Site) -> list[Json]:
        return [manifests.topic(site, TOPIC, config={"retention.ms": 60_000, "segment.ms": 30_000})]

    def loops(self) -> list[Loop]:
        return [self.upload, self.trespass]

    def start(self, site: Site) -> None:
        super().start(site)
        self.set_quota(True)

    def set_quota(self, is_on: bool) -> None:
        self.has_quota = False
        self.team.patch("kafkauser", self.site.title, quotas={"producerByteRate": QUOTA} if is_on else None)
        self.team.settle("kafkauser", self.site.title)
        self.has_quota = is_on

    def upload(self, session: Session) -> None:
        writer = clients.producer(session.login)
        while session.lasts(0.2):
            clients.send(writer, TOPIC, [bytes(QUOTA)])
            self.progress += 1
            if self.has_quota:
                self.acks.append((time.time(), QUOTA))

    def trespass(self, session: Session) -> None:
        while session.lasts(10):
            self.timeline.report(self.name, self.isolation(session.login))

    def isolation(self, login: Json) -> Iterator[str]:
        if not clients.is_refused(login, ledger.TOPIC, "guest 0", KafkaError.TOPIC_AUTHORIZATION_FAILED):
            yield "it has written to the ledger"
        visible = clients.producer(login).list_topics(timeout=clients.CALL_SECONDS).topics
        yield from records.some("visible topics of others", (name for name in visible if not name.startswith("guest.")))

    def audit(self, site: Site, point: float) -> Iterator[str]:
        yield from self.isolation(site.login(self.team))
        if site is self.site:
            yield from records.within_quota(self.acks, QUOTA)
