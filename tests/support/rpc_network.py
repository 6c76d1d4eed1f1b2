"""A proxy for all connections between brokers of this machine, so that a test can cut off one of them.

Brokers connect to ports of this proxy, which forwards the data. It identifies the broker that opened a connection by
the process that owns the socket. In a cut, the proxy forwards nothing and keeps connections open. Both sides then
receive nothing, as with lost packets.
"""

import os
import selectors
import socket
import struct
import threading

CHUNK = 1 << 18
NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST = 4, 20, 1
NETLINK_HEADER = struct.Struct("=IHH8x")  # length, type and flags
INODE_OFFSET = NETLINK_HEADER.size + 68  # of idiag_inode in inet_diag_msg
ANSWER_SECONDS_MAX = 10


def socket_inode(port, peer_port):
    """The inode of the socket of 127.0.0.1:port that is connected to 127.0.0.1:peer_port, or None. It asks for this one
    socket, as sock_diag(7) describes, because reading /proc/net/tcp stalls the proxy while other tests have many sockets."""
    loopback, any_state, no_cookie = socket.inet_aton("127.0.0.1"), 0xFFFFFFFF, b"\xff" * 8
    request = struct.pack("=BBxxI", socket.AF_INET, socket.IPPROTO_TCP, any_state) + struct.pack(">HH16s16s4x8s", port, peer_port, loopback, loopback, no_cookie)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_SOCK_DIAG) as kernel:
        kernel.settimeout(ANSWER_SECONDS_MAX)
        kernel.send(NETLINK_HEADER.pack(NETLINK_HEADER.size + len(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST) + request)
        answer = kernel.recv(CHUNK)
    is_found = NETLINK_HEADER.unpack_from(answer)[1] == SOCK_DIAG_BY_FAMILY
    return struct.unpack_from("=I", answer, INODE_OFFSET)[0] if is_found else None


def holds(pid, inode):
    try:
        for name in os.listdir(f"/proc/{pid}/fd"):
            try:
                if os.readlink(f"/proc/{pid}/fd/{name}") == f"socket:[{inode}]":
                    return True
            except OSError:
                continue
    except OSError:
        pass
    return False


class RpcNetwork:
    """Brokers 0, 1, … are reached at `ports` and listen at `targets`. `pids` returns the process id of each broker, or
    None if it does not run."""

    def __init__(self, ports, targets, pids):
        self.targets, self.pids = targets, pids
        self.selector, self.lock, self.ended = selectors.DefaultSelector(), threading.Lock(), False
        self.cut_off, self.pairs = set(), {}  # socket: (the socket at the other end, the two brokers)
        self.listeners = []
        for number, port in enumerate(ports):
            listener = socket.socket()
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind(("127.0.0.1", port))
            listener.listen(64)
            self.listeners.append(listener)
            self.selector.register(listener, selectors.EVENT_READ, number)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def cut(self, broker):
        with self.lock:
            self.cut_off.add(broker)
            self.update()

    def heal(self):
        with self.lock:
            self.cut_off.clear()
            self.update()

    def close(self):
        self.ended = True
        self.thread.join()
        for each in [*self.listeners, *self.pairs]:
            each.close()

    def update(self):
        for each, (_, ends) in self.pairs.items():
            is_heard = each.fileno() in self.selector.get_map()
            if is_heard and ends & self.cut_off:
                self.selector.unregister(each)
            elif not is_heard and not ends & self.cut_off:
                self.selector.register(each, selectors.EVENT_READ, None)

    def run(self):
        while not self.ended:
            for key, _ in self.selector.select(0.1):
                with self.lock:
                    if key.data is not None:
                        self.accept(key.fileobj, key.data)
                    elif key.fileobj in self.pairs and not self.pairs[key.fileobj][1] & self.cut_off:
                        self.pass_on(key.fileobj)

    def accept(self, listener, number):
        caller, (_, port) = listener.accept()
        inode = socket_inode(port, listener.getsockname()[1])
        ends = {number} | {i for i, pid in enumerate(self.pids()) if pid is not None and inode and holds(pid, inode)}
        target = socket.socket()
        try:
            target.connect(("127.0.0.1", self.targets[number]))
        except OSError:
            caller.close()
            target.close()
            return
        for one, other in ((caller, target), (target, caller)):
            one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.pairs[one] = (other, ends)
        self.update()

    def pass_on(self, one):
        other, _ = self.pairs[one]
        try:
            data = one.recv(CHUNK)
            if data:
                other.sendall(data)
                return
        except OSError:
            pass
        for each in (one, other):
            del self.pairs[each]
            self.selector.unregister(each)
            each.close()
