"""Checks the ScaledObjects in deploy/kubernetes against KEDA's schema. dashboards_test.py runs their queries.

SCHEMA restates the rules of KEDA 2.20 for the fields that the manifest uses. To check against KEDA's own definition too,
set MILLRACE_KEDA_CRD to a copy of config/crd/bases/keda.sh_scaledobjects.yaml from its repository.
"""

import os
import pathlib
import unittest

import yaml

MANIFESTS = pathlib.Path(__file__).resolve().parents[2] / "deploy/kubernetes"
SCALED_OBJECT = yaml.safe_load((MANIFESTS / "autoscaler-keda.yaml").read_text())
TYPES = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool}
TEXT, NUMBER = {"type": "string"}, {"type": "integer"}


def fields(*required, **properties):
    return {"type": "object", "required": required, "properties": properties}


def list_of(items, **limits):
    return {"type": "array", "items": items, **limits}


RULES = fields(stabilizationWindowSeconds=NUMBER, policies=list_of(fields("type", "value", "periodSeconds", type=TEXT, value=NUMBER, periodSeconds=NUMBER)))
TRIGGER = fields("type", "metadata", type=TEXT, metricType=TEXT, metadata={"type": "object", "additionalProperties": TEXT})
SCHEMA = fields("spec", apiVersion=TEXT, kind=TEXT, metadata={"type": "object"}, spec=fields(
    "scaleTargetRef", "triggers",
    scaleTargetRef=fields("name", apiVersion=TEXT, kind=TEXT, name=TEXT),
    minReplicaCount={**NUMBER, "minimum": 0},
    maxReplicaCount={**NUMBER, "minimum": 1},
    triggers=list_of(TRIGGER, minItems=1),
    advanced=fields(horizontalPodAutoscalerConfig=fields(behavior=fields(scaleUp=RULES, scaleDown=RULES)))))


def faults(value, schema, path=""):
    """Yields the path of each value that the OpenAPI schema refuses or does not know."""
    if type(value) is not TYPES[schema["type"]] or value not in schema.get("enum", [value]):
        yield path
    elif isinstance(value, int) and value < schema.get("minimum", value):
        yield path
    elif isinstance(value, list):
        if len(value) < schema.get("minItems", 0):
            yield path
        for item in value:
            yield from faults(item, schema["items"], f"{path}[]")
    elif isinstance(value, dict) and schema.keys() & {"properties", "additionalProperties"}:
        yield from (f"{path}.{name}" for name in schema.get("required", []) if name not in value)
        for name, member in value.items():
            known = schema.get("properties", {}).get(name, schema.get("additionalProperties"))
            yield from faults(member, known, f"{path}.{name}") if known else [f"{path}.{name}"]


def schemas():
    yield SCHEMA
    if file := os.environ.get("MILLRACE_KEDA_CRD"):
        [version] = [one for one in yaml.safe_load(pathlib.Path(file).read_text())["spec"]["versions"] if one["name"] == "v1alpha1"]
        yield version["schema"]["openAPIV3Schema"]


class ScaledObject(unittest.TestCase):
    def test_it_fits_the_schema(self):
        self.assertEqual((SCALED_OBJECT["apiVersion"], SCALED_OBJECT["kind"]), ("keda.sh/v1alpha1", "ScaledObject"))
        for schema in schemas():
            self.assertEqual(list(faults(SCALED_OBJECT, schema)), [])

    def test_that_of_the_queue_fits_the_schema_and_scales_like_its_horizontal_pod_autoscaler(self):
        keda = yaml.safe_load((MANIFESTS / "queue-keda.yaml").read_text())
        for schema in schemas():
            self.assertEqual(list(faults(keda, schema)), [])
        *_, hpa = yaml.safe_load_all((MANIFESTS / "queue.yaml").read_text())
        [trigger] = keda["spec"]["triggers"]
        self.assertEqual((keda["spec"]["maxReplicaCount"], {"type": trigger["metricType"], "averageValue": trigger["metadata"]["threshold"]}),
                         (hpa["spec"]["maxReplicas"], hpa["spec"]["metrics"][0]["external"]["target"]))

    def test_the_check_finds_mistakes(self):
        wrong = {"spec": {"minReplicas": 3, "triggers": [{"type": "prometheus", "metadata": {"threshold": 0.6}}]}}
        for schema in schemas():
            self.assertEqual(list(faults(wrong, schema)), [".spec.scaleTargetRef", ".spec.minReplicas", ".spec.triggers[].metadata.threshold"])

    def test_an_unknown_utilization_is_an_error_for_the_prometheus_scaler(self):
        [trigger] = SCALED_OBJECT["spec"]["triggers"]
        self.assertEqual(set(trigger["metadata"]), {"serverAddress", "query", "threshold", "ignoreNullValues"})
        self.assertEqual(trigger["metadata"]["ignoreNullValues"], "false")

    def test_it_scales_like_the_horizontal_pod_autoscaler(self):
        keda, hpa = SCALED_OBJECT["spec"], yaml.safe_load((MANIFESTS / "autoscaler-hpa.yaml").read_text())["spec"]
        [trigger] = keda["triggers"]
        target = {"type": trigger["metricType"], "value": f"{float(trigger['metadata']['threshold']) * 1000:.0f}m"}
        self.assertEqual(
            (keda["scaleTargetRef"], keda["minReplicaCount"], keda["maxReplicaCount"], keda["advanced"]["horizontalPodAutoscalerConfig"]["behavior"], target),
            (hpa["scaleTargetRef"], hpa["minReplicas"], hpa["maxReplicas"], hpa["behavior"], hpa["metrics"][0]["external"]["target"]))


if __name__ == "__main__":
    unittest.main()
