"""Network namespaces with a long round trip between them. They need root and iptables, but not netem.

Each namespace has a veth pair to a router's namespace, where delay_line.cc holds the IP packets. So the windows and the
congestion control of TCP work as they do between zones or regions. The links have an MTU of 1,500 bytes and no limit on their
bandwidth. The namespaces have no route to any other network, and disappear with the last process that uses them.
"""

import contextlib
import ctypes
import dataclasses
import os
import pathlib
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from tests.support import harness

# The addresses of opened(). All addresses are in the range for benchmarks of RFC 2544.
LOCAL_DIRECT_HOST, DIRECT_HOST, DELAYED_HOST = "198.19.0.1", "198.19.0.2", "198.18.1.2"
CLONE_NEWNET = 0x40000000
PING_SECONDS = 0.5
PIECE_BYTES = 1 << 20
SOCKET_SECONDS_MAX = 20
RAMP_ROUND_TRIPS, COUNTED_SECONDS = 25, 4


def missing() -> str | None:
    """The reason why the link cannot be made here, or None."""
    if os.geteuid() != 0:
        return "network namespaces need root"
    if not shutil.which("iptables"):
        return "iptables is missing: install the Debian package iptables"
    tried = harness.run("unshare", "--net", "iptables", "-A", "FORWARD", "-j", "NFQUEUE", check=False)
    if tried.returncode != 0:
        return f"cannot make a network namespace with a netfilter queue: {tried.stderr.decode(errors='replace').strip()}"
    return None


def received_bytes() -> int:
    """What this thread's namespace has received over both links."""
    lines = pathlib.Path("/proc/thread-self/net/dev").read_text().splitlines()
    return sum(int(counters.split()[0]) for name, _, counters in (line.partition(":") for line in lines) if name.strip() in ("direct", "delayed"))


