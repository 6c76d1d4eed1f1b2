"""Kafka Streams and Kafka Connect work over SASL_SSL with only the ACLs that Apache Kafka's documentation names.

The applications and their faults are those of streams_test.py and debezium_test.py. The tests' own clients use a plain
listener as a super user.
"""

import json
import unittest

from tests.connect import debezium_test
from tests.streams import streams_test
from tests.support.faults import restart_each
from tests.support.harness import Broker, Cluster, until
from tests.clients.logins import Login
from tests.support.secure import AUTHORIZER, Client, Keys, acl, add_listeners, new_file

AUTHORITY = Keys("/CN=authority")
SESSION_MS = 10_000  # so that the clients log in again on their connections


def each(user, operations, resource, *names, prefixed=False):
    return [acl(user, operation, resource, name, prefixed) for operation in operations.split() for name in names]


# "Streams Security" in the developer guide recommends all operations on the topics and groups that begin with the
# application's id. The other rights are those that "Authorization and ACLs" lists for Fetch, Produce and transactions.
APPLICATION = "counter"
STREAMS_ACLS = [*each("streams", "ALL", "TOPIC", APPLICATION, prefixed=True),
                *each("streams", "ALL", "GROUP", APPLICATION, prefixed=True),
                *each("streams", "READ", "TOPIC", "words", "notes"),
                *each("streams", "WRITE", "TOPIC", *streams_test.Results.topics),
                *each("streams", "WRITE", "TRANSACTIONAL_ID", APPLICATION, prefixed=True)]

# "ACL requirements" in the user guide of Connect, for a worker, a source connector and a sink connector. Only earlier
# versions of the guide name the source's rights to read and write the offsets.
CONNECT_ACLS = [*each("worker", "READ", "GROUP", "connect"),
                *each("worker", "READ WRITE CREATE", "TOPIC", "connect-config", "connect-offset", "connect-status"),
                *each("worker", "WRITE DESCRIBE", "TRANSACTIONAL_ID", "connect-cluster-connect"),
                *each("source", "WRITE", "TOPIC", debezium_test.TOPIC),
                *each("source", "READ WRITE DESCRIBE", "TOPIC", "connect-offset"),
                *each("source", "WRITE DESCRIBE", "TRANSACTIONAL_ID", "connect-orders-0"),
                *each("sink", "READ", "GROUP", "connect-file"),
                *each("sink", "READ", "TOPIC", debezium_test.TOPIC)]
# Connect tries to create its topics and to check their cleanup policy. It goes on if it may not.
CONNECT_DENIALS = {("source", "CREATE", "connect-offset"), ("source", "DESCRIBE_CONFIGS", "connect-offset"),
                   *(("worker", "DESCRIBE_CONFIGS", f"connect-{store}") for store in ("config", "offset", "status"))}


class SecureCluster(Cluster):
    def __init__(self, acls):
        super().__init__(**{"ssl.keystore.location": Keys("/CN=broker", AUTHORITY).store, "sasl.enabled.mechanisms": "SCRAM-SHA-512",
                            "connections.max.reauth.ms": SESSION_MS, "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS"})
        self.acls, self.audit_logs = acls, [new_file() for _ in self.brokers]
        for broker, log in zip(self.brokers, self.audit_logs):
            add_listeners(broker, SECURE="SASL_SSL").properties["millrace.audit.log.location"] = log

    def start(self):
        super().start()
        with Client(self.brokers[0].bootstrap) as admin:
            for user in {rule["Principal"].removeprefix("User:") for rule in self.acls}:
                admin.set_password(user, f"{user}-password")
            admin.allow(*self.acls)
        return self

    def login(self, user):
        bootstrap = ",".join(broker.at["SECURE"] for broker in self.brokers)
        return Login(bootstrap, AUTHORITY.certificate, "SCRAM-SHA-512", user, f"{user}-password").for_java()

    def denials(self):
        events = [json.loads(line) for log in self.audit_logs for line in log.read_text().split("\n")[:-1]]
        return {(event["user"], event["operation"], event["resource"]) for event in events if event["event"] == "denied"}


class Streams(streams_test.Streams):
    def start_brokers(self):
        self.cluster = SecureCluster(STREAMS_ACLS).start()
        # Streams replaces a thread that fails, so its results alone could hide a denial.
        self.addCleanup(lambda: self.assertEqual(self.cluster.denials(), set()))
        return self.cluster.brokers

    def settings(self, brokers):
        return {**super().settings(brokers), **self.cluster.login("streams"), "application.id": APPLICATION}


class Connect(debezium_test.CopiedTable):
    def worker_settings(self, brokers):
        source = brokers.login("source")
        return {**brokers.login("worker"), **{f"{client}.{name}": value for client in ("producer", "consumer", "admin") for name, value in source.items()}}

    def test_a_source_and_a_sink_copy_each_row_while_a_broker_and_a_worker_are_killed(self):
        cluster, file = SecureCluster(CONNECT_ACLS), new_file()
        self.addCleanup(lambda: self.assertEqual(cluster.denials() - CONNECT_DENIALS, set()))
        self.start(cluster)
        restart_each(cluster.brokers[:1], Broker.kill, self.catch_up)
        self.kill_the_worker_of_the_task()
        self.compare()
        [worker] = self.workers
        sink = {"connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector", "topics": debezium_test.TOPIC, "file": str(file),
                "value.converter": "org.apache.kafka.connect.storage.StringConverter", "consumer.override.isolation.level": "read_committed",
                "consumer.override.sasl.jaas.config": cluster.login("sink")["sasl.jaas.config"]}
        until(lambda: worker.call("PUT", "/connectors/file/config", sink), lambda: f"the sink exists {worker.log()}")
        until(lambda: file.read_text().count("\n") >= len(self.rows), lambda: f"the file has all rows {worker.log()}")
        self.assertCountEqual(["{id}|{note}".format(**json.loads(line)["after"]) for line in file.read_text().splitlines()], self.rows)


if __name__ == "__main__":
    unittest.main()
