"""The varying load that drives the autoscaler. Its records are large, so that it takes little CPU time, and soon expire."""

import math
import time

from tests.kubernetes.connect_support import Json

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.apps.application import Application, Loop, Session
from tests.kubernetes.game_day.sites import Site

TOPIC, PARTITIONS = "bulk.load", 6
LOW, HIGH = 20_000, 700_000  # bytes per second


class Load(Application):
    level = LOW

    def resources(self, site: Site) -> list[Json]:
        return [manifests.topic(site, TOPIC, PARTITIONS, {**manifests.TIERED, "retention.ms": 60_000})]

    def loops(self) -> list[Loop]:
        return [self.write]

    def write(self, session: Session) -> None:
        writer = clients.producer(session.login)
        while session.lasts(1 - time.time() % 1):
            size = int(self.level * (1 + 0.2 * math.sin(time.time() / 5)) / PARTITIONS)
            for index in range(PARTITIONS):
                clients.send(writer, TOPIC, [bytes(size)], partition=index)
            self.progress += 1
