"""The Kafka Streams application of streams_test.py on three brokers, through a rolling restart and a kill of each."""

import unittest

import streams_test
from faults import restart_each
from harness import Broker, Cluster


class ThreeBrokers(streams_test.Streams):
    def start_brokers(self):
        return Cluster().start().brokers

    def disturb(self, brokers):
        restart_each(brokers, Broker.stop)
        restart_each(brokers, Broker.kill)


if __name__ == "__main__":
    unittest.main()
