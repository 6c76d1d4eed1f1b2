"""Downloads the source of librdkafka's tests in Debian's version, and builds it in build/librdkafka. The repository
contains none of it."""

import glob
import os
import shutil
import subprocess
import sys

from tests.support.harness import KAFKA_FETCH_SECONDS_MAX, KAFKA_TOOL, TOP, skip

VERSION = "2.0.2-1"
PLACE = TOP / "build/librdkafka"
SOURCE = PLACE / f"librdkafka-{VERSION.partition('-')[0]}"
RUNNER = SOURCE / "tests/test-runner"
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
BUILT = PLACE / "built"  # written last, so that an interrupted build starts again
LOG_END = 3000  # bytes of a failed step's log to print
FETCH_SECONDS_MAX, BUILD_SECONDS_MAX = 300, 1800


def do(step, command, cwd, seconds_max, **environment):
    """Runs one step of the build. Prints its output only if it fails."""
    log = PLACE / f"{step}.log"
    with open(log, "w") as out:
        try:
            code = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, stdout=out, stderr=out, timeout=seconds_max,
                                  env={**os.environ, **environment}).returncode
        except subprocess.TimeoutExpired:
            code = f"no end within {seconds_max} s"
    if code != 0:
        print(log.read_text(errors="replace")[-LOG_END:], f"{step}: {code}", sep="\n", flush=True)
    return code == 0


def package_sources():
    """The lines of a sources.list for packages and sources of Debian's main archive, from this machine's mirror."""
    if not shutil.which("apt-get"):
        return []
    asked = subprocess.run(["apt-get", "indextargets", "--format", "$(LABEL) $(COMPONENT)|$(SITE) $(RELEASE) $(COMPONENT)",
                            "Created-By: Packages"], capture_output=True, text=True)
    signed_by = f"[signed-by={KEYRING}] " if os.path.exists(KEYRING) else ""
    lines = set()
    for target in asked.stdout.splitlines():
        archive, place = target.split("|")
        if archive == "Debian main":
            lines.update(f"{kind} {signed_by}{place}" for kind in ("deb", "deb-src"))
    return sorted(lines)


def fetch():
    """Downloads the sources with apt. It uses its own configuration and package lists, and leaves those of the machine
    alone."""
    lines = package_sources()
    if not lines:
        skip("apt knows no Debian archive to get librdkafka's source from: apt-get update may help")
    apt = PLACE / "apt"
    for directory in ("lists/partial", "archives/partial"):
        (apt / directory).mkdir(parents=True, exist_ok=True)
    (apt / "sources.list").write_text("\n".join(lines) + "\n")
    (apt / "apt.conf").write_text(f'Dir::Etc::sourcelist "{apt}/sources.list";\nDir::Etc::sourceparts "/dev/null";\n'
                                  f'Dir::State::lists "{apt}/lists";\nDir::Cache "{apt}";\nDir::Cache::archives "{apt}/archives";\n'
                                  'APT::Sandbox::User "root";\n')

    def ask(step, *command):
        if not do(step, command, PLACE, FETCH_SECONDS_MAX, APT_CONFIG=str(apt / "apt.conf")):
            skip(f"the source of librdkafka {VERSION} could not be had: '{' '.join(command)}' failed")

    ask("update", "apt-get", "update")
    # RapidJSON has headers only. Without it, the tests that read statistics are left out.
    ask("headers", "apt-get", "download", "rapidjson-dev")
    ask("unpack", "dpkg-deb", "-x", glob.glob(str(PLACE / "rapidjson-dev_*.deb"))[0], str(PLACE / "headers"))
    ask("source", "apt-get", "source", f"librdkafka={VERSION}")  # last: if it exists, all files do


def offer_kafka_tools():
    """Creates a directory like an installation of Apache Kafka, which the tests need for their Java programs. Returns
    None if that is not possible."""
    fetched = subprocess.run([str(KAFKA_TOOL.parent / "fetch"), "tools"], capture_output=True, text=True, timeout=KAFKA_FETCH_SECONDS_MAX)
    if fetched.returncode != 0:
        return None
    path = PLACE / "kafka"
    (path / "bin").mkdir(parents=True, exist_ok=True)
    (path / "libs").unlink(missing_ok=True)
    (path / "libs").symlink_to(fetched.stdout.strip())
    scripts = {name: f'exec "{KAFKA_TOOL}" {name} "$@"' for name in ("kafka-topics", "kafka-acls")}
    scripts["kafka-run-class"] = f'exec java -Xmx256M -cp "$CLASSPATH:{path}/libs/*" "$@"'
    for name, command in scripts.items():
        script = path / "bin" / f"{name}.sh"
        script.write_text(f"#!/bin/sh\n{command}\n")
        script.chmod(0o755)
    return path


def correct_comparison():
    """Test 0113 orders partitions so that each of two can come before the other. Its std::map then crashes, depending on
    the order in which records arrive."""
    file, by_topic = SOURCE / "tests/0113-cooperative_rebalance.cpp", "return a.topic < b.topic;"
    file.write_text(file.read_text().replace(by_topic, "return a.partition == b.partition && a.topic < b.topic;"))


def build(jobs):
    """Downloads and builds missing parts. Skips the whole run if that is not possible."""
    if BUILT.exists():
        return
    PLACE.mkdir(parents=True, exist_ok=True)
    if not SOURCE.exists():
        print(f"getting the source of librdkafka {VERSION}", flush=True)
        fetch()
    correct_comparison()
    print(f"building librdkafka and its tests with {jobs} jobs (minutes)", flush=True)
    # The brokers have no Kerberos. The one test that needs curl, for a token server, runs with another build: see protection.py.
    leave_out = ["--disable-gssapi", "--disable-curl"]
    for step, command in (("configure", ["./configure", "--no-download", "--disable-optimization", "--disable-debug-symbols", *leave_out]),
                          ("libs", ["make", f"-j{jobs}", "libs"]),
                          ("tests", ["make", "-C", "tests", f"-j{jobs}", "build"])):
        if not do(step, command, SOURCE, BUILD_SECONDS_MAX, CPLUS_INCLUDE_PATH=f"{PLACE}/headers/usr/include"):
            sys.exit(f"librdkafka was not built: see {PLACE}/{step}.log")
    BUILT.touch()