def system_call(name: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


def open_namespace() -> int:
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextlib.contextmanager
def returning() -> Iterator[None]:
    """Moves this thread back to its present namespace at the end."""
    before = open_namespace()
    try:
        yield
    finally:
        system_call("setns", before, CLONE_NEWNET)
        os.close(before)


class Node:
    """A new namespace, which lasts as long as the stack. A command that follows `launcher` runs in it."""

    def __init__(self, stack: contextlib.ExitStack, host: str = "") -> None:
        with returning():
            system_call("unshare", CLONE_NEWNET)
            self.namespace = open_namespace()
        stack.callback(os.close, self.namespace)
        self.host, self.path = host, f"/proc/{os.getpid()}/fd/{self.namespace}"
        self.launcher = ["nsenter", f"--net={self.path}"]
        self.run("ip link set lo up")

    def run(self, command: str) -> None:
        harness.run(*self.launcher, *command.split())

    def bring_up(self, device: str, host: str) -> None:
        self.run(f"ip address add {host}/24 dev {device}")
        self.run(f"ip link set {device} up")

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The sockets, threads and processes that this thread creates meanwhile belong to the namespace."""
        with returning():
            system_call("setns", self.namespace, CLONE_NEWNET)
            yield


@dataclasses.dataclass
class Link:
    """The path from this thread's namespace to a remote one."""

    round_trip_ms: float
    remote_node: Node
    relay_pid: int

    def remote(self) -> contextlib.AbstractContextManager[None]:
        return self.remote_node.entered()

    @contextlib.contextmanager
    def connection(self) -> Iterator[tuple[socket.socket, socket.socket]]:
        """The local and the remote end of a TCP connection over the delayed link."""
        with self.remote():
            listener = socket.create_server((self.remote_node.host, 0))
        listener.settimeout(SOCKET_SECONDS_MAX)
        with listener, socket.create_connection(listener.getsockname(), SOCKET_SECONDS_MAX) as local, listener.accept()[0] as remote:
            remote.settimeout(SOCKET_SECONDS_MAX)
            yield local, remote

    def measured_round_trip_ms(self) -> float:
        times = []
        with self.connection() as (local, remote):
            for _ in range(max(5, int(PING_SECONDS * 1000 / max(1, self.round_trip_ms)))):
                begin = time.perf_counter()
                local.sendall(b"x")
                remote.sendall(remote.recv(1))
                local.recv(1)
                times.append((time.perf_counter() - begin) * 1000)
        return sorted(times)[len(times) // 2]

    def tcp_mb_per_second(self, connections: int, send_buffer_bytes: int = -1, seconds: tuple[float, float] | None = None) -> float:
        """The rate of plain TCP from the remote namespace, after its slow start. With -1, the kernel sizes the buffer.
        `seconds` has the time that does not count, and the time that does."""
        ramp_seconds, counted_seconds = seconds or (RAMP_ROUND_TRIPS * self.round_trip_ms / 1000, COUNTED_SECONDS)
        with contextlib.ExitStack() as stack:
            ends = [stack.enter_context(self.connection()) for _ in range(connections)]
            begin = time.monotonic() + ramp_seconds
            end = begin + counted_seconds

            def send(remote: socket.socket) -> None:
                if send_buffer_bytes != -1:
                    remote.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, send_buffer_bytes)
                piece = bytes(PIECE_BYTES)
                while time.monotonic() < end:
                    remote.sendall(piece)
                remote.shutdown(socket.SHUT_WR)

            def receive(local: socket.socket) -> int:
                buffer, counted = bytearray(PIECE_BYTES), 0
                while size := local.recv_into(buffer):
                    counted += size if begin <= time.monotonic() < end else 0
                return counted

            pool = stack.enter_context(ThreadPoolExecutor(2 * connections))
            senders = [pool.submit(send, remote) for _, remote in ends]
            received = sum(pool.map(receive, [local for local, _ in ends]))
            for sender in senders:
                sender.result()
            return received / counted_seconds / 1e6


class Network:
    """A node for each of the round trips. Between two nodes, the longer one applies."""

    def __init__(self, stack: contextlib.ExitStack, round_trips_ms: Sequence[float], congestion_control: str = "") -> None:
        self.round_trips_ms, self.router = round_trips_ms, Node(stack)
        self.nodes = [Node(stack, f"198.18.{index}.2") for index in range(len(round_trips_ms))]
        self.relay_pids = {one: self.start_delay(stack, queue, one) for queue, one in enumerate(sorted(set(round_trips_ms), reverse=True))}
        self.router.run("sysctl net.ipv4.ip_forward=1")
        for index, node in enumerate(self.nodes):
            gateway = f"198.18.{index}.1"
            self.router.run(f"ip link add node{index} type veth peer name delayed netns {node.path}")
            self.router.bring_up(f"node{index}", gateway)
            node.bring_up("delayed", node.host)
            option = f"congctl {congestion_control}" if congestion_control else ""
            node.run(f"ip route add 198.18.0.0/16 via {gateway} {option}")
            node.run(f"ip route replace local {node.host} dev delayed table local {option}")
            node.run("sysctl net.ipv4.tcp_no_metrics_save=1")  # or else a connection would inherit from the previous ones

    def start_delay(self, stack: contextlib.ExitStack, queue: int, round_trip_ms: float) -> int:
        command = [*self.router.launcher, str(harness.BINARIES.parent / "tests/delay_line"), str(queue), str(round(round_trip_ms * 500))]
        relay = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert relay.stdout and relay.stdout.readline(), "the delay line has failed: its error is above"
        for index, one in enumerate(self.round_trips_ms):
            if one == round_trip_ms:
                for direction in ("-i", "-o"):
                    self.router.run(f"iptables -A FORWARD {direction} node{index} -j NFQUEUE --queue-num {queue}")
        return relay.pid

    def link(self, local: int, remote: int) -> Link:
        round_trip_ms = max(self.round_trips_ms[local], self.round_trips_ms[remote])
        return Link(round_trip_ms, self.nodes[remote], self.relay_pids[round_trip_ms])

    @contextlib.contextmanager
    def without_delay(self) -> Iterator[None]:
        self.router.run("iptables -I FORWARD -j ACCEPT")
        yield
        self.router.run("iptables -D FORWARD -j ACCEPT")


@contextlib.contextmanager
def opened(round_trip_ms: float) -> Iterator[Link]:
    """Two namespaces that also have a direct link. Meanwhile this thread is in the local one."""
    with contextlib.ExitStack() as stack:
        network = Network(stack, [round_trip_ms] * 2)
        local, remote = network.nodes
        local.run(f"ip link add direct type veth peer name direct netns {remote.path}")
        local.bring_up("direct", LOCAL_DIRECT_HOST)
        remote.bring_up("direct", DIRECT_HOST)
        with local.entered():
            yield network.link(0, 1)
