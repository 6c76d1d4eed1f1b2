"""Runs the cluster tests of Apache Kafka's own test jars against Millrace. known.txt lists those that fail, with the reasons.

usage: kafka_suite_test [--kafka] [NAME...]

A NAME is a part of a class's name, or CLASS#METHOD without the package. With --kafka, the same adapter starts Apache
Kafka's brokers, and only the tests that known.txt marks with "!" or "kafka" may fail.
"""

import argparse
import collections
import fnmatch
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import zipfile

from tests.support import java
from tests.support.harness import KAFKA_TOOL, TOP, Broker, free_ports, run

HERE = pathlib.Path(__file__).resolve().parent
WORK = TOP / "build/kafka_suite_run"
BROKERS_MAX, LANES = 8, 3  # The tests mostly wait, so several JVMs share them.
SECONDS_MAX = 2400


def test_classes(jars):
    for jar in sorted(jars.glob("kafka*-test.jar")):
        with zipfile.ZipFile(jar) as archive:
            yield from (name.removesuffix(".class").replace("/", ".") for name in sorted(archive.namelist())
                        if name.endswith("Test.class") and b"common/test/api/ClusterTe" in archive.read(name))


def select(classes, names):
    if not names:
        return classes
    return [one + "".join(name.partition("#")[1:]) for one in classes for name in names if name.partition("#")[0] in one]


def launch(number, tests, class_path, is_kafka):
    folder = WORK / str(number)
    folder.mkdir()
    manual = (TOP / "docs/reference/configuration.md").read_text()
    logging = f"-Dlog4j2.configurationFile={KAFKA_TOOL.parent}/log4j2.properties"
    properties = re.findall(r"^\| `([a-z0-9.]+)` \| (?:string|list|int|long|short|double|boolean|password)", manual, re.M)
    millrace = [f"-Dbroker={Broker.program.resolve()}", f"-Dproperties={','.join(properties)}", f"-Dports={','.join(map(str, free_ports(3 * BROKERS_MAX)))}"]
    with open(folder / "log", "w") as log:
        return subprocess.Popen(["java", "-Xmx2G", *java.OPTIONS, f"-Djava.io.tmpdir={folder}", logging,
                                 *([] if is_kafka else millrace), "-cp", class_path, "org.apache.kafka.common.test.junit.Suite", *tests],
                                cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)


def results_of(tests, class_path, is_kafka):
    lanes = [launch(number, tests[number::LANES], class_path, is_kafka) for number in range(min(LANES, len(tests)))]
    try:
        codes = [lane.wait(SECONDS_MAX) for lane in lanes]
    finally:
        for lane in lanes:
            if lane.poll() is None:
                os.killpg(lane.pid, signal.SIGKILL)
    assert codes and not any(codes), f"the JVMs exited with {codes}; see {WORK}"
    return [line.split("\t") for file in WORK.glob("*/results.tsv") for line in file.read_text().splitlines()]


def known_failures(is_kafka):
    """Maps each pattern of known.txt to whether its tests always fail."""
    lines = [(*line.split(), "")[:2] for line in (HERE / "known.txt").read_text().splitlines() if line.startswith("  ")]
    marks = ("!", "kafka") if is_kafka else ("", "!", "?")
    return {pattern: mark in ("", "!") for pattern, mark in lines if mark in marks}


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("-v", action="store_true", help="accepted as by the other tests; the output is the same")
    parser.add_argument("--kafka", action="store_true")
    parser.add_argument("names", nargs="*")
    arguments = parser.parse_args()
    libraries = java.class_path(HERE)
    shutil.rmtree(WORK, ignore_errors=True)
    run("javac", "-proc:none", "-cp", libraries, "-d", WORK / "classes", *HERE.glob("*.java"), timeout=600)
    tests = select(list(test_classes(pathlib.Path(libraries).parent)), arguments.names)
    results = results_of(tests, f"{WORK}/classes:{libraries}", arguments.kafka)
    known = known_failures(arguments.kafka)
    failed = {name.rpartition(".")[2]: reason for name, outcome, _, reason in results if outcome == "FAILED"}
    wrong = [f"{name} fails: {reason[:600]}" for name, reason in sorted(failed.items()) if not any(fnmatch.fnmatchcase(name, one) for one in known)]
    if not arguments.names:
        wrong += [f"{one} is in known.txt, but does not fail" for one, is_certain in known.items() if is_certain and not fnmatch.filter(failed, one)]
    for reason, count in collections.Counter(reason for _, outcome, _, reason in results if outcome == "ABORTED").most_common():
        print(f"{count} do not apply: {reason}")
    print(*wrong, dict(collections.Counter(outcome for _, outcome, _, _ in results)), f"The logs are in {WORK}.", sep="\n")
    sys.exit(bool(wrong) or not results)


if __name__ == "__main__":
    main()
