"""Truncations of copies, together with compaction, replicas that are down, transactions, tiers and the backup."""

import secrets
import shutil
import time

from tests.mirror.pairs import PairTest, crash, disaster  # This comes first, because it switches to the newer clients.

from tests.backup import backup_test_support
from tests.mirror.mirror_storage_test import evicted, fill
from tests.mirror.mirror_test_support import Millrace, Mirror, consume, main, texts, wait
from tests.mirror.scenarios import COMPACTED, paused, roll
from tests.mirror.sides import Transactor, encode
from tests.support.tiered import connect, metric
from tests.tiering.tiered_test_support import TIERED, shared_store


class Truncations(PairTest):
    def diverged(self, *sizes: int) -> Mirror:
        """The source returns with an older volume, and writes batches of these sizes in place of five copied records."""
        east, _, forth, _ = self.pair()
        data, snapshot = f"{east.broker.directory}/data", f"{east.broker.directory}/snapshot"
        east.broker.stop()
        shutil.copytree(data, snapshot)
        east.start().write(self.name, "lost")
        paused(forth, self.name)
        east.broker.stop()
        shutil.rmtree(data)
        shutil.move(snapshot, data)
        east.start()
        for size in sizes:
            east.write(self.name, f"other{size}", size)
        forth("resume")
        forth.reaches(self.name, "Halted")
        return forth

    def saves(self, mirror: Mirror, expected: list[str]) -> None:
        side = mirror.target
        wait(lambda: mirror("resume", "--truncate") and side.log(self.name) == mirror.source.log(self.name), lambda: f"it follows: {mirror.status()}")
        names = [name for name in side.topics() if ".diverged." in name]
        self.assertEqual(sorted(value for name in names for value in consume(side, name)), expected, [side.log(name) for name in names])

    def test_a_cut_inside_a_batch_of_the_old_primary_saves_all_records(self) -> None:
        (mirror := self.diverged(9))("promote", "--force")
        self.saves(mirror.reverse(), texts(other9=9))

    def test_a_cut_inside_a_batch_of_the_copy_saves_all_records(self) -> None:
        self.saves(self.diverged(3), texts(lost=5))

    def test_a_longer_life_of_tombstones_does_not_end_the_halt_for_a_missed_one(self) -> None:
        east, west, forth, _ = self.pair()
        topic = east.create(f"{self.name}-table", **COMPACTED, delete_retention_ms=100)
        east.send(topic, encode([(b"erased", b"private"), (b"kept", b"kept")]))
        paused(forth, topic)
        time.sleep(1)
        east.send(topic, encode([(b"erased", None)]))
        wait(lambda: roll(east, topic) or not any(b"erased" in batch.data for batch in east.batches(topic)), "the tombstone is gone")
        time.sleep(2)
        forth("resume")
        forth.reaches(topic, "Halted")
        east.alter(topic, delete_retention_ms=86_400_000)
        time.sleep(35)  # A halted partition tries again after 30 s.
        self.assertIn("perhaps with their tombstones", str(forth("verify", fails=True)))
        forth("resume", "--truncate")
        wait(lambda: west.configs(topic)["delete.retention.ms"] == "86400000", "the setting follows")
        forth.copies(topic)
        self.assertNotIn("private", consume(west, topic))

    def test_an_old_primary_keeps_a_compacted_partition_until_it_can_copy_it(self) -> None:
        east, west, forth, back = self.pair()
        topic = east.create(f"{self.name}-table", cleanup_policy="compact")
        east.send(topic, encode([(b"old", b"old")]))
        forth.copies(topic)
        back("pause")  # A mirror without credentials cannot copy either.
        disaster(forth, lambda: east.send(topic, encode([(b"extra", b"extra")])))
        east.start()
        wait(lambda: "copied again" in str(back.status()["problems"]), lambda: f"the truncation waits: {back.status()}")
        crash(west)
        back("promote", "--force")
        self.assertEqual(consume(east, topic), ["old", "extra"])

    def test_a_disaster_can_promote_while_a_truncation_waits_for_a_dead_replica(self) -> None:
        east, west, forth, back = self.pair(east=Millrace(3))
        topic = east.create(f"{self.name}-table", cleanup_policy="compact")
        east.send(topic, encode([(b"old", b"old")]))
        paused(forth, topic)
        time.sleep(1)
        east.send(topic, encode([(b"extra", b"extra")]))
        east.brokers[2].stop()
        forth("promote", "--force")
        wait(lambda: "all its replicas" in str(back.status()["problems"]), lambda: f"the truncation waits: {back.status()}")
        crash(west)
        self.assertIn(topic, back("promote", "--force")["promoted"])
        self.assertEqual(consume(east, topic), ["old", "extra"])

    def test_an_old_primary_follows_with_one_broker_down(self) -> None:
        east, west, forth, back = self.pair(east=Millrace(3))
        disaster(forth, lambda: east.write(self.name, "extra"))
        west.write(self.name, "new", 9)
        east.start()
        east.brokers[2].kill()
        back.reaches(self.name, "Copying")
        back("promote", "--wait", "--timeout", "30s")
        east.brokers[2].start()
        east.move(self.name, [2, 0, 1])
        self.assertEqual(consume(east, self.name), texts(a=5, new=9))

    def test_an_old_primary_whose_log_starts_above_the_cut_gets_the_new_records(self) -> None:
        east, west, forth, back = self.pair()
        disaster(forth, lambda: (east.write(self.name, "extra", 20), east.delete_records(self.name, 15)))
        west.write(self.name, "new", 30)
        east.start()
        back.reaches(self.name, "Copying")
        back("promote", "--wait", "--timeout", "30s")
        crash(east)
        east.start()
        self.assertEqual(consume(east, self.name)[-30:], texts(new=30))

    def test_a_replica_that_misses_the_truncation_forgets_its_log_start(self) -> None:
        east, west, forth, back = self.pair(east=Millrace(3))
        forth("pause")
        time.sleep(1)
        east.write(self.name, "extra", 20)
        east.delete_records(self.name, 15)
        east.brokers[2].stop()
        forth("promote", "--force")
        west.write(self.name, "new", 30)
        back.reaches(self.name, "Copying")
        wait(lambda: east.offset(self.name) == 35, "the new records are copied")
        east.brokers[2].start()
        east.move(self.name, [2, 0, 1])
        self.assertEqual(consume(east, self.name)[-30:], texts(new=30))

    def test_an_open_transaction_of_a_high_epoch_ends_on_both_sides(self) -> None:
        east, west, forth, back = self.pair()
        writer = [Transactor(east, self.name) for _ in range(4)][-1]
        writer.write(self.name, "open")
        forth.copies(self.name)
        disaster(forth, lambda: writer.end(True))
        west.write(self.name, "new")
        east.start()
        back.copies(self.name)
        back("promote", "--wait", "--timeout", "20s")
        (writer := Transactor(east, self.name)).write(self.name, "again")
        writer.end(True)
        forth.copies(self.name)
        for side in (east, west):
            self.assertEqual(consume(side, self.name), texts(a=5, new=5, again=2))


