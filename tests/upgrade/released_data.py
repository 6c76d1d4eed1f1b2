"""Records what a release stores and offers, and checks that the current version opens the data of releases.

usage: python3 -m tests.upgrade.released_data check FOLDER...
       python3 -m tests.upgrade.released_data record FOLDER

tests/data/released/README.md describes the folders.
"""

import contextlib
import difflib
import json
import pathlib
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator

from tests.support.harness import BINARIES, TOP, Broker, free_ports, run, until, use_newer_clients
from tests.upgrade.released_queue import check_share_group
from tests.support.messages import Connection

use_newer_clients()

from tests.upgrade import released_state as state  # noqa: E402
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic  # noqa: E402

MANIFEST = TOP / "tests/data/released/old-cluster.yaml"
SINGLE_BROKERS = ("one", "killed")
COMPACTION_SECONDS = 3  # The cleaner gets this long, so that the recorded data has compacted segments.
# The records and offsets are old, and must not expire.
PROPERTIES = {"log.retention.ms": -1, "offsets.retention.minutes": 52560000, "sasl.enabled.mechanisms": "SCRAM-SHA-512",
              "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


@contextlib.contextmanager
def single_broker(data: pathlib.Path, **properties: object) -> Iterator[tuple[Broker, str]]:
    """Runs a broker on a data directory. Yields it and the address of its listener for SCRAM."""
    broker, sasl = Broker(**PROPERTIES, **properties), f"127.0.0.1:{free_ports(1)[0]}"
    broker.properties["listeners"] = f"PLAINTEXT://{broker.bootstrap},SASL_PLAINTEXT://{sasl}"
    data.mkdir(exist_ok=True)
    pathlib.Path(broker.directory, "data").symlink_to(data)
    try:
        yield broker.start(), sasl
        broker.stop()
    finally:
        broker.remove()


@contextlib.contextmanager
def local_cluster(data: pathlib.Path) -> Iterator[str]:
    """Runs three brokers with `millrace local`. Yields their addresses."""
    local = [BINARIES / "millrace", "local"]

    def bootstrap() -> str | None:
        status = run(*local, "status", "--data-dir", data, "-o", "json", check=False).stdout
        return next((cluster["bootstrap"] for cluster in json.loads(status or "{}").get("clusters", []) if cluster["ready"]), None)

    try:
        run(*local, "up", "--data-dir", data, "--detach", "-f", MANIFEST)
        yield until(bootstrap, "the local cluster is ready")
    finally:
        run(*local, "down", "--data-dir", data, check=False)


def lines(values: Iterable[object]) -> str:
    return "".join(f"{value}\n" for value in values)


def millrace(broker: Broker, *words: object, text: str = "") -> str:
    return str(run(BINARIES / "millrace", *words, "-b", broker.bootstrap, input=text.encode()).stdout.decode())


def as_text(summary: object) -> str:
    return json.dumps(summary, indent=1, sort_keys=True) + "\n"


def matches(recorded: pathlib.Path, summary: object) -> bool:
    differences = list(difflib.unified_diff(recorded.read_text().splitlines(), as_text(summary).splitlines(), "released", "now", lineterm=""))
    print(f"{'FAIL' if differences else 'pass'} {recorded.parent.name}/{recorded.name}", *differences, sep="\n", flush=True)
    return not differences


def has_recorded_state(release: pathlib.Path, name: str, bootstrap: str, sasl: str) -> bool:
    results = [matches(release / f"{name}.json", state.describe(bootstrap))]
    if (more := release / f"{name}.more.json").exists():
        results.append(matches(more, state.describe_more(bootstrap, sasl)))
    return all(results)


def check(release: pathlib.Path, work: pathlib.Path) -> bool:
    results = []
    for name in (*SINGLE_BROKERS, "three"):
        run("tar", "-xzf", release / f"{name}.tar.gz", "--no-same-owner", "-C", work)
    for name in SINGLE_BROKERS:
        with single_broker(work / name) as (broker, sasl):
            results.append(has_recorded_state(release, name, broker.bootstrap, sasl))
            if name == "killed":
                check_share_group(broker)
                results.append(has_recorded_state(release, name, broker.bootstrap, sasl))
    with local_cluster(work / "three") as bootstrap:
        results.append(matches(release / "three.json", state.describe(bootstrap)))
    return all(results)


def record_data(release: pathlib.Path, work: pathlib.Path) -> None:
    for name in SINGLE_BROKERS:
        with single_broker(work / name, log_cleaner_backoff_ms=500) as (broker, sasl):
            state.fill(broker.bootstrap, 1)
            state.fill_more(broker.bootstrap, 1)
            time.sleep(COMPACTION_SECONDS)
            (release / f"{name}.json").write_text(as_text(state.describe(broker.bootstrap)))
            (release / f"{name}.more.json").write_text(as_text(state.describe_more(broker.bootstrap, sasl)))
            if name == "killed":
                broker.kill()
    with local_cluster(work / "three") as bootstrap:
        state.fill(bootstrap, 3)
        time.sleep(COMPACTION_SECONDS)
        (release / "three.json").write_text(as_text(state.describe(bootstrap)))
    for name in (*SINGLE_BROKERS, "three"):
        run("tar", "-czf", release / f"{name}.tar.gz", "--sparse", "--exclude=*.sock", "--exclude=.millrace_reserve", "--exclude=three/logs",
            "--owner=0", "--group=0", "-C", work, name)


def help_pages(program: str, *command: str) -> Iterator[str]:
    """Yields the --help page of a command, and those of all its subcommands."""
    page = run(BINARIES / program, *command, "--help").stdout.decode()
    yield page
    for subcommands in re.findall(r"^(?:Subcommands|Apache Kafka's scripts.*):\n((?: .*\n)*)", page, re.MULTILINE | re.IGNORECASE):
        for subcommand in re.findall(r"^  ([a-z][\w-]*)", subcommands, re.MULTILINE):
            yield from help_pages(program, *command, subcommand)


def series_of(line: str) -> str:
    labels = re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', line)
    return re.split(r"[{ ]", line)[0] + ("{" + ",".join(f"{label}=" for label in labels) + "}" if labels else "")


def record_names(names: pathlib.Path) -> None:
    def write(file: str, lines: Iterable[str]) -> None:
        (names / file).write_text("".join(f"{line}\n" for line in sorted(set(lines))))

    for file in (*TOP.glob("crds/kafka*.yaml"), TOP / "helm/millrace/values.yaml", TOP / "broker/rpc/wire/admin.proto"):
        shutil.copy(file, names)
    (names / "cli-help.txt").write_text("".join(page for program in ("millrace", "millrace-broker", "millrace-operator") for page in help_pages(program)))
    broker = Broker(millrace_metrics_strimzi_compatible="true").start()
    admin = AdminClient({"bootstrap.servers": broker.bootstrap, "log_level": 0})
    state.done(admin.create_topics([NewTopic("t", 1, 1)]))
    for file, kind, name in (("properties.txt", ConfigResource.Type.BROKER, "0"), ("topic-configs.txt", ConfigResource.Type.TOPIC, "t")):
        write(file, state.done(admin.describe_configs([ConfigResource(kind, name)]))[0])
    metrics = broker.get("/metrics").splitlines()
    write("broker-metrics.txt", (line.removeprefix("# TYPE ") for line in metrics if line.startswith("# TYPE ")))
    write("broker-series.txt", (series_of(line) for line in metrics if line and line[0] != "#"))
    with Connection(broker.bootstrap) as connection:
        served = connection.ask("ApiVersions", 0)["ApiKeys"]
    broker.remove()
    apis = {file.read_text().split()[1]: file.stem for file in TOP.glob("broker/protocol/schemas/*.schema")}
    write("apis.tsv", (f"{apis[str(api['ApiKey'])]}\t{api['MinVersion']}\t{api['MaxVersion']}" for api in served))


def main(arguments: list[str]) -> int:
    match arguments:
        case ["check", *folders] if folders:
            results = []
            for folder in folders:
                with tempfile.TemporaryDirectory(prefix="millrace-released-") as work:
                    results.append(check(pathlib.Path(folder), pathlib.Path(work)))
            return 0 if all(results) else 1
        case ["record", folder]:
            release = pathlib.Path(folder)
            (release / "names").mkdir(parents=True)
            with tempfile.TemporaryDirectory(prefix="millrace-released-") as work:
                record_data(release, pathlib.Path(work))
            record_names(release / "names")
            return 0
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
