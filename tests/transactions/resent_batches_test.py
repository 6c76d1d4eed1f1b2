"""A new producer has two batches in flight, and the broker refuses the first. The second must not overtake it, although a
partition accepts any sequence number from a producer that it does not know."""

import contextlib
import socket
import threading
import unittest
from collections.abc import Callable

from tests.support.harness import KAFKA_TOOL, WAIT_SECONDS_MAX, Broker, need_kafka_tools, run, until, use_newer_clients

use_newer_clients()  # librdkafka 2.0 does not send a corrupt batch again.
from confluent_kafka import Consumer, Producer, TopicPartition  # noqa: E402

PRODUCE = b"\0\0"
BATCH_BYTES_MAX = 12_000  # less than the Java client's batch.size
PRODUCER_ID_END = -17  # relative to the value of a batch's first record, if that is short and has no key

need_kafka_tools()


class PairingProxy:
    """Keeps the first Produce request until the second one arrives, and lets `damage` change it."""

    def __init__(self, server: tuple[str, int], damage: Callable[[bytearray], None]) -> None:
        self.server, self.damage = server, damage
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.produce_requests = 0
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._pass_requests, args=(self.listener.accept()[0],), daemon=True).start()

    def _pass_requests(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(self.server) as server:
            threading.Thread(target=self._pass_responses, args=(server, client), daemon=True).start()
            waiting = b""
            while size := client.recv(4, socket.MSG_WAITALL):
                request = bytearray(client.recv(int.from_bytes(size, "big"), socket.MSG_WAITALL))
                self.produce_requests += request.startswith(PRODUCE)
                if self.produce_requests == 1 and request.startswith(PRODUCE):
                    self.damage(request)
                waiting += size + request
                if self.produce_requests != 1:
                    server.sendall(waiting)
                    waiting = b""

    @staticmethod
    def _pass_responses(server: socket.socket, client: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := server.recv(1 << 16):
                client.sendall(data)
        with contextlib.suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)


class ResentBatches(unittest.TestCase):
    def start(self, damage: Callable[[bytearray], None] = lambda request: None) -> PairingProxy:
        broker = Broker(message_max_bytes=BATCH_BYTES_MAX)
        self.addCleanup(broker.remove)
        proxy = PairingProxy((broker.host, broker.kafka_port), damage)
        self.addCleanup(proxy.close)
        broker.properties["advertised_listeners"] = f"PLAINTEXT://{proxy.address}"
        broker.start()
        return proxy

    def assert_stored(self, proxy: PairingProxy, values: list[bytes]) -> None:
        consumer = Consumer({"bootstrap.servers": proxy.address, "group.id": "unused", "fetch.wait.max.ms": 20})
        self.addCleanup(consumer.close)
        self.assertEqual(consumer.get_watermark_offsets(TopicPartition("t", 0), WAIT_SECONDS_MAX), (0, len(values)))
        consumer.assign([TopicPartition("t", 0, 0)])
        self.assertEqual([message.value()[:8] for message in consumer.consume(len(values), WAIT_SECONDS_MAX)], [value[:8] for value in values])
        self.assertGreater(proxy.produce_requests, 2)

    def send_with_a_wrong_bit(self, distance_from_value: int) -> None:
        def damage(request: bytearray) -> None:
            request[request.index(b"first") + distance_from_value] ^= 1

        proxy, reports = self.start(damage), []
        producer = Producer({"bootstrap.servers": proxy.address, "enable.idempotence": True, "batch.num.messages": 1})
        until(lambda: producer.list_topics("t", WAIT_SECONDS_MAX).topics["t"].partitions, "the topic exists")
        for value in (b"first", b"second"):
            producer.produce("t", value, partition=0, on_delivery=lambda error, message: reports.append(error))
        producer.flush(WAIT_SECONDS_MAX)
        self.assertEqual(reports, [None, None])
        self.assert_stored(proxy, [b"first", b"second"])

    def test_librdkafka_sends_a_batch_with_a_damaged_record_again(self) -> None:
        self.send_with_a_wrong_bit(0)

    def test_librdkafka_sends_a_batch_with_a_damaged_producer_id_again(self) -> None:
        self.send_with_a_wrong_bit(PRODUCER_ID_END)

    def test_the_java_client_sends_a_batch_that_is_too_large_again_in_parts(self) -> None:
        proxy, values = self.start(), [b"%08d" % number + 992 * b"x" for number in range(20)]
        run(KAFKA_TOOL, "kafka-console-producer", "--bootstrap-server", proxy.address, "--topic", "t", input=b"\n".join(values) + b"\n")
        self.assert_stored(proxy, values)

    def test_the_java_client_begins_a_new_epoch_after_a_record_that_is_too_large(self) -> None:
        proxy, values = self.start(), [b"%08d" % number + 592 * b"x" for number in range(300)]
        run(KAFKA_TOOL, "kafka-console-producer", "--bootstrap-server", proxy.address, "--topic", "t", "--batch-size", 8000,
            input=b"\n".join([2 * BATCH_BYTES_MAX * b"x", *values]) + b"\n")
        self.assert_stored(proxy, values)


if __name__ == "__main__":
    unittest.main()
