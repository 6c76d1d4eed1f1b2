"""Resolves Java libraries with Maven, and runs Java programs in the background."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from tests.support.harness import TOP, need, show, skip

OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=5", "-XX:+UseSerialGC"]  # save CPU in short runs
INSTALL_SECONDS_MAX = 300
LOG_END = 8000  # characters


@contextlib.contextmanager
def maven_lock() -> Iterator[None]:
    """Lets one Maven process at a time use the local repository. tests/apache_kafka/fetch takes the same lock."""
    (TOP / "build").mkdir(exist_ok=True)
    with open(TOP / "build/maven.lock", "w") as lock:
        subprocess.run(["flock", "-w", str(2 * INSTALL_SECONDS_MAX), "0"], stdin=lock, check=True)
        yield


def class_path(folder: pathlib.Path, into: pathlib.Path | None = None) -> str:
    """Installs the dependencies of the folder's pom.xml in build/, unless they are there already."""
    need("javac", "default-jdk-headless")
    need("mvn", "maven")
    pom, into = folder / "pom.xml", into or TOP / "build" / folder.name
    done, wanted = into / pom.name, pom.read_bytes()  # A missing file is an error, and no reason to skip.

    def is_current() -> bool:
        return done.exists() and done.read_bytes() == wanted

    if is_current():
        return f"{into}/*"
    with maven_lock():
        if not is_current():
            shutil.rmtree(into, ignore_errors=True)
            maven = subprocess.run(["mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={into}"],
                                   capture_output=True, text=True, timeout=INSTALL_SECONDS_MAX, env={"MAVEN_OPTS": " ".join(OPTIONS), **os.environ})
            if maven.returncode != 0:
                skip(f"the libraries of {pom} could not be resolved from Maven Central: {maven.stdout[-300:]}")
            shutil.copy(pom, done)
    return f"{into}/*"


class JavaProgram:
    """Runs in a temporary directory. Its only argument is a file with the properties."""

    def __init__(self, libraries, main, properties, options=("-Xmx512M", *OPTIONS)):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-java-"))
        (self.directory / "properties").write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        self.command = ["java", *options, f"-Djava.io.tmpdir={self.directory}", "-cp", libraries, main, "properties"]
        self.start()

    def start(self):
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(self.command, cwd=self.directory, stdout=log, stderr=log)

    def log(self):
        return show((self.directory / "log").read_text(errors="replace")[-LOG_END:])

    def kill(self):
        self.process.kill()
        self.process.wait()

    def remove(self):
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)
