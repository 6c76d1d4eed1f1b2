#!/usr/bin/env python3
"""Measures speed and memory of the release build on this machine. Prints a table and writes build/bench.json.

usage: bench.py BIN_DIRECTORY [--rounds N] [--only PART,...] [--bootstrap HOST:PORT]
       bench.py BIN_DIRECTORY --versus [OTHER] [--tuned] [--rounds N] [--work TEXT]
       bench.py BIN_DIRECTORY --curves [--rounds N] [--work TEXT]
       bench.py BIN_DIRECTORY --costs [--rounds N] [--work TEXT]
       bench.py BIN_DIRECTORY --tiers [--rounds N] [--work TEXT] [--retained-mb SMALL LARGE] [--rate-mb N] [--seconds N] [--objects FEW MANY]
       bench.py BIN_DIRECTORY --mirror [--rounds N] [--work TEXT] [--backlog-mb N] [--round-trip-ms N] [--seconds N] [--promoted-partitions N]
       bench.py BIN_DIRECTORY --schemas [--rounds N] [--work TEXT] [--schema-count N] [--versions N] [--run-seconds N]
       bench.py BIN_DIRECTORY --connect [--rounds N] [--work TEXT] [--connectors N] [--seconds N]

The parts start, memory, latency, throughput, image, cluster, partitions, upkeep and reactions measure Millrace alone. The
parts transactions, overhead, joining and tls also start Apache Kafka and measure both. A reaction that takes longer than
its limit fails the run. The part scaling runs only if --only names it; it takes half an hour on Kubernetes.

These parts also run only if --only names them. Those with * measure Apache Kafka too.
  replays *       other clients while a limited disk is busy. It needs root and cgroup v1. Rows: slow reads, small cache, slow writes
  flushes *       flushed writes on one connection at fixed rates, beside a plain file
  large           three brokers with up to 100,000 partitions. Rows: 30,000, 100,000, backup, librdkafka
  brokers         10 and 30 brokers on the local backend
  reconnects *    as many TLS connections as the limit of open files allows, which all reconnect at once
  producers *     a million short-lived idempotent producers
  coordinators *  up to 10,000 groups whose coordinator is killed
  resources       10,000 KafkaTopics and 10,000 KafkaUsers. It needs Kubernetes and the image
  failover        the steps after kill -9 or a hang of a leader
  threads         how CPU time is spread over a broker's threads, in a single round
  uring           epoll against io_uring in a minimal server

--bootstrap measures throughput and latency of another broker, for example Apache Kafka, with the same programs.

--versus compares writes and reads with another broker, and writes build/versus.json. OTHER is `kafka` (the default), the
path of another millrace-broker, or running brokers on 127.0.0.1 with their processes: HOST:PORT=PID, or with three PIDs
and commas between them. --tuned starts Apache Kafka with settings for two cores. A run with its defaults also lists the
ratios that disagree with those of docs/start/performance.md. The rows about share groups go to build/versus-queues.json, and
`--work queue` runs only them. The rows on a network with delay need root and go to build/versus-delays.json, and
`--work "delay of"` runs only them.

--curves varies the connections, groups, record bytes, brokers and partitions, and writes build/curves.json.

--costs compares the small writes of --versus with the least that a server must do, and profiles all its writes with perf.

--tiers measures tiered storage with MinIO behind 30 to 100 ms of latency, and writes build/tiers.json. Its rows are moves,
uploads, history, restore_cluster, restore_points and many_objects. It needs cmake/install-tools, 2 GB of memory for a
million objects, and disk space for five times the large size, or 50 GB by default.

--mirror copies from Apache Kafka with a mirror and with MirrorMaker 2, and writes build/mirror.json. Its rows are backlog
(direct or delayed, uncompressed or lz4), default buffers, memory, lag (direct or delayed) and promotion. It runs one round
by default. It needs root for its network namespaces, and free memory and disk space for four times the backlog.

--schemas measures the schema registry, and writes build/schemas.json. Its rows are look-up, start, failover, registration
(for each format and two levels) and produce (100 or 1000 bytes, uncompressed or lz4).

--connect runs Kafka Connect on the local backend, and writes build/connect.json. Its rows are one worker and two workers,
which restart and are killed, and idle connectors. It runs one round by default, and fails if a figure exceeds its limit.

--work selects the rows or curves whose names contain TEXT. Except with --tiers and the part scaling, `|` separates several
texts. `--only partitions --work 20,000` runs only the largest number of partitions.

Both --versus and --curves draw plots in build/plots.
"""

import argparse
import itertools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

