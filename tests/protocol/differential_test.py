"""Sends the same random requests, good and bad, to Apache Kafka and to Millrace, and compares the responses field by field.

Each difference must be one that docs/reference/compatibility.md lists. MILLRACE_SEEDS chooses the episodes: "7" or "0-199".
"""

import os
import unittest

from tests.support.apache_kafka import ApacheKafka
from tests.protocol.differential import administration, groups, known, queues, records, streams, telemetry
from tests.protocol.differential.episode import NODE, prepare
from tests.protocol.differential.transcript import compare
from tests.support.harness import TOP, Broker, need_kafka_tools
from tests.support.messages import SCHEMAS

BOUNDS = [int(seed) for seed in os.environ.get("MILLRACE_SEEDS", "0-29").split("-")]
SEEDS = range(BOUNDS[0], BOUNDS[-1] + 1)
COMPARED_SHARE_MIN = 0.5  # a known difference can end the comparison of an episode
SHOWN_CHARACTERS_MAX = 1000
BOTH = {"auto_create_topics_enable": "false", "group_initial_rebalance_delay_ms": 0, "offsets_topic_num_partitions": 1,
        "transaction_state_log_num_partitions": 1, "log_retention_ms": -1, "min_insync_replicas": 1, "group_consumer_assignment_interval_ms": 0,
        "group_share_assignment_interval_ms": 0, "group_streams_assignment_interval_ms": 0, "group_streams_initial_rebalance_delay_ms": 0}
# Apache Kafka's responses then do not depend on time.
KAFKA = {"controller_quorum_append_linger_ms": 0, "group_coordinator_append_linger_ms": 0, "group_consumer_assignor_offload_enable": "false",
         "group_share_assignor_offload_enable": "false", "group_streams_assignor_offload_enable": "false", "share_coordinator_append_linger_ms": 0,
         "share_coordinator_state_topic_num_partitions": 1}
MILLRACE = {"node_id": NODE, "millrace_group_consumer_rebalance_heartbeat_interval_ms": 5000}


def common_versions(theirs, ours):
    """The versions of each API that both brokers announce and that have a schema."""
    return {api: [version for version in theirs[schema.key] if version in ours[schema.key] and version >= schema.messages[0].versions[0]]
            for api, schema in SCHEMAS.items() if schema.key in theirs and schema.key in ours}


def describe(seed, difference):
    lines = [f"seed {seed}: {difference.api} {difference.version}: {difference.path}", f"  request: {difference.request}",
             f"  Apache Kafka: {difference.kafka!r}", f"  Millrace: {difference.millrace!r}"]
    return "\n".join(line[:SHOWN_CHARACTERS_MAX] for line in lines)


class BothBrokersAnswerAlike(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.brokers = ApacheKafka(**BOTH, **KAFKA), Broker(**BOTH, **MILLRACE)
        for broker in cls.brokers:
            cls.addClassCleanup(broker.remove)
        cls.versions = common_versions(*(prepare(broker.start().bootstrap) for broker in cls.brokers))

    def play(self, episode):
        sent, compared, unknown = 0, 0, {}
        for seed in SEEDS:
            kafka, millrace = (episode(broker.bootstrap, self.versions, seed).play() for broker in self.brokers)
            exchanges, differences = compare(kafka, millrace)
            sent, compared = sent + len(kafka), compared + len(exchanges)
            for difference in differences:
                if not known.subject_of(difference):
                    unknown.setdefault((difference.api, difference.path), describe(seed, difference))
        print(f"{compared} of {sent} responses compared", flush=True)
        if unknown:
            self.fail("\n" + "\n".join(unknown.values()))
        if len(SEEDS) > 1:
            self.assertGreater(compared, sent * COMPARED_SHARE_MIN)

    def test_about_topics(self):
        self.play(administration.Topics)

    def test_about_configurations_of_topics(self):
        self.play(administration.TopicConfigs)

    def test_about_configurations_of_groups(self):
        self.play(administration.GroupConfigs)

    def test_about_quotas(self):
        self.play(administration.Quotas)

    def test_about_records(self):
        self.play(records.Records)

    def test_about_idempotent_producers(self):
        self.play(records.Idempotence)

    def test_about_transactions_with_an_epoch_each(self):
        self.play(records.Transactions)

    def test_about_transactions_of_older_clients(self):
        self.play(records.OlderTransactions)

    def test_about_offsets(self):
        self.play(groups.Offsets)

    def test_about_classic_groups(self):
        self.play(groups.ClassicGroups)

    def test_about_groups_of_the_consumer_protocol(self):
        self.play(groups.ConsumerGroups)

    def test_about_share_groups(self):
        self.play(queues.ShareGroups)

    def test_about_records_of_share_groups(self):
        self.play(queues.ShareRecords)

    def test_about_streams_groups(self):
        self.play(streams.StreamsGroups)

    def test_about_client_telemetry(self):
        self.play(telemetry.Telemetry)


class TheManual(unittest.TestCase):
    def test_lists_each_known_difference(self):
        page = (TOP / "docs/reference/compatibility.md").read_text()
        self.assertEqual([subject for subject in known.SUBJECTS if f"\n| {subject} |" not in page], [])


if __name__ == "__main__":
    need_kafka_tools()
    unittest.main()
