"""deploy/kubernetes/sink-autoscaler.yaml: Kubernetes' own autoscaler scales the tasks and the workers of a sink by its lag."""

import unittest

from tests.kubernetes.connect_support import SECONDS_MAX, Namespace, as_yaml, blocks, cluster, with_test_images
from tests.kubernetes.kubectl import TOP, condition, get, share_operator

from confluent_kafka import Producer

EXAMPLE = "deploy/kubernetes/sink-autoscaler.yaml"
LISTENERS = [{"name": "public", "port": 9094, "type": "nodeport"}, {"name": "plain", "port": 9092, "type": "internal"}]


class Scaling(unittest.TestCase):
    def test_tasks_and_workers_follow_the_lag(self):
        share_operator(**{"metrics.external.enabled": "true"})
        space = self.enterContext(Namespace("connect-scaling"))
        space.apply(cluster(replicas=1, listeners=LISTENERS))
        (space.directory / EXAMPLE).parent.mkdir(parents=True)
        (space.directory / EXAMPLE).write_text(as_yaml(*with_test_images((TOP / EXAMPLE).read_text())))
        space.shell(blocks("Scale")[0])
        space.settle("kafkatopic", "clicks")
        space.settle("kafkaconnector", "archive")
        producer = Producer({"bootstrap.servers": space.status("kafkacluster", "orders")["listeners"][0]["bootstrapServers"]})

        def runs(tasks, workers):
            sink = space.get("kafkaconnector", "archive")
            return (sink["spec"]["tasksMax"] == tasks and sink["status"].get("tasksRunning") == f"{tasks}/{tasks}"
                    and len({task["worker"] for task in sink["status"]["tasks"]}) == workers
                    and space.status("kafkaconnect", "export").get("workersReady") == f"{workers}/{workers}")

        def grows_under_load():
            for number in range(2000):  # The file sink is fast, so its lag consists of the records since its last commit.
                producer.produce("clicks", b"x", partition=number % 4)
            self.assertEqual(producer.flush(SECONDS_MAX), 0)
            return runs(4, 2)

        space.until(lambda: runs(1, 1), "one task runs")
        space.until(grows_under_load, "four tasks run on two workers")
        for autoscaler in get("hpa", namespace=space.name):
            self.assertNotIn("Selector", condition(autoscaler, "ScalingActive")["reason"])
            space.patch("hpa", autoscaler["metadata"]["name"],
                        behavior={"scaleDown": {"stabilizationWindowSeconds": 0, "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}]}})
        space.until(lambda: runs(1, 1) and space.status("kafkaconnector", "archive").get("lag") == 0, "one task is left, without lag")


if __name__ == "__main__":
    unittest.main()
