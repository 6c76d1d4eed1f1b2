"""Runs `millrace console`, and makes the requests that its page would make."""

import http.client
import json
import pathlib
import re
import select
import ssl
import subprocess
import urllib.parse

from tests.support.harness import BINARIES, WAIT_SECONDS_MAX


class Console:
    def __init__(self, *arguments, authority=None):
        self.process = subprocess.Popen([BINARIES / "millrace", "console", "-o", "json", *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        line = select.select([self.process.stdout], [], [], WAIT_SECONDS_MAX)[0] and self.process.stdout.readline()
        if not line:
            self.process.kill()
            raise AssertionError(f"the console has printed no link; its exit code is {self.process.wait()}")
        self.link, self.authority = json.loads(line)["url"], authority
        self.url = urllib.parse.urlsplit(self.link)
        self.origin, self.token = f"{self.url.scheme}://{self.url.netloc}", self.url.fragment.removeprefix("token=")

    def stop(self):
        self.process.terminate()
        self.process.communicate(timeout=WAIT_SECONDS_MAX)
        assert self.process.returncode == 0, f"the console has ended with {self.process.returncode}"

    def request(self, method, path, body=None, headers=None):
        """Returns the status, the headers and the body. A header with the value None is left out."""
        if self.authority:
            connection = http.client.HTTPSConnection(self.url.netloc, timeout=WAIT_SECONDS_MAX, context=ssl.create_default_context(cafile=self.authority))
        else:
            connection = http.client.HTTPConnection(self.url.netloc, timeout=WAIT_SECONDS_MAX)
        headers = {"Origin": self.origin, "Authorization": f"Bearer {self.token}", "Content-Type": "application/json", **(headers or {})}
        try:
            connection.request(method, path, body, {name: value for name, value in headers.items() if value is not None})
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()
        finally:
            connection.close()

    def post(self, path, arguments=None, status=200):
        """Returns the JSON of the answer, or the bytes of a download. The status None accepts any answer."""
        code, headers, body = self.request("POST", path, json.dumps(arguments or {}))
        assert status in (code, None), f"{path}: {code} {body[:1000]}"
        return json.loads(body) if headers["Content-Type"] == "application/json" else body

    def peak_mib(self):
        return int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{self.process.pid}/status").read_text())[1]) / 1024
