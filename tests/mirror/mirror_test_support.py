"""The base class of the tests of mirrors, and a runner that lets the tests of a class wait at the same time."""

import itertools
import json
import sys
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.support.cluster_test_support import PROPERTIES, QUIET  # This comes first, because it switches to the newer clients.

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition
from tests.support.harness import BINARIES, Broker, Cluster, run, show, until
from tests.mirror.sides import Fields, Side
from tests.support.tiered import metric, new_cluster_id

CONCURRENT_TESTS_MAX = 12
REPLICATED = {"default_replication_factor": 3, "min_insync_replicas": 2, "offsets_topic_replication_factor": 3,
              "transaction_state_log_replication_factor": 3, "transaction_state_log_min_isr": 2}


def wait(condition: Callable[[], Any], what: str | Callable[[], str]) -> Any:
    return until(condition, what, pause_seconds=0.15)


class Millrace(Side):
    """A cluster with an ID of its own. It is not started yet."""

    def __init__(self, count: int = 1, **properties: object) -> None:
        self.cluster = Cluster(count, count, **{**PROPERTIES, **(REPLICATED if count > 1 else {}), **properties})
        self.brokers, self.broker, self.id = self.cluster.brokers, self.cluster.brokers[0], new_cluster_id()
        for broker in self.brokers:
            broker.properties["millrace_cluster_id"] = self.id
        super().__init__(self.cluster.bootstrap)

    def wait_for_metric(self, name: str) -> None:
        """Waits until millrace_NAME is above 0. Brokers measure their mirrors once a second, so a new mirror has no metrics yet."""
        def is_positive(broker: Broker) -> bool:
            return f"\nmillrace_{name}{{" in broker.get("/metrics") and metric(name, broker) > 0

        wait(lambda: any(map(is_positive, self.brokers)), f"millrace_{name} is above 0")

    def start(self) -> "Millrace":
        self.cluster.start()
        return self

    def remove(self) -> None:
        """Fails if a broker has ended by itself."""
        crashed = [broker.log() for broker in self.brokers if broker.process and broker.process.poll() not in (None, 0, -9)]
        self.cluster.remove()
        assert not crashed, f"a broker has crashed {show(crashed[0])}"

    def attempt(self, *arguments: object) -> tuple[int, Any]:
        """Runs the command. Returns its exit code, and its JSON output or else its error message."""
        address = [] if "-b" in arguments else ["-b", self.bootstrap]
        done = run(BINARIES / "millrace", *arguments, *address, "-o", "json", input=b"", check=False)
        return done.returncode, json.loads(done.stdout) if done.stdout else done.stderr.decode()

    def command(self, *arguments: object, fails: bool = False) -> Any:
        code, output = self.attempt(*arguments)
        assert bool(code) == fails, f"{arguments} exited {code}: {output}"
        return output


class Mirror:
    """A mirror of `target`, which need not exist yet."""

    def __init__(self, name: str, source: Side, target: Millrace) -> None:
        self.name, self.source, self.target = name, source, target

    def __call__(self, verb: str, *options: object, fails: bool = False) -> Any:
        return self.target.command("mirror", verb, self.name, *options, fails=fails)

    def create(self, *options: object, address: str | None = None, fails: bool = False) -> Any:
        """By default, it selects the topics and groups whose names begin with that of the mirror."""
        selection = [] if "--topics" in options else ["--topics", f"{self.name}(-.*)?", "--groups", f"{self.name}(-.*)?"]
        return self("create", "--source", address or self.source.bootstrap, *selection, *options, fails=fails)

    def reverse(self) -> "Mirror":
        assert isinstance(self.source, Millrace)
        return Mirror(self.name, self.target, self.source)

    def status(self) -> Fields:
        return dict(self("status"))

    def topic(self, name: str) -> Fields:
        return next((one for one in self.status()["topics"] if one["name"] == name), {})

    def reaches(self, topic: str, state: str) -> Fields:
        return dict(wait(lambda: (one := self.topic(topic)).get("state") == state and one, lambda: f"{topic} is {state}: {self.status()}"))

    def copies(self, *topics: str) -> None:
        """Waits until both clusters return the same bytes at the same offsets."""
        for topic in topics:
            wait(lambda topic=topic: topic in self.target.topics(), lambda topic=topic: f"{topic} is created: {self.status()}")
            wait(lambda topic=topic: self.source.log(topic) == self.target.log(topic),
                 lambda topic=topic: f"{topic} is copied:\n{self.source.log(topic)!s:.3000}\n{self.target.log(topic)!s:.3000}\n{self.status()}")

    def copies_offset(self, group: str, topic: str, partition: int = 0) -> None:
        wanted = self.source.committed(group, topic, partition)
        wait(lambda: self.target.committed(group, topic, partition) == wanted,
             lambda: f"{group} has {wanted}, and not {self.target.committed(group, topic, partition)}")

    def saved(self, topic: str) -> str:
        """Returns the topic that has the records which were truncated."""
        [name] = wait(lambda: [one for one in self.target.topics() if one.startswith(f"{topic}.diverged.")], lambda: f"records are saved: {self.status()}")
        return str(name)


