"""Registers ever new versions of a schema, and writes with them to a topic that validates schema IDs."""

import base64
import contextlib
import http.client
import json
import socket
import ssl
import struct
import threading
import time
from collections.abc import Iterator
from typing import Any

from tests.kubernetes.connect_support import Json, resource

from confluent_kafka import KafkaError

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.apps.application import Application, Loop, Session
from tests.kubernetes.game_day.checks import records
from tests.kubernetes.game_day.sites import CLUSTER, Site, Space
from tests.kubernetes.game_day.timeline import Timeline

TOPIC = "shop.events"
VERSIONS = f"/subjects/{TOPIC}-value/versions"
SERVICE, PORT, UNKNOWN_ID = f"{CLUSTER}-kafka-schemas", 8081, 2_000_000_000


def schema(field: str, **default: int) -> str:
    return json.dumps({"type": "record", "name": "Event", "fields": [{"name": field, "type": "int", **default}]})


def encoded(schema_id: int) -> bytes:
    return struct.pack(">bib", 0, schema_id, 0)


class Registry(http.client.HTTPConnection):
    """Verifies the name of the Service, which this machine cannot resolve."""

    def __init__(self, site: Site, login: Json) -> None:
        super().__init__(f"{SERVICE}.{site.name}.svc", PORT)
        self.site, self.login = site, login

    def connect(self) -> None:
        if not (service := self.site.get("service", SERVICE).get("spec")):
            raise ConnectionError("the registry has no Service")
        plain = socket.create_connection((service["clusterIP"], PORT), 10)
        self.sock = ssl.create_default_context(cadata=self.login["ssl.ca.pem"]).wrap_socket(plain, server_hostname=self.host)

    def ask(self, path: str, text: str = "", status: int = 200) -> Any:
        token = base64.b64encode(f"{self.login['sasl.username']}:{self.login['sasl.password']}".encode()).decode()
        self.request("POST" if text else "GET", path, json.dumps({"schema": text}).encode() if text else None,
                     {"Authorization": f"Basic {token}", "Content-Type": "application/json"})
        response = self.getresponse()
        body = json.load(response)
        if response.status >= 500:
            raise ConnectionError(f"{path}: {body}")
        assert response.status == status, f"{path} got status {response.status} instead of {status}: {body}"
        return body

    def field_of(self, schema_id: int) -> str:
        return str(json.loads(self.ask(f"/schemas/ids/{schema_id}")["schema"])["fields"][0]["name"])


class Schemas(Application):
    def __init__(self, timeline: Timeline, team: Space) -> None:
        super().__init__(timeline, team)
        self.registered: dict[int, tuple[float, str]] = {}  # by ID: the time and the field
        self.validates, self.lock = True, threading.Lock()

    def resources(self, site: Site) -> list[Json]:
        return [manifests.topic(site, TOPIC, config={"confluent.value.schema.validation": True}),
                resource("KafkaSchema", f"{TOPIC}-value", clusterRef=site.reference, compatibility="BACKWARD", schema=schema("first"))]

    def loops(self) -> list[Loop]:
        return [self.evolve]

    def set_validation(self, is_on: bool) -> None:
        with self.lock:
            self.team.patch("kafkatopic", TOPIC, config={"confluent.value.schema.validation": is_on})
            self.team.settle("kafkatopic", TOPIC)
            self.validates = is_on

    def evolve(self, session: Session) -> None:
        writer = clients.producer(session.login)
        while session.lasts(3):
            field = f"field{len(self.registered)}"
            with contextlib.closing(Registry(self.site, session.login)) as registry:
                schema_id = registry.ask(VERSIONS, schema(field, default=0))["id"]
                assert schema_id not in self.registered, f"ID {schema_id} was given out twice"
                self.registered[schema_id] = time.time(), field
                registry.close()  # The next request may reach another broker.
                assert registry.field_of(schema_id) == field, f"ID {schema_id} has another schema"
                registry.ask(VERSIONS, schema("incompatible"), 409)
            clients.send(writer, TOPIC, [encoded(schema_id)], key=field)
            with self.lock:
                if self.validates and self.progress % 5 == 0:
                    assert clients.is_refused(session.login, TOPIC, encoded(UNKNOWN_ID), KafkaError.INVALID_RECORD), "an unknown schema ID was accepted"
            self.progress += 1

    def audit(self, site: Site, point: float) -> Iterator[str]:
        login = site.login(self.team)
        due = {(schema_id, field) for schema_id, (at, field) in self.registered.copy().items() if at < point}
        due |= {(int.from_bytes(record.value()[1:5]), record.key().decode()) for record in clients.records(login, TOPIC)}
        with contextlib.closing(Registry(site, login)) as registry:
            yield from records.some("IDs with another schema", (schema_id for schema_id, field in due if registry.field_of(schema_id) != field))
        self.timeline.say(f"  {site.title} has {len(due)} schemas")
