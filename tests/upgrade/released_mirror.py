"""Records what a release stores for schemas and a mirror, and checks that the current version opens it.

usage: python3 -m tests.upgrade.released_mirror check FOLDER...
       python3 -m tests.upgrade.released_mirror record FOLDER

The files are mirror.tar.gz, mirror.json and mirror.schemas.json, which tests/data/released/README.md describes.
"""

import contextlib
import json
import os
import pathlib
import re
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

# This comes first, because it switches to the newer clients.
from tests.upgrade.released_data import as_text, lines, millrace, single_broker

from confluent_kafka import KafkaError, Producer
from tests.upgrade import released_state as state
from tests.support.harness import TOP, WAIT_SECONDS_MAX, Broker, free_ports, run, until

MIRROR, PROMOTED, COPIES = "move", "promoted", ("copied", "compacted")
RECORDS = 20  # in the source's topics "promoted" and "copied"
MONEY = {"name": "Money", "subject": "money", "version": 1}
SCHEMAS: dict[str, dict[str, Any]] = {
    "money": {"schemaType": "AVRO", "schema": '{"type": "record", "name": "Money", "fields": [{"name": "cents", "type": "long"}]}'},
    "order-value": {"schemaType": "AVRO", "schema": '{"type": "record", "name": "Order", "fields": [{"name": "price", "type": "Money"}]}',
                    "references": [MONEY]},
    "click-value": {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; message Click { string page = 1; map<string, int32> counts = 2; }'},
    ":.test:visit-value": {"schemaType": "JSON", "schema": '{"type": "object", "properties": {"page": {"type": "string"}}}'},
    "retired-value": {"schemaType": "AVRO", "schema": '"string"'},
}
IN_OWN_NETWORK = "MILLRACE_IN_OWN_NETWORK"

expect = unittest.TestCase()
expect.maxDiff = None


def use_own_network() -> None:
    """Restarts this program in a new network namespace. A recorded mirror keeps connecting to the loopback port of its
    former source, which may belong to another program on this machine."""
    if IN_OWN_NETWORK not in os.environ:
        launcher = str(TOP / "tests/own-network")
        os.execve(launcher, [launcher, sys.executable, *sys.orig_argv[1:]], {**os.environ, IN_OWN_NETWORK: "1"})


class Registry:
    """A client of the schema registry on a free port."""

    def __init__(self) -> None:
        self.address = f"127.0.0.1:{free_ports(1)[0]}"

    def call(self, method: str, path: str, **body: object) -> Any:
        request = urllib.request.Request(f"http://{self.address}{path}", json.dumps(body).encode() if body else None,
                                         {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=WAIT_SECONDS_MAX) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            error.add_note(f"{method} {path}: {error.read().decode()}")
            raise

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            self.call("GET", "/subjects")
            return True
        return False

    def register(self, subject: str, **schema: object) -> int:
        return int(self.call("POST", f"/subjects/{subject}/versions", **schema)["id"])

    def describe(self) -> list[Any]:
        """Returns the schemas of the default context, the subjects that are not deleted, and a compatibility level."""
        schemas = [{**content_of(schema), **{key: schema[key] for key in ("subject", "version", "id")}}
                   for schema in self.call("GET", "/schemas?deleted=true")]
        return [schemas, self.call("GET", "/subjects"), self.call("GET", "/config/order-value")["compatibilityLevel"]]


def content_of(schema: dict[str, Any]) -> dict[str, Any]:
    """Omits white space, because a registry may format a schema differently."""
    return {"schema": re.sub(r"\s", "", schema["schema"]), "schemaType": schema.get("schemaType", "AVRO"), "references": schema.get("references")}


def json_values(text: str) -> Iterator[Any]:
    """Parses consecutive JSON values."""
    while text := text.lstrip():
        value, end = json.JSONDecoder().raw_decode(text)
        yield value
        text = text[end:]


@contextlib.contextmanager
def broker_with_registry(data: pathlib.Path) -> Iterator[tuple[Broker, Registry]]:
    registry = Registry()
    with single_broker(data, millrace_schemas_listener=registry.address, millrace_schemas_security_listener="PLAINTEXT") as (broker, _):
        until(registry.is_ready, lambda: f"the schema registry is ready\n{broker.log()}")
        yield broker, registry


def describe(broker: Broker) -> dict[str, Any]:
    """Omits the registry's topic, because the registry appends to it when it starts."""
    summary = state.describe(broker.bootstrap)
    summary["topics"].pop("_schemas", None)
    return summary


def write(broker: Broker, topic: str, value: int) -> str | None:
    """Produces one record, and returns the name of its error."""
    errors: list[KafkaError | None] = []
    producer = Producer({"bootstrap.servers": broker.bootstrap, "log_level": 0})
    producer.produce(topic, key="key", value=str(value), on_delivery=lambda error, _: errors.append(error))
    expect.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0, f"the broker does not answer a write to {topic}")
    return errors[0].name() if errors[0] else None


def fill_mirror(source: Broker, target: Broker) -> None:
    def has_caught_up() -> bool:
        copy = describe(target)
        return all(copy["topics"].get(topic, {}).get("partitions") == original["topics"][topic]["partitions"] for topic in COPIES) and all(
            offset in copy["groups"][group] for group, offsets in original["groups"].items() for offset in offsets if offset[0] in COPIES)

    state.fill(source.bootstrap, 1)
    for topic in (PROMOTED, "copied"):
        millrace(source, "topic", "create", topic, "--partitions", 1)
        millrace(source, "records", "produce", topic, text=lines(range(1, RECORDS + 1)))
    original = describe(source)
    millrace(target, "mirror", "create", MIRROR, "--source", source.bootstrap, "--topics", "|".join((PROMOTED, *COPIES)), "--groups", ".*")
    millrace(target, "mirror", "promote", MIRROR, "--topics", PROMOTED, "--wait", "--keep-source")
    millrace(target, "records", "produce", PROMOTED, text=lines([RECORDS + 1]))
    until(has_caught_up, "the mirror has copied the records and the committed offsets")


def fill_registry(registry: Registry) -> None:
    for subject, schema in SCHEMAS.items():
        registry.register(subject, **schema)
    registry.call("DELETE", "/subjects/retired-value")
    registry.call("PUT", "/config/order-value", compatibility="FULL_TRANSITIVE")


def record(release: pathlib.Path, work: pathlib.Path) -> None:
    with single_broker(work / "source") as (source, _), broker_with_registry(work / "mirror") as (target, registry):
        fill_mirror(source, target)
        fill_registry(registry)
        (release / "mirror.json").write_text(as_text(describe(target)))
        (release / "mirror.schemas.json").write_text("".join(map(as_text, registry.describe())))
        target.kill()
    run("tar", "-czf", release / "mirror.tar.gz", "--sparse", "--exclude=*.sock", "--exclude=.millrace_reserve", "--owner=0", "--group=0",
        "-C", work, "mirror")


def check_schemas(release: pathlib.Path, registry: Registry) -> None:
    recorded = list(json_values((release / "mirror.schemas.json").read_text()))
    expect.assertEqual(registry.describe(), recorded)
    schemas, subjects, _ = recorded
    for schema in schemas:
        expect.assertEqual(content_of(registry.call("GET", f"/schemas/ids/{schema['id']}")), content_of(schema))
    for subject in subjects:  # This also covers the schema in another context, of which the file has only the subject.
        expect.assertEqual(content_of(registry.call("GET", f"/subjects/{subject}/versions/1")), content_of(SCHEMAS[subject]))
    expect.assertGreater(registry.register("next-value", schema='"long"'), max(schema["id"] for schema in schemas), "a new schema needs an unused ID")


def check_roles(broker: Broker) -> None:
    expect.assertIsNone(write(broker, PROMOTED, RECORDS + 2), "the promoted topic must be writable")
    expect.assertEqual(millrace(broker, "records", "consume", PROMOTED), lines(range(1, RECORDS + 3)))
    for topic in COPIES:
        expect.assertEqual(write(broker, topic, RECORDS + 1), "POLICY_VIOLATION", f"the copy {topic} must be read-only")
    millrace(broker, "mirror", "promote", MIRROR, "--topics", "copied", "--force")
    expect.assertIsNone(write(broker, "copied", RECORDS + 1), "a copy must be writable after its promotion")
    expect.assertEqual(millrace(broker, "records", "consume", "copied"), lines(range(1, RECORDS + 2)))


def check(release: pathlib.Path, work: pathlib.Path) -> None:
    """Opens a copy of the data directory while the mirror's source is gone."""
    print(f"opening {release.name}/mirror.tar.gz", flush=True)
    run("tar", "-xzf", release / "mirror.tar.gz", "--no-same-owner", "-C", work)
    with broker_with_registry(work / "mirror") as (broker, registry):
        expect.assertEqual(describe(broker), json.loads((release / "mirror.json").read_text()))
        check_schemas(release, registry)
        check_roles(broker)
    print(f"pass {release.name}/mirror.tar.gz", flush=True)


def main(arguments: list[str]) -> int:
    match arguments:
        case ["check", *folders] if folders:
            use_own_network()
            for folder in folders:
                with tempfile.TemporaryDirectory(prefix="millrace-released-") as work:
                    check(pathlib.Path(folder), pathlib.Path(work))
            return 0
        case ["record", folder]:
            with tempfile.TemporaryDirectory(prefix="millrace-released-") as work:
                record(pathlib.Path(folder), pathlib.Path(work))
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
