"""Compose files that were written for Apache Kafka's image, with another image name."""

import unittest

from tests.containers.containers import HERE, IMAGE, ContainerTest, consume, docker
from tests.support.harness import free_ports

PUBLISHED = ("29092", "39092", "49092")  # the files' ports on the host, which may be taken


class Compose(ContainerTest):
    def up(self, name, *options):
        """Starts the services of a file, and returns a function that runs `docker compose` for them."""
        text = (HERE / f"compose/{name}.yaml").read_text(encoding="utf-8").replace("millrace:dev", IMAGE)
        self.addresses = []
        for published, free in zip(PUBLISHED, free_ports(len(PUBLISHED))):
            text = text.replace(published, str(free))
            self.addresses.append(f"localhost:{free}")

        def compose(*words, **more):
            return docker("compose", "-p", f"millrace-{name}", "-f", "-", *words, input=text.encode(), **more)

        self.addCleanup(compose, "down", "--volumes", "--timeout", "1")
        compose("up", "--detach", "--quiet-pull", *options)
        return compose

    def service(self, compose, name):
        return compose("ps", "--all", "--quiet", name).splitlines()[0]  # warnings follow

    def test_one_node_serves_the_host_and_other_containers(self):
        compose = self.up("one")
        self.assert_serves(self.addresses[0])
        self.assertEqual(self.end(self.service(compose, "client"))[0], 0)

    def test_three_nodes_are_one_cluster(self):
        compose = self.up("three")
        for number in (1, 2, 3):
            self.await_log(self.service(compose, f"kafka-{number}"), "Kafka Server started")
        self.assert_serves(self.addresses[0], reader=self.addresses[2])
        self.assertIn("test_three_nodes_are_one_cluster",
                      compose("exec", "-T", "kafka-1", "kafka-topics.sh", "--bootstrap-server", "kafka-3:19092", "--list").splitlines())

    def assert_companion_serves(self, name):
        """The file's service `companion` writes a record from another container, and the host reads it."""
        compose = self.up(name)
        companion = self.service(compose, "companion")
        self.assertEqual(self.end(companion)[0], 0, self.logs(companion))
        self.assertEqual(consume(self.addresses[0], "greetings"), b"hello")

    def test_a_node_for_kafka_ui(self):
        self.assert_companion_serves("kafka-ui")

    def test_a_node_for_akhq(self):
        self.assert_companion_serves("akhq")

    def test_a_node_for_a_schema_registry(self):
        self.assert_companion_serves("schema-registry")

    def test_a_controller_without_a_broker_says_what_to_change(self):
        compose = self.up("isolated")
        code, line = self.end(self.service(compose, "controller"))
        self.assertEqual(code, 1)
        self.assertIn("KAFKA_PROCESS_ROLES: a node cannot be a controller only", line)


if __name__ == "__main__":
    unittest.main()
