"""aiokafka against the broker: administration, records, groups, transactions, and a broker that is killed."""

import asyncio
import unittest

from tests.support.harness import NO_NEWER_CLIENTS, BrokerTest, skip, use_newer_clients

use_newer_clients()
try:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
    from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
    from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
    from aiokafka.errors import ProducerFenced
except ImportError:
    skip(NO_NEWER_CLIENTS)

WAIT_SECONDS_MAX = 60


async def until(condition, what):
    try:
        async with asyncio.timeout(WAIT_SECONDS_MAX):
            while not await condition():
                await asyncio.sleep(0.02)
    except TimeoutError:
        raise AssertionError(f"not within {WAIT_SECONDS_MAX} s: {what}") from None


class Member:
    """A member of a group that keeps what it reads."""

    def __init__(self, consumer):
        self.consumer, self.records = consumer, []
        self.reading = asyncio.create_task(self.read())

    async def read(self):
        async for record in self.consumer:
            self.records.append(record)

    def partitions(self):
        return sorted(place.partition for place in self.consumer.assignment())

    async def leave(self):
        self.reading.cancel()
        await self.consumer.stop()


class AioKafka(BrokerTest, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.admin = AIOKafkaAdminClient(bootstrap_servers=self.bootstrap)
        await self.admin.start()
        self.addAsyncCleanup(self.admin.close)

    async def create(self, topic, partitions=1, **configs):
        answer = await self.admin.create_topics([NewTopic(topic, partitions, 1, topic_configs=configs)])
        self.assertEqual([error[:2] for error in answer.topic_errors], [(topic, 0)])
        return topic

    async def started(self, client):
        await client.start()
        self.addAsyncCleanup(client.stop)
        return client

    async def producer(self, **properties):
        return await self.started(AIOKafkaProducer(bootstrap_servers=self.bootstrap, **properties))

    async def consumer(self, *topics, **properties):
        return await self.started(AIOKafkaConsumer(*topics, bootstrap_servers=self.bootstrap, auto_offset_reset="earliest",
                                                   heartbeat_interval_ms=300, **properties))

    async def read_all(self, topic, partitions=1, isolation="read_committed"):
        """All records, up to the end that this isolation level has."""
        reader = await self.consumer(isolation_level=isolation)
        places = [TopicPartition(topic, partition) for partition in range(partitions)]
        reader.assign(places)
        ends, records = await reader.end_offsets(places), []

        async def is_read():
            for part in (await reader.getmany(timeout_ms=100)).values():
                records.extend(part)
            for place in places:  # end_offsets() of older releases ignores the isolation level
                if isolation == "read_committed" and reader.last_stable_offset(place) is not None:
                    ends[place] = min(ends[place], reader.last_stable_offset(place))
            return all([await reader.position(place) >= ends[place] for place in places])

        await until(is_read, f"{topic} is read to its end")
        return records

    async def values(self, *place, **properties):
        return [record.value for record in await self.read_all(*place, **properties)]

    async def committed(self, group):
        return {place.partition: at.offset for place, at in (await self.admin.list_consumer_group_offsets(group)).items()}

    async def test_topics_are_created_grown_configured_and_deleted(self):
        topic = await self.create(self.name(), 2, **{"retention.ms": "3600000"})
        again = await self.admin.create_topics([NewTopic(topic, 2, 1)])
        self.assertEqual([error[:2] for error in again.topic_errors], [(topic, 36)])  # TOPIC_ALREADY_EXISTS
        await self.admin.create_partitions({topic: NewPartitions(3)})

        async def is_grown():
            return len((await self.admin.describe_topics([topic]))[0]["partitions"]) == 3

        await until(is_grown, "the topic has three partitions")
        described, = await self.admin.describe_topics([topic])
        broker, = (await self.admin.describe_cluster())["brokers"]
        node = broker["node_id"]
        self.assertEqual(sorted((one["partition"], one["leader"], one["replicas"], one["isr"]) for one in described["partitions"]),
                         [(partition, node, [node], [node]) for partition in range(3)])

        async def retention():
            answer, = await self.admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": None})])
            (error, _, _, name, entries), = answer.resources
            self.assertEqual((error, name), (0, topic))
            return [entry[:2] for entry in entries]

        self.assertEqual(await retention(), [("retention.ms", "3600000")])
        await self.admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": "7200000"})])
        self.assertEqual(await retention(), [("retention.ms", "7200000")])
        self.assertIn(topic, await self.admin.list_topics())
        await self.admin.delete_topics([topic])
        self.assertNotIn(topic, await self.admin.list_topics())

    async def test_records_come_back_whole_in_their_order_whatever_their_codec(self):
        topic, expected = await self.create(self.name(), 2), []
        for step, codec in enumerate((None, "gzip", "snappy", "lz4", "zstd")):
            writer = await self.producer(compression_type=codec, linger_ms=5)
            sent = []
            for i in range(200):
                key, value = b"key %d" % (i % 7) if i % 10 else None, b"%d/%d " % (step, i) * i if i % 10 != 5 else None
                headers = (("number", b"%d" % i), ("again", b""), ("again", "ü".encode())) if i % 3 else ()
                written = (key, value, i % 2, 1_700_000_000_000 + step * 1000 + i, headers)
                sent.append(await writer.send(topic, value, key, partition=i % 2, timestamp_ms=written[3], headers=list(headers)))
                expected.append((step * 100 + i // 2, *written))
            placed = [(one.partition, one.offset) for one in await asyncio.gather(*sent)]
            self.assertEqual(placed, [(i % 2, step * 100 + i // 2) for i in range(200)])
        read = [(one.offset, one.key, one.value, one.partition, one.timestamp, one.headers) for one in await self.read_all(topic, 2)]
        for partition in range(2):
            self.assertEqual([one for one in read if one[3] == partition], [one for one in expected if one[3] == partition])

    async def test_deleted_records_are_gone_and_times_lead_to_offsets(self):
        topic = await self.create(self.name())
        writer, place = await self.producer(), TopicPartition(topic, 0)
        for i in range(100):
            await writer.send(topic, b"%d" % i, partition=0, timestamp_ms=1_700_000_000_000 + i)
        await writer.flush()
        self.assertEqual(await self.admin.delete_records({place: RecordsToDelete(30)}), {place: 30})
        self.assertEqual(await self.values(topic), [b"%d" % i for i in range(30, 100)])
        reader = await self.consumer()
        self.assertEqual(await reader.beginning_offsets([place]), {place: 30})
        self.assertEqual(await reader.end_offsets([place]), {place: 100})
        found = await reader.offsets_for_times({place: 1_700_000_000_070})
        self.assertEqual(found[place], (70, 1_700_000_000_070))

    async def test_partitions_move_as_members_of_a_group_come_and_go(self):
        topic = group = await self.create(self.name(), 4)
        writer, members = await self.producer(compression_type="gzip"), []

        async def write(numbers):
            for i in numbers:
                await writer.send(topic, b"%d" % i, partition=i % 4)
            await writer.flush()

        async def join():
            members.append(Member(await self.consumer(topic, group_id=group, auto_commit_interval_ms=100)))

        async def has_read(count):
            async def is_read():
                return sum(len(member.records) for member in members) >= count
            await until(is_read, f"{count} records are read")
            self.assertEqual(sorted(int(record.value) for member in members for record in member.records), list(range(count)))

        async def each_has(count, members):
            async def is_so():
                return all(len(member.partitions()) == count for member in members)
            await until(is_so, f"each member has {count} partitions")

        await write(range(100))
        await join()
        await has_read(100)
        await join()
        await each_has(2, members)
        self.assertEqual(sorted(members[0].partitions() + members[1].partitions()), [0, 1, 2, 3])
        await write(range(100, 200))
        await has_read(200)
        described = (await self.admin.describe_consumer_groups([group]))[0].groups[0]
        self.assertEqual((described[0], described[1], described[2], described[3], len(described[5])), (0, group, "Stable", "consumer", 2))
        self.assertIn((group, "consumer"), [tuple(one[:2]) for one in await self.admin.list_consumer_groups()])
        await members[0].leave()
        await each_has(4, members[1:])
        await write(range(200, 300))
        await has_read(300)
        await members[1].leave()
        self.assertEqual(await self.committed(group), {partition: 75 for partition in range(4)})

    async def test_a_group_goes_on_from_its_committed_offsets(self):
        topic = group = await self.create(self.name())
        writer, place = await self.producer(), TopicPartition(topic, 0)
        for i in range(100):
            await writer.send(topic, b"%d" % i)
        await writer.flush()
        first = await self.consumer(topic, group_id=group, enable_auto_commit=False)
        self.assertEqual([(await first.getone()).offset for _ in range(100)], list(range(100)))
        await first.commit({place: (40, "forty")})
        await first.stop()
        self.assertEqual((await self.admin.list_consumer_group_offsets(group))[place][:2], (40, "forty"))
        second = await self.consumer(topic, group_id=group, enable_auto_commit=False)
        self.assertEqual([(await second.getone()).value for _ in range(60)], [b"%d" % i for i in range(40, 100)])
        await second.commit()
        self.assertEqual(await self.committed(group), {0: 100})

    async def test_readers_of_committed_data_never_see_aborted_transactions(self):
        topic = await self.create(self.name(), 2)
        writer = await self.producer(transactional_id=topic, compression_type="gzip")
        for step in range(4):
            await writer.begin_transaction()
            for i in range(4):
                await writer.send(topic, b"%d/%d" % (step, i), partition=i % 2)
            await (writer.abort_transaction if step % 2 else writer.commit_transaction)()
        self.assertEqual(sorted(await self.values(topic, 2)), [b"%d/%d" % (step, i) for step in (0, 2) for i in range(4)])
        self.assertEqual(len(await self.values(topic, 2, isolation="read_uncommitted")), 16)
        await writer.begin_transaction()
        await writer.send_and_wait(topic, b"open", partition=0)
        self.assertNotIn(b"open", await self.values(topic, 2))
        successor = await self.producer(transactional_id=topic)
        with self.assertRaises(ProducerFenced):
            await writer.commit_transaction()
        async with successor.transaction():
            await successor.send(topic, b"successor", partition=0)
        self.assertEqual((await self.values(topic, 2)).count(b"successor"), 1)
        self.assertNotIn(b"open", await self.values(topic, 2))

    async def test_offsets_are_committed_with_the_transaction_that_copies_their_records(self):
        source, target = [await self.create(self.name() + end) for end in ("-source", "-target")]
        plain, place = await self.producer(enable_idempotence=True), TopicPartition(source, 0)
        for i in range(100):
            await plain.send(source, b"%d" % i)
        await plain.flush()
        reader = await self.consumer(source, group_id=source, enable_auto_commit=False, isolation_level="read_committed")
        writer, aborted = await self.producer(transactional_id=source), 0
        while await self.committed(source) != {0: 100}:
            records = (await reader.getmany(place, timeout_ms=1000, max_records=30)).get(place, [])
            if not records:
                continue
            await writer.begin_transaction()
            for record in records:
                await writer.send(target, b"copy of " + record.value)
            await writer.send_offsets_to_transaction({place: records[-1].offset + 1}, source)
            if aborted:
                await writer.commit_transaction()
            else:
                aborted = len(records)
                await writer.abort_transaction()
                self.assertEqual(await self.committed(source), {})
                reader.seek(place, 0)
        self.assertEqual(await self.values(target), [b"copy of %d" % i for i in range(100)])
        self.assertEqual(len(await self.values(target, isolation="read_uncommitted")), 100 + aborted)

    async def test_clients_go_on_after_the_broker_was_killed(self):
        if self.broker is None:
            self.skipTest("MILLRACE_BOOTSTRAP names a broker that this test must not kill")
        topic = await self.create(self.name())
        plain, writer = await self.producer(enable_idempotence=True), await self.producer(transactional_id=topic)
        member = Member(await self.consumer(topic, group_id=topic, isolation_level="read_committed"))
        await plain.send_and_wait(topic, b"before")
        await writer.begin_transaction()
        await writer.send_and_wait(topic, b"in a transaction, before")
        await asyncio.to_thread(self.broker.kill)
        meanwhile = await plain.send(topic, b"while the broker is away")
        await asyncio.to_thread(self.broker.start)
        await meanwhile
        await writer.send_and_wait(topic, b"in a transaction, after")
        await writer.commit_transaction()
        await plain.send_and_wait(topic, b"after")
        expected = [b"before", b"in a transaction, before", b"while the broker is away", b"in a transaction, after", b"after"]

        async def is_read():
            return len(member.records) >= len(expected)

        await until(is_read, "the group goes on")
        await member.leave()
        self.assertEqual([record.value for record in member.records], expected)
        self.assertEqual(await self.values(topic), expected)


if __name__ == "__main__":
    unittest.main()
