"""Volumes that grow by themselves. The brokers report how full the disks of their nodes are, so the limit is one per cent."""

import json
import time
import unittest

from tests.kubernetes.kubectl import apply, condition, get, kubectl, share_operator, until

SECONDS_MAX = 120
AWAY_SECONDS = 5  # Kubernetes would have created the next pod by then
NAME = "growing"
# This provisioner changes only the volumes of claims that name it, so this test can play the part of another driver.
PROVISIONER = "millrace.dev/directory"
PROVISIONED_BY = ("volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner")


def manifest(replicas=1, **storage):
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": NAME},
            "spec": {"replicas": replicas, "storage": {"type": "persistent-claim", "size": "1Gi", **storage}}}


def cluster():
    return get("kafkacluster", NAME)


def claim(broker=0):
    return get("pvc", f"data-{NAME}-kafka-{broker}")


def capacity(broker=0):
    return (claim(broker) or {}).get("status", {}).get("capacity", {}).get("storage")


def pod(broker=0):
    return get("pod", f"{NAME}-kafka-{broker}")


def is_ready(replicas=1):
    return condition(cluster(), "Ready").get("status") == "True" and cluster()["status"]["readyReplicas"] == replicas


def explain():
    return kubectl("get", "kafkaclusters,pvc,pods,events", "-o", "yaml") + kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=30", check=False)


class Growth(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        share_operator()

    def setUp(self):
        self.addCleanup(kubectl, "delete", "pvc", "-l", f"millrace.dev/cluster={NAME}", "--timeout=60s")
        self.addCleanup(kubectl, "delete", "kafkacluster", NAME, "--cascade=foreground", "--ignore-not-found", "--timeout=120s")

    def test_volumes_grow_up_to_the_largest_size_and_the_specification_stays(self):
        if not get("storageclass", "standard").get("allowVolumeExpansion"):
            self.skipTest("the default storage class does not allow volume expansion")
        apply(manifest(autoGrow={"maxSize": "2Gi", "atPercent": 1}))
        before = until(pod, explain, SECONDS_MAX)["metadata"]["uid"]
        until(lambda: capacity() == "2Gi", explain, SECONDS_MAX)
        until(lambda: condition(cluster(), "Warning").get("reason") == "MaxSizeReached", explain, SECONDS_MAX)
        self.assertEqual(cluster()["spec"]["storage"]["size"], "1Gi")
        self.assertLessEqual({"VolumesGrow", "MaxSizeReached"}, {event["reason"] for event in get("events")})
        until(is_ready, explain, SECONDS_MAX)
        self.assertEqual(pod()["metadata"]["uid"], before, "the broker runs on")
        kubectl("scale", "kafkacluster", NAME, "--replicas=2")
        until(lambda: is_ready(2), explain, SECONDS_MAX)
        self.assertEqual(capacity(1), "2Gi", "a new broker has the present size")

    def test_a_storage_class_that_forbids_it_is_named(self):
        rigid = {**get("storageclass", "standard"), "allowVolumeExpansion": False}
        rigid["metadata"] = {"name": "rigid"}
        apply(rigid)
        self.addCleanup(kubectl, "delete", "storageclass", "rigid")
        apply(manifest(**{"class": "rigid"}, autoGrow={"maxSize": "2Gi", "atPercent": 1}))
        until(lambda: "storageclass that provisions the pvc must support resize" in json.dumps(cluster().get("status", {})), explain, SECONDS_MAX)
        until(lambda: "StepRefused" in {event["reason"] for event in get("events")}, explain, SECONDS_MAX)
        self.assertEqual(capacity(), "1Gi")

    def begin_without_the_broker(self):
        """Lets the volume grow with a driver that changes only volumes that no pod uses. Returns the uid of the pod."""
        apply(manifest())
        until(is_ready, explain, SECONDS_MAX)
        if claim()["metadata"]["annotations"].get(PROVISIONED_BY[0]) != PROVISIONER:
            self.skipTest(f"the default storage class is not one of {PROVISIONER}")
        kubectl("annotate", "--overwrite", "pvc", claim()["metadata"]["name"], *(f"{name}=example.com/other" for name in PROVISIONED_BY))
        before = pod()["metadata"]["uid"]
        apply(manifest(size="2Gi"))
        until(lambda: claim()["spec"]["resources"]["requests"]["storage"] == "2Gi", explain, SECONDS_MAX)
        self.driver_says(conditions=[{"type": "ControllerResizeError", "status": "True", "message":
                                      "failed to expand pvc with rpc error: code = FailedPrecondition desc = the volume is attached"}])
        until(lambda: pod()["status"]["phase"] in ("Succeeded", "Failed"), explain, SECONDS_MAX)
        return before

    def test_a_broker_is_away_while_a_driver_needs_its_volume(self):
        before = self.begin_without_the_broker()
        time.sleep(AWAY_SECONDS)
        self.assertEqual(pod()["metadata"]["uid"], before, "no other pod uses the volume")
        self.driver_says(capacity={"storage": "2Gi"}, conditions=None)
        until(lambda: (pod() or {"metadata": {"uid": before}})["metadata"]["uid"] != before and is_ready(), explain, SECONDS_MAX)

    def test_a_cluster_can_be_deleted_while_a_driver_needs_a_volume(self):
        self.begin_without_the_broker()
        kubectl("delete", "kafkacluster", NAME, "--timeout=60s")
        until(lambda: pod() is None, explain, SECONDS_MAX)

    def driver_says(self, **status):
        kubectl("patch", "pvc", claim()["metadata"]["name"], "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))


if __name__ == "__main__":
    unittest.main()
