"""Two network namespaces, joined by a direct link and by one with a long round trip. It needs root, but not netem.

The delayed link holds IP packets, so the windows and the congestion control of TCP work as they do between regions. It has
an MTU of 1,500 bytes and no limit on its bandwidth. The namespaces have no route to any other network, and disappear with
the last process that uses them.
"""

import contextlib
import ctypes
import dataclasses
import fcntl
import os
import pathlib
import socket
import struct
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import harness

# The addresses of the remote namespace. They are in the range for benchmarks of RFC 2544.
DIRECT_HOST, DELAYED_HOST = "198.18.0.2", "198.18.1.2"
LOCAL_DIRECT_HOST, LOCAL_DELAYED_HOST = "198.18.0.1", "198.18.1.1"
TUN = "/dev/net/tun"
CLONE_NEWNET = 0x40000000
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x1, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x2
QUEUED_PACKETS_MAX = 20_000  # while the relay waits for a core
PIECE_BYTES = 1 << 20
SOCKET_SECONDS_MAX = 20
RAMP_ROUND_TRIPS, COUNTED_SECONDS = 25, 4


def missing() -> str | None:
    """The reason why the link cannot be made here, or None."""
    if os.geteuid() != 0 or not os.path.exists(TUN):
        return f"network namespaces with a delay need root and {TUN}"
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


def enter_new_namespace() -> None:
    system_call("unshare", CLONE_NEWNET)
    harness.run("ip", "link", "set", "lo", "up")


def bring_up(device: str, host: str) -> None:
    harness.run("ip", "address", "add", f"{host}/24", "dev", device)
    harness.run("ip", "link", "set", device, "txqueuelen", QUEUED_PACKETS_MAX, "up")


def open_tun(stack: contextlib.ExitStack, host: str) -> int:
    """With segmentation offload, the relay passes up to 64 KiB at once, and so needs little CPU time."""
    tun = os.open(TUN, os.O_RDWR | os.O_NONBLOCK)
    stack.callback(os.close, tun)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"delayed", IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
    fcntl.ioctl(tun, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    bring_up("delayed", host)
    return tun


@dataclasses.dataclass
class Link:
    round_trip_ms: float
    remote_namespace: int
    relay_pid: int

    @contextlib.contextmanager
    def remote(self) -> Iterator[None]:
        """The sockets and processes that this thread creates meanwhile belong to the remote namespace."""
        with returning():
            system_call("setns", self.remote_namespace, CLONE_NEWNET)
            yield

    @contextlib.contextmanager
    def connection(self) -> Iterator[tuple[socket.socket, socket.socket]]:
        """The local and the remote end of a TCP connection over the delayed link."""
        with self.remote():
            listener = socket.create_server((DELAYED_HOST, 0))
        listener.settimeout(SOCKET_SECONDS_MAX)
        with listener, socket.create_connection(listener.getsockname(), SOCKET_SECONDS_MAX) as local, listener.accept()[0] as remote:
            remote.settimeout(SOCKET_SECONDS_MAX)
            yield local, remote

    def measured_round_trip_ms(self) -> float:
        times = []
        with self.connection() as (local, remote):
            for _ in range(5):
                begin = time.perf_counter()
                local.sendall(b"x")
                remote.sendall(remote.recv(1))
                local.recv(1)
                times.append((time.perf_counter() - begin) * 1000)
        return sorted(times)[len(times) // 2]

    def tcp_mb_per_second(self, connections: int, send_buffer_bytes: int = -1) -> float:
        """The rate of plain TCP from the remote namespace, after its slow start. With -1, the kernel sizes the buffer."""
        with contextlib.ExitStack() as stack:
            ends = [stack.enter_context(self.connection()) for _ in range(connections)]
            begin = time.monotonic() + RAMP_ROUND_TRIPS * self.round_trip_ms / 1000
            end = begin + COUNTED_SECONDS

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
            return received / COUNTED_SECONDS / 1e6


@contextlib.contextmanager
def opened(round_trip_ms: float) -> Iterator[Link]:
    """Meanwhile this thread, and the threads and processes that it starts, are in the local namespace."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(returning())
        enter_new_namespace()
        with returning():
            enter_new_namespace()
            remote = open_namespace()
            stack.callback(os.close, remote)
            tuns = [open_tun(stack, DELAYED_HOST)]
        tuns.append(open_tun(stack, LOCAL_DELAYED_HOST))
        command = [harness.BINARIES.parent / "tests/delay_line", *map(str, tuns), str(round(round_trip_ms * 1000))]
        relay = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=tuns))
        link = Link(round_trip_ms, remote, relay.pid)
        harness.run("ip", "link", "add", "direct", "type", "veth", "peer", "name", "direct", "netns", f"/proc/{os.getpid()}/fd/{remote}")
        bring_up("direct", LOCAL_DIRECT_HOST)
        with link.remote():
            bring_up("direct", DIRECT_HOST)
        yield link
