"""What the tests of zones share. Broker N is in rack-N, and all clients have the address 127.0.0.1."""

import re

from tests.support.harness import Broker

QUICK_GROUPS = {"group_consumer_heartbeat_interval_ms": 500, "group_consumer_min_heartbeat_interval_ms": 500}
CLIENTS_IN_RACK_1 = {"millrace_rack_networks": "127.0.0.0/8=rack-1"}


def labeled(name: str, brokers: list[Broker], **labels: str) -> float:
    """Returns the sum of the series of millrace_NAME that have these labels."""
    rows = [row for broker in brokers for row in re.findall(rf"^millrace_{name}{{(.*)}} (\S+)$", broker.get("/metrics"), re.MULTILINE)]
    return sum(float(value) for found, value in rows if all(f'{label}="{text}"' in found for label, text in labels.items()))


def zone_bytes(brokers: list[Broker], cause: str) -> list[float]:
    """Returns the bytes within a zone, across zones, and with an unknown zone."""
    return [labeled("zone_bytes_total", brokers, cause=cause, locality=each) for each in ("same", "cross", "unknown")]


def consumer_bytes(brokers: list[Broker], **labels: str) -> float:
    return labeled("zone_consumer_bytes_total", brokers, **labels)
