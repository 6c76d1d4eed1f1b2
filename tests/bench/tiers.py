"""Measures tiered storage and the backup with their default settings. Each aim compares figures of the same run.

MinIO and the proxy in front of it stand for other machines, so while the producers' latency is measured, they get only
the CPU time that brokers and clients leave.
"""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

from tests.support import harness
from tests.support.admin_wire import BROKER, Admin
from tests.support.minio import BUCKET, Minio
from tests.bench.objects import many_objects
from tests.bench.programs import cpu_seconds, warm_memory
from tests.support.store_proxy import StoreProxy
from tests.support.tiered import EARLIEST_LOCAL, EARLIEST_PENDING_UPLOAD, LATEST, Topic, connect, erase_disk, eventually, metric, new_cluster_id

MB, MIB = 1_000_000, 1 << 20
LATENCY_SECONDS = 0.03, 0.1
RECORD_BYTES = 10_000
SEGMENT_RECORDS = 16 * MIB // RECORD_BYTES  # This follows from the default of millrace.tiering.segment.bytes.
MOVED_PARTITIONS = 6
SESSION_SECONDS = 2
PARALLEL_GETS = 32
WAIT_SECONDS_MAX = 300


@contextlib.contextmanager
def running(count, tiered, spare=0, lowest_priority=False):
    """Yields the cluster, the store and the proxy. The spare brokers are not started. Without tiers, neither is the store."""
    with contextlib.ExitStack() as cleanup:
        store = Minio()
        cleanup.callback(store.remove)
        proxy = cleanup.enter_context(contextlib.closing(StoreProxy(store.address, LATENCY_SECONDS, lowest_priority)))
        cluster = harness.Cluster(count + spare, count, default_replication_factor=count, min_insync_replicas=min(count, 2),
                                  broker_session_timeout_ms=SESSION_SECONDS * 1000, millrace_tiering_new_topics=str(tiered).lower())
        cleanup.callback(cluster.remove)
        if tiered:
            store.start(*(["chrt", "--idle", "0"] if lowest_priority else []))
            for broker in cluster.brokers:
                connect(broker, store, proxy, "bench")
        try:
            yield cluster.start(cluster.brokers[:count]), store, proxy
        except Exception:
            harness.show("\n".join(broker.log() for broker in cluster.brokers if broker.process))
            raise


def on_three_brokers(partitions):
    return [[(index + replica) % 3 for replica in range(3)] for index in range(partitions)]


