"""Restarts the brokers of a cluster as an operator does."""

from tests.support.harness import until
from tests.support.messages import Connection


def wait_in_sync(broker):
    with Connection(broker.bootstrap) as connection:
        until(lambda: all(len(partition["IsrNodes"]) == len(partition["ReplicaNodes"])
                          for topic in connection.ask("Metadata", 12, Topics=None)["Topics"] for partition in topic["Partitions"]),
              "all replicas are in sync")


def restart_each(brokers, end, while_away=lambda: None):
    """Ends one broker after the other with `end`, which is Broker.stop or Broker.kill, and starts it again."""
    for broker in brokers:
        assert not end(broker), f"the broker failed at its stop\n{broker.log()}"
        while_away()
        wait_in_sync(broker.start())
