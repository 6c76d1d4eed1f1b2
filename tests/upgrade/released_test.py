"""Data directories and names of released versions still work.

The tests read tests/data/released, which has a folder for each released commit.
"""

import pathlib
import re
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any

import yaml
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic
from tests.support.harness import BINARIES, NEWER_CLIENTS, NO_NEWER_CLIENTS, TOP, Broker, has_newer_clients, run
from tests.support.messages import Connection

RELEASED = TOP / "tests/data/released"
RELEASES = sorted(file.parent for file in RELEASED.glob("*/names"))
# Words in the list of properties that are values or topic configurations.
NO_PROPERTIES = {"cleanup.policy", "flush.ms", "retention.ms", "x.y"}
# Each archive that a test opens, and the summaries with which it compares the content.
SUMMARIES = {"one.tar.gz": ("one.json", "one.more.json"), "killed.tar.gz": ("killed.json", "killed.more.json"), "three.tar.gz": ("three.json",),
             "bucket.tar.gz": ("bucket.json",), "mirror.tar.gz": ("mirror.json", "mirror.schemas.json")}
# Patterns of the files in names/ that a test compares with the current version.
NAME_FILES = ("properties.txt", "topic-configs.txt", "broker-metrics.txt", "broker-series.txt", "apis.tsv", "kafka*.yaml", "values.yaml",
              "admin.proto", "cli-help.txt")


def checked_files(release: pathlib.Path) -> Iterator[pathlib.Path]:
    for archive, summaries in SUMMARIES.items():
        if (release / archive).exists():
            yield from (release / name for name in (archive, *summaries))
    for pattern in NAME_FILES:
        yield from (release / "names").glob(pattern)


def series_of(line):
    """name{label=,…} for one line of /metrics."""
    name = re.match(r"\w+", line)[0]
    labels = re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', line)
    return name + ("{" + ",".join(f"{label}=" for label in labels) + "}" if labels else "")


def schema_fields(node, path=()):
    """(path, type) of each field in the schema of a custom resource, and (path, value) for each value of an enum."""
    yield path, node.get("type", "int-or-string" if node.get("x-kubernetes-int-or-string") else "any")
    for value in node.get("enum", ()):
        yield path, f"the value {value}"
    for name, field in node.get("properties", {}).items():
        yield from schema_fields(field, (*path, name))
    for name in ("items", "additionalProperties"):
        if isinstance(node.get(name), dict):
            yield from schema_fields(node[name], (*path, name))


def resource_names(spec: dict[str, Any]) -> Iterator[tuple[str, str]]:
    """Yields the names by which manifests and kubectl refer to a custom resource."""
    yield "scope", spec["scope"]
    for version in spec["versions"]:
        if version["served"]:
            yield "apiVersion", f"{spec['group']}/{version['name']}"
    for key, names in spec["names"].items():
        for name in names if isinstance(names, list) else [names]:
            yield key, name


def keys_of(node, path=()):
    if not isinstance(node, dict):
        return
    for name, value in node.items():
        yield (*path, name)
        yield from keys_of(value, (*path, name))


def proto_fields(text):
    """(message, type, name, number) of each field, and each method of a service."""
    message = None
    for line in text.splitlines():
        line = line.split("//")[0].strip()
        if found := re.match(r"(?:message|enum|service) (\w+)", line):
            message = found[1]
        if found := re.match(r"((?:repeated |optional )?[\w.]+) (\w+) = (\d+);", line):
            yield message, *found.groups()
        elif found := re.match(r"(\w+) = (\d+);", line):
            yield message, *found.groups()
        elif found := re.match(r"rpc (\w+)\((\w+)\) returns \((\w+)\)", line):
            yield message, *found.groups()


def help_words(text):
    """(program and command, option or subcommand) from the --help pages in `text`."""
    usage, is_list = None, False
    for line in text.splitlines():
        if line.startswith("Usage: "):
            usage = line[7:].split(" [OPTIONS]")[0]
        elif re.match(r"(Options|Subcommands|Positionals|Apache Kafka's scripts).*:$", line):
            is_list = True
        elif not line.startswith("  "):
            is_list = False
        elif is_list and not line.startswith("   "):
            for word in line.split()[0].split(","):
                yield usage, word


