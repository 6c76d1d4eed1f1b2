"""Stands in for a group of one Connect worker on the local backend, with the traps of the real REST API.

A connector's configuration steers it:

  mock.invalid=TEXT       validation fails with this text, in which placeholders are resolved
  mock.slow=PATH          validation lasts for as long as this file exists
  mock.fail=PATH          a task that starts while this file exists fails, with the file's text as its cause
  mock.fail.itself=PATH   the same for the connector itself, whose tasks run on
  mock.linger=PATH        after a deletion, the status stays for as long as this file exists
  mock.unlisted=ANY       the connector has no status, as if its start hung
  mock.worker=ID          the tasks are reported on this worker

GET /mock returns the requests so far. PUT /mock with {"fault": "hang", "conflict", "huge", "redirect" or ""} affects
all requests but probes. The connectors do not survive a restart.
"""

import json
import os
import re
import threading
import time
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import unquote

PORT = int(os.environ["PORT_REST"])
PACKAGE = "org.apache.kafka.connect.file."
PLUGINS = [{"class": f"{PACKAGE}FileStream{kind}Connector", "type": kind.lower(), "version": "4.3.1"} for kind in ("Sink", "Source")]
TARGETS = {"pause": "PAUSED", "resume": "RUNNING", "stop": "STOPPED"}
Answer = tuple[int, Any]


def resolved(text: str) -> str:
    return re.sub(r"\$\{dir:([^:}]+):([^}]+)}", lambda found: Path(found[1], found[2]).read_text(), text)


def is_on(config: dict[str, str], switch: str) -> bool:
    return os.path.exists(config.get("mock." + switch, ""))


def error(status: int, message: str) -> Answer:
    return status, {"error_code": status, "message": message}


@dataclass
class Connector:
    config: dict[str, str]
    target: str = "RUNNING"
    trace: str = ""
    tasks: list[str] = field(default_factory=list)  # their traces

    def trace_for(self, switch: str) -> str:
        if not is_on(self.config, switch):
            return ""
        cause = Path(self.config["mock." + switch]).read_text()
        return f"a.ConnectException: Exiting\n\tat a.B.c(B.java:1)\nCaused by: java.io.IOException: {cause}\n\t... 9 more\n"

    def start(self) -> None:
        self.trace = self.trace_for("fail.itself")
        count = 0 if self.target == "STOPPED" else int(self.config.get("tasks.max", "1"))
        self.tasks = [self.trace_for("fail")] * count

    def expanded(self) -> dict[str, Any]:
        def instance(trace: str, worker: str = "") -> dict[str, str]:
            return {"state": "FAILED" if trace else self.target, "worker_id": worker or f"127.0.0.1:{PORT}", "trace": trace}

        kind = "sink" if "Sink" in self.config["connector.class"] else "source"
        tasks = [{"id": i, **instance(trace, self.config.get("mock.worker", ""))} for i, trace in enumerate(self.tasks)]
        return {"status": {"type": kind, "connector": instance(self.trace), "tasks": tasks},
                "info": {"config": self.config, "tasks": [{"task": task["id"]} for task in tasks]}}


class Worker:
    def __init__(self) -> None:
        self.connectors: dict[str, Connector] = {}
        self.deleted: dict[str, Connector] = {}
        self.requests: list[str] = []
        self.fault = ""

    def configure(self, name: str, config: dict[str, str], target: str) -> Answer:
        while is_on(config, "slow"):
            time.sleep(0.1)
        if "mock.invalid" in config:
            return error(400, "Connector configuration is invalid:\n" + resolved(config["mock.invalid"]))
        connector = Connector({**config, "name": name}, self.connectors[name].target if name in self.connectors else target)
        connector.start()
        self.connectors[name] = connector
        return 201, {}

    def answer_for(self, method: str, name: str, verb: str) -> Answer:
        if verb == "status" and name in self.deleted and is_on(self.deleted[name].config, "linger"):
            return 200, self.deleted[name].expanded()["status"]
        if name not in self.connectors:
            return error(404, f"Connector {name} not found")
        connector = self.connectors[name]
        if verb == "config":
            return 200, connector.config
        if verb == "offsets" and method != "GET" and connector.target != "STOPPED":
            return error(400, "Connectors must be in the STOPPED state")
        before = connector.target
        connector.target = TARGETS.get(verb, before)
        if verb == "restart" or "STOPPED" in (before, connector.target):
            connector.start()
        if method == "DELETE" and not verb:
            self.deleted[name] = self.connectors.pop(name)
        return 200, connector.expanded()["status"]

    def answer(self, method: str, path: str, body: Any) -> Answer:
        if path in ("/mock", "/health"):
            self.fault = body["fault"] if body else self.fault
            return 200, self.requests
        self.requests.append(f"{method} {path}")
        if self.fault == "hang":
            threading.Event().wait(120)
        if self.fault == "conflict" and method != "GET":
            return error(409, "Cannot complete request because of a conflicting operation (e.g. worker rebalance)")
        if self.fault in ("huge", "redirect"):
            return (200, "x" * 20_000_000) if self.fault == "huge" else (307, {})
        top, name, verb, *_ = [unquote(part) for part in path.partition("?")[0].split("/")[1:]] + ["", ""]
        if top != "connectors":
            return 200, PLUGINS if top else {"version": "4.3.1"}
        if name:
            return self.configure(name, body, "RUNNING") if body and verb == "config" else self.answer_for(method, name, verb)
        if method == "GET":
            return 200, {key: connector.expanded() for key, connector in list(self.connectors.items()) if "mock.unlisted" not in connector.config}
        if body["name"] in self.connectors:
            return error(409, "Connector already exists")
        return self.configure(body["name"], body["config"], body.get("initial_state", "RUNNING"))


class Handler(BaseHTTPRequestHandler):
    worker = Worker()

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        status, answer = self.worker.answer(self.command, self.path, json.loads(body) if body else None)
        text = json.dumps(answer).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.send_header("Location", f"http://127.0.0.1:{PORT}/elsewhere")
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PUT = do_POST = do_DELETE = serve


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 64
    ThreadingHTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