from tests.bench import (beside_kafka, brokers, clusters, coordinators, costs, curves, delays, encrypted, failover, flushes, image,
                         large_cluster, mirrors, partitions, queues, reactions, reconnects, replays, resources, scaling, short_producers,
                         threads, upkeep, uring, versus)
from tests.containers import engine
from tests.support import harness
from tests.bench.programs import cpu_seconds, load, resident_mib
from tests.support.admin_wire import new_topics
from tests.support.batches import batch
from tests.support.messages import Closed, Connection, frame, produce_frame

PLOTS = harness.TOP / "build/plots"
RECORDED = harness.TOP / "docs/plots/versus.json"
GIB = 1 << 30
SIZES = (100, 1024, 10240)
THROUGHPUT_BYTES = 400_000_000  # payload of one run, which takes seconds
LATENCY_REQUESTS = 20_000
RECEIVE_SECONDS_MAX = 30
ALL_TOPICS = frame("Metadata", 4, Topics=None)


def start_ms():
    """Milliseconds from exec to the first Metadata response, with an empty data directory."""
    broker = harness.Broker()
    port = broker.kafka_port
    begin = time.perf_counter()
    with open(broker.log_path, "ab") as log:
        broker.process = subprocess.Popen(
            [str(harness.BINARIES / "millrace-broker"), "--data-dir", os.path.join(broker.directory, "data"),
             "--set", f"listeners=PLAINTEXT://127.0.0.1:{port}", "--set", f"millrace.http.listener=127.0.0.1:{broker.http_port}",
             "--set", "millrace.rpc.listener=127.0.0.1:0"],
            stdout=log, stderr=log)
    try:
        while time.perf_counter() - begin < RECEIVE_SECONDS_MAX:
            try:
                Connection(broker.bootstrap).ask_raw(ALL_TOPICS)
                return (time.perf_counter() - begin) * 1000
            except (OSError, Closed):
                continue
        raise RuntimeError(f"no Metadata answer\n{broker.log()}")
    finally:
        broker.stop()
        broker.remove()


