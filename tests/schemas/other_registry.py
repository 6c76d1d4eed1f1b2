"""A read-only registry on the loopback interface, with the habits of other products."""

import http.server
import json
import threading
import urllib.parse
from typing import Any

Entry = dict[str, Any]


class OtherRegistry:
    """Its pages are short, and its entries do not say whether they are deleted."""

    def __init__(self, entries: list[Entry], has_list: bool = True) -> None:
        self.entries, self.has_list = entries, has_list
        self.replies: list[tuple[int, object]] = []  # for the next requests
        self.is_responsive = threading.Event()
        self.is_responsive.set()
        answer = self.answer

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                status, body = answer(self.path)
                try:
                    self.send_response_only(status)
                    self.end_headers()
                    self.wfile.write(json.dumps(body).encode())
                except ConnectionError:
                    self.close_connection = True

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.is_responsive.set()
        self.server.shutdown()
        self.server.server_close()

    def answer(self, target: str) -> tuple[int, object]:
        self.is_responsive.wait(60)
        if self.replies:
            return self.replies.pop(0)
        path, _, text = target.partition("?")
        query = dict(urllib.parse.parse_qsl(text))
        shown = [{key: one[key] for key in one if key != "deleted"} for one in self.entries if query.get("deleted") == "true" or "deleted" not in one]
        found: object = None
        match [urllib.parse.unquote(part) for part in path.split("/")[1:]]:
            case ["schemas"] if self.has_list:
                found = shown[int(query["offset"]):][:50]
            case ["subjects"]:
                found = sorted({one["subject"] for one in shown})
            case ["subjects", subject, "versions"]:
                found = [one["version"] for one in shown if one["subject"] == subject] or None
            case ["subjects", subject, "versions", version]:
                found = next(one for one in shown if (one["subject"], one["version"]) == (subject, int(version)))
            case ["config"]:
                found = {"compatibilityLevel": "FULL"}
        return (404, {"error_code": 404, "message": "Not found"}) if found is None else (200, found)