def write(topic, partition, records):
    command = ["kcat", "-P", "-b", topic.brokers[0].bootstrap, "-t", topic.name, "-p", str(partition), "-X", "enable.idempotence=true",
               "-X", "batch.size=262144", "-X", "queue.buffering.max.kbytes=32768", "-l"]
    line = os.urandom(RECORD_BYTES // 2).hex().encode() + b"\n"
    with subprocess.Popen([*command, "/dev/stdin"], stdin=subprocess.PIPE, bufsize=MIB, pipesize=MIB) as kcat:
        kcat.stdin.writelines(itertools.repeat(line, records))
    assert kcat.returncode == 0, "kcat could not write the records"


def uploaded_tails(topic):
    """Waits for the uploads, and returns the number of records that the bucket lacks for each partition."""
    def tails():
        return [topic.offset(LATEST, index) - max(0, topic.offset(EARLIEST_PENDING_UPLOAD, index)) for index in topic.partitions]

    eventually(lambda: max(tails()) <= SEGMENT_RECORDS, lambda: f"the uploads end, but these records are left: {tails()}", WAIT_SECONDS_MAX)
    return tails()


def half_fill_active_segments(topic):
    """Active segments are half full on average. Without this, results would depend on the remainder of the size."""
    for index, tail in enumerate(uploaded_tails(topic)):
        write(topic, index, (SEGMENT_RECORDS // 2 - tail) % SEGMENT_RECORDS)
    uploaded_tails(topic)


def peak_mib(broker):
    return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{broker.process.pid}/status").read_text())[1]) / 1024


def medians(rounds):
    return {name: statistics.median(one[name] for one in rounds) for name in rounds[0]}


def timed_copy(topic, placements, new_brokers, reassigns):
    """Returns the seconds from the start of the empty brokers until all replicas are in sync, and the MB that they got."""
    os.sync()
    begin = time.monotonic()
    for broker in new_brokers:
        broker.launch()
    if reassigns:
        harness.until(lambda: all(broker.is_ready() for broker in new_brokers), "the new brokers are ready")
        topic.move(placements)
    harness.until(lambda: topic.is_on(placements), topic.described, WAIT_SECONDS_MAX)
    return {"s": time.monotonic() - begin, "MB copied": metric("replication_received_bytes_total", *new_brokers) / MB}


def replace_and_grow(retained_mb, tiered, rounds):
    with running(3, tiered, spare=3) as (cluster, _, _):
        placements = on_three_brokers(MOVED_PARTITIONS)
        topic = Topic(cluster.brokers, "moved", placements)
        for index in topic.partitions:
            write(topic, index, retained_mb * MB // RECORD_BYTES // MOVED_PARTITIONS)
        if tiered:
            half_fill_active_segments(topic)
        spread = [[node + 3 * ((index + node) % 2) for node in replicas] for index, replicas in enumerate(placements)]
        replaced, grown = [], []
        for number in range(rounds):
            if number:
                topic.move(placements)
                harness.until(lambda: topic.is_on(placements), topic.described, WAIT_SECONDS_MAX)
            os.sync()
            for broker in cluster.brokers[2:]:
                if broker.process:
                    erase_disk(broker)
            time.sleep(SESSION_SECONDS + 1)  # The controller accepts an empty disk only after the old session has expired.
            harness.until(lambda: all(2 not in one.in_sync for one in topic.described().values()), topic.described)
            replaced.append(timed_copy(topic, placements, cluster.brokers[2:3], reassigns=False))
            grown.append(timed_copy(topic, spread, cluster.brokers[3:], reassigns=True))
        return {"replace a disk": medians(replaced), "grow from 3 to 6": medians(grown)}


def moves(arguments):
    small, large = arguments.retained_mb
    if shutil.disk_usage(tempfile.gettempdir()).free < 5 * large * MB:
        sys.exit(f"the row moves needs {5 * large} MB in {tempfile.gettempdir()}: set TMPDIR, or lower --retained-mb")
    times = {}
    for size, tiered in ((small, True), (large, True), (large, False)):
        # Without tiers, a second round would need too much time and disk space.
        for action, figures in replace_and_grow(size, tiered, arguments.rounds if tiered else 1).items():
            times.setdefault(action, []).append(figures["s"])
            for unit, value in figures.items():
                yield f"{action}, {size} MB {'with' if tiered else 'without'} tiers, {unit}", value
    for action, (with_small, with_large, without) in times.items():
        yield f"{action}, {large} MB / {small} MB", with_large / with_small, "at most", 1.2
        yield f"{action}, without / with tiers", without / with_large, "at least", 10


def enable_backup(cluster):
    with Admin(cluster.brokers[0].bootstrap) as admin:
        assert admin.alter(BROKER, "", {"millrace.backup.enable": "true"}).code == 0


def stored_points(proxy):
    """Returns the time of each consistent restore point, and when the store acknowledged it, in seconds since 1970."""
    clock_offset = time.time() - time.monotonic()
    return [(int(found[1]) / 1000, answered + clock_offset) for line, _, answered in proxy.exchanges if (found := re.match(rb"PUT \S+/points/(\d+) ", line))]


def await_point(proxy, after):
    eventually(lambda: any(point >= after for point, _ in stored_points(proxy)), "there is a new restore point", WAIT_SECONDS_MAX)


def produce_at_rate(arguments, tiered, backed_up=False):
    with running(3, tiered, lowest_priority=True) as (cluster, _, proxy):
        topic = Topic(cluster.brokers, "written", on_three_brokers(3))
        for index in topic.partitions:
            write(topic, index, (index + 1) * SEGMENT_RECORDS // 4)  # Real partitions do not all close their segments at once.
        if backed_up:
            enable_backup(cluster)
            await_point(proxy, 0)
        os.sync()
        warm_memory(4 * arguments.rate_mb * arguments.seconds * MB)
        pids = [broker.process.pid for broker in cluster.brokers]
        before, begin = cpu_seconds(*pids), time.time()
        done = harness.run(harness.BINARIES / "millrace", "bench", topic.name, "-b", cluster.bootstrap, "--record-size", RECORD_BYTES, "-o", "json",
                           "--rate", arguments.rate_mb * MB // RECORD_BYTES, "--duration", f"{arguments.seconds}s", timeout=arguments.seconds + 120)
        summary = json.loads(done.stdout.splitlines()[-1])
        uploaded, backup = 0, {}
        if backed_up:
            end = time.time()
            write(topic, 0, 1)  # An idle cluster would postpone its next point.
            await_point(proxy, end)
            # The record that waits longest is one that has just missed a point.
            backup["age s"] = max(stored - max(missed, begin) for (missed, _), (_, stored) in itertools.pairwise(stored_points(proxy)))
        if tiered:
            uploaded = metric("tiered_uploaded_bytes_total", *cluster.brokers)
            uploaded_tails(topic)
        size = summary["records"] * RECORD_BYTES
        return {"MB produced": size / MB, "MB uploaded meanwhile": uploaded / MB, "p99 ms": summary["latencyMs"]["p99"],
                "broker CPU s/GB": (cpu_seconds(*pids) - before) / (size / 1e9), "peak MiB": max(map(peak_mib, cluster.brokers)), **backup}


def uploads(arguments):
    rounds = {False: [], True: []}
    for number, tiered in itertools.product(range(1, arguments.rounds + 1), rounds):
        rounds[tiered].append(produce_at_rate(arguments, tiered))
        yield f"round {number} {'with' if tiered else 'without'} tiers, p99 ms", rounds[tiered][-1]["p99 ms"]
    without, with_tiers = map(medians, rounds.values())
    for name in without:
        yield f"without tiers, {name}", without[name]
        yield f"with tiers, {name}", with_tiers[name]
    yield "p99 with / without tiers", with_tiers["p99 ms"] / without["p99 ms"], "at most", 1.1
    yield "extra broker CPU s/GB", with_tiers["broker CPU s/GB"] - without["broker CPU s/GB"], "at most", 1
    yield "extra peak MiB", with_tiers["peak MiB"] - without["peak MiB"], "at most", 64


def read_after_restart(topic, records):
    """Returns the times at which a consumer started, got its first record, and got its last one."""
    broker = topic.brokers[0]
    broker.stop()
    broker.start()
    topic.offset(LATEST)
    # By default, librdkafka pauses for up to a second whenever its queue has 64 MB.
    command = ["timeout", str(WAIT_SECONDS_MAX), "kcat", "-C", "-q", "-u", "-b", broker.bootstrap, "-t", topic.name, "-p", "0", "-o", "0",
               "-c", str(records), "-f", ".", "-X", "queued.max.messages.kbytes=1000000"]
    begin = time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.PIPE) as kcat:
        marks, first = kcat.stdout.read(1), time.monotonic()
        marks, last = marks + kcat.stdout.read(records - 1), time.monotonic()
    assert len(marks) == records, f"kcat has read {len(marks)} of {records} records"
    return begin, first, last


def round_trips(exchanges, first_record):
    """Returns the length of the longest chain of GETs before the first record, in which each began after the last one's response."""
    count, reached = 0, 0
    for line, asked, answered in sorted(exchanges, key=lambda one: one.answered):
        if line.startswith(b"GET") and b"/tiers/" in line.partition(b"?")[0] and reached <= asked and answered <= first_record:
            count, reached = count + 1, answered
    return count


def parallel_gets_mb_per_second(store, proxy, size):
    keys = itertools.cycle(key for key in store.keys("bench/") if key.endswith(".records"))
    count = size // MIB
    urls = "".join(f'url = "{proxy.endpoint}/{BUCKET}/{key}"\noutput = "/dev/null"\n' for key in itertools.islice(keys, count))
    begin = time.monotonic()
    store.curl("--parallel", "--parallel-immediate", "--parallel-max", str(PARALLEL_GETS), "--range", f"0-{MIB - 1}", "--config", "-", body=urls.encode())
    return count * MIB / MB / (time.monotonic() - begin)


def history(arguments):
    written = max(arguments.retained_mb[0] * MB // RECORD_BYTES, 2 * SEGMENT_RECORDS)
    with running(1, tiered=False) as (cluster, _, _):
        topic = Topic(cluster.brokers, "old", [[0]])
        write(topic, 0, written)
        read_after_restart(topic, written)
        peak_without = peak_mib(cluster.brokers[0])
    rounds = []
    with running(1, tiered=True) as (cluster, store, proxy):
        topic = Topic(cluster.brokers, "old", [[0]], local_retention_bytes=1)
        write(topic, 0, written)
        records = written - uploaded_tails(topic)[0]
        topic.reaches(EARLIEST_LOCAL, records)
        os.sync()
        for _ in range(arguments.rounds):
            proxy.exchanges.clear()
            begin, first, last = read_after_restart(topic, records)
            rounds.append({"first record ms": (first - begin) * 1000, "trips": round_trips(proxy.exchanges, first),
                           "consumer MB/s": records * RECORD_BYTES / MB / (last - begin), "peak MiB": peak_mib(cluster.brokers[0]),
                           "parallel GETs MB/s": parallel_gets_mb_per_second(store, proxy, records * RECORD_BYTES)})
    figures = medians(rounds)
    yield "round trips to the first record", figures.pop("trips"), "at most", 3
    yield from figures.items()
    yield "consumer / parallel GETs", figures["consumer MB/s"] / figures["parallel GETs MB/s"], "at least", 0.5
    yield "extra peak MiB", figures["peak MiB"] - peak_without, "at most", 64


def timed_restore(original, ends, store, proxy):
    """Measures from the start of three empty brokers until a client has read from and written to each partition."""
    cluster, cluster_id = harness.Cluster(millrace_restore_from=harness.CLUSTER_ID), new_cluster_id()
    topic = original.twin(cluster.brokers)
    for broker in cluster.brokers:
        connect(broker, store, proxy, "bench")
        broker.properties["millrace_cluster_id"] = cluster_id

    def use(index):
        for offset in (0, ends[index] - 1):
            done = harness.run("kcat", "-C", "-q", "-b", cluster.bootstrap, "-t", topic.name, "-p", index, "-o", offset, "-c", 1, "-f", "%o %S")
            assert done.stdout == b"%d %d" % (offset, RECORD_BYTES), done
        write(topic, index, 1)

    try:
        os.sync()
        begin = time.monotonic()
        cluster.start()
        assert [topic.offset(LATEST, index) for index in topic.partitions] == ends
        figures = {"all leaders answer, s": time.monotonic() - begin}
        eventually(lambda: topic.is_on(on_three_brokers(len(ends))), topic.described, WAIT_SECONDS_MAX)
        figures["all replicas are in sync, s"] = time.monotonic() - begin
        with concurrent.futures.ThreadPoolExecutor(len(ends)) as pool:
            list(pool.map(use, topic.partitions))
        return {**figures, "serves": time.monotonic() - begin, "peak MiB": max(map(peak_mib, cluster.brokers))}
    finally:
        cluster.remove()


def lose_and_restore(retained_mb, tiered):
    with running(3, tiered=True) as (cluster, store, proxy):
        # The topic fills much faster before it has followers and a backup.
        placements = on_three_brokers(MOVED_PARTITIONS)
        topic = Topic(cluster.brokers, "restored", [replicas[:1] for replicas in placements], min_insync_replicas=1, remote_storage_enable=str(tiered).lower())
        for index in topic.partitions:
            write(topic, index, retained_mb * MB // RECORD_BYTES // MOVED_PARTITIONS)
        if tiered:
            half_fill_active_segments(topic)
        topic.move(placements)
        eventually(lambda: topic.is_on(placements), topic.described, WAIT_SECONDS_MAX)
        enable_backup(cluster)
        await_point(proxy, 0)
        ends = [topic.offset(LATEST, index) for index in topic.partitions]
        cluster.remove()
        return timed_restore(topic, ends, store, proxy)


def restore_cluster(arguments):
    for size, tiered in zip(arguments.retained_mb, (False, True), strict=True):
        title, figures = f"{size} MB {'with' if tiered else 'without'} tiers", lose_and_restore(size, tiered)
        yield f"{title}, serves clients, s", figures.pop("serves"), "at most", 30
        yield from ((f"{title}, {name}", value) for name, value in figures.items())


def restore_points(arguments):
    rounds = {False: [], True: []}
    for number, backed_up in itertools.product(range(1, arguments.rounds + 1), rounds):
        rounds[backed_up].append(produce_at_rate(arguments, tiered=True, backed_up=backed_up))
        yield f"round {number} {'with' if backed_up else 'without'} the backup, p99 ms", rounds[backed_up][-1]["p99 ms"]
    without, with_backup = map(medians, rounds.values())
    for name in ("MB produced", "p99 ms", "broker CPU s/GB", "peak MiB"):
        yield f"without the backup, {name}", without[name]
        yield f"with the backup, {name}", with_backup[name]
    yield "p99 with / without the backup", with_backup["p99 ms"] / without["p99 ms"], "at most", 1.1
    yield "extra broker CPU s/GB", with_backup["broker CPU s/GB"] - without["broker CPU s/GB"], "at most", 1
    yield "highest age of a record when its point is stored, s", max(one["age s"] for one in rounds[True]), "at most", 10


def verdict(value, bound, limit):
    is_met = value <= limit if bound == "at most" else value >= limit
    return f"   aim: {bound} {limit}, {'met' if is_met else 'MISSED'}"


def measured(arguments):
    """Prints each figure as soon as it is known, and returns them all."""
    harness.need("kcat", "kcat")
    rows = [row for row in (moves, uploads, history, restore_cluster, restore_points, many_objects) if arguments.work in row.__name__]
    if not rows:
        sys.exit("--work must select moves, uploads, history, restore_cluster, restore_points or many_objects")
    figures = {}
    for row in rows:
        for name, value, *aim in row(arguments):
            figures.setdefault(row.__name__, {})[name] = value
            print(f"{row.__name__:15} {name:54} {value:10.2f}{verdict(value, *aim) if aim else ''}", flush=True)
    return figures
