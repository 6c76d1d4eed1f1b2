"""A schema registry on loopback, with the part of Confluent's API that serializers and the console use."""
import http.server
import json
import threading
import urllib.parse
import uuid
from typing import Any

Document = dict[str, Any]


class MockRegistry:
    """Serves at `url` until stop(). Protobuf schemas must be registered in the serialized format."""

    def __init__(self) -> None:
        self.is_down = False  # If true, it closes connections without a response.
        self._schemas: list[Document] = []
        self._lock = threading.Lock()
        registry = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if registry.is_down:
                    return
                found = registry.answer(self.path, json.loads(body) if body else None)
                text = json.dumps(found or {"error_code": 40403, "message": "Schema not found"}).encode()
                self.send_response(200 if found else 404)
                self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
                self.send_header("Content-Length", str(len(text)))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(text)

            def do_POST(self) -> None:
                self.do_GET()

            def log_message(self, format: str, *args: Any) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def register(self, subject: str, schema: Document) -> Document:
        """Adds {schema, schemaType?, references?} unless it exists, and returns it with its id, guid and version."""
        with self._lock:
            if known := self._find(subject=subject, schema=schema["schema"]):
                return known
            version = 1 + sum(one["subject"] == subject for one in self._schemas)
            made = {**schema, "subject": subject, "version": version, "id": len(self._schemas) + 1, "guid": str(uuid.uuid4())}
            if made.get("schemaType") == "AVRO":
                del made["schemaType"]
            self._schemas.append(made)
            return made

    def answer(self, target: str, body: Document | None) -> Document | list[Document] | None:
        path, _, query = target.partition("?")
        match [urllib.parse.unquote(part) for part in path.split("/")[1:]]:
            case ["subjects", subject, "versions"] if body:
                return self.register(subject, body)
            case ["subjects", subject] if body:
                return self._find(subject=subject, schema=body["schema"])
            case ["subjects", subject, "versions", "latest"]:
                found = next((one for one in reversed(self._schemas) if one["subject"] == subject), None)
            case ["subjects", subject, "versions", version]:
                found = self._find(subject=subject, version=version)
            case ["schemas", "ids", number]:
                found = self._find(id=number)
            case ["schemas", "ids", number, "versions"]:
                used = self._find(id=number)
                return [{"subject": used["subject"], "version": used["version"]}] if used else None
            case ["schemas", "guids", guid]:
                found = self._find(guid=guid)
            case _:
                return None
        if found and found.get("schemaType") == "PROTOBUF" and "format=serialized" not in query:
            return {**found, "schema": 'syntax = "proto3"; // The mock cannot print schemas.'}
        return found

    def _find(self, **wanted: str) -> Document | None:
        return next((one for one in self._schemas if all(str(one[name]) == value for name, value in wanted.items())), None)
