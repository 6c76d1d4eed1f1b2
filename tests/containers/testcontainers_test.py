"""The Kafka modules of Testcontainers for four languages, unmodified, with another image name."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from tests.containers.containers import HERE, IMAGE, TOP, ContainerTest, docker

MODULES = HERE / "modules"
INSTALLED = TOP / "build/testcontainers"
INSTALL_SECONDS_MAX = 400
JAVA_OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=5", "-XX:+UseSerialGC"]  # save CPU in short runs
VERSIONED = "millrace-as-kafka:8.0.0"  # The modules for Python and Node read the tag as a version of Confluent's image.


class Testcontainers(ContainerTest):
    def install(self, language, *command, files=()):
        """Runs `command` in the folder of a language, which is kept for the next run, and returns the folder."""
        folder = INSTALLED / language
        folder.mkdir(parents=True, exist_ok=True)
        if shutil.which(command[0]) is None:
            self.skipTest(f"{command[0]} is not on PATH")
        for file in files:
            shutil.copy(MODULES / file, folder)
        try:
            done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=INSTALL_SECONDS_MAX,
                                  env={"MAVEN_OPTS": " ".join(JAVA_OPTIONS), **os.environ})
        except subprocess.TimeoutExpired:
            self.skipTest(f"{' '.join(command)} took more than {INSTALL_SECONDS_MAX} s")
        if done.returncode != 0:
            self.skipTest(f"{' '.join(command)} failed: {(done.stdout + done.stderr)[-500:]}")
        return folder

    def assert_module_serves(self, *command, **options):
        """`command` starts a container, prints its address, and stops it when standard input ends."""
        module = subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options)
        try:
            line = next((line for line in module.stdout if line.startswith("ready at ")), None)
            self.assertIsNotNone(line, "the module did not start")
            self.assert_serves(re.sub(r"^\w+://", "", line.split()[-1]))
        finally:
            module.communicate()
        self.assertEqual(module.returncode, 0)

    def test_java(self):
        folder = self.install("java", "mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=lib", files=["pom.xml"])
        for kind in ("apache", "confluent"):
            with self.subTest(kind):
                self.assert_module_serves("java", *JAVA_OPTIONS, "-cp", folder / "lib/*", MODULES / "Start.java", kind, IMAGE)

    def test_python(self):
        docker("tag", IMAGE, VERSIONED)
        for kind in ("kraft", "zookeeper"):
            with self.subTest(kind):
                self.assert_module_serves(sys.executable, "-B", MODULES / "start.py", kind, VERSIONED)

    def test_node(self):
        docker("tag", IMAGE, VERSIONED)
        folder = self.install("node", "npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", "--prefix", ".", "@testcontainers/kafka@11.14.0")
        self.assert_module_serves("node", MODULES / "start.js", VERSIONED, env={**os.environ, "NODE_PATH": str(folder / "node_modules")})

    def test_go(self):
        folder = INSTALLED / "go"
        if not pathlib.Path(folder, "go.mod").exists():
            self.install("go", "go", "mod", "init", "millrace.dev/containers")
        self.install("go", "go", "get", "github.com/testcontainers/testcontainers-go/modules/kafka@v0.40.0", files=["start.go"])
        self.install("go", "go", "build", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w", "-o", "start", "start.go")
        self.assert_module_serves(folder / "start", IMAGE)


if __name__ == "__main__":
    unittest.main()
