"""What GitOps tools make of the status of our objects: Argo CD by its health check, Flux and Helm by kstatus."""

import json
import pathlib
import shutil
import subprocess
import sys
import unittest

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHECKS = yaml.safe_load((ROOT / "deploy/gitops/argocd-health.yaml").read_text())["data"]


def object_with(*conditions, observed=2):
    """An object of generation 2. Each condition is (type, status)."""
    listed = [{"type": name, "status": status, "reason": "R", "message": f"{name} {status}"} for name, status in conditions]
    return {"metadata": {"generation": 2}, "status": {"observedGeneration": observed, "conditions": listed}}


OBJECTS = {  # name: (object, health in Argo CD, status in kstatus)
    "a new object, with the default of its definition": (
        {"metadata": {"generation": 1}, "status": {"observedGeneration": -1}}, "Progressing", "InProgress"),
    "a cluster that serves as specified": (object_with(("Ready", "True"), ("Progressing", "False")), "Healthy", "Current"),
    "a specification that the operator has not seen": (object_with(("Ready", "True"), observed=1), "Progressing", "InProgress"),
    "a roll while all brokers serve": (object_with(("Ready", "True"), ("Reconciling", "True")), "Progressing", "InProgress"),
    "a broker that does not start": (object_with(("Ready", "False"), ("Reconciling", "True")), "Progressing", "InProgress"),
    "a refused specification": (object_with(("Ready", "False"), ("Stalled", "True")), "Degraded", "Failed"),
}


def lua(value):
    """The value as a Lua expression."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"[{json.dumps(key)}] = {lua(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list):
        return "{" + ", ".join(map(lua, value)) + "}"
    return json.dumps(value)


def argo_health(check, thing):
    program = f"obj = {lua(thing)}\nlocal function check()\n{check}\nend\nprint(check().status)"
    return subprocess.run(["lua5.4", "-"], input=program, capture_output=True, text=True, check=True).stdout.strip()


def kstatus(thing):
    """The rules of sigs.k8s.io/cli-utils/pkg/kstatus for objects of unknown kinds, as Flux and Helm apply them."""
    status = thing.get("status", {})
    if status.get("observedGeneration", thing["metadata"]["generation"]) != thing["metadata"]["generation"]:
        return "InProgress"
    conditions = {one["type"]: one["status"] for one in status.get("conditions", [])}
    if conditions.get("Reconciling") == "True":  # never together with Stalled
        return "InProgress"
    if conditions.get("Stalled") == "True":
        return "Failed"
    return "Current" if conditions.get("Ready", "True") == "True" else "InProgress"


class GitOpsTest(unittest.TestCase):
    def test_argo_cd_shows_whether_an_object_is_as_specified(self):
        for kind in (yaml.safe_load(file.read_text())["spec"]["names"]["kind"] for file in (ROOT / "crds").glob("*.yaml")):
            for name, (thing, health, _) in OBJECTS.items():
                with self.subTest(name, kind=kind):
                    self.assertEqual(argo_health(CHECKS[f"resource.customizations.health.millrace.dev_{kind}"], thing), health)

    def test_flux_and_helm_wait_until_an_object_is_as_specified(self):
        for name, (thing, _, status) in OBJECTS.items():
            with self.subTest(name):
                self.assertEqual(kstatus(thing), status)


if __name__ == "__main__":
    if shutil.which("lua5.4") is None:
        print("SKIPPED: lua5.4 is not installed")
        sys.exit(77)
    unittest.main()
