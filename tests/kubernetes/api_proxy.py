"""Reads objects through one `kubectl proxy`, because each start of kubectl takes up to 0.2 seconds of CPU time."""

import atexit
import contextlib
import functools
import http.client
import json
import socket
import subprocess
import tempfile
from typing import Any

ANSWER_SECONDS_MAX = 10
# kubectl's names of the kinds that tests wait for, with their API group and resource.
RESOURCES = {
    **{name: ("api/v1", f"{kind}s") for kind in ("event", "pod", "secret", "service") for name in (kind, f"{kind}s")},
    **{name: ("apis/millrace.dev/v1alpha1", f"{kind}s")
       for kind in ("kafkacluster", "kafkaconnect", "kafkaconnector", "kafkagroup", "kafkamirror", "kafkaschema", "kafkatopic", "kafkauser")
       for name in (kind, f"{kind}s")},
    "deployment": ("apis/apps/v1", "deployments"),
    "pvc": ("api/v1", "persistentvolumeclaims"),
}


class Unanswered(Exception):
    """The caller should run kubectl, which knows all kinds and explains errors."""


@functools.cache
def socket_path() -> str:
    """Starts the proxy. It has the user's credentials, so its socket is in a private directory."""
    directory = tempfile.TemporaryDirectory(prefix="millrace-proxy-")
    path = f"{directory.name}/socket"
    proxy = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "kubectl", "proxy", f"--unix-socket={path}"],
                             stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for step in directory.cleanup, proxy.wait, proxy.kill:  # They run in reverse order.
        atexit.register(step)
    return path


def get(kind: str, name: str, namespace: str) -> Any:
    """Returns an object, or None if it does not exist. Without a name, it returns a list of all."""
    if kind not in RESOURCES:
        raise Unanswered
    group, resource = RESOURCES[kind]
    try:
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(ANSWER_SECONDS_MAX)
            connection.sock.connect(socket_path())
            connection.request("GET", f"/{group}/namespaces/{namespace}/{resource}/{name}".rstrip("/"))
            response = connection.getresponse()
            body = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Unanswered from error
    if response.status == http.client.OK:
        return body if name else body["items"]
    if response.status == http.client.NOT_FOUND and body.get("details", {}).get("name") == name:
        return None
    raise Unanswered
