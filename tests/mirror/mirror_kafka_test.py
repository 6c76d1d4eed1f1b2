"""Mirrors of Apache Kafka 4.4: the copy, accidents at the source, promotions, ACLs, quotas and the rate limit."""

import functools
import os
import signal
import threading
import time

from tests.mirror import scenarios  # This comes first, because it switches to the newer clients.

from tests.support.admin_wire import Admin
from tests.support.apache_kafka import ApacheKafka
from confluent_kafka import Consumer
from tests.mirror.mirror_test_support import QUIET, Millrace, MirrorTest, consume, main, texts, wait
from tests.mirror.scenarios import COMPACTED, paused, roll
from tests.support.secure import AUTHORIZER, Client, acl
from tests.mirror.sides import Side, Transactor, encode, values
from tests.mirror.sources import PROPERTIES
from tests.support.tiered import metric

AUTHORIZING = {"authorizer_class_name": AUTHORIZER, "super_users": "User:ANONYMOUS"}
DENY = 2


@functools.cache
def kafka() -> ApacheKafka:
    """All tests share it. A topic has one replica unless its test says otherwise."""
    return ApacheKafka(3, **PROPERTIES, **AUTHORIZING, default_replication_factor=1, auto_leader_rebalance_enable="false").start()


class FromKafka(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = Side(kafka().bootstrap), cls.shared(Millrace(3, **AUTHORIZING))


class Copying(FromKafka, scenarios.Copying):
    pass


class Histories(FromKafka):
    def test_the_log_start_is_exact_after_a_new_leader_at_the_target(self) -> None:
        topic = self.source.create(self.name)
        for label in "abc":
            self.source.write(topic, label)
        mirror = self.mirror()
        mirror.copies(topic)
        replicas = self.target.partitions(topic)[0]["ReplicaNodes"]
        for turn, start in ((1, 3), (2, 6)):
            self.target.move(topic, replicas[turn:] + replicas[:turn])
            self.assertEqual(self.source.delete_records(topic, start), 0)
            mirror.copies(topic)
            self.assertEqual(self.target.bounds(topic), (start, 15))

    def test_retention_that_overtakes_the_copy_is_reported(self) -> None:
        topics = self.source.create(self.name), self.source.create(f"{self.name}-emptied")
        for topic in topics:
            self.source.write(topic, "copied")
        mirror = self.mirror()
        mirror.copies(*topics)
        paused(mirror, topics[0])
        for topic, start in zip(topics, (12, 15), strict=True):
            self.source.write(topic, "lost")
            self.source.write(topic, "kept")
            self.assertEqual(self.source.delete_records(topic, start), 0)
        mirror("resume")
        mirror.copies(*topics)
        self.assertEqual([self.target.bounds(topic) for topic in topics], [(12, 15), (15, 15)])
        self.assertEqual(consume(self.target, topics[0]), texts(kept=5)[2:])
        for topic in topics:
            self.assertRegex(wait(lambda topic=topic: mirror.topic(topic)["notes"], "the gap is reported")[0], r"\b5\b")

    def test_a_group_at_the_end_of_an_emptied_partition_has_no_lag(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "a", 100)
        self.source.commit(self.name, topic, 100, self.source.batches(topic)[0].epoch)
        self.assertEqual(self.source.delete_records(topic, 100), 0)
        mirror = self.mirror()
        mirror.copies(topic)
        wait(lambda: self.target.committed(self.name, topic)[0] == 100, "the offset is copied")
        self.assertEqual(self.target.bounds(topic), (100, 100))
        mirror("promote", "--wait")
        self.assertEqual(self.target.write(topic, "b"), 100)

    def test_followers_stay_in_sync_while_the_sources_leader_changes(self) -> None:
        topic = self.source.create(self.name, [[1, 2]])
        mirror = self.mirror()
        mirror.copies(topic)
        for turn in range(25):
            self.source.move(topic, [[2, 1], [1, 2]][turn % 2])
            self.source.write(topic, f"turn{turn}")
            self.assertEqual(len(self.target.partitions(topic)[0]["IsrNodes"]), 3)
        self.assertEqual(len({batch.epoch for batch in self.source.batches(topic)}), 25)
        mirror.copies(topic)
        for replicas in ([0, 1, 2], [1, 2, 0], [2, 0, 1]):
            self.target.move(topic, replicas)
            mirror.copies(topic)

    def test_producers_with_the_same_id_stay_apart_in_a_chain_of_moves(self) -> None:
        topic, producer = self.source.create(self.name), (self.source.new_producer(), 0, 0)
        self.source.send(topic, encode(values("a", 2), producer))
        sides = [self.source, self.own(Millrace()), self.own(Millrace())]
        for source, target, label in zip(sides, sides[1:], "bc", strict=False):
            mirror = self.mirror(source=source, target=target)
            mirror.copies(topic)
            mirror("promote", "--wait", "--keep-source")
            target.send(topic, encode(values(label, 2), producer))
            writer = Transactor(target, self.name)
            writer.write(topic, f"in{label}")
            writer.end(label == "c")
        self.assertEqual(consume(sides[2], topic), texts(a=2, b=2, c=2, inc=2))

    def test_a_deleted_topic_halts_its_copy_which_keeps_the_records(self) -> None:
        topic, other = self.source.create(self.name), self.source.create(f"{self.name}-other")
        self.source.write(topic, "a")
        mirror = self.mirror()
        mirror.copies(topic)
        self.source.delete(topic)
        self.assertIn("deleted", mirror.reaches(topic, "Halted")["problem"])
        self.source.write(other, "b")
        mirror.copies(other)
        self.assertEqual(consume(self.target, topic), texts(a=5))
        self.target.wait_for_metric("mirror_halted_partitions")

    def test_a_copy_that_has_missed_a_tombstone_halts_and_is_made_again(self) -> None:
        topic = self.source.create(self.name, **COMPACTED, delete_retention_ms=100)
        self.source.send(topic, encode([(b"erased", b"private"), (b"kept", b"kept")]))
        paused(mirror := self.mirror(), topic)
        self.source.send(topic, encode([(b"erased", None)]))
        wait(lambda: roll(self.source, topic) or not any(b"erased" in batch.data for batch in self.source.batches(topic)), "the tombstone is gone")
        time.sleep(2)  # The mirror treats a shorter pause as uninterrupted copying, and would not halt.
        mirror("resume")
        self.assertIn("delete.retention.ms", mirror.reaches(topic, "Halted")["problem"])
        mirror("resume", "--truncate")
        mirror.copies(topic)
        self.assertNotIn("private", consume(self.target, topic))


class Promotions(FromKafka):
    def test_a_producer_prevents_the_promotion_is_named_and_is_noticed_afterwards(self) -> None:
        topic, producer, stops = self.source.create(self.name), self.source.new_producer(), threading.Event()

        def produce() -> None:
            for sequence in range(2000):
                self.source.send(topic, encode(values("a", 1), (producer, 0, sequence)))
                if stops.wait(0.1):
                    return

        mirror = self.mirror()
        mirror.copies(topic)
        (writer := threading.Thread(target=produce)).start()
        self.addCleanup(stops.set)
        wait(lambda: self.target.offset(topic) > 0, "records arrive")
        self.assertRegex(str(mirror("promote", fails=True)["obstacles"]), rf"\b{producer}\b")
        self.assertTrue(self.target.refuses_writes(topic))
        threading.Timer(3, stops.set).start()
        self.assertEqual(mirror("promote", "--wait")["promoted"], [topic])
        writer.join()
        self.assertEqual(self.target.log(topic), self.source.log(topic))
        self.source.write(topic, "forgotten", 3)
        wait(lambda: mirror.topic(topic)["recordsAtSource"] == 3, lambda: f"the forgotten producer is noticed: {mirror.status()}")
        self.assertEqual(consume(self.target, topic), consume(self.source, topic)[:-3])

    def test_a_forced_promotion_aborts_an_open_transaction(self) -> None:
        topic, writer = self.source.create(self.name), Transactor(self.source, self.name)
        self.source.write(topic, "before")
        writer.write(topic, "open")
        self.source.write(topic, "behind")
        mirror = self.mirror()
        mirror.copies(topic)
        self.assertIn("transaction", str(mirror("promote", "--force")["warnings"]))
        end = self.target.write(topic, "after") + 5
        for replicas in ([0, 1, 2], [1, 2, 0]):
            self.target.move(topic, replicas)
            wait(lambda: self.target.offset(topic, is_stable=True) >= end, "no transaction is open")
            self.assertEqual(consume(self.target, topic), texts(before=5, behind=5, after=5))

    def test_one_application_moves_while_the_other_topics_are_copied(self) -> None:
        moved, stays = self.source.create(f"{self.name}-moved"), self.source.create(f"{self.name}-stays")
        mirror = self.mirror()
        mirror.copies(moved, stays)
        self.assertEqual(mirror("promote", "--wait", "--topics", ".*-moved")["promoted"], [moved])
        self.assertEqual(self.target.write(moved, "a"), 0)
        self.assertTrue(self.target.refuses_writes(stays))
        self.source.write(stays, "b")
        mirror.copies(stays)

    def test_the_status_names_a_group_that_still_reads_at_the_source(self) -> None:
        topic = self.source.create(self.name)
        self.source.commit(self.name, topic, 0)
        mirror = self.mirror()
        consumer = Consumer({"bootstrap.servers": self.source.bootstrap, "group.id": self.name, "client.id": "billing", **QUIET})
        self.addCleanup(consumer.close)
        consumer.subscribe([topic])
        wait(lambda: consumer.poll(0) or "billing" in str(mirror.status()["applications"]), lambda: f"it is named: {mirror.status()}")


class Options(FromKafka):
    def test_acls_with_denials_and_quotas_follow_under_their_new_principals(self) -> None:
        topic = self.source.create(self.name)
        rules = [acl("CN=ann", "READ", "TOPIC", topic), {**acl("CN=bob", "WRITE", "TOPIC", topic), "PermissionType": DENY}]
        with Client(self.source.leader(topic)) as admin, Admin(self.source.leader(topic)) as quotas:
            admin.allow(*rules)
            self.assertEqual(quotas.alter_quotas({"user": "CN=ann"}, {"producer_byte_rate": 1e6}).code, 0)
        self.mirror("--acls", "--quotas", "--principal", "User:CN==>User:")
        anything = {"ResourceTypeFilter": 1, "ResourceNameFilter": topic, "PatternTypeFilter": 1, "PrincipalFilter": None, "HostFilter": None,
                    "Operation": 1, "PermissionType": 1}

        def copied() -> set[tuple[str, int]]:
            found = self.target.demand("DescribeAcls", 2, **anything)["Resources"]
            return {(one["Principal"], one["PermissionType"]) for resource in found for one in resource["Acls"]}

        wait(lambda: copied() == {("User:ann", 3), ("User:bob", DENY)}, lambda: f"the ACLs are copied: {copied()}")
        with Admin(self.target.broker.bootstrap) as here:
            wait(lambda: here.quotas()[1] == [({"user": "ann"}, {"producer_byte_rate": 1e6})], lambda: f"the quota is copied: {here.quotas()}")
        self.source.demand("DeleteAcls", 2, Filters=[{**anything, "PrincipalFilter": "User:CN=ann"}])
        wait(lambda: copied() == {("User:bob", DENY)}, lambda: f"a revoked permission is revoked here: {copied()}")

    def test_the_rate_limit_holds_for_all_brokers_together_and_offsets_wait_for_their_records(self) -> None:
        rate, topic, batch = 200_000, self.source.create(self.name, 3), encode([(None, bytes(20_000))])
        for number in range(150):
            self.source.send(topic, batch, number % 3)
        self.source.commit(self.name, topic, 50)
        began = time.monotonic()
        mirror = self.mirror("--bytes-per-second", rate)

        def has_offset() -> bool:
            committed = self.target.committed(self.name, topic)[0]
            ends = [self.target.offset(topic, partition=index) for index in range(3)]
            self.assertLessEqual(committed, ends[0])
            self.assertLessEqual(sum(ends) * len(batch), rate * (time.monotonic() - began + 2))
            return committed == 50

        wait(has_offset, "the offset is copied")
        mirror.copies(topic)

    def test_check_creates_nothing(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "a")
        self.assertIn(topic, str(self.target.command("mirror", "check", "--source", self.source.bootstrap, "--topics", topic)))
        self.assertNotIn(topic, self.target.topics())


class UncleanElection(FromKafka):
    def test_records_that_the_source_has_lost_halt_the_copy_and_are_saved_on_request(self) -> None:
        topic = self.source.create(self.name, [[2, 3]], unclean_leader_election_enable="true")
        for node in (2, 3):
            self.addCleanup(os.kill, kafka().pid(node), signal.SIGCONT)
        self.source.write(topic, "shared")
        mirror = self.mirror()
        os.kill(kafka().pid(3), signal.SIGSTOP)
        wait(lambda: self.source.partitions(topic)[0]["IsrNodes"] == [2], "the follower is out of sync")
        self.source.write(topic, "lost")
        mirror.copies(topic)
        lost = self.source.batches(topic)[1:]
        os.kill(kafka().pid(2), signal.SIGSTOP)
        os.kill(kafka().pid(3), signal.SIGCONT)
        wait(lambda: self.source.topics()[topic]["Partitions"][0]["LeaderId"] == 3, "the follower is elected")
        self.assertEqual(self.source.write(topic, "new", 9), 5)
        os.kill(kafka().pid(2), signal.SIGCONT)
        self.assertIn("offset 5 ", mirror.reaches(topic, "Halted")["problem"])
        self.assertEqual(consume(self.target, topic), texts(shared=5, lost=5))
        mirror("promote", fails=True)
        mirror("verify", fails=True)
        mirror("resume", "--truncate")
        mirror.copies(topic)
        self.assertEqual(self.target.batches(mirror.saved(topic)), lost)
        for replicas in ([0, 1, 2], [1, 2, 0], [2, 0, 1]):
            self.target.move(topic, replicas)
            self.assertEqual(consume(self.target, topic), texts(shared=5, new=9))


class AnotherCluster(MirrorTest):
    def test_another_cluster_at_the_address_halts_the_mirror_until_the_source_returns(self) -> None:
        source, stranger = self.own(Millrace()), Millrace()
        stranger.bootstrap = stranger.broker.bootstrap = source.bootstrap
        source.write(topic := source.create(self.name), "a")
        mirror = self.mirror(source=source, target=self.own(Millrace()))
        mirror.copies(topic)
        source.broker.kill()
        self.own(stranger).write(stranger.create(topic), "foreign", 9)
        self.assertIn(stranger.id, mirror.reaches(topic, "Halted")["problem"])
        self.assertEqual(consume(mirror.target, topic), texts(a=5))
        stranger.broker.kill()
        source.start().write(topic, "b")
        mirror.copies(topic)


class Crashes(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source = Side(kafka().bootstrap)

    def test_a_promotion_survives_the_loss_of_the_controller_and_of_a_leader_at_any_time(self) -> None:
        # The source is watched for two seconds, so most of the kills come shortly after that time.
        target = self.own(Millrace(3))
        for turn, (seconds, victim) in enumerate((seconds, victim) for seconds in (1, 2.02, 2.06, 2.12, 2.3) for victim in (0, 1)):
            self.name = f"crash{turn}"
            topic, producer = self.source.create(self.name, 3), (self.source.new_producer(), 0, 0)
            for partition in range(3):
                self.source.send(topic, encode(values("old", 3), producer), partition)
            mirror = self.mirror(target=target)
            mirror.copies(topic)
            self.source.commit(self.name, topic, 2)
            broker = target.brokers[(int(metric("raft_leader", target.broker)) + victim) % 3]
            (kill := threading.Timer(seconds, broker.kill)).start()
            is_promoted = target.attempt("mirror", "promote", self.name)[0] == 0
            kill.join()
            wait(lambda is_promoted=is_promoted: is_promoted or target.attempt("mirror", "promote", self.name)[0] == 0, "the promotion is repeated")
            for partition in range(3):
                self.assertEqual(target.send(topic, encode(values("new", 3), producer), partition), 3)
            broker.start()
            self.assertEqual(target.committed(self.name, topic)[0], 2)
            for partition in range(3):
                target.move(topic, [(target.brokers.index(broker) + step) % 3 for step in range(3)], partition)
                self.assertEqual(target.batches(topic, partition)[:1], self.source.batches(topic, partition))
                self.assertEqual(consume(target, topic, partition), texts(old=3, new=3))
            mirror("delete")


if __name__ == "__main__":
    main()
