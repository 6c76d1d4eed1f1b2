"""Fills a cluster with known data, and summarizes what a cluster holds. The same content always has the same summary.

The summaries of released versions are in tests/data/released, so their format must not change.
"""

import hashlib
from concurrent.futures import Future
from typing import Any

from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, Message, Producer, TopicPartition
from confluent_kafka.admin import (
    AclBinding,
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ConfigResource,
    NewTopic,
    ResourcePatternType,
    ResourceType,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)

GROUPS = {"billing": {"plain-lz4": [100, 150], "compacted": [40]}, "audit": {"plain-none": [7, 0]}}
PASSWORD = "kept-since-a1a19d0"


def fill(bootstrap: str, replicas: int) -> None:
    """Writes topics, records and committed offsets."""
    admin = AdminClient({"bootstrap.servers": bootstrap})
    topics = [NewTopic(f"plain-{c}", 2, replicas, config={"compression.type": "producer"}) for c in ("none", "gzip", "snappy", "lz4", "zstd")]
    topics.append(NewTopic("compacted", 1, replicas, config={"cleanup.policy": "compact", "segment.bytes": "1048576", "min.cleanable.dirty.ratio": "0.01"}))
    topics.append(NewTopic("limits", 3, replicas, config={"retention.ms": "-1", "max.message.bytes": "2000000"}))
    for f in admin.create_topics(topics).values():
        f.result(30)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        p = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "compression.type": codec, "linger.ms": 20})
        for i in range(400):
            p.produce(f"plain-{codec}", key=f"k{i}", value=f"{codec} {i} é".encode() * 5, partition=i % 2,
                      timestamp=1_700_000_000_000 + i, headers={"n": str(i)})
        assert p.flush(30) == 0
    p = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    for i in range(300):
        p.produce("compacted", key=f"k{i % 20}", value=None if i % 20 == 3 and i > 200 else bytes([65 + i % 26]) * 20_000)
        if i % 20 == 0:
            p.flush(30)
    assert p.flush(30) == 0
    for group, wanted in GROUPS.items():
        c = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
        c.commit(offsets=[TopicPartition(t, n, o) for t, os in wanted.items() for n, o in enumerate(os)], asynchronous=False)
        c.close()


def read_all(consumer: Consumer, partitions: list[tuple[str, int]]) -> dict[tuple[str, int], list[Message]]:
    """Reads the partitions together, because librdkafka takes up to a second to begin with each assignment."""
    records: dict[tuple[str, int], list[Message]] = {partition: [] for partition in partitions}
    left = set(partitions)
    consumer.assign([TopicPartition(*partition, 0) for partition in partitions])
    while left:
        message = consumer.poll(20)
        assert message is not None, f"nothing from {sorted(left)}"
        if message.error():
            assert message.error().name() == "_PARTITION_EOF", message.error()
            left.discard((message.topic(), message.partition()))
        else:
            records[message.topic(), message.partition()].append(message)
    return records


def count_and_digest(records: list[Message], is_compacted: bool) -> tuple[int, str]:
    if is_compacted and records:
        latest = {m.key(): m.value() for m in records}  # Compaction preserves only the latest value of each key.
        live = sorted((key, value) for key, value in latest.items() if value is not None)
        count, text = len(live), repr(live)
    else:
        count, text = len(records), "".join(repr((m.offset(), m.timestamp(), m.key(), m.value(), m.headers())) for m in records)
    return count, hashlib.sha256(text.encode()).hexdigest()[:16]


def describe(bootstrap: str) -> dict[str, Any]:
    """Summarizes the committed records and configurations of all topics, and the offsets that fill() commits."""
    admin = AdminClient({"bootstrap.servers": bootstrap})
    found, out = admin.list_topics(timeout=20), {"topics": {}, "groups": {}}
    c = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", "enable.partition.eof": True, "auto.offset.reset": "earliest",
                  "check.crcs": True, "fetch.wait.max.ms": 10, "fetch.error.backoff.ms": 10, "log_level": 3})
    topics = {name: sorted(t.partitions) for name, t in sorted(found.topics.items()) if not name.startswith("__")}
    records = read_all(c, [(name, n) for name in topics for n in topics[name]])
    for name in topics:
        config = admin.describe_configs([ConfigResource(2, name)])
        config = {k: v.value for k, v in next(iter(config.values())).result(20).items() if v.source == 1}
        partitions = []
        for n in topics[name]:
            count, digest = count_and_digest(records[name, n], "compact" in config.get("cleanup.policy", ""))
            partitions.append([count, c.get_watermark_offsets(TopicPartition(name, n), timeout=20)[1], digest])
        out["topics"][name] = {"config": dict(sorted(config.items())), "partitions": partitions}
    c.close()
    for group, wanted in sorted(GROUPS.items()):
        asked = ConsumerGroupTopicPartitions(group, [TopicPartition(t, n) for t, os in sorted(wanted.items()) for n in range(len(os))])
        got = next(iter(admin.list_consumer_group_offsets([asked]).values())).result(20)
        out["groups"][group] = [[p.topic, p.partition, p.offset] for p in got.topic_partitions]
    return out


