"""A client that vanishes without closing its connection. This test needs permission to administer the network."""

import socket
import unittest

from tests.protocol.bad_input_test import connections
from tests.support.harness import Broker, until
from tests.support.messages import Connection

TCP_REPAIR = 19  # A socket that is closed in this state sends nothing.


class VanishedPeer(unittest.TestCase):
    def test_a_peer_that_vanished_without_a_word_is_forgotten(self):
        broker = Broker(connections_max_idle_ms="3000").start()
        self.addCleanup(broker.remove)
        with Connection(broker.bootstrap) as connection:
            connection.ask("ApiVersions", 0)
            try:
                connection.socket.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
            except OSError as error:
                self.skipTest(f"TCP_REPAIR: {error}: this needs permission to administer the network")
        self.assertEqual(connections(broker), 1)
        until(lambda: connections(broker) == 0, "the vanished peer is forgotten")
        self.assertEqual(broker.stop(), 0)


if __name__ == "__main__":
    unittest.main()