class Released(unittest.TestCase):
    def each_release(self):
        self.assertTrue(RELEASES)
        for release in RELEASES:
            self.commit = release.name
            yield release / "names"

    def assert_has(self, now, released, what):
        self.assertEqual(sorted(set(released) - set(now)), [], f"{what} that release {self.commit} offered are gone")

    def test_every_file_of_a_release_is_checked(self) -> None:
        checked = {RELEASED / "README.md", RELEASED / "old-cluster.yaml", *(file for release in RELEASES for file in checked_files(release))}
        unchecked = sorted(str(file.relative_to(RELEASED)) for file in RELEASED.rglob("*") if file.is_file() and file not in checked)
        self.assertEqual(unchecked, [], "no test reads these files: add a check, and list them in SUMMARIES or NAME_FILES")

    @unittest.skipUnless(has_newer_clients(), NO_NEWER_CLIENTS)
    def test_the_data_of_released_versions_opens_whole(self):
        done = subprocess.run([NEWER_CLIENTS / "bin/python", "-B", "-m", "tests.upgrade.released_data", "check", *RELEASES], cwd=TOP,
                              capture_output=True, text=True, timeout=250)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def run_released_mirror(self, *arguments: object) -> None:
        if not has_newer_clients():
            self.skipTest(NO_NEWER_CLIENTS)
        if run(TOP / "tests/own-network", "true", check=False).returncode != 0:
            self.skipTest("a recorded mirror is opened only in a network namespace, and this system does not allow creating one")
        done = subprocess.run([NEWER_CLIENTS / "bin/python", "-B", "-m", "tests.upgrade.released_mirror", *arguments], cwd=TOP,
                              capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_schemas_and_mirrors_of_released_versions_open_whole(self) -> None:
        self.run_released_mirror("check", *(release for release in RELEASES if (release / "mirror.tar.gz").exists()))

    def test_a_mirror_that_this_version_records_passes_the_same_checks(self) -> None:
        release = self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-recorded-"))
        self.run_released_mirror("record", release)
        self.run_released_mirror("check", release)

    def test_a_broker_offers_every_property_api_and_metric(self):
        broker = Broker(millrace_metrics_strimzi_compatible="true").start()
        try:
            admin = AdminClient({"bootstrap.servers": broker.bootstrap})
            next(iter(admin.create_topics([NewTopic("t", 1, 1)]).values())).result()
            configs = {}
            for file, kind, name in (("properties", ConfigResource.Type.BROKER, "0"), ("topic-configs", ConfigResource.Type.TOPIC, "t")):
                configs[file] = next(iter(admin.describe_configs([ConfigResource(kind, name)]).values())).result()
            metrics = broker.get("/metrics").splitlines()
            with Connection(broker.bootstrap) as connection:
                apis = {api["ApiKey"]: (api["MinVersion"], api["MaxVersion"]) for api in connection.ask("ApiVersions", 0)["ApiKeys"]}
        finally:
            broker.stop()
            broker.remove()
        for names in self.each_release():
            wanted = {word for word in (names / "properties.txt").read_text().split() if re.fullmatch(r"listeners|\w+(\.\w+)+", word)}
            self.assert_has(configs["properties"], wanted - NO_PROPERTIES, "properties")
            self.assert_has(configs["topic-configs"], (names / "topic-configs.txt").read_text().split(), "topic configurations")
            self.assert_has([line[7:] for line in metrics if line.startswith("# TYPE ")],
                            (names / "broker-metrics.txt").read_text().splitlines(), "metrics")
            self.assert_has([series_of(line) for line in metrics if line and line[0] != "#"],
                            (names / "broker-series.txt").read_text().splitlines(), "labels of metrics")
            for line in (names / "apis.tsv").read_text().splitlines():
                api, low, high = line.split("\t")
                key = int((TOP / f"broker/protocol/schemas/{api}.schema").read_text().split()[1])
                self.assertIn(key, apis, api)
                self.assertLessEqual(apis[key][0], int(low), api)
                self.assertGreaterEqual(apis[key][1], int(high), api)

    def test_manifests_charts_and_calls_of_operators_keep_their_fields(self):
        for names in self.each_release():
            for file in sorted(crd.name for crd in names.glob("kafka*.yaml")):
                fields, resources = [], []
                for text in ((TOP / "crds" / file).read_text(), (names / file).read_text()):
                    spec = yaml.safe_load(text)["spec"]
                    version = spec["versions"][0]
                    resources.append(list(resource_names(spec)))
                    fields.append(list(schema_fields(version["schema"]["openAPIV3Schema"])))
                self.assert_has(*fields, f"fields of {file}")
                self.assert_has(*resources, f"names of {file}")
            values = [list(keys_of(yaml.safe_load(file.read_text()))) for file in (TOP / "helm/millrace/values.yaml", names / "values.yaml")]
            self.assert_has(*values, "chart values")
            protos = [list(proto_fields(file.read_text())) for file in (TOP / "broker/rpc/wire/admin.proto", names / "admin.proto")]
            self.assert_has(*protos, "fields and calls of admin.proto")

    def test_commands_keep_their_options(self):
        for names in self.each_release():
            released = set(help_words((names / "cli-help.txt").read_text()))
            now = set()
            for usage in {usage for usage, _ in released}:
                program, *command = usage.split()
                done = subprocess.run([BINARIES / program, *command, "--help"], capture_output=True, text=True, timeout=20)
                now |= set(help_words(done.stdout))
            self.assert_has(now, released, "options")


if __name__ == "__main__":
    unittest.main()
