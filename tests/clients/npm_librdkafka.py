"""Builds the librdkafka whose sources and tests come with @confluentinc/kafka-javascript. It is newer than Debian's."""

import os
import pathlib
import subprocess

from tests.support import npm

SOURCES = pathlib.Path(__file__).parent / "confluent_javascript"
MODULES = npm.install(SOURCES) / "node_modules"
MAKE = ["make", f"-j{os.cpu_count()}"]
BUILD_SECONDS_MAX = 1800


def build_library(library: pathlib.Path, then: list[str | pathlib.Path]) -> None:
    """Runs the command `then` in the library's folder afterwards."""
    configure = ["./configure", "--no-download", "--disable-optimization", "--disable-debug-symbols", "--disable-gssapi", "--disable-curl"]
    for command in (configure, [*MAKE, "libs"], then):
        done = subprocess.run(command, cwd=library, capture_output=True, text=True, timeout=BUILD_SECONDS_MAX)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
