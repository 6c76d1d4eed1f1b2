"""Share groups as queues: what survives failures, dead letters, order, delays and bad input."""

import random
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.support.cluster_test_support import ClusterTest  # This comes first, because it switches to the newer clients.

from tests.support.admin_wire import BROKER, Admin
from tests.support.harness import until
from tests.queues.queue_test_support import WithQueue, offsets
from tests.support.batches import Message
from tests.support.share_wire import ACCEPT, RECORD_LIMIT, REJECT, RELEASE, RENEW, ranges
from tests.support.tiered import Topic

INVALID_REQUEST, INVALID_RECORD_STATE, SESSION_NOT_FOUND, INVALID_SESSION_EPOCH, SESSION_LIMIT_REACHED = 42, 121, 122, 123, 133
UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC = 3, 17
JOBS = ("jobs", 0)


def now_ms():
    return int(time.time() * 1000)


class OneBroker(WithQueue, ClusterTest):
    def queue(self, records=(), broker=None, **configs):
        self.start(group_share_min_record_lock_duration_ms=1000, **(broker or {}))
        self.topic = Topic(self.brokers, "jobs", [[0]])
        self.configure_group(**configs)
        if records:
            self.admin.produce("jobs", records)

    def crash(self):
        self.broker.kill()
        self.broker.start()

    def letters(self, count):
        self.admin.configure("inspectors", {"share.auto.offset.reset": "earliest"})
        return self.member("inspectors", "dlq.jobs").take(count)

    def test_accepted_records_stay_accepted_after_a_crash(self):
        self.queue([b"job"] * 4)
        member = self.member()
        records = member.take(4)
        self.assertEqual((member.acknowledge(records[::2]), member.acknowledge(records[3:], RELEASE)), (0, 0))
        self.crash()
        self.assertEqual([(one.offset, one.delivery) for one in member.take(2)], [(1, 1), (3, 2)])

    def test_the_first_position_is_stored(self):
        self.queue([b"old"], share_auto_offset_reset="latest")
        member = self.member()
        until(lambda: member.fetch() or self.admin.offsets("workers").get(JOBS) == (1, 0), "the position is stored")
        self.crash()
        self.admin.produce("jobs", [b"new"])
        self.assertEqual(offsets(member.take(1)), [1])

    def test_the_first_fetch_of_a_recreated_group_stores_its_position(self):
        self.queue([b"old"], share_auto_offset_reset="latest")
        for _ in range(2):
            member = self.member()
            self.assertEqual(member.fetch(MaxWaitMs=2000), [])
            until(lambda: self.admin.offsets("workers").get(JOBS) == (1, 0), "the position is stored")
            member.close()
            self.assertEqual(self.admin.delete_group("workers"), 0)

    def test_a_group_that_starts_by_duration_waits_for_a_young_record(self):
        self.queue(share_auto_offset_reset="by_duration:PT1H")
        self.admin.produce("jobs", [b"old"], timestamp=now_ms() - 7_200_000)
        member = self.member()
        self.assertEqual((member.fetch(), member.errors), ([], {}))
        self.admin.produce("jobs", [b"new"])
        self.assertEqual(offsets(member.take(1)), [1])

    def test_a_reset_reaches_a_leader_that_has_nothing_to_deliver(self):
        self.queue([b"job"] * 3)
        member = self.member()
        self.drain(member, 3)
        member.heartbeat(MemberEpoch=-1)
        self.assertEqual(self.admin.alter_offsets("workers", "jobs", {0: 1}), 0)
        self.assertEqual(offsets(self.member().take(2)), [1, 2])

    def test_the_records_of_a_vanished_member_need_not_wait_for_its_lock(self):
        self.queue([b"job"], {"group_share_max_record_lock_duration_ms": 3_600_000}, share_record_lock_duration_ms=3_600_000)
        first = self.member()
        first.take(1)
        first.disconnect()
        self.assertEqual(self.member().take(1)[0].delivery, 2)

    def test_a_record_that_stalls_its_members_becomes_a_dead_letter(self):
        self.queue([b"job"], {"errors_deadletterqueue_auto_create_topics_enable": "true"}, share_record_lock_duration_ms=1000,
                   share_delivery_count_limit=2, errors_deadletterqueue_topic_name="dlq.jobs")
        self.assertEqual([one.delivery for one in self.member().take(2)], [1, 2])
        self.has_backlog(0)
        letter = self.letters(1)[0]
        self.assertEqual((letter.value, dict(letter.headers)["__dlq.errors.delivery.count"]), (None, b"2"))

    def test_a_rejected_record_waits_for_its_dead_letter_topic(self):
        self.queue([Message(b"bad", b"key", (("trace", b"7"), ("__dlq.errors.topic", b"forged"))), b"good"],
                   errors_deadletterqueue_topic_name="dlq.jobs", errors_deadletterqueue_copy_record_enable="true")
        member = self.member()
        self.assertEqual(member.acknowledge(member.take(2)[:1], REJECT), 0)
        self.logged("the topic does not exist")
        self.crash()
        self.assertEqual(self.drain(member, 1), [1])
        letters = Topic(self.brokers, "dlq.jobs", [[0]])
        self.logged("errors.deadletterqueue.group.enable=true")
        self.assertGreater(self.metric("share_dead_letter_failures_total"), 0)
        self.has_backlog(1)
        letters.alter(errors_deadletterqueue_group_enable="true")
        self.has_backlog(0)
        letter = self.letters(1)[0]
        self.assertEqual((letter.key, letter.value, letter.headers[:2]), (b"key", b"bad", (("trace", b"7"), ("__dlq.errors.topic", b"jobs"))))

    def test_a_letter_that_compression_enlarges_does_not_block_later_ones(self):
        self.queue([random.Random(0).randbytes(1_000_000), b"small"],
                   errors_deadletterqueue_topic_name="dlq.jobs", errors_deadletterqueue_copy_record_enable="true")
        self.admin.create_topic("dlq.jobs", 1, configs={"errors.deadletterqueue.group.enable": "true", "compression.type": "gzip",
                                                        "max.message.bytes": "1000360"})
        member = self.member()
        self.assertEqual(member.acknowledge(member.take(2), REJECT), 0)
        self.assertEqual([letter.value for letter in self.letters(2)], [None, b"small"])
        self.logged("a dead letter has no copy of its record")

    def test_the_end_of_a_back_off_wakes_a_fetch_with_a_minimum_size(self):
        self.queue([b"job"], millrace_share_backoff_ms=300)
        member = self.member()
        self.assertEqual(member.acknowledge(member.take(1), RELEASE), 0)
        with ThreadPoolExecutor() as pool:
            self.assertEqual(offsets(pool.submit(member.fetch, MinBytes=2, MaxWaitMs=30_000).result(timeout=25)), [0])

    def test_committed_readers_get_only_committed_records(self):
        self.queue(share_isolation_level="read_committed")
        producer = self.transactional(self.topic)
        for end in (producer.abort_transaction, producer.commit_transaction, producer.abort_transaction):
            producer.begin_transaction()
            self.write(self.topic, range(30), producer)
            end()
        self.admin.produce("jobs", [b"last"])
        self.assertEqual(self.drain(self.member(), 31)[:-1], list(range(31, 61)))

    def test_order_can_be_switched_on_while_members_run(self):
        self.queue([Message(b"job", key) for key in (b"a", b"a", b"b", b"a")])
        first, second = self.member(), self.member()
        held = first.take(4)
        self.configure_group(millrace_share_order="key")
        self.assertEqual((second.fetch(), first.acknowledge(held, RELEASE)), ([], 0))
        records = second.take(2)
        self.assertEqual((offsets(records), first.fetch()), ([0, 2], []))
        self.assertEqual(second.acknowledge(records[:1]), 0)
        self.assertEqual(offsets(first.take(1)), [1])

    def test_a_due_time_wakes_a_waiting_fetch(self):
        self.queue(millrace_share_delay_header="due", millrace_share_backoff_ms=300)
        member, due = self.member(), now_ms() + 500
        self.admin.produce("jobs", [Message(b"job", headers=(("due", b"%d" % due),))])
        for _ in range(2):
            records = member.fetch(MaxWaitMs=30_000)
            self.assertEqual(offsets(records), [0])
            self.assertGreaterEqual(now_ms(), due)
            due = now_ms() + 300
            self.assertEqual(member.acknowledge(records, RELEASE), 0)

    def test_state_that_takes_several_writes_survives_a_crash(self):
        group = "g" * 30_000  # Each page is stored under a key that has this name.
        self.queue([b""] * 15_000)
        with Admin(self.broker.bootstrap) as admin:  # This limit must not apply to the state.
            self.assertEqual(admin.alter(BROKER, "", {"message.max.bytes": 100}).code, 0)
        self.assertEqual(self.admin.alter_offsets(group, "jobs", {0: 0}), 0)
        member = self.member(group)
        self.assertEqual(member.acknowledge(one for one in member.take(15_000) if one.offset % 1000), 0)
        self.crash()
        self.assertEqual(offsets(member.take(15)), list(range(0, 15_000, 1000)))

    def test_a_fetch_that_waits_at_the_limit_of_locks_gets_the_freed_ones(self):
        self.queue([b"job"] * 300, share_partition_max_record_locks=100)
        holder, waiter = self.member(), self.member()
        held = holder.take(100, ShareAcquireMode=RECORD_LIMIT)
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(waiter.fetch, MaxWaitMs=30_000, ShareAcquireMode=RECORD_LIMIT)
            until(lambda: self.metric("share_sessions") == 2, "the second fetch waits")
            self.assertEqual(holder.acknowledge(held), 0)
            self.assertEqual(offsets(waiting.result(timeout=25)), list(range(100, 200)))

    def test_a_fetch_that_waits_at_the_limit_of_waiting_records_finds_the_next_key(self):
        self.queue([Message(b"job", b"hot")] * 1003 + [Message(b"job", b"other")], millrace_share_order="key", millrace_share_max_waiting_records=1000)
        holder, waiter = self.member(), self.member()
        held = holder.take(1)
        for offset in (1, 2, 3):
            held = holder.fetch(ranges(held), MaxRecords=1)
            self.assertEqual(offsets(held), [offset])
        self.assertEqual(offsets(waiter.fetch(MaxWaitMs=5000)), [1003])

    def test_a_quota_delays_the_next_records_and_not_the_acknowledgement(self):
        self.queue([bytes(100_000)])
        self.admin.produce("jobs", [b"next"])
        admin, everybody = self.enterContext(Admin(self.broker.bootstrap)), {"user": None}
        self.assertEqual(admin.alter_quotas(everybody, {"consumer_byte_rate": 10}).code, 0)
        self.admin.create_topic("later")  # A broker that knows this topic has the quota.
        member = self.member()
        records = member.take(1)
        self.assertEqual((offsets(records), member.answers[0]["ThrottleTimeMs"]), ([0], 0))
        self.assertEqual((member.fetch(), member.errors, member.acknowledge(records)), ([], {}, 0))
        self.assertEqual(admin.alter_quotas(everybody, {"consumer_byte_rate": None}).code, 0)
        self.assertEqual([(one.offset, one.delivery) for one in member.take(1)], [(1, 1)])

    def test_a_lasting_error_does_not_cause_a_busy_loop(self):
        self.queue()
        member = self.member()
        for _ in range(3):
            begin = time.monotonic()
            self.assertEqual(member.fetch(GroupId="unknown", ShareSessionEpoch=0, MaxWaitMs=30_000), [])
            self.assertGreater(time.monotonic() - begin, 0.05)
            self.assertEqual(member.errors, {JOBS: UNKNOWN_TOPIC_OR_PARTITION})

    def test_a_group_cannot_consume_the_topics_that_it_writes_to(self):
        self.queue(errors_deadletterqueue_topic_name="dlq.jobs")
        Topic(self.brokers, "dlq.jobs", [[0]], errors_deadletterqueue_group_enable="true")
        self.admin.produce("dlq.jobs", [b"letter"])
        for topic in ("dlq.jobs", "__consumer_offsets"):
            member = self.member(topic=topic)
            self.assertEqual((member.fetch(), member.errors), ([], {(topic, 0): INVALID_TOPIC}))

    def test_bad_requests_change_nothing(self):
        self.queue([b"job"] * 4, {"group_share_max_share_sessions": 200})
        member, other = self.member(), self.member()
        records = member.take(2, MaxRecords=2, ShareAcquireMode=RECORD_LIMIT)
        other.take(2)
        for spans in ([(0, 1), (1, 1)], [(1, 1), (0, 0)], [(1, 0)], [(0, 2**63 - 1)], [(-2**63, 0)]):
            self.assertEqual(member.acknowledge({JOBS: [(*span, [ACCEPT]) for span in spans]}), INVALID_REQUEST, spans)
        self.assertEqual(other.acknowledge(records), INVALID_RECORD_STATE)
        self.assertEqual(other.acknowledge(records, ShareSessionEpoch=1), INVALID_SESSION_EPOCH)
        self.assertEqual(other.acknowledge(records, ShareSessionEpoch=1, MemberId="unknown"), SESSION_NOT_FOUND)
        for number in range(200):
            other.fetch(MemberId=str(number), ShareSessionEpoch=0, MaxWaitMs=0)
        self.assertEqual(other.errors, {JOBS: SESSION_LIMIT_REACHED})
        self.has_backlog(4)
        self.assertEqual(member.acknowledge(records), 0)
        other.disconnect()
        until(lambda: self.metric("share_sessions") == 1, "the sessions end with their connection")


