"""The validation of schema IDs at Produce."""

import unittest
import uuid

from tests.schemas.support import Kafka, RegistryTest, record

from confluent_kafka import Producer
from tests.support.harness import WAIT_SECONDS_MAX, until

VALUES = {"confluent.value.schema.validation": "true"}


def tagged(number, payload=b""):
    return b"\0" + number.to_bytes(4, "big") + payload


class Validation(RegistryTest):
    def test_a_record_needs_a_schema_of_its_topic_in_a_prefix_or_a_header(self):
        self.start()
        self.kafka.create("t", VALUES)
        own, other = (self.rest.offer(subject, record(name))[1] for subject, name in (("t-value", "Own"), ("t-key", "Other")))
        own_guid, other_guid = ({"__value_schema_id": b"\1" + uuid.UUID(one["guid"]).bytes} for one in (own, other))
        good = [{"key": "plain"}, {"value": tagged(own["id"])}, {"value": "x", "headers": own_guid}] * 4000
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            self.assertIsNone(self.kafka.produce("t", good, {"compression.type": codec, "linger.ms": 1000}), codec)
        for bad in ({"value": "{}"}, {"value": ""}, {"value": tagged(other["id"])}, {"value": tagged(99)}, {"value": tagged(own["id"]), "headers": other_guid}):
            self.assertEqual(self.kafka.produce("t", [*good[:3], bad], {"linger.ms": 1000}), "INVALID_RECORD", bad)
        self.restart(is_on=False)
        self.assertEqual(self.kafka.produce("t", good[:3]), "POLICY_VIOLATION")
        self.assertEqual(self.kafka.create("u", VALUES), "INVALID_CONFIG")
        self.kafka.configure("t", dict.fromkeys(VALUES, "false"))
        until(lambda: self.kafka.produce("t", [{"value": "{}"}]) is None, "the topic accepts any record")

    def test_keys_and_the_strategies_with_record_names(self):
        self.start()
        ids = {"RecordNameStrategy": self.rest.register("shop.A", record("A", namespace="shop")),
               "TopicRecordNameStrategy": self.rest.register("TopicRecordNameStrategy-B", record("B"))}
        for topic in ids:
            self.kafka.create(topic, {"confluent.key.schema.validation": "true",
                                      "confluent.key.subject.name.strategy": "io.confluent.kafka.serializers.subject." + topic})
            for strategy, number in ids.items():
                self.assertEqual(self.kafka.produce(topic, [{"key": tagged(number), "value": "x"}]), None if strategy == topic else "INVALID_RECORD")

    def test_many_alternating_types_and_an_alias_pass(self):
        self.start()
        ids = [self.rest.register(f"R{i}", record(f"R{i}")) for i in range(33)]
        self.kafka.create("many", {**VALUES, "confluent.value.subject.name.strategy": "RecordNameStrategy"})
        self.assertIsNone(self.kafka.produce("many", [{"value": tagged(one)} for one in [ids[0], ids[32]] * 600 + ids], {"linger.ms": 1000}))
        self.kafka.create("t", VALUES)
        self.rest.ok("PUT", "/config/t-value", alias="R0")
        self.assertIsNone(self.kafka.produce("t", [{"value": tagged(ids[0])}]))

    def test_new_ids_pass_at_once_and_in_order_on_every_broker_also_in_a_transaction(self):
        self.prepare_cluster(transaction_state_log_num_partitions=1)
        kafka = Kafka(self.cluster.start().bootstrap)
        kafka.create("t", VALUES, partitions=3)
        producer, values = Producer({**kafka.settings, "transactional.id": "w", "linger.ms": 0, "batch.num.messages": 1}), []
        producer.init_transactions(WAIT_SECONDS_MAX)
        for turn in range(5):
            number = until(lambda turn=turn: self.brokers[0].rest.offer("t-value", record("R", f"f{turn}"))[1].get("id"), "a registration")
            producer.begin_transaction()
            for value in (tagged(number), tagged(1, b"behind")):
                values.append(value)
                for partition in range(3):
                    producer.produce("t", value, partition=partition)
            producer.commit_transaction(WAIT_SECONDS_MAX)
        until(lambda: [value for _, value in kafka.read("t")] == values, "all records are there in order")


if __name__ == "__main__":
    unittest.main()
