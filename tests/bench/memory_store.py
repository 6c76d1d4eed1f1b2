"""A minimal S3 server on loopback that keeps one bucket in memory, for more objects than MinIO stores in a few minutes.

It checks neither signatures nor checksums.
"""

import bisect
import contextlib
import socketserver
import threading
import urllib.parse

PAGE_KEYS = 1000


class Requests(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(ConnectionError):
            while line := self.rfile.readline():
                method, target, _ = line.decode().split()
                headers = dict(one.split(": ", 1) for one in iter(lambda: self.rfile.readline().decode().lower().strip(), ""))
                status, header, body = self.server.answer(method, target, headers, self.rfile.read(int(headers.get("content-length", 0))))
                self.wfile.write(f"HTTP/1.1 {status}\r\n{header}Content-Length: {len(body)}\r\n\r\n".encode() + body)


class MemoryStore(socketserver.ThreadingTCPServer):
    daemon_threads, request_queue_size = True, 512
    bucket, region = "millrace", "eu-test-1"

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Requests)
        self.credentials = {"AWS_ACCESS_KEY_ID": "unchecked", "AWS_SECRET_ACCESS_KEY": "unchecked"}
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.endpoint = f"http://{self.address}"
        self.objects, self._sorted_keys, self._lock = {}, [], threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def answer(self, method, target, headers, body):
        """Returns the status, further header lines and the body."""
        path, _, query = target.partition("?")
        key = urllib.parse.unquote(path).removeprefix(f"/{self.bucket}/")
        with self._lock:
            if query:
                return "200 OK", "", self._listing(dict(urllib.parse.parse_qsl(query)))
            if method == "PUT":
                if key not in self.objects:
                    bisect.insort(self._sorted_keys, key)
                self.objects[key] = body
                return "200 OK", 'ETag: "0"\r\n', b""
            if key not in self.objects:
                return "404 Not Found", "", b"<Error><Code>NoSuchKey</Code></Error>"
            if method == "DELETE":
                del self.objects[key], self._sorted_keys[bisect.bisect_left(self._sorted_keys, key)]
                return "204 No Content", "", b""
            first, last = map(int, headers["range"].removeprefix("bytes=").split("-"))
            part = self.objects[key][first:last + 1]
            return "206 Partial Content", f"Content-Range: bytes {first}-{first + len(part) - 1}/{len(self.objects[key])}\r\n", part

    def _listing(self, query):
        begin = bisect.bisect_left(self._sorted_keys, query.get("continuation-token", query["prefix"]))
        keys = [key for key in self._sorted_keys[begin:begin + PAGE_KEYS + 1] if key.startswith(query["prefix"])]
        entries = "".join(f"<Contents><Key>{key}</Key><Size>{len(self.objects[key])}</Size></Contents>" for key in keys[:PAGE_KEYS])
        token = f"<NextContinuationToken>{keys[-1]}</NextContinuationToken>" if len(keys) > PAGE_KEYS else ""
        return f"<ListBucketResult><IsTruncated>{'true' if token else 'false'}</IsTruncated>{token}{entries}</ListBucketResult>".encode()
