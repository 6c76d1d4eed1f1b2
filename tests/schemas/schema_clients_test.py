"""Confluent's serializers for Go, JavaScript and Python read each other's records, and franz-go manages the registry."""

import json
import os
import pathlib
import select
import shutil
import subprocess
import unittest

from tests.schemas.serializers_test_support import DESCRIPTORS, ClientError, Scenarios, SecureRegistry, id_in, in_each_format, price_reference, text_of

from tests.support import npm
from tests.support.harness import TOP, WAIT_SECONDS_MAX, skip
from tests.schemas.serializers_test import python

HERE = pathlib.Path(__file__).resolve().parent
BUILD_SECONDS_MAX = 900
PROGRAMS = {}


def build_go():
    def tool(*arguments):
        return subprocess.run(["go", *arguments], cwd=HERE / "go", capture_output=True, text=True, timeout=BUILD_SECONDS_MAX,
                              env={**os.environ, "GOGC": "400", "GOFLAGS": "-mod=readonly -p=1 -buildvcs=false"})

    if not shutil.which("go"):
        skip("go is missing: install Go 1.26 or newer")
    if (fetched := tool("mod", "download")).returncode != 0:
        skip(f"the Go modules could not be downloaded, or this Go is too old for them: {fetched.stderr[-300:]}")
    program = TOP / "build/go-serializers"
    built = tool("build", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-w", "-o", program, ".")
    assert built.returncode == 0, built.stderr
    return program


def start(*command, cwd=None):
    """The program answers each line with a job with a line that has its `result` or its `error`."""
    program = unittest.enterModuleContext(subprocess.Popen([*command, DESCRIPTORS], cwd=cwd, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    unittest.addModuleCleanup(program.kill)
    return program


def ask(name, job):
    program = PROGRAMS[name]
    print(json.dumps(job), file=program.stdin, flush=True)
    if not select.select([program.stdout], [], [], WAIT_SECONDS_MAX)[0]:
        program.kill()
    line = program.stdout.readline()
    assert line, f"the program for {name} has ended or did not answer"
    answer = json.loads(line)
    if "error" in answer:
        raise ClientError(answer["error"])
    return answer["result"]


def go(job):
    return ask("go", job)


def javascript(job):
    return ask("javascript", job)


READERS = (go, javascript, python)


class Go(Scenarios, unittest.TestCase):
    language, readers, derives_schemas = staticmethod(go), READERS, True


class JavaScript(Scenarios, unittest.TestCase):
    language, readers, derives_schemas = staticmethod(javascript), READERS, True


class Python(Scenarios, unittest.TestCase):
    language, readers = staticmethod(python), READERS

    def test_all_languages_share_one_version_of_a_protobuf_file(self):
        self.kind, self.topic, ids = "PROTOBUF", "orders", {}
        for language in READERS:
            self.language = language
            ids[language.__name__] = id_in(self.write(register=True, normalize=True))
        self.assertEqual(len(set(ids.values())), 1, ids)


class FranzGo(SecureRegistry, unittest.TestCase):
    language, readers = staticmethod(python), READERS

    def play(self, scenario, **more):
        """go/franz_go.go compares the responses, and raises ClientError here if one differs."""
        order = {"schema": text_of("order", self.kind), "schemaType": self.kind, "references": [price_reference(self.kind)]}
        return go(self.job(scenario=scenario, order=order, price={"schema": text_of("price", self.kind), "schemaType": self.kind}, **more))

    @in_each_format
    def test_schemas_are_registered_found_and_listed(self):
        self.play("queries")

    @in_each_format
    def test_compatibility_is_configured_and_checked(self):
        self.play("compatibility")

    @in_each_format
    def test_modes_refuse_changes_or_allow_imports(self):
        self.play("modes")

    @in_each_format
    def test_versions_and_subjects_are_deleted(self):
        self.play("deletion")

    @in_each_format
    def test_contexts_are_used_listed_and_deleted(self):
        self.play("contexts")

    @in_each_format
    def test_its_serde_reads_and_writes_the_records_of_the_others(self):
        self.register_files()
        self.assert_readable(self.play("serde", record=self.write()))


if __name__ == "__main__":
    sources = HERE / "javascript_serializers"
    PROGRAMS.update(go=start(build_go()), javascript=start("node", sources / "serializers.mjs", cwd=npm.install(sources)))
    unittest.main()