def consume(side: Side, topic: str, partition: int = 0) -> list[str]:
    """Returns the values that librdkafka delivers with read_committed."""
    side.offset(topic, partition=partition)  # A new leader reports an early end for as long as it refuses ListOffsets.
    consumer = Consumer({"bootstrap.servers": side.bootstrap, "group.id": "unused", "enable.auto.commit": False, "check.crcs": True,
                         "enable.partition.eof": True, "fetch.wait.max.ms": 20, **QUIET})
    found: list[str] = []

    def has_ended() -> bool:
        for message in consumer.consume(10_000, 0.02):
            if message.error():
                assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
                return True
            found.append((message.value() or b"").decode())
        return False

    try:
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING)])
        until(has_ended, lambda: f"the consumer reaches the end of {topic}; it has {found[-5:]}")
    finally:
        consumer.close()
    return found


def texts(**counts: int) -> list[str]:
    """Returns the values that Side.write() gives to these labels."""
    return [f"{label}-{number}" for label, count in counts.items() for number in range(count)]


class MirrorTest(unittest.TestCase):
    """The tests of a class run at the same time, so each begins the names of its mirrors, topics and groups with `name`."""

    source: Side
    target: Millrace
    numbers = itertools.count()

    @classmethod
    def shared(cls, cluster: Millrace) -> Millrace:
        cls.addClassCleanup(cluster.remove)
        return cluster.start()

    def own(self, cluster: Millrace) -> Millrace:
        self.addCleanup(cluster.remove)
        self.clusters.append(cluster)
        self.addCleanup(lambda: self.logs.extend(broker.log() for broker in cluster.brokers))
        return cluster.start()

    def setUp(self) -> None:
        self.name = f"t{next(self.numbers)}"
        self.clusters: list[Millrace] = []

    def mirror(self, *options: object, source: Side | None = None, target: Millrace | None = None, address: str | None = None) -> Mirror:
        mirror = Mirror(self.name, source or self.source, target or self.target)
        mirror.create(*options, address=address)
        self.addCleanup(lambda: mirror.target in self.clusters or mirror.target.attempt("mirror", "delete", mirror.name, "--force"))
        return mirror


class Recorder(unittest.TestResult):
    """Keeps the outcome of one test until the shared result is free."""

    def __init__(self) -> None:
        super().__init__()
        self.calls: list[tuple[str, tuple[Any, ...]]] = []
        for method in ("startTest", "stopTest", "addSuccess", "addError", "addFailure", "addSkip", "addSubTest"):
            setattr(self, method, lambda *arguments, method=method: self.calls.append((method, arguments)))


class Together(unittest.TestSuite):
    """The tests of one class."""

    def run(self, result: unittest.TestResult, debug: bool = False) -> unittest.TestResult:
        def play(test: Any) -> Recorder:
            test.logs = []
            test(recorder := Recorder())
            if test.logs and ("addSuccess", (test,)) not in recorder.calls:
                show("\n".join(f"---- a broker of {test}\n{log}" for log in test.logs))
            return recorder

        tests = list(self)
        kind: Any = type(tests[0])
        try:
            kind.setUpClass()
            with ThreadPoolExecutor(CONCURRENT_TESTS_MAX) as pool:
                for recorder in pool.map(play, tests):
                    for method, arguments in recorder.calls:
                        getattr(result, method)(*arguments)
            if not result.wasSuccessful() and hasattr(kind, "target"):
                kind.target.cluster.logs()
        except Exception:
            result.addError(tests[0], sys.exc_info())
        kind.doClassCleanups()
        for failure in kind.tearDown_exceptions:
            result.addError(tests[0], failure)
        return result


def cases(suite: Any) -> Iterator[unittest.TestCase]:
    for one in suite:
        yield from cases(one) if isinstance(one, unittest.TestSuite) else [one]


class Runner(unittest.TextTestRunner):
    def run(self, test: Any) -> Any:
        return super().run(unittest.TestSuite(Together(group) for _, group in itertools.groupby(cases(test), type)))


def main() -> None:
    unittest.main(testRunner=Runner)
