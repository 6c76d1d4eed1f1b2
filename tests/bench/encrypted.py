"""The cost of TLS in Millrace and in Apache Kafka, for bench.py. The two brokers take turns after a round for warm-up."""

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Callable, Iterator

from tests.support import apache_kafka, harness
from tests.bench.beside_kafka import KAFKA_PROPERTIES, new_topic
from tests.bench.programs import cpu_seconds, requests
from tests.support.messages import frame
from tests.support.secure import Keys, add_listeners, new_file

RECORDS, RECORD_BYTES = 500_000, 1024
CONNECTIONS, STORM_SECONDS_MAX = 1000, 60


def one_round(plain: str, address: str, authority: Keys, records: pathlib.Path, cpu: Callable[[], float]) -> dict[str, float]:
    figures = {}
    kcat = ["kcat", "-b", address, "-Xsecurity.protocol=SSL", f"-Xssl.ca.location={authority.certificate}", "-p", "0", "-q"]
    with new_topic(plain, 1) as topic:
        for mode, arguments in (("produce", ["-P", "-l", str(records)]), ("consume", ["-C", "-c", str(RECORDS), "-o", "beginning"])):
            before = cpu()
            subprocess.run([*kcat, "-t", topic, *arguments], stdout=subprocess.DEVNULL, check=True, timeout=300)
            figures[f"TLS {mode} CPU s/GB"] = (cpu() - before) / (RECORDS * RECORD_BYTES / 1e9)
    before = cpu()
    storm = requests("handshakes", address, STORM_SECONDS_MAX, CONNECTIONS, [frame("ApiVersions", 0)])
    return {**figures, "TLS handshakes/s": storm["per_s"], "TLS handshake CPU ms": (cpu() - before) / CONNECTIONS * 1000}


def measured(names: list[str], rounds: int) -> Iterator[dict[str, float]]:
    if "tls" not in names:
        return
    if reason := apache_kafka.missing():
        print(f"SKIPPED: tls: {reason}", flush=True)
        return
    authority, records = Keys("/CN=authority"), new_file()
    with records.open("wb") as file:
        for _ in range(RECORDS):
            file.write(os.urandom(RECORD_BYTES // 2).hex().encode() + b"\n")
    keys = {"ssl_keystore_location": Keys("/CN=broker", authority).store, "ssl_keystore_type": "PEM"}
    ours = add_listeners(harness.Broker(**keys, millrace_trash_retention_ms=0), SSL="SSL")
    kafka = apache_kafka.ApacheKafka(measured=True, **keys, **KAFKA_PROPERTIES, socket_listen_backlog_size=CONNECTIONS)
    theirs = kafka.add_listener("SSL")
    with contextlib.ExitStack() as stack:
        for broker in (ours, kafka):
            stack.callback(broker.remove)
            broker.start()
        for counts in [False] + [True] * rounds:
            figures = {"Millrace": one_round(ours.bootstrap, ours.at["SSL"], authority, records, lambda: cpu_seconds(ours.process.pid)),
                       "Kafka": one_round(kafka.bootstrap, theirs, authority, records, lambda: cpu_seconds(kafka.pid()))}
            if counts:
                yield {f"{figure}, {label}": figures[label][figure] for figure in figures["Kafka"] for label in figures}
