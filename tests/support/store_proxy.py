"""A TCP proxy that adds latency and outages to an HTTP/1.1 server.

Each connection has a thread, which moves the bytes with splice(2) and does not copy them. The proxy does not parse HTTP:
a response begins when the server sends after the client has.
"""

import collections
import contextlib
import fcntl
import os
import random
import select
import socket
import threading
import time

PIPE_BYTES = 1 << 20

# The times are those of the first bytes, by time.monotonic().
Exchange = collections.namedtuple("Exchange", "request_line asked answered")


class StoreProxy:
    """`latency` is the range of seconds by which each response is delayed. While `is_down` is set, the proxy closes every
    connection that is used. A request whose first line contains `fails_at` sets it. All three may change at any time."""

    def __init__(self, address, latency=(0, 0), lowest_priority=False, listen_on="127.0.0.1"):
        host, port = address.split(":")
        self.latency, self.is_down, self.fails_at, self.exchanges = latency, False, None, []
        self.on_unanswered = lambda request_line, seconds: None  # called if a connection ends during a request
        self._server_address = host, int(port)
        self._listener = socket.create_server((listen_on, 0), backlog=512)
        self.endpoint = f"http://{listen_on}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, args=(lowest_priority,), daemon=True).start()

    def close(self):
        self.is_down = True
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self, lowest_priority):
        if lowest_priority:
            os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))  # This affects only this thread and those that it starts.
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        with contextlib.suppress(OSError), client, socket.create_connection(self._server_address) as server, _pipe() as pipe:
            poll, request = select.poll(), None
            for side in (client, server):
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                poll.register(side, select.POLLIN)
            while True:
                source, target = (server, client) if server.fileno() in dict(poll.poll()) else (client, server)
                if source is client and not request:
                    request = client.recv(512, socket.MSG_PEEK).partition(b"\r")[0], time.monotonic()
                    if (text := self.fails_at) and text in request[0]:
                        self.is_down = True
                elif source is server and request:
                    time.sleep(random.uniform(*self.latency))
                    self.exchanges.append(Exchange(*request, time.monotonic()))
                    request = None
                if self.is_down or not _forward(source, pipe, target):
                    if request:
                        self.on_unanswered(request[0], time.monotonic() - request[1])
                    return


@contextlib.contextmanager
def _pipe():
    ends = os.pipe()
    try:
        with contextlib.suppress(PermissionError):  # Linux limits the total size of a user's pipes.
            fcntl.fcntl(ends[0], fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        yield ends
    finally:
        for end in ends:
            os.close(end)


def _forward(source, pipe, target):
    """Returns the number of bytes, which is 0 at the end of the stream."""
    size = left = os.splice(source.fileno(), pipe[1], PIPE_BYTES)
    while left:
        left -= os.splice(pipe[0], target.fileno(), left)
    return size
