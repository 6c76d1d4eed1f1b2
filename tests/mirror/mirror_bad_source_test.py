"""Wrong checksums, huge and truncated responses and endless delays of a source harm only the copies that they concern."""

import contextlib
import pathlib
import re
import socket
import struct
import threading
from collections.abc import Callable, Iterator

from tests.mirror.mirror_test_support import Millrace, Mirror, MirrorTest, consume, main, texts, wait  # This switches to the newer clients, so it comes first.

from tests.support.messages import SCHEMAS
from tests.support.secure import add_listeners

Fault = Callable[[int, bytes], Iterator[bytes]]  # turns the API key and the response into what is sent
DELAY_SECONDS_MAX = 120
GROWTH_BYTES_MAX = 200 << 20


def framed(response: bytes) -> bytes:
    return struct.pack(">i", len(response)) + response


def faithful(_: int, response: bytes) -> Iterator[bytes]:
    yield framed(response)


def of_fetches(fault: Callable[[bytes], Iterator[bytes]]) -> Fault:
    return lambda api, response: fault(response) if api == SCHEMAS["Fetch"].key else faithful(api, response)


class Proxy:
    """Stands before one broker on loopback. `fault` may change at any time, and closes a connection by raising ConnectionError."""

    def __init__(self, server: str) -> None:
        host, port = server.split(":")
        self.server, self.is_closed = (host, int(port)), threading.Event()
        self.fault: Fault = faithful
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.is_closed.set()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self.listener.accept()[0],), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(self.server) as server:
            while not self.is_closed.is_set():
                request = self._receive(client)
                server.sendall(framed(request))
                response = self._receive(server)
                for part in self.fault(int.from_bytes(request[:2], "big"), response):
                    client.sendall(part)

    @staticmethod
    def _receive(sender: socket.socket) -> bytes:
        size = int.from_bytes(sender.recv(4, socket.MSG_WAITALL), "big")
        if not size:
            raise ConnectionError
        return sender.recv(size, socket.MSG_WAITALL)


class BadSource(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = cls.shared(Millrace()), cls.shared(Millrace())

    def setUp(self) -> None:
        super().setUp()
        self.bad = Millrace()
        broker = add_listeners(self.bad.broker, PROXIED="PLAINTEXT")
        self.proxy = Proxy(broker.at["PROXIED"])
        self.addCleanup(self.proxy.close)
        broker.properties["advertised.listeners"] = f"PLAINTEXT://{broker.bootstrap},PROXIED://{self.proxy.address}"
        self.topic = self.own(self.bad).create(self.name)
        self.bad.write(self.topic, "before")
        self.copy = self.mirror(source=self.bad, address=self.proxy.address)
        self.copy.copies(self.topic)

    def others_go_on(self) -> None:
        good = Mirror(f"good-{self.name}", self.source, self.target)
        self.source.write(self.source.create(good.name), "a")
        good.create()
        good.copies(good.name)
        good("promote", "--wait", "--keep-source")
        self.target.write(ordinary := self.target.create(f"ordinary-{self.name}"), "b")
        self.assertEqual(consume(self.target, ordinary), texts(b=5))

    def suffers(self, fault: Fault) -> None:
        """The fault is reported, lets no record through, and leaves no trace."""
        self.proxy.fault = fault
        self.bad.write(self.topic, "poison")
        self.others_go_on()

        def is_reported() -> bool:
            status = self.copy.status()
            return bool(status["problems"] or any(topic["problem"] for topic in status["topics"]))

        wait(is_reported, lambda: f"a problem is reported: {self.copy.status()}")
        self.assertEqual(consume(self.target, self.topic), texts(before=5))
        self.assertNotEqual(self.target.attempt("mirror", "promote", self.name, "--keep-source")[0], 0)
        self.proxy.fault = faithful
        self.copy.copies(self.topic)
        self.copy.reaches(self.topic, "Copying")

    def test_a_tenants_source_cannot_hold_an_answer_back_until_its_mirror_is_paused(self) -> None:
        is_held, may_answer, has_next_round = threading.Event(), threading.Event(), threading.Event()
        connection = threading.local()  # The proxy has a thread for each.
        self.addCleanup(may_answer.set)

        def hold(api: int, response: bytes) -> Iterator[bytes]:
            if api == SCHEMAS["DescribeConfigs"].key and b"team.late" in response:
                connection.was_held = True
                is_held.set()
                may_answer.wait(60)
            elif api == SCHEMAS["Metadata"].key and hasattr(connection, "was_held"):
                has_next_round.set()
            yield framed(response)

        self.proxy.fault = hold
        self.bad.create("team.late")
        properties = {"bootstrap.servers": self.proxy.address, "topics.pattern": ".*", "tenant.prefixes": "team."}
        self.target.demand("ManageMirrors", 0, Action=3, Name="team_old", Properties=[{"Name": key, "Value": value} for key, value in properties.items()])
        wait(is_held.is_set, "the mirror asks for the topic's settings")
        self.target.command("mirror", "pause", "team_old")
        may_answer.set()
        wait(has_next_round.is_set, "the mirror has dealt with the answer")
        self.assertNotIn("team.late", self.target.topics())
        self.target.command("mirror", "resume", "team_old")
        wait(lambda: "team.late" in self.target.topics(), "the topic is copied")

    def test_a_wrong_checksum_halts_only_its_partition(self) -> None:
        self.proxy.fault = fault = of_fetches(lambda response: iter([framed(response.replace(b"poison", b"POISON"))]))
        neighbour = self.bad.create(f"{self.name}-neighbour", 8)
        self.bad.write(neighbour, "poison", partition=0)
        self.assertIn("checksum", self.copy.reaches(neighbour, "Halted")["problem"])
        for partition in range(1, 8):
            self.bad.write(neighbour, "a", partition=partition)
        wait(lambda: self.target.log(neighbour) == [((0, 0), []), *self.bad.log(neighbour)[1:]], "the other partitions are copied")
        self.suffers(fault)
        self.copy.copies(neighbour)

    def test_huge_responses_take_little_memory(self) -> None:
        def huge(response: bytes) -> Iterator[bytes]:
            yield struct.pack(">i", 2**31 - 1) + response[:4]
            yield from (bytes(1 << 20) for _ in range(2 * GROWTH_BYTES_MAX >> 20))

        def peak_bytes() -> int:
            return int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{self.target.broker.process.pid}/status").read_text())[0]) << 10

        before = peak_bytes()
        self.suffers(of_fetches(huge))
        self.assertLess(peak_bytes() - before, GROWTH_BYTES_MAX)

    def test_a_connection_that_ends_inside_a_response(self) -> None:
        def cut(response: bytes) -> Iterator[bytes]:
            yield framed(response)[:-20]
            raise ConnectionError

        self.suffers(of_fetches(cut))

    def test_a_response_that_lacks_its_end(self) -> None:
        self.suffers(of_fetches(lambda response: iter([framed(response[:-20])])))

    def test_a_source_that_never_answers(self) -> None:
        def silent(*_: object) -> Iterator[bytes]:
            self.proxy.is_closed.wait(DELAY_SECONDS_MAX)
            raise ConnectionError

        self.suffers(silent)

    def test_a_source_that_sends_a_byte_now_and_then(self) -> None:
        def dripping(response: bytes) -> Iterator[bytes]:
            for byte in framed(response)[:DELAY_SECONDS_MAX // 3]:
                yield bytes([byte])
                self.proxy.is_closed.wait(3)
            raise ConnectionError

        self.suffers(of_fetches(dripping))


if __name__ == "__main__":
    main()
