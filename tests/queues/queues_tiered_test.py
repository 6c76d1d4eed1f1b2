"""Share groups consume records that only the bucket has."""

import time
import unittest

from tests.tiering.tiered_test_support import TieredTest  # This comes first, because it switches to the newer clients.

from tests.support.cluster_test_support import value
from tests.queues.queue_test_support import WithQueue
from tests.support.share_wire import REJECT
from tests.support.tiered import Topic


class TieredQueue(WithQueue, TieredTest):
    def test_a_group_starts_by_duration_in_the_bucket(self):
        self.start()
        topic, old = self.topic("jobs"), int(time.time() - 7200) * 1000
        self.write(topic, range(500), timestamp=lambda number: old if number < 123 else 0)
        self.evicted(topic)
        self.configure_group(share_auto_offset_reset="by_duration:PT1H", millrace_share_order="key")
        self.assertEqual(self.drain(self.member(), 377), list(range(123, 500)))

    def test_a_dead_letter_has_a_copy_from_the_bucket(self):
        self.start()
        self.history(name="jobs")
        Topic(self.brokers, "dlq.jobs", [[0]], errors_deadletterqueue_group_enable="true")
        self.configure_group(errors_deadletterqueue_topic_name="dlq.jobs", errors_deadletterqueue_copy_record_enable="true")
        member = self.member()
        self.assertEqual(member.acknowledge(member.take(1)[:1], REJECT), 0)
        self.admin.configure("inspectors", {"share.auto.offset.reset": "earliest"})
        self.assertEqual(self.member("inspectors", "dlq.jobs").take(1)[0].value, value(0))


if __name__ == "__main__":
    unittest.main()
