"""A stand-in for Kubernetes' API server that lists processes on this machine as pods, for the discovery of Prometheus."""

import contextlib
import http.server
import json
import threading
import urllib.parse
from collections.abc import Iterator
from typing import Any

Pod = dict[str, Any]


def pod(namespace: str, name: str, labels: dict[str, str], ports: dict[str, str]) -> Pod:
    """`ports` has an address HOST:PORT for each port's name."""
    listed = [{"name": port, "containerPort": int(address.rpartition(":")[2]), "protocol": "TCP"} for port, address in ports.items()]
    return {"metadata": {"namespace": namespace, "name": name, "uid": name, "resourceVersion": "1", "labels": labels},
            "spec": {"containers": [{"name": "main", "ports": listed}]}, "status": {"phase": "Running", "podIP": "127.0.0.1"}}


def is_selected(one: Pod, selector: str) -> bool:
    name, _, value = selector.partition("=")
    labels = one["metadata"]["labels"]
    return name in labels and value in ("", labels[name])


@contextlib.contextmanager
def pod_list(pods: list[Pod]) -> Iterator[str]:
    """Yields the server's URL. It refuses every request that is not for pods."""
    ended = threading.Event()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            url = urllib.parse.urlparse(self.path)
            query = dict(urllib.parse.parse_qsl(url.query))
            if url.path != "/api/v1/pods":
                self.send_error(403)
                return
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            if "watch" in query:
                ended.wait()
                return
            items = [one for one in pods if is_selected(one, query["labelSelector"])]
            self.wfile.write(json.dumps({"apiVersion": "v1", "kind": "PodList", "metadata": {"resourceVersion": "1"}, "items": items}).encode())

        def log_message(self, format: str, *arguments: Any) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            ended.set()
            server.shutdown()
