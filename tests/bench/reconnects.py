"""As many TLS connections as the limit of open files allows, which all reconnect at once, for bench.py."""

import contextlib
import errno
import itertools
import multiprocessing
import resource
import select
import socket
import ssl
import struct
import time
from collections.abc import Iterator
from multiprocessing.connection import Connection as Pipe

from tests.support import apache_kafka, harness
from tests.bench import bystander
from tests.bench.beside_kafka import new_topic
from tests.bench.programs import cpu_seconds, is_wanted, resident_mib
from tests.support.messages import frame
from tests.support.secure import Keys, add_listeners

CONNECTIONS_MAX, OTHER_FILES, FEW = 50_000, 1000, 2000
PROCESSES, SOURCE_ADDRESSES = 2, 200
RETRY_SECONDS, REST_SECONDS, STORM_SECONDS_MAX = 0.1, 3, 150
REQUEST = frame("ApiVersions", 0)


class Client:
    """One attempt to connect. Its first message is ready in advance, as if each client had a machine of its own."""

    def __init__(self, context: ssl.SSLContext, number: int) -> None:
        self.number, self.received, self.has_asked = number, b"", False
        self.input, self.output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.input, self.output)
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()

    def connect(self, port: int) -> socket.socket:
        self.socket = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # leaves no port in TIME_WAIT
        self.socket.bind((f"127.0.1.{self.number % SOURCE_ADDRESSES + 1}", 0))
        assert self.socket.connect_ex(("127.0.0.1", port)) in (0, errno.EINPROGRESS)
        return self.socket

    def step(self, has_input: bool) -> bool:
        """Returns whether the response to the first request is complete. Raises OSError if the connection has ended."""
        if has_input:
            if not (data := self.socket.recv(1 << 16)):
                raise ConnectionResetError
            self.input.write(data)
            with contextlib.suppress(ssl.SSLWantReadError):
                if not self.has_asked:
                    self.tls.do_handshake()
                    self.tls.write(REQUEST)
                    self.has_asked = True
                while more := self.tls.read(1 << 14):
                    self.received += more
        if self.output.pending:
            self.socket.sendall(self.output.read())
        return len(self.received) > 4 and len(self.received) == 4 + int.from_bytes(self.received[:4])


def connect_all(context: ssl.SSLContext, port: int, clients: list[Client]) -> tuple[list[socket.socket], int]:
    """Returns the sockets, and the number of attempts that have failed and were repeated."""
    deadline, done, failures = time.monotonic() + STORM_SECONDS_MAX, list[socket.socket](), 0
    waiting, by_descriptor = [(0.0, one) for one in clients], {}
    with select.epoll() as events:
        while len(done) < len(clients):
            assert time.monotonic() < deadline, f"only {len(done)} of {len(clients)} clients have connected"
            due = list(itertools.takewhile(lambda entry: entry[0] <= time.monotonic(), waiting))
            del waiting[:len(due)]
            for _, client in due:
                by_descriptor[client.connect(port).fileno()] = client
                with contextlib.suppress(OSError):  # The first event reports an error again.
                    client.socket.send(b"")
                    client.step(False)
                events.register(client.socket, select.EPOLLIN | select.EPOLLOUT | select.EPOLLET)
            for descriptor, kinds in events.poll(RETRY_SECONDS, 64):
                client = by_descriptor[descriptor]
                try:
                    if client.step(kinds != select.EPOLLOUT):
                        events.unregister(descriptor)
                        done.append(client.socket)
                except BlockingIOError:
                    continue
                except OSError:
                    client.socket.close()
                    failures += 1
                    waiting.append((time.monotonic() + RETRY_SECONDS, Client(context, client.number)))
    return done, failures


def crowd(port: int, count: int, parent: Pipe) -> None:
    """Prepares `count` clients, and replaces its connections with theirs, each time that the parent asks for it."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # so that the broker's work counts, and not the client's
    context.set_ecdh_curve("prime256v1")  # A machine may prefer P-384, which costs several times as much.
    sockets: list[socket.socket] = []
    while parent.poll(bystander.SECONDS_MAX):
        parent.recv()
        clients = [Client(context, number) for number in range(count)]
        parent.send(0)
        parent.recv()
        for one in sockets:
            one.close()
        sockets, failures = connect_all(context, port, clients)
        parent.send(failures)


def ask_all(pipes: list[Pipe]) -> int:
    for pipe in pipes:
        pipe.send(None)
    return sum(pipe.recv() for pipe in pipes)


def storms(system: str, count: int, rounds: int) -> Iterator[dict[str, float]]:
    keys = {"ssl_keystore_location": Keys("/CN=broker", Keys("/CN=authority")).store, "ssl_keystore_type": "PEM"}
    with contextlib.ExitStack() as stack:
        if system == "Millrace":  # Its default leaves a quarter of the files to the logs and to other brokers.
            broker = add_listeners(harness.Broker(**keys, max_connections=2 * count), SSL="SSL")
            address = broker.at["SSL"]
        else:
            broker = apache_kafka.ApacheKafka(measured=True, **keys, socket_listen_backlog_size=count)
            address = broker.add_listener("SSL")
        stack.callback(broker.remove)
        broker.start()
        pid = broker.process.pid if system == "Millrace" else broker.pid()
        topic = stack.enter_context(new_topic(broker.bootstrap, 1))
        pipes = []
        for _ in range(PROCESSES):
            ours, theirs = multiprocessing.Pipe()
            process = multiprocessing.get_context("fork").Process(target=crowd, args=(int(address.split(":")[1]), count // PROCESSES, theirs))
            process.start()
            theirs.close()
            stack.callback(process.join)
            stack.callback(process.kill)
            pipes.append(ours)
        for counts in [False] + [True] * rounds:  # The first round only connects.
            figures: dict[str, float] = {}
            ask_all(pipes)
            with bystander.writing(broker.bootstrap, topic, figures):
                begin, cpu = time.monotonic(), cpu_seconds(pid)
                figures["failed attempts"] = ask_all(pipes)
                figures |= {"all are back s": time.monotonic() - begin, "CPU ms a connection": (cpu_seconds(pid) - cpu) / count * 1000}
            if counts:
                with bystander.writing(broker.bootstrap, topic, figures, "bystander at rest"):
                    time.sleep(REST_SECONDS)
                yield figures | {"MiB": resident_mib(pid)}


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    if "reconnects" not in names:
        return
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    most = min(files_max - OTHER_FILES, CONNECTIONS_MAX)
    for count, system in itertools.product(sorted({min(FEW, most), most}), ["Millrace"] + ["Kafka"] * (not apache_kafka.missing())):
        if is_wanted(f"{count:,} connections, {system}", wanted):
            for figures in storms(system, count, rounds):
                yield {f"{count:,} TLS connections: {figure}, {system}": value for figure, value in figures.items()}
