"""Runs a real Prometheus with the configuration that Millrace ships for Kubernetes."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

from tests.support.harness import STOP_SECONDS_MAX, TOP, free_ports, skip, until

PLAIN = TOP / "deploy/monitoring/prometheus"


def need_tool(name: str) -> str:
    """Prefers the program of cmake/install-tools, because Debian's Prometheus cannot discover pods."""
    found = shutil.which(name, path=f"{TOP / 'build/tools/bin'}:{os.environ['PATH']}")
    if found is None:
        skip(f"{name} is missing: run cmake/install-tools")
    return str(found)


@contextlib.contextmanager
def running(log: pathlib.Path, *command: str) -> Iterator[None]:
    with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            yield
        finally:
            process.terminate()
            try:
                process.wait(STOP_SECONDS_MAX)
            except subprocess.TimeoutExpired:
                process.kill()


class Prometheus:
    def __init__(self, port: int) -> None:
        self.url = f"http://127.0.0.1:{port}"

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError), urllib.request.urlopen(f"{self.url}/-/ready", timeout=5):
            return True
        return False

    def get(self, path: str, parameters: dict[str, str]) -> Any:
        try:
            with urllib.request.urlopen(f"{self.url}/api/v1/{path}?{urllib.parse.urlencode(parameters)}", timeout=30) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{parameters}: {error.read().decode()}") from error

    def query(self, expression: str) -> list[tuple[dict[str, str], float]]:
        """The labels and the current value of each series."""
        return [(one["metric"], float(one["value"][1])) for one in self.get("query", {"query": expression})["result"]]


@contextlib.contextmanager
def prometheus(program: str, folder: pathlib.Path, interval: str = "2s", **discovery: Any) -> Iterator[Prometheus]:
    """Changes only the intervals and the options of the discovery, such as `api_server`, which a pod would get from its environment."""
    options = "".join(f"    {name}: {json.dumps(value)}\n" for name, value in discovery.items())
    config = (PLAIN / "kubernetes.yml").read_text().replace("- role: pod\n", f"- role: pod\n{options}")
    (folder / "prometheus.yml").write_text(re.sub(r"(?<=_interval: )\w+", interval, config))
    shutil.copy(PLAIN / "rules.yml", folder)
    [port] = free_ports(1)
    log, server = folder / "prometheus.log", Prometheus(port)
    with running(log, program, f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb", f"--web.listen-address=127.0.0.1:{port}"):
        until(server.is_ready, log.read_text)
        yield server
