"""Starts the module, prints its address, and stops it when standard input ends."""

import sys

from testcontainers.community.kafka import KafkaContainer

kafka = KafkaContainer(sys.argv[2])
with kafka.with_kraft() if sys.argv[1] == "kraft" else kafka:
    print("ready at", kafka.get_bootstrap_server(), flush=True)
    sys.stdin.read()
