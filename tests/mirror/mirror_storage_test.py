"""Mirrors together with tiered storage, the backup, reassignments and the trash."""

import secrets
import time

from tests.mirror.mirror_test_support import Millrace, Mirror, MirrorTest, consume, main, texts, wait  # This switches to the newer clients, so it comes first.

from tests.backup import backup_test_support
from tests.mirror.sides import Side, Transactor, encode
from tests.schemas.support import Rest, record, with_registry
from tests.support.tiered import EARLIEST_LOCAL, connect, metric
from tests.tiering.tiered_test_support import PROPERTIES, TIERED, shared_store

CHECKED_COPIES_LEVEL = 11
FILLER = encode([(None, b"x" * 10_000)])  # A segment has six of these.


def fill(side: Side, topic: str, count: int = 30) -> None:
    for _ in range(count):
        side.send(topic, FILLER)


def evicted(side: Side, topic: str, offset: int) -> None:
    wait(lambda: side.offset(topic, EARLIEST_LOCAL, version=11) >= offset, f"the records of {topic} before {offset} are only in the bucket")


class Storage(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.store, cls.source = shared_store(), cls.shared(Millrace())

    def with_bucket(self, prefix: str | None = None, **properties: object) -> Millrace:
        cluster = Millrace(**{**PROPERTIES, **properties})
        connect(cluster.broker, self.store, self.store, prefix or secrets.token_hex(4))
        return self.own(cluster)

    def test_a_copy_moves_to_the_bucket_and_its_log_start_follows(self) -> None:
        target, topic, writer = self.with_bucket(), self.source.create(self.name), Transactor(self.source, self.name)
        writer.write(topic, "aborted")
        writer.end(False)
        fill(self.source, topic)
        mirror = self.mirror("--topic-config", "remote.storage.enable=true", "--topic-config", "local.retention.bytes=1", target=target)
        mirror.copies(topic)
        evicted(target, topic, 20)
        target.broker.kill()
        fill(self.source, topic, 3)
        target.start()
        mirror.copies(topic)
        self.assertEqual(len(consume(target, topic)), 33)
        self.assertEqual(mirror("verify")["differences"], [])
        self.assertEqual(self.source.delete_records(topic, 15), 0)
        mirror.copies(topic)
        mirror("promote", "--wait", "--keep-source")
        self.assertEqual(target.write(topic, "new"), 36)

    def test_the_extra_records_of_an_old_primary_are_saved_from_its_bucket(self) -> None:
        primary, standby = self.with_bucket(), self.with_bucket()
        topic = primary.create(self.name, **TIERED)
        fill(primary, topic, 15)
        evicted(primary, topic, 6)
        mirror = self.mirror(source=primary, target=standby)
        mirror.copies(topic)
        standby.broker.kill()
        fill(primary, topic)
        evicted(primary, topic, 30)
        extra = primary.batches(topic)[15:]
        primary.broker.kill()
        standby.start()
        mirror("promote", "--force")
        self.assertEqual(standby.write(topic, "new"), 15)
        primary.start()
        back = mirror.reverse()
        saved = back.saved(topic)
        wait(lambda: primary.bounds(topic)[1] == 20, lambda: f"the old primary follows: {back.status()}")
        back.copies(topic)
        self.assertEqual(primary.batches(saved), extra)
        fill(standby, topic, 40)
        back.copies(topic)
        evicted(primary, topic, 45)
        back.copies(topic)

    def test_a_copy_is_restored_from_the_backup_as_an_ordinary_topic(self) -> None:
        prefix, properties = secrets.token_hex(4), backup_test_support.BackupTest.properties
        target, topic = self.with_bucket(prefix, **properties), self.source.create(self.name)
        self.source.write(topic, "a")
        fill(self.source, topic)
        self.source.commit(self.name, topic, 7)
        mirror = self.mirror(target=target)
        mirror.copies(topic)
        mirror.copies_offset(self.name, topic)
        copied = time.time()
        wait(lambda: target.write(target.create(f"tick-{time.time()}"), "a") or metric("backup_last_point_timestamp_seconds", target.broker) > copied,
             "there is a new restore point")
        target.command("restore", "topic", topic, "--as", "restored")
        wait(lambda: target.batches("restored") == self.source.batches(topic), "the topic is restored")
        self.assertEqual(target.write("restored", "b"), 35)
        target.broker.kill()
        rebuilt = self.with_bucket(prefix, **{**properties, "millrace_restore_from": backup_test_support.NAME, "millrace_backup_name": "rebuilt"})
        wait(lambda: rebuilt.log(topic) == self.source.log(topic), "the cluster is restored")
        self.assertEqual(rebuilt.committed(self.name, topic)[0], 7)
        self.assertEqual(rebuilt.write(topic, "c"), 35)

    def test_clusters_that_are_restored_from_one_backup_of_a_copied_registry_share_no_schema_id(self) -> None:
        prefix, properties = secrets.token_hex(4), backup_test_support.BackupTest.properties

        def site(has_bucket: bool = True, **more: object) -> tuple[Millrace, Rest]:
            side = Millrace(**{**(properties if has_bucket else {}), **more})
            if has_bucket:
                connect(side.broker, self.store, self.store, prefix)
            rest = with_registry(side.broker).rest
            features = self.own(side).demand("ApiVersions", 3, ClientSoftwareName="test", ClientSoftwareVersion="1")["FinalizedFeatures"]
            self.assertGreaterEqual({one["Name"]: one["MaxVersionLevel"] for one in features}["millrace.version"], CHECKED_COPIES_LEVEL)
            return side, rest

        def register(rest: Rest) -> list[int]:
            return [rest.register(f"new-{number}", record(f"New{number}")) for number in range(3)]

        (source, first), (target, second) = site(has_bucket=False), site()
        ids = [old := first.register("old", record("Old"))]
        mirror = self.mirror("--topics", "_schemas", source=source, target=target)
        mirror.copies("_schemas")
        mirror("promote", "--wait", "--keep-source")
        promoted, tick = time.time(), target.create("tick")
        wait(lambda: target.write(tick, "a") and metric("backup_last_point_timestamp_seconds", target.broker) > promoted, "there is a new restore point")
        point_ms = round(1000 * metric("backup_last_point_timestamp_seconds", target.broker))
        ids += register(second)
        target.broker.kill()
        for name in ("one", "other"):
            _, rest = site(millrace_restore_from=backup_test_support.NAME, millrace_restore_time_ms=point_ms, millrace_backup_name=name)
            wait(lambda rest=rest: rest.code("GET", f"/schemas/ids/{old}") == 200, "the registry is restored")
            self.assertEqual(rest.get("/subjects"), ["old"])
            self.assertEqual(rest.get(f"/schemas/ids/{old}")["schema"], record("Old"))
            ids += register(rest)
        self.assertEqual(len(set(ids)), 10, ids)

    def test_a_copy_goes_on_while_it_moves_between_brokers(self) -> None:
        target, topic = self.own(Millrace(3, min_insync_replicas=1)), self.source.create(self.name)
        fill(self.source, topic)
        self.assertEqual(self.source.delete_records(topic, 10), 0)
        mirror = self.mirror("--replication-factor", 1, target=target)
        mirror.copies(topic)
        for replicas in ([0], [1], [2, 0], [1]):
            self.source.write(topic, "a")
            target.move(topic, replicas)
            self.source.write(topic, "b")
            mirror.copies(topic)
            self.assertTrue(target.refuses_writes(topic))
        mirror("promote", "--wait", "--keep-source")
        target.move(topic, [2])
        self.assertEqual(target.write(topic, "c"), 70)

    def deleted_copy(self) -> Mirror:
        self.source.write(self.source.create(self.name), "a")
        mirror = self.mirror(target=self.own(Millrace()))
        mirror.copies(self.name)
        mirror.target.delete(self.name)
        mirror.reaches(self.name, "Deleted")
        self.source.write(self.name, "b")
        return mirror

    def test_a_deleted_copy_is_made_again_on_request(self) -> None:
        mirror = self.deleted_copy()
        mirror("resume", "--topics", self.name)
        self.assertIn("purge", mirror.reaches(self.name, "Skipped")["problem"])
        mirror.target.command("topic", "purge", self.name)
        mirror.copies(self.name)
        self.assertTrue(mirror.target.refuses_writes(self.name))

    def test_an_undeleted_copy_is_an_ordinary_topic_and_prevents_the_promotion(self) -> None:
        mirror = self.deleted_copy()
        mirror.target.command("topic", "undelete", self.name)
        self.assertEqual(consume(mirror.target, self.name), texts(a=5))
        self.assertIn(self.name, str(mirror("promote", "--keep-source", fails=True)["obstacles"]))
        mirror.reaches(self.name, "Skipped")
        mirror.target.delete(self.name)
        for deleted in mirror.target.command("topic", "list", "--deleted"):
            mirror.target.command("topic", "purge", deleted["id"])
        mirror.copies(self.name)


if __name__ == "__main__":
    main()
