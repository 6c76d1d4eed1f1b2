#!/usr/bin/env python3
"""Checks crds/ with a real API server. It accepts the definitions and samples/taken_*, and refuses samples/refused_*
with the words in their first line.

Each document of a sample is applied in turn. Only the last one may be refused. Tests of operator/api read the same
samples, so the local API server and the real one agree.

Needs etcd, kube-apiserver and kubectl, which cmake/install-tools installs. Without them, the exit code is 77 (skipped).
"""
import json
import os
import pathlib
import re
import subprocess
import unittest

from tests.crds.api_server import api_server, install_crds, need_programs

TOP = pathlib.Path(__file__).resolve().parents[2]
SAMPLES = sorted((TOP / "tests/crds/samples").glob("*.yaml"))
PLURALS = sorted(file.stem for file in (TOP / "crds").glob("*.yaml"))

need_programs()


class Crds(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        admin = cls.enterClassContext(api_server())
        cls.environment = dict(os.environ, KUBECONFIG=str(admin))
        install_crds(admin, TOP / "crds")

    @classmethod
    def kubectl(cls, *words, text=None, check=True):
        done = subprocess.run(["kubectl", *map(str, words)], env=cls.environment, input=text, capture_output=True, text=True)
        if check and done.returncode != 0:
            raise AssertionError(f"kubectl {' '.join(map(str, words))}: {done.stdout}{done.stderr}")
        return done

    def tearDown(self):
        self.kubectl("delete", ",".join(PLURALS), "--all")

    def apply(self, document, check=True):
        return self.kubectl("apply", "--validate=strict", "-f", "-", text=document, check=check)

    def test_the_definitions_are_structural_and_nothing_in_them_is_unknown(self):
        for name in PLURALS:
            self.kubectl("apply", "--dry-run=server", "--validate=strict", "-f", TOP / f"crds/{name}.yaml")
            conditions = self.kubectl("get", "crd", f"{name}.millrace.dev", "-o", "jsonpath={.status.conditions[*].type}").stdout
            self.assertNotIn("NonStructuralSchema", conditions)

    def test_samples(self):
        self.assertTrue(SAMPLES)
        for sample in SAMPLES:
            with self.subTest(sample.name):
                text = sample.read_text()
                *before, last = text.split("---\n")
                for document in before:
                    self.apply(document)
                answer = self.apply(last, check=False)
                if sample.name.startswith("taken_"):
                    self.assertEqual(answer.returncode, 0, answer.stderr)
                else:
                    words = re.match(r"# says: (.*)", text)[1]
                    self.assertNotEqual(answer.returncode, 0, f"it was taken: {answer.stdout}")
                    self.assertIn(words, answer.stderr)
                self.kubectl("delete", "kafka" + sample.name.split("_")[1], "--all")

    def test_defaults_columns_and_short_names(self):
        self.apply((TOP / "tests/crds/samples/taken_topic_smallest.yaml").read_text())
        self.apply((TOP / "tests/crds/samples/taken_cluster_smallest.yaml").read_text())
        spec = self.kubectl("get", "kft", "payments", "-o", "jsonpath={.spec}").stdout
        self.assertIn('"deletionPolicy":"Delete"', spec)
        for kind, name in (("kfc", "orders"), ("kft", "payments")):
            self.assertEqual(self.status_of(kind, name), {"observedGeneration": -1}, "GitOps tools wait for the operator")
        self.assertRegex(self.kubectl("get", "kfc").stdout.splitlines()[0], r"NAME\s+READY\s")
        self.assertRegex(self.kubectl("get", "kft").stdout.splitlines()[0], r"CLUSTER\s+READY\s")

    def status_of(self, kind, name):
        return json.loads(self.kubectl("get", kind, name, "-o", "json").stdout).get("status", {})

    def patch_status(self, kind, name, status, check=True):
        return self.kubectl("patch", kind, name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}), check=check)

    def test_a_whole_status_is_kept_and_what_is_not_in_the_schema_is_not(self):
        for kind, plural, name in (("kafkacluster", "kfc", "orders"), ("kafkatopic", "kft", "payments")):
            sample = "cluster" if plural == "kfc" else "topic"
            self.apply((TOP / f"tests/crds/samples/taken_{sample}_smallest.yaml").read_text())
            whole = json.loads((TOP / f"tests/crds/status/{kind}.json").read_text())
            self.patch_status(plural, name, whole)
            self.assertEqual(self.status_of(plural, name), whole)
            self.patch_status(plural, name, {"partitons": 7})
            self.assertEqual(self.status_of(plural, name), whole, "a field that is not in the schema is dropped")
            for wrong in ({"replicas": "three"}, {"conditions": [{"type": "Ready", "status": "Maybe"}]}, {"observedGeneration": True}):
                refused = self.patch_status(plural, name, wrong, check=False)
                self.assertNotEqual(refused.returncode, 0, wrong)
                self.assertIn("status." + next(iter(wrong)), refused.stderr)

    def test_scale_and_status_are_subresources(self):
        self.apply((TOP / "tests/crds/samples/taken_cluster_smallest.yaml").read_text())
        self.kubectl("scale", "kfc", "orders", "--replicas=5")
        self.assertEqual(self.kubectl("get", "kfc", "orders", "-o", "jsonpath={.spec.replicas}/{.metadata.generation}").stdout, "5/2")
        status = '{"status":{"replicas":5,"selector":"a=b","conditions":[{"type":"Ready","status":"True"}]}}'
        self.kubectl("patch", "kfc", "orders", "--subresource=status", "--type=merge", "-p", status)
        self.assertEqual(self.kubectl("get", "kfc", "orders", "-o", "jsonpath={.metadata.generation}").stdout, "2")
        self.assertRegex(self.kubectl("get", "kfc", "orders").stdout, r"orders\s+True")

    def test_workers_and_connectors_scale_and_have_selectors_as_strings(self):
        for kind, name, field in (("connect", "etl", "replicas"), ("connector", "shop", "tasksMax")):
            plural = f"kafka{kind}s"
            path = f"/apis/millrace.dev/v1alpha1/namespaces/default/{plural}/{name}/scale"
            self.apply((TOP / f"tests/crds/samples/taken_{kind}_smallest.yaml").read_text())
            self.patch_status(plural, name, {field: 2, "selector": "millrace.dev/connect=etl"})
            scale = json.loads(self.kubectl("get", "--raw", path).stdout)
            self.assertEqual((scale["spec"], scale["status"]), ({"replicas": 1}, {"replicas": 2, "selector": "millrace.dev/connect=etl"}))
            self.kubectl("scale", plural, name, "--replicas=3")
            self.assertEqual(self.kubectl("get", plural, name, "-o", f"jsonpath={{.spec.{field}}}").stdout, "3")


if __name__ == "__main__":
    unittest.main()
