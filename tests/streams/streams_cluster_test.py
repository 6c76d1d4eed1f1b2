"""The Kafka Streams application of streams_test.py on three brokers, through a rolling restart and a kill of each."""

import unittest

from tests.streams import streams_test
from tests.support.faults import restart_each
from tests.support.harness import Broker, Cluster


class ThreeBrokers(streams_test.Streams):
    def start_brokers(self):
        return Cluster().start().brokers

    def disturb(self, brokers):
        restart_each(brokers, Broker.stop)
        restart_each(brokers, Broker.kill)


class StreamsGroupWithStandbyTasks(streams_test.InStreamsGroup):
    def start_brokers(self):
        return Cluster(**streams_test.BROKER_SETTINGS).start().brokers

    def disturb(self, brokers):
        second = self.start_application(self.settings(brokers))
        self.wait_for_group("Stable", members=4, standby_tasks=2 * streams_test.PARTITIONS)
        # The last records arrive while brokers are away, so that the application has work during the faults.
        rest, parts = self.last_part, 2 * len(brokers)
        pieces = (rest[len(rest) * i // (parts + 1):len(rest) * (i + 1) // (parts + 1)] for i in range(parts + 1))
        restart_each(brokers, Broker.stop, lambda: self.write(next(pieces)))
        restart_each(brokers, Broker.kill, lambda: self.write(next(pieces)))
        self.last_part = next(pieces)
        self.wait_for_group("Stable", members=4, standby_tasks=2 * streams_test.PARTITIONS)
        second.kill()


if __name__ == "__main__":
    unittest.main()