def memory():
    broker = harness.Broker(num_partitions="1").start()
    try:
        pid, figures = broker.process.pid, {}
        Connection(broker.bootstrap).ask_raw(ALL_TOPICS)
        figures["idle MiB"] = resident_mib(pid)
        wire = Connection(broker.bootstrap)
        wire.ask("CreateTopics", 2, **new_topics(["many"], 1000, timeout_ms=60_000))
        figures["1,000 idle partitions MiB"] = resident_mib(pid)
        load("produce", broker.bootstrap, "fill", 10240, GIB // 10240)
        figures["after 1 GiB produced MiB"] = resident_mib(pid)
        return figures
    finally:
        broker.stop()
        broker.remove()


def throughput(bootstrap, pid, size, round_number):
    topic, records = f"throughput-{size}-{round_number}", THROUGHPUT_BYTES // size
    Connection(bootstrap).metadata(topic)
    rows = {}
    for mode in ("produce", "consume"):
        before = cpu_seconds(pid) if pid else 0
        done = load(mode, bootstrap, topic, size, records)
        rows[f"{mode} {size} B MB/s"] = done["mb_per_s"]
        if pid:
            rows[f"{mode} {size} B broker CPU s/GB"] = (cpu_seconds(pid) - before) / (records * size / 1e9)
    return rows


def latency(bootstrap):
    """Latency of Produce with 100 B and acks=1, and of ApiVersions. There is one request at a time."""
    rows = {}
    wire = Connection(bootstrap)
    wire.metadata("latency")
    requests = {"produce 100 B": produce_frame("latency", batch([b"x" * 100], int(time.time() * 1000))), "ApiVersions": frame("ApiVersions", 0)}
    for name, request in requests.items():
        times = []
        for _ in range(LATENCY_REQUESTS):
            begin = time.perf_counter()
            wire.ask_raw(request)
            times.append((time.perf_counter() - begin) * 1e6)
        times = sorted(times[LATENCY_REQUESTS // 10:])  # the first tenth is warm-up
        for label, share in (("p50", 0.5), ("p99", 0.99), ("p99.9", 0.999)):
            rows[f"{name} {label} us"] = times[int(len(times) * share)]
    return rows


def measured(arguments):
    sections = arguments.only.split(",")
    for round_number in range(arguments.rounds):
        if "start" in sections and not arguments.bootstrap:
            yield {"exec to first Metadata ms": start_ms()}
        if "memory" in sections and not arguments.bootstrap:
            yield memory()
        if not {"latency", "throughput"} & set(sections):
            continue
        broker = None if arguments.bootstrap else harness.Broker().start()
        bootstrap, pid = (arguments.bootstrap, None) if arguments.bootstrap else (broker.bootstrap, broker.process.pid)
        try:
            if "latency" in sections:
                yield latency(bootstrap)
            if "throughput" in sections:
                for size in SIZES:
                    yield throughput(bootstrap, pid, size, round_number)
        finally:
            if broker:
                broker.stop()
                broker.remove()


def measured_clusters(arguments):
    if "cluster" not in arguments.only.split(",") or arguments.bootstrap:
        return
    for _ in range(arguments.rounds):
        yield from clusters.with_cluster(lambda cluster: clusters.throughput(cluster, load, cpu_seconds))
        yield from clusters.with_cluster(clusters.latency)
        yield from clusters.with_cluster(lambda cluster: clusters.rates(cluster, load))
    if harness.has_newer_clients():
        yield from clusters.with_cluster(lambda cluster: clusters.gaps(cluster, arguments.kills))
    else:
        print(f"SKIPPED: how long writes stop for after a fault: {harness.NO_NEWER_CLIENTS}", flush=True)
    yield from clusters.with_cluster(lambda cluster: clusters.many(cluster, resident_mib, cpu_seconds))


def measured_image(arguments):
    if "image" not in arguments.only.split(",") or arguments.bootstrap:
        return
    if reason := engine.missing():
        print(f"SKIPPED: the container image: {reason}", flush=True)
        return
    yield from image.size()
    yield from image.answers(arguments.rounds)
    yield from image.starts(arguments.starts)


def write(name, figures):
    output = harness.TOP / "build" / name
    output.parent.mkdir(exist_ok=True)
    output.write_text(json.dumps(figures, indent=1, ensure_ascii=False) + "\n")
    print(f"written to {output.relative_to(harness.TOP)}")


def plotted(arguments: argparse.Namespace) -> None:
    from tests.bench import plots  # other parts run with the newer clients, whose environment lacks Matplotlib
    if arguments.versus:
        name = "versus-tuned" if arguments.tuned else "versus"
        results = versus.measured(arguments.versus, arguments.rounds, arguments.work, arguments.tuned)
        with_delay = delays.compared(arguments.versus, arguments.rounds, arguments.work, arguments.tuned)
        of_queues = queues.compared(arguments.versus, arguments.rounds, arguments.work, arguments.tuned) | queues.alone(arguments.rounds, arguments.work)
        if with_delay:
            write(f"{name}-delays.json", with_delay)
        if of_queues:
            write(f"{name}-queues.json", of_queues)
        if not results:
            return
        write(f"{name}.json", results)
        plots.draw_ratios(results, PLOTS / f"{name}.svg")
        plots.draw_latencies(results, "Apache Kafka" if arguments.versus == "kafka" else "other", PLOTS / f"{name}-latency.svg")
        if arguments.versus == "kafka" and not arguments.tuned:
            versus.print_agreement(results, json.loads(RECORDED.read_text()))
    else:
        all_curves = curves.measured(arguments.rounds, arguments.work)
        write("curves.json", all_curves)
        for name, curve in all_curves.items():
            plots.draw_curve(name, curve, PLOTS / f"{name.replace(' ', '-')}.svg")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bin_directory", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, help="3 by default, but 1 with --mirror and --connect")
    parser.add_argument("--only", default="start,memory,latency,throughput,image,cluster,partitions,upkeep,reactions,transactions,overhead,joining,tls")
    parser.add_argument("--brokers", type=int, choices=(1, 3), default=1, help="brokers and replicas in the parts with Apache Kafka")
    parser.add_argument("--starts", type=int, default=200, help="containers in the part image")
    parser.add_argument("--kills", type=int, default=20, help="kills of a leader in the part cluster")
    parser.add_argument("--threads", type=int, nargs="+", default=(1, 2, 8), metavar="N",
                        help="numbers of replication threads in the part threads; 0 leaves the property unset")
    parser.add_argument("--bootstrap")
    parser.add_argument("--versus", nargs="?", const="kafka", metavar="OTHER")
    parser.add_argument("--tuned", action="store_true")
    parser.add_argument("--curves", action="store_true")
    parser.add_argument("--costs", action="store_true")
    parser.add_argument("--tiers", action="store_true")
    parser.add_argument("--retained-mb", type=int, nargs=2, default=(1000, 10_000), metavar=("SMALL", "LARGE"),
                        help="sizes of the topic that --tiers moves and restores; the row history reads the small one")
    parser.add_argument("--objects", type=int, nargs=2, default=(10_000, 1_000_000), metavar=("FEW", "MANY"),
                        help="numbers of objects that the row many_objects of --tiers compares")
    parser.add_argument("--rate-mb", type=int, default=20, help="MB/s that the rows uploads and restore_points of --tiers produce")
    parser.add_argument("--seconds", type=int, help="length of each round in the rows uploads and restore_points of --tiers (20), lag of --mirror (10), "
                        "and idle connectors of --connect (40)")
    parser.add_argument("--mirror", action="store_true")
    parser.add_argument("--backlog-mb", type=int, default=2000, help="stored size of each topic that --mirror copies")
    parser.add_argument("--round-trip-ms", type=float, default=80, help="of the delayed link of --mirror")
    parser.add_argument("--promoted-partitions", type=int, default=1000, help="partitions in the row promotion of --mirror")
    parser.add_argument("--schemas", action="store_true")
    parser.add_argument("--schema-count", type=int, default=100_000, help="schemas in the rows start and failover of --schemas")
    parser.add_argument("--versions", type=int, default=1000, help="earlier versions in the rows registration of --schemas")
    parser.add_argument("--run-seconds", type=float, default=0.5, help="length of each run in the rows look-up and produce of --schemas")
    parser.add_argument("--connect", action="store_true")
    parser.add_argument("--connectors", type=int, default=200, help="idle connectors of --connect")
    parser.add_argument("--work", default="", metavar="TEXT")
    arguments = parser.parse_args()
    if arguments.rounds is None:
        arguments.rounds = 1 if arguments.mirror or arguments.connect else 3
    if arguments.seconds is None:
        arguments.seconds = 10 if arguments.mirror else 40 if arguments.connect else 20
    harness.BINARIES = arguments.bin_directory.resolve()
    harness.Broker.program = harness.BINARIES / "millrace-broker"
    if arguments.tiers:
        from tests.bench import tiers  # The import ends the program if MinIO is missing, which the other parts do not need.
        return write("tiers.json", tiers.measured(arguments))
    if arguments.mirror:
        return write("mirror.json", mirrors.measured(arguments))
    if arguments.schemas:
        from tests.bench import schemas  # The import restarts the program with the newer clients.
        return write("schemas.json", schemas.measured(arguments))
    if arguments.connect:
        from tests.bench import connectors  # The import reads harness.BINARIES.
        results = connectors.measured(arguments)
        write("connect.json", results)
        sys.exit("\n".join(connectors.misses(results)) or None)
    if arguments.costs:
        return costs.print_tables(arguments.rounds, arguments.work)
    if arguments.versus or arguments.curves:
        return plotted(arguments)
    if {"cluster", "failover"} & set(arguments.only.split(",")) and harness.has_newer_clients():
        harness.use_newer_clients()

    compared = [] if arguments.bootstrap else beside_kafka.measured(arguments.only.split(","), arguments.rounds, arguments.brokers)
    with_tls = [] if arguments.bootstrap else encrypted.measured(arguments.only.split(","), arguments.rounds)
    many = [] if arguments.bootstrap else partitions.measured(arguments.only.split(","), arguments.rounds, arguments.work)
    disturbed = [] if arguments.bootstrap else upkeep.measured(arguments.only.split(","), arguments.rounds)
    reacted = [] if arguments.bootstrap else reactions.measured(arguments.only.split(","), arguments.rounds)
    scaled = scaling.measured(arguments.only.split(","), arguments.work)
    failed_over = failover.measured(arguments.only.split(","), arguments.rounds)
    spread = threads.measured(arguments.only.split(","), arguments.threads, arguments.work)
    floors = uring.measured(arguments.only.split(","), arguments.rounds)
    at_limits = [part.measured(arguments.only.split(","), arguments.rounds, arguments.work)
                 for part in (replays, flushes, large_cluster, brokers, reconnects, short_producers, coordinators, resources)]
    figures = {}
    for rows in itertools.chain(scaled, measured(arguments), measured_image(arguments), measured_clusters(arguments), many, disturbed, reacted, compared, with_tls,
                                failed_over, spread, floors, *at_limits):
        for name, value in rows.items():
            figures.setdefault(name, []).append(value)
    width = max(map(len, figures), default=0)
    print(f"{'figure':{width}} {'median':>10} {'least':>10} {'most':>10}   runs")
    for name, values in figures.items():
        print(f"{name:{width}} {statistics.median(values):10.2f} {min(values):10.2f} {max(values):10.2f}   {len(values)}")
    write("bench.json", figures)
    if any(figures.get(image.FAULTS, [])):
        sys.exit(f"{figures[image.FAULTS][0]} {image.FAULTS}: their logs are above")
    if slow := reactions.too_slow(figures):
        sys.exit("\n".join(slow))


main()