def done(futures: dict[Any, Future[Any]]) -> list[Any]:
    return [future.result(30) for future in futures.values()]


def fill_more(bootstrap: str, replicas: int) -> None:
    """Adds transactions, a KIP-848 group, deleted records, ACLs and a SCRAM user."""
    admin = AdminClient({"bootstrap.servers": bootstrap})
    done(admin.create_topics([NewTopic("ledger", 2, replicas), NewTopic("trimmed", 1, replicas)]))
    reader = Consumer({"bootstrap.servers": bootstrap, "group.id": "pipeline"})
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "ledger-writer"})
    producer.init_transactions(30)
    for number in range(12):  # Every third transaction is aborted.
        producer.begin_transaction()
        for i in range(10):
            producer.produce("ledger", key=f"t{number}", value=f"{number} {i}", partition=i % 2, timestamp=1_700_000_000_000 + number)
        producer.send_offsets_to_transaction([TopicPartition("plain-none", 0, number)], reader.consumer_group_metadata(), 30)
        producer.flush(30)
        (producer.abort_transaction if number % 3 == 2 else producer.commit_transaction)(30)
    reader.close()
    producer = Producer({"bootstrap.servers": bootstrap})
    for i in range(100):
        producer.produce("trimmed", value=str(i), timestamp=1_700_000_000_000)
    assert producer.flush(30) == 0
    done(admin.delete_records([TopicPartition("trimmed", 0, 60)]))
    member = Consumer({"bootstrap.servers": bootstrap, "group.id": "modern", "group.protocol": "consumer", "auto.offset.reset": "earliest",
                       "enable.auto.commit": False})
    member.subscribe(["trimmed"])
    for _ in range(15):
        message = member.poll(30)
    member.commit(message, asynchronous=False)
    member.close()
    done(admin.alter_user_scram_credentials([UserScramCredentialUpsertion(
        "billing", ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), PASSWORD.encode())]))
    done(admin.create_acls([
        AclBinding(ResourceType.TOPIC, "ledger", ResourcePatternType.LITERAL, "User:billing", "*", AclOperation.READ, AclPermissionType.ALLOW),
        AclBinding(ResourceType.GROUP, "billing-", ResourcePatternType.PREFIXED, "User:billing", "*", AclOperation.READ, AclPermissionType.ALLOW),
        AclBinding(ResourceType.TOPIC, "trimmed", ResourcePatternType.LITERAL, "User:billing", "*", AclOperation.ALL, AclPermissionType.DENY)]))


def describe_more(bootstrap: str, sasl_bootstrap: str) -> dict[str, Any]:
    """Summarizes what fill_more() stores besides records."""
    admin = AdminClient({"bootstrap.servers": bootstrap})
    everything = AclBindingFilter(ResourceType.ANY, None, ResourcePatternType.ANY, None, None, AclOperation.ANY, AclPermissionType.ANY)
    out = {"acls": sorted(f"{a.permission_type.name} {a.principal} {a.operation.name} {a.restype.name} {a.name} {a.resource_pattern_type.name}"
                          for a in admin.describe_acls(everything).result(30)),
           "users": {name: [[info.mechanism.name, info.iterations] for info in user.scram_credential_infos]
                     for name, user in admin.describe_user_scram_credentials().result(30).items()}}
    for group in ("modern", "pipeline"):
        offsets = done(admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)], require_stable=True))[0]
        out[group] = [[p.topic, p.partition, p.offset] for p in offsets.topic_partitions]
    reader = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader"})
    out["trimmed"] = reader.get_watermark_offsets(TopicPartition("trimmed", 0), timeout=20)
    reader.close()
    billing = AdminClient({"bootstrap.servers": sasl_bootstrap, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-512",
                           "sasl.username": "billing", "sasl.password": PASSWORD})
    out["billing sees"] = sorted(billing.list_topics(timeout=20).topics)
    return out