class Backups(PairTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.store = shared_store()

    def with_backup(self, count: int) -> Millrace:
        cluster, prefix = Millrace(count, **{**backup_test_support.BackupTest.properties, "default_replication_factor": count}), secrets.token_hex(4)
        for broker in cluster.brokers:
            connect(broker, self.store, self.store, prefix)
        return cluster

    def backed_up(self, side: Millrace) -> None:
        now, tick = time.time() + 1, side.create(f"tick-{time.time()}")
        wait(lambda: side.write(tick, "a") and max(metric("backup_last_point_timestamp_seconds", one) for one in side.brokers) > now,
             "there is a new restore point")

    def restores_after_truncation(self, brokers: int, count: int, **configs: object) -> None:
        east, west, forth, back = self.pair(east=self.with_backup(brokers), **configs)
        disaster(forth, lambda: (east.write(self.name, "extra"), self.backed_up(east)))
        if count:
            west.write(self.name, "new", count)
        east.start()
        back.copies(self.name)
        self.backed_up(east)
        east.command("restore", "topic", self.name, "--as", "restored")
        self.assertEqual(consume(east, "restored"), texts(a=5, new=count))

    def test_the_backup_follows_a_truncation_without_new_records(self) -> None:
        self.restores_after_truncation(1, 0)

    def test_the_backup_follows_a_truncation_of_three_replicas(self) -> None:
        self.restores_after_truncation(3, 5)

    def test_the_backup_follows_a_truncation_of_a_tiered_topic(self) -> None:
        east, west, forth, back = self.pair(east=self.with_backup(1), **TIERED)
        disaster(forth, lambda: (fill(east, self.name), evicted(east, self.name, 20), self.backed_up(east)))
        west.write(self.name, "new", 50)
        fill(west, self.name)
        east.start()
        back.reaches(self.name, "Copying")
        back.copies(self.name)
        self.backed_up(east)
        east.command("restore", "topic", self.name, "--as", "restored")
        self.assertEqual(east.batches("restored"), west.batches(self.name))

    def test_the_backup_follows_a_skipped_range(self) -> None:
        east, west, forth, _ = self.pair(west=self.with_backup(1))
        Transactor(east, self.name).write(self.name, "open")
        forth.copies(self.name)
        self.backed_up(west)
        crash(west)
        Transactor(east, self.name)
        east.write(self.name, "lost")
        east.delete_records(self.name, east.write(self.name, "kept"))
        west.start()
        forth.copies(self.name)
        self.backed_up(west)
        west.command("restore", "topic", self.name, "--as", "restored")
        self.assertEqual(consume(west, "restored"), texts(kept=5))


if __name__ == "__main__":
    main()
