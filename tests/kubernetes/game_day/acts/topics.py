"""Topics are deleted, undeleted and restored, and their uploads are turned off and on."""

import contextlib
import datetime
import time
from collections.abc import Iterator
from random import Random

from tests.kubernetes.connect_support import Json

from confluent_kafka import TopicPartition

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.acts.act import act
from tests.kubernetes.game_day.apps import ledger
from tests.kubernetes.game_day.checks import records
from tests.kubernetes.game_day.day import Day
from tests.kubernetes.game_day.sites import eventually, wait

GROUP = "bulk.readers"


class Scratch:
    """A tiered topic with known records."""

    def __init__(self, day: Day, name: str) -> None:
        self.day, self.name = day, name
        self.log: records.Log = {}

    def login(self) -> Json:
        return self.day.east.login(self.day.bulk)

    def declare(self) -> None:
        self.day.bulk.apply(manifests.topic(self.day.east, self.name, config={**manifests.TIERED, "segment.ms": 5000, "local.retention.ms": 1000}))
        self.day.bulk.settle("kafkatopic", self.name)

    def write(self) -> None:
        more = {(0, offset): f"{self.name} {offset}" for offset in range(len(self.log), len(self.log) + 100)}
        clients.send(clients.producer(self.login()), self.name, more.values())
        self.log |= more

    def delete(self) -> None:
        self.day.bulk.kubectl("delete", "kafkatopic", self.name, "--ignore-not-found")

    def exists(self, name: str) -> bool:
        return name in eventually(lambda: clients.producer(self.login()).list_topics(timeout=10).topics)

    def compare(self, name: str) -> None:
        log = clients.read(self.login(), name)
        self.day.timeline.report(name, [*records.unchanged(self.log, log), *records.exactly_once(self.log.values(), log.values())])


@contextlib.contextmanager
def scratch_topic(day: Day, dice: Random) -> Iterator[Scratch]:
    topic = Scratch(day, f"bulk.scratch-{dice.getrandbits(32):x}")
    try:
        topic.declare()
        topic.write()
        yield topic
    finally:
        topic.delete()


# A new topic has to wait for its third broker, and an undeleted one waits 30 seconds for a replica that is down.
NEW_TOPIC = "bulk (KafkaTopic/bulk.scratch.* Ready|MillraceResourceNotReady)"
NO_LEADER = "east (KafkaCluster/orders (Ready|Available|BackupReady)|Millrace(PartitionsWithoutLeader|BackupFails|ResourceNotReady))"


@act(NEW_TOPIC, NO_LEADER, is_quick=True)
def delete_and_undelete_a_topic(day: Day, dice: Random) -> None:
    with scratch_topic(day, dice) as topic:
        with clients.consumer(topic.login(), GROUP) as reader:
            eventually(lambda: reader.commit(offsets=[TopicPartition(topic.name, 0, 42)], asynchronous=False))
        time.sleep(dice.uniform(0, 12))  # The first records may reach the bucket.
        topic.write()
        topic.delete()
        wait(lambda: not topic.exists(topic.name), f"{topic.name} is gone")
        eventually(lambda: topic.exists(topic.name) or day.east.millrace("topic", "undelete", topic.name))
        topic.declare()
        topic.write()
        topic.compare(topic.name)
        wait(lambda: eventually(lambda: clients.committed(topic.login(), GROUP, topic.name)) == {0: 42}, "the group's offset is back", 60)


@act(NEW_TOPIC)
def restore_a_topic_to_an_earlier_time(day: Day, dice: Random) -> None:
    with scratch_topic(day, dice) as topic:
        written, copy = time.time(), f"{topic.name}-restored"

        def is_recoverable() -> bool:
            last = day.east.cluster()["status"].get("backup", {}).get("lastRecoverableTime")
            return bool(last) and datetime.datetime.fromisoformat(last).timestamp() > written

        wait(is_recoverable, "the status has a newer restore point")
        time.sleep(1)
        point = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        time.sleep(5)  # A restore point can have records that arrive while it is taken.
        clients.send(clients.producer(topic.login()), topic.name, ["a mistake"])
        eventually(lambda: topic.exists(copy) or day.east.millrace("restore", "topic", topic.name, "--as", copy, "--time", point))
        topic.compare(copy)
        eventually(lambda: topic.exists(copy) and day.east.millrace("topic", "delete", copy))


@act()
def turn_uploads_off_and_on(day: Day, dice: Random) -> None:
    def configure(config: Json) -> None:
        day.shop.patch("kafkatopic", ledger.TOPIC, config=config)
        day.shop.settle("kafkatopic", ledger.TOPIC)

    try:
        configure({"local.retention.ms": None, "remote.log.copy.disable": True})
        time.sleep(dice.uniform(10, 40))
        day.timeline.report("uploads off", records.consecutive(clients.read(day.east.login(day.shop), ledger.TOPIC, ledger.PARTITIONS)))
    finally:
        configure({**manifests.TIERED, "remote.log.copy.disable": None})
