"""Four brokers with TLS on machines that fail: each fault happens, lasts a while, and is repaired."""

import contextlib
import os
import pathlib
import random
import shutil
import signal
import struct
import time
from collections.abc import Callable, Iterator

from tests.replication import network
from tests.support.harness import BINARIES, Broker, Cluster, run, until
from tests.support.messages import Closed, Connection
from tests.support.secure import Keys, add_listeners

BROKERS, VOTERS = 4, 3
FAULTS = struct.Struct("=qqq")  # see machine_faults.cc
DAY_SECONDS = 86_400
REPAIR_SECONDS_MAX = 120
PROPERTIES = {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 3, "log_segment_bytes": 1 << 20,
              "log_retention_check_interval_ms": 1000, "auto_create_topics_enable": "false"}
Fault = Callable[[Broker], contextlib.AbstractContextManager[None]]


class Machines:
    def __init__(self, dice: random.Random, program: pathlib.Path = Broker.program) -> None:
        self.dice, self.network = dice, network.NamespaceNetwork(BROKERS)
        self.cluster = Cluster(BROKERS, VOTERS, [(self.network.host(i), self.network.launcher(i)) for i in range(BROKERS)], **PROPERTIES)
        self.brokers, self.observer = self.cluster.brokers, BROKERS - 1
        authority, peers = Keys("/CN=authority"), Keys("/CN=brokers")
        for broker in self.brokers:
            broker.program = program
            if program == Broker.program:  # The previous release does not know this property.
                broker.properties["millrace_disk_timeout_ms"] = 5000
            broker.launcher = [*broker.launcher, "env", f"LD_PRELOAD={os.environ['MILLRACE_FAULTS_LIBRARY']}", f"MILLRACE_FAULTS={broker.directory}/faults"]
            pathlib.Path(broker.directory, "faults").write_bytes(FAULTS.pack(0, 0, 0))
            add_listeners(broker, SECURE="SSL").properties.update({
                "ssl.keystore.location": Keys("/CN=broker", authority, f"IP:{broker.host}").store, "millrace.rpc.tls.mode": "require",
                "millrace.rpc.ssl.keystore.location": Keys("/CN=peer", peers, f"IP:{broker.host}").store,
                "millrace.rpc.ssl.truststore.location": peers.certificate})
        self.client_settings = {"bootstrap.servers": ",".join(broker.at["SECURE"] for broker in self.brokers), "security.protocol": "SSL",
                                "ssl.truststore.type": "PEM", "ssl.truststore.location": authority.certificate}

    def close(self) -> None:
        self.cluster.remove()
        self.network.close()

    def millrace(self, *words: object, check: bool = True) -> bool:
        return bool(run(BINARIES / "millrace", *words, "-b", self.cluster.bootstrap, check=check).returncode == 0)

    def is_whole(self) -> bool:
        for broker in self.brokers:
            assert broker.process.poll() is None, f"a broker has exited {self.cluster.logs()}"
            try:
                with Connection(broker.bootstrap) as connection:
                    view = connection.ask("Metadata", 12, Topics=None)
            except (Closed, OSError):
                return False
            partitions = [partition for topic in view["Topics"] for partition in topic["Partitions"]]
            if len(view["Brokers"]) < BROKERS or any(len(one["IsrNodes"]) < len(one["ReplicaNodes"]) for one in partitions):
                return False
        return True

    def suffer(self, fault: Fault, broker: Broker) -> None:
        seconds = self.dice.choice([0.3, 1, 3, 7, 12])
        print(f"{time.strftime('%T')} {fault.__name__} of broker {self.brokers.index(broker)} for {seconds} s", flush=True)
        with fault(broker):
            time.sleep(seconds)
        until(self.is_whole, lambda: f"all replicas are in sync after {fault.__name__} {self.cluster.logs()}", REPAIR_SECONDS_MAX, 0.2)
        time.sleep(self.dice.uniform(0, 4))

    @contextlib.contextmanager
    def machine_fault(self, broker: Broker, clock_error_seconds: int = 0, hangs: bool = False, flushes_fail: bool = False) -> Iterator[None]:
        with open(f"{broker.directory}/faults", "r+b", buffering=0) as file:
            file.write(FAULTS.pack(clock_error_seconds, hangs, flushes_fail))
            yield
            os.pwrite(file.fileno(), FAULTS.pack(0, 0, 0), 0)

    @contextlib.contextmanager
    def crash(self, broker: Broker) -> Iterator[None]:
        broker.kill()
        yield
        broker.start()

    @contextlib.contextmanager
    def crash_of_all(self, _: Broker) -> Iterator[None]:
        for broker in self.brokers:
            broker.kill()
        yield
        self.cluster.start()

    @contextlib.contextmanager
    def upgrade(self, broker: Broker) -> Iterator[None]:
        assert broker.stop() == 0, broker.log()
        broker.program = Broker.program
        yield
        broker.start()

    @contextlib.contextmanager
    def pause(self, broker: Broker) -> Iterator[None]:
        """The requests in its sockets arrive late, when their clients have given them up."""
        broker.process.send_signal(signal.SIGSTOP)
        yield
        broker.process.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def partition(self, _: Broker) -> Iterator[None]:
        """Packets are lost in one or both directions between random brokers."""
        for _cut in range(self.dice.randint(1, 4)):
            self.network.cut_one_way(*self.dice.sample(range(BROKERS), 2))
        yield
        self.network.heal()

    @contextlib.contextmanager
    def isolation(self, broker: Broker) -> Iterator[None]:
        self.network.cut_off(self.brokers.index(broker))
        yield
        self.network.heal()

    def wrong_clock(self, broker: Broker) -> contextlib.AbstractContextManager[None]:
        return self.machine_fault(broker, clock_error_seconds=self.dice.choice([-400, -8, 8, 400]) * DAY_SECONDS)

    def hung_disk(self, broker: Broker) -> contextlib.AbstractContextManager[None]:
        return self.machine_fault(broker, hangs=True)

    @contextlib.contextmanager
    def failed_flush(self, broker: Broker) -> Iterator[None]:
        with self.machine_fault(broker, flushes_fail=True):
            yield
            broker.kill()
        broker.start()

    @contextlib.contextmanager
    def power_loss(self, broker: Broker) -> Iterator[None]:
        """The ends of the topic's logs are lost, and so is the evidence that the machine has stayed up."""
        with self.crash(broker):
            data = pathlib.Path(broker.directory, "data")
            (data / ".millrace_running").unlink(missing_ok=True)
            for folder in data.glob("history-*"):
                newest = max(folder.glob("*.log"))
                os.truncate(newest, max(0, newest.stat().st_size - self.dice.randrange(2000)))
            yield

    @contextlib.contextmanager
    def lost_disk(self, broker: Broker) -> Iterator[None]:
        with self.crash(broker):
            shutil.rmtree(pathlib.Path(broker.directory, "data"))
            yield
        until(lambda: self.millrace("cluster", "health", check=False), "the quorum has replaced the voter", REPAIR_SECONDS_MAX, 0.5)

    @contextlib.contextmanager
    def change_of_voters(self, broker: Broker) -> Iterator[None]:
        """The observer takes the broker's place as a voter."""
        joining, self.observer = self.observer, self.brokers.index(broker)
        self.millrace("cluster", "add-voter", joining, "--address", self.brokers[joining].properties["millrace_rpc_listener"])
        yield
        self.millrace("cluster", "remove-voter", self.observer)

    def process_faults(self) -> list[Fault]:
        return [self.crash, self.pause, self.partition, self.isolation]

    def all_faults(self) -> list[Fault]:
        return [*self.process_faults(), self.crash_of_all, self.wrong_clock, self.hung_disk, self.failed_flush, self.power_loss, self.lost_disk,
                self.change_of_voters]

    def play(self, faults: list[Fault], seconds: float) -> None:
        """Plays each fault once, and goes on until the time is over."""
        deadline = time.monotonic() + seconds
        rest = self.dice.sample(faults, len(faults))
        while rest or time.monotonic() < deadline:
            self.suffer(rest.pop() if rest else self.dice.choice(faults), self.dice.choice(self.brokers))
