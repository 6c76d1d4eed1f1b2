"""`docker run` with the options and variables that people use for Apache Kafka's image, and with mistakes."""

import pathlib
import tempfile
import unittest
import urllib.request

from tests.containers.containers import ContainerTest, docker
from tests.containers.engine import IMAGE
from tests.support.harness import free_ports, until

STARTED = "Kafka Server started"


def published(port):
    """Options for a broker that the host reaches at `port`."""
    return ["-p", f"127.0.0.1:{port}:{port}", "-e", f"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{port}"]


class Image(ContainerTest):
    def serving(self, *words, **options):
        """Starts a container with these options and passes a record through it."""
        [port] = free_ports(1)
        container = self.start(*published(port), *words, **options)
        self.await_log(container, STARTED)
        self.assert_serves(f"localhost:{port}")
        return container

    def refusal(self, *words, **options):
        code, line = self.end(self.start(*words, **options))
        self.assertEqual(code, 1, line)
        return line

    def test_without_variables_it_serves_clients_on_the_host(self):
        container = self.start("-p", "9092:9092")
        self.await_log(container, STARTED)
        for line in ("Transitioning from RECOVERY to RUNNING", "[KafkaServer id=0] started"):
            self.assertIn(line, self.logs(container))
        self.assert_serves("localhost:9092")
        until(lambda: self.state(container)["Health"]["Status"] == "healthy", "the container is healthy", 20)

    def test_health_checks_and_start_scripts_find_the_tools_of_apache_kafka(self):
        container = self.start()
        self.await_log(container, STARTED)

        def tool(name, *words):
            return docker("exec", "-i", container, f"/opt/kafka/bin/{name}.sh", "--bootstrap-server", "localhost:9092", *words)

        tool("kafka-topics", "--create", "--if-not-exists", "--topic", "orders", "--partitions", "3")
        self.assertEqual(tool("kafka-topics", "--list"), "orders")
        self.assertIn("Produce(0)", tool("kafka-broker-api-versions"))
        self.assertEqual(tool("kafka-reassign-partitions", "--list"), "No partition reassignments found.")
        self.assertEqual(tool("kafka-get-offsets", "--topic", "orders", "--partitions", "0"), "orders:0:0")
        self.assertIn("--allow-principal", tool("kafka-acls", "--help"))
        self.assertIn("--offset-json-file", tool("kafka-delete-records", "--help"))
        tool("kafka-configs", "--alter", "--entity-type", "topics", "--entity-name", "orders", "--add-config", "retention.ms=1000")
        self.assertIn("retention.ms=1000", tool("kafka-configs", "--describe", "--entity-type", "topics", "--entity-name", "orders"))

    def test_data_outlive_a_container_in_a_volume(self):
        self.addCleanup(docker, "volume", "rm", "millrace-test")
        [port] = free_ports(1)
        options = ["-v", "millrace-test:/var/lib/kafka/data", *published(port)]
        first = self.start(*options)
        self.await_log(first, STARTED)
        self.assert_serves(f"localhost:{port}")
        docker("stop", first)
        self.assertEqual(self.state(first)["ExitCode"], 0, self.logs(first))
        second = self.start(*options)
        self.await_log(second, STARTED)
        self.assert_serves(f"localhost:{port}")

    def test_any_user_and_a_read_only_root_file_system_work(self):
        self.serving("--user", "12345:6789")
        self.serving("--read-only", "--cap-drop", "ALL")

    def test_one_variable_turns_on_the_schema_registry(self):
        [port] = free_ports(1)
        self.serving("-p", f"127.0.0.1:{port}:8081", "-e", "KAFKA_MILLRACE_SCHEMAS_LISTENER=:8081")
        request = urllib.request.Request(f"http://127.0.0.1:{port}/subjects/a/versions", b'{"schemaType": "JSON", "schema": "{}"}',
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=30) as response:
            self.assertIn(b'"id":1', response.read())

    def test_64_mib_of_memory_are_enough(self):
        self.serving("--memory", "64m")

    def test_variables_may_be_arguments_and_override_a_mounted_file(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "server.properties").write_text("node.id=7\nbroker.rack=a\n")
            pathlib.Path(folder).chmod(0o755)
            container = self.serving("-v", f"{folder}:/mnt/shared/config:ro", command=["/etc/kafka/docker/run", "KAFKA_NODE_ID=8"])
            self.assertIn("[KafkaServer id=8] started", self.logs(container))

    def test_a_volume_with_lost_and_found_works(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder).chmod(0o777)
            pathlib.Path(folder, "lost+found").mkdir(mode=0o700)
            self.serving("-v", f"{folder}:/var/lib/kafka/data")
            docker("run", "--rm", "--user", "0", "-v", f"{folder}:/data", IMAGE, "find", "/data", "-mindepth", "1", "-delete")

    def test_a_volume_that_the_broker_cannot_write_is_named(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder).chmod(0o755)
            for suffix in ("", ":ro"):
                line = self.refusal("-v", f"{folder}:/var/lib/kafka/data{suffix}")
                self.assertIn("data directory /var/lib/kafka/data cannot be written", line)
                self.assertIn("this user is 1000", line)

    def test_mistakes_end_with_a_line_that_says_what_to_change(self):
        self.assertIn("did you mean KAFKA_ADVERTISED_LISTENERS?", self.refusal("-e", "KAFKA_ADVERTISED_LISTENER=PLAINTEXT://a:9092"))
        self.assertIn("remove this node", self.refusal("-e", "KAFKA_PROCESS_ROLES=controller", "-e", "KAFKA_LISTENERS=CONTROLLER://:9093"))
        self.assertIn("whose node.id is 1: correct one of them",
                      self.refusal("-e", "KAFKA_NODE_ID=1", "-e", "KAFKA_PROCESS_ROLES=broker,controller", "-e", "KAFKA_CONTROLLER_QUORUM_VOTERS=2@a:9093"))
        self.assertIn("StandardAuthorizer", self.refusal("-e", "KAFKA_AUTHORIZER_CLASS_NAME=com.example.Authorizer"))


if __name__ == "__main__":
    unittest.main()