class ThreeBrokers(WithQueue, ClusterTest):
    def test_a_new_group_keeps_its_position_while_its_coordinator_is_down(self):
        self.start(3, offsets_topic_replication_factor=1, offsets_topic_num_partitions=1)
        self.configure_group(share_auto_offset_reset="latest")
        index = until(lambda: [one["NodeId"] for one in self.admin.ask_any("FindCoordinator", 4, CoordinatorKeys=["workers"])["Coordinators"]
                               if one["ErrorCode"] == 0], "the group has a coordinator")[0]
        coordinator, leader = self.brokers[index], self.brokers[(index + 1) % 3]
        Topic(self.brokers, "jobs", [[(index + 1) % 3]])
        self.admin.produce("jobs", [b"old"])
        member = self.member()
        member.leader(*JOBS)
        coordinator.kill()
        member.exchange("ShareFetch", {}, [JOBS], {"MaxRecords": 500})
        self.admin.produce("jobs", [b"new"])
        until(lambda: "cannot reach the stored state" in leader.log(), "the leader gives up")
        coordinator.start()
        self.assertEqual(offsets(member.take(1)), [1])

    def test_a_letter_keeps_its_copy_while_brokers_disagree_about_the_size_limit(self):
        self.start(3)
        Topic(self.brokers, "jobs", [[0]])
        with Admin(self.brokers[1].bootstrap) as admin:
            self.assertEqual(admin.alter(BROKER, "1", {"message.max.bytes": 5000}).code, 0)
            Topic(self.brokers, "dlq.jobs", [[1]], errors_deadletterqueue_group_enable="true")
            self.configure_group(errors_deadletterqueue_topic_name="dlq.jobs", errors_deadletterqueue_copy_record_enable="true")
            self.admin.produce("jobs", [bytes(10_000)])
            member = self.member()
            self.assertEqual(member.acknowledge(member.take(1), REJECT), 0)
            until(lambda: "dead letter" in self.brokers[0].log(), "the letter is refused")
            admin.alter(BROKER, "1", {"message.max.bytes": 50_000})
        self.admin.configure("inspectors", {"share.auto.offset.reset": "earliest"})
        self.assertEqual(len(self.member("inspectors", "dlq.jobs").take(1)[0].value or b""), 10_000)

    def test_locks_outlast_the_removal_of_a_follower(self):
        self.start(3)
        topic = Topic(self.brokers, "jobs", [[0, 1, 2]])
        self.configure_group(millrace_share_order="key", share_record_lock_duration_ms=60_000)
        self.admin.produce("jobs", [Message(b"job", b"key")] * 2)
        holder, other = self.member(), self.member()
        held = holder.take(1)
        for replicas in ([0, 1], [0]):
            topic.move([replicas])
            until(lambda replicas=replicas: topic.is_on([replicas]), "the follower is removed")
            self.assertEqual((other.fetch(), holder.acknowledge(held, RENEW)), ([], 0))
        self.assertEqual(holder.acknowledge(held), 0)
        self.assertEqual(offsets(other.take(1)), [1])

    def test_a_paused_leader_delivers_nothing_that_its_successor_had_accepted(self):
        self.start(3, offsets_topic_replication_factor=3)
        topic = Topic(self.brokers, "jobs", [[0, 1, 2]])
        self.configure_group()
        self.admin.produce("jobs", [b"job"] * 3)
        stale, current = self.member(), self.member()
        stale.take(1, MaxRecords=1, ShareAcquireMode=RECORD_LIMIT)
        paused = topic.leader()
        others = [broker for broker in self.brokers if broker is not paused]
        paused.process.send_signal(signal.SIGSTOP)
        self.addCleanup(paused.process.send_signal, signal.SIGCONT)
        until(lambda: all(topic.described(one)[0].leader in map(self.brokers.index, others) for one in others), "another broker leads")
        current.seeds = [broker.bootstrap for broker in others]
        until(lambda: (records := current.fetch()) and current.acknowledge(records) == 0, "the new leader's records are accepted")
        paused.process.send_signal(signal.SIGCONT)
        stale.exchange("ShareFetch", {}, [JOBS], {"MaxRecords": 500})
        self.assertEqual([part for answer in stale.answers for _, part in stale.parts(answer) if part["AcquiredRecords"]], [])
        self.has_backlog(0)


if __name__ == "__main__":
    unittest.main()
