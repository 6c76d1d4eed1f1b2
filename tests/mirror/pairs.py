"""Helpers for tests that have two clusters of their own."""

from collections.abc import Callable
from typing import Any

from tests.mirror.mirror_test_support import QUIET, Millrace, Mirror, MirrorTest, wait  # This comes first, because it switches to the newer clients.

from confluent_kafka import Consumer
from tests.mirror.sides import Side


class PairTest(MirrorTest):
    def pair(self, *options: object, east: Millrace | None = None, west: Millrace | None = None,
             **configs: object) -> tuple[Millrace, Millrace, Mirror, Mirror]:
        """Sets up a standby as the guide does. The topic `name` has five records."""
        east, west = self.own(east or Millrace()), self.own(west or Millrace())
        east.write(east.create(self.name, **configs), "a")
        forth, back = self.mirror(*options, source=east, target=west), self.mirror(*options, source=west, target=east)
        forth.copies(self.name)
        return east, west, forth, back

    def member(self, side: Side, group: str, topic: str) -> Consumer:
        consumer = Consumer({"bootstrap.servers": side.bootstrap, "group.id": group, "enable.auto.commit": False, **QUIET})
        self.addCleanup(consumer.close)
        consumer.subscribe([topic])
        wait(lambda: (consumer.poll(0), consumer.assignment())[1], "the consumer has joined")
        return consumer


def crash(side: Millrace) -> None:
    for broker in side.brokers:
        broker.kill()


def disaster(mirror: Mirror, unseen: Callable[[], Any] = lambda: None) -> None:
    """The primary does `unseen` and crashes. The standby takes over by force."""
    crash(mirror.target)
    unseen()
    crash(mirror.source)
    mirror.target.start()
    mirror("promote", "--force")
