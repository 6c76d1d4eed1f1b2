"""Times the steps from kill -9 or a hang of a leader to a producer's next acknowledgement, for `bench.py --only failover`."""

import contextlib
import functools
import itertools
import math
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

from tests.support import apache_kafka, harness, java
from tests.bench import clusters
from tests.support.batches import batch
from tests.support.messages import Connection, decode_response, frame, partitions_in, produce_frame, produced

TOPIC = "failover"
PAUSE_SECONDS = 0.002  # between two records, and between two probes
CASES = {"leader is not controller": 1, "leader is controller": 0}  # the distance between their IDs
Told = Callable[[float, object, object], None]  # takes the time of sending, an error, and the record
Client = Callable[[str, Told, threading.Event], None]  # produces until the event is set
# The settings of docs/operate/production.md. With its defaults, a client waits for a silent broker for 30 s or longer.
LIBRDKAFKA_SETTINGS = {"enable.idempotence": "true", "socket.timeout.ms": "3000", "enable.sparse.connections": "false",
                       "socket.connection.setup.timeout.ms": "1000"}
JAVA_SETTINGS = {"request.timeout.ms": "3000", "socket.connection.setup.timeout.ms": "1000"}


def with_librdkafka(settings: dict[str, str], bootstrap: str, told: Told, ended: threading.Event) -> None:
    from confluent_kafka import Producer
    producer = Producer({"bootstrap.servers": bootstrap, "log_level": 0, **settings})
    while not ended.wait(PAUSE_SECONDS):
        producer.produce(TOPIC, b"x" * 100, on_delivery=functools.partial(told, time.monotonic()))
        producer.poll(0)
    producer.flush(clusters.SETTLE_SECONDS_MAX)


def with_java(libraries: str, settings: dict[str, str], bootstrap: str, told: Told, ended: threading.Event) -> None:
    command = ["java", "-cp", libraries, str(harness.TOP / "tests/bench/SteadyProducer.java"), bootstrap, TOPIC]
    with_program(command + [f"{name}={value}" for name, value in settings.items()], 0, told, ended)


def with_franz_go(program: str, bootstrap: str, told: Told, ended: threading.Event) -> None:
    with_program([program, "franz-go", "steady", bootstrap, "3"], time.time() - time.monotonic(), told, ended)


def with_program(command: list[str], clock_ahead: float, told: Told, ended: threading.Event) -> None:
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        assert process.stdout
        while not ended.is_set() and (sent := process.stdout.readline()):
            told(float(sent) - clock_ahead, None, None)
        process.kill()


class AckTimer:
    """Runs a client, and notes the first acknowledgement of a record that is sent after watch()."""

    def __init__(self, client: Client, bootstrap: str) -> None:
        self.since, self.acknowledged = 0.0, math.inf
        self.ended, self.lock = threading.Event(), threading.Lock()
        self.thread = threading.Thread(target=client, args=(bootstrap, self.told, self.ended))
        self.thread.start()

    def told(self, sent: float, error: object, _: object) -> None:
        with self.lock:
            if not error and sent > self.since:
                self.acknowledged = min(self.acknowledged, time.monotonic())

    def watch(self) -> None:
        with self.lock:
            self.since, self.acknowledged = time.monotonic(), math.inf

    def wait(self) -> float:
        harness.until(lambda: self.acknowledged < math.inf, "the producer is acknowledged")
        return self.acknowledged

    def close(self) -> None:
        self.ended.set()
        self.thread.join()


def moment_of(condition: Callable[[], object], what: str) -> float:
    """Probes more often than harness.until()."""
    deadline = time.monotonic() + clusters.SETTLE_SECONDS_MAX
    while not condition():
        assert time.monotonic() < deadline, f"not in time: {what}"
        time.sleep(PAUSE_SECONDS)
    return time.monotonic()


def one_failure(cluster: harness.Cluster, client: Client, victim: int, fault: str, delay: float) -> dict[str, float]:
    """The producer is new, so that it has no back-off left from an earlier failure."""
    with contextlib.ExitStack() as stack:
        survivors = {number: stack.enter_context(Connection(one.bootstrap)) for number, one in enumerate(cluster.brokers) if number != victim}
        timer = stack.enter_context(contextlib.closing(AckTimer(client, cluster.bootstrap)))
        request = produce_frame(TOPIC, batch([b"x" * 100], int(time.time() * 1000)), acks=-1)
        probe = frame("Metadata", 4, Topics=[{"Name": TOPIC}])

        def new_leaders() -> set[int]:
            return {partitions_in(decode_response("Metadata", 4, wire.ask_raw(probe)))[0].leader for wire in survivors.values()} & survivors.keys()

        timer.wait()
        time.sleep(delay)
        assert not new_leaders(), "the leader has changed before the failure"
        failed = time.monotonic()
        if fault == "kill":
            cluster.brokers[victim].kill()
        else:
            cluster.brokers[victim].process.send_signal(signal.SIGSTOP)
            stack.callback(cluster.brokers[victim].process.send_signal, signal.SIGCONT)
        timer.watch()
        named = moment_of(new_leaders, "there is a new leader")
        served = moment_of(lambda: any(produced(survivors[one].ask_raw(request))[0] == 0 for one in new_leaders()), "it takes a record")
        acknowledged = timer.wait()
    return {f"{fault} to Metadata": named - failed, "Metadata to raw Produce": served - named, "raw Produce to producer": acknowledged - served,
            f"{fault} to producer": acknowledged - failed}


def failures(cluster: harness.Cluster, rounds: int) -> Iterator[dict[str, float]]:
    from confluent_kafka import libversion
    name = f"librdkafka {libversion()[0]}"
    clients: dict[tuple[str, str], Client] = {(name, "kill"): functools.partial(with_librdkafka, {}),
                                              (f"{name} with short timeouts", "hang"): functools.partial(with_librdkafka, LIBRDKAFKA_SETTINGS)}
    if reason := apache_kafka.missing():
        print(f"SKIPPED: failover with Java: {reason}", flush=True)
    else:
        libraries = java.class_path(harness.TOP / "tests/streams")
        clients["Java", "kill"] = functools.partial(with_java, libraries, {})
        clients["Java with short timeouts", "hang"] = functools.partial(with_java, libraries, JAVA_SETTINGS)
    with contextlib.suppress(SystemExit):  # from harness.skip(), which says what is missing
        from tests.clients import go_clients_test
        go_clients_test.build()
        clients["franz-go with short timeouts", "hang"] = functools.partial(with_franz_go, str(go_clients_test.PROGRAM))
    clusters.create(cluster.bootstrap, [TOPIC], 1, 3)
    for (name, fault), number, (case, distance) in itertools.product(clients, range(rounds), CASES.items()):
        clusters.wait_in_sync(cluster, TOPIC, 3)
        harness.until(lambda: clusters.controller_of(cluster) >= 0, "there is a controller")
        victim = (clusters.controller_of(cluster) + distance) % 3
        clusters.lead(cluster, TOPIC, victim)
        # librdkafka has timers of one second, so the failures are spread evenly over that period.
        steps = one_failure(cluster, clients[name, fault], victim, fault, delay=1 + (number + 0.5) / rounds)
        yield {f"{name}, {case}: {step} ms": seconds * 1000 for step, seconds in steps.items()}
        if fault == "kill":
            cluster.brokers[victim].start()


def measured(names: list[str], rounds: int) -> Iterator[dict[str, float]]:
    if "failover" in names:
        yield from clusters.with_cluster(functools.partial(failures, rounds=rounds))
