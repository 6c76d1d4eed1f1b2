"""Two workers of Kafka Connect copy a table of PostgreSQL with Debezium, exactly once, while brokers and a worker are killed."""

import json
import pathlib
import subprocess
import unittest
import urllib.request

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from tests.connect import postgres
from tests.support.faults import restart_each
from tests.support.harness import Broker, Cluster, free_ports, skip, until
from tests.support.java import JavaProgram, class_path

if not postgres.PROGRAMS:
    skip("PostgreSQL is missing: install the Debian package postgresql")

LIBRARIES = class_path(pathlib.Path(__file__).parent / "debezium")
WAIT_SECONDS_MAX, HTTP_SECONDS_MAX = 240, 30
TOPIC, PARTITIONS = "shop.public.orders", 3
SNAPSHOT_ROWS = 1000
# Inserts five rows every 50 ms, until the table `done` has a row or half an hour has passed.
INSERTS = """DO $$ BEGIN FOR i IN 1..36000 LOOP
  EXIT WHEN EXISTS (SELECT FROM done); INSERT INTO orders SELECT FROM generate_series(1, 5); COMMIT; PERFORM pg_sleep(0.05);
END LOOP; END $$"""
JSON = "org.apache.kafka.connect.json.JsonConverter"


class Worker(JavaProgram):
    def __init__(self, settings):
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        super().__init__(LIBRARIES, "org.apache.kafka.connect.cli.ConnectDistributed", {
            **settings, "group.id": "connect", "listeners": f"http://{self.address}", "plugin.discovery": "service_load",
            "exactly.once.source.support": "enabled", "scheduled.rebalance.max.delay.ms": 0,
            "key.converter": JSON, "value.converter": JSON, "key.converter.schemas.enable": "false", "value.converter.schemas.enable": "false",
            **{f"{store}.storage.topic": f"connect-{store}" for store in ("config", "offset", "status")},
            **{f"{store}.storage.replication.factor": -1 for store in ("config", "offset", "status")}})

    def call(self, method, path, body=None):
        """Returns None while the worker starts or rebalances."""
        assert self.process.poll() is None, f"the worker has exited {self.log()}"
        request = urllib.request.Request(f"http://{self.address}{path}", body and json.dumps(body).encode(), {"Content-Type": "application/json"},
                                         method=method)
        try:
            with urllib.request.urlopen(request, timeout=HTTP_SECONDS_MAX) as response:
                return json.load(response)
        except OSError as error:
            assert getattr(error, "code", None) != 400, error.read()
            return None

    def task(self):
        status = self.call("GET", "/connectors/orders/status")
        return status and status["tasks"] and status["tasks"][0]


class CopiedTable(unittest.TestCase):
    def worker_settings(self, brokers):
        return {"bootstrap.servers": brokers.bootstrap}

    def start(self, brokers):
        self.addCleanup(brokers.remove)
        client = {"bootstrap.servers": brokers.start().bootstrap, "log_level": 0}
        settings = self.worker_settings(brokers)
        self.workers = [Worker(settings), Worker(settings)]
        for worker in self.workers:
            self.addCleanup(worker.remove)
        self.database = postgres.Postgres()
        self.addCleanup(self.database.remove)
        self.database.wait()
        self.database.sql(f"""CREATE TABLE done (); CREATE TABLE orders (id serial PRIMARY KEY, note text DEFAULT md5(random()::text));
                              INSERT INTO orders SELECT FROM generate_series(1, {SNAPSHOT_ROWS})""")
        admin = AdminClient(client)
        admin.create_topics([NewTopic(TOPIC, PARTITIONS, -1)])[TOPIC].result(WAIT_SECONDS_MAX)
        self.reader, self.rows = Consumer({**client, "group.id": "reader", "isolation.level": "read_committed", "enable.auto.commit": False}), []
        self.addCleanup(self.reader.close)
        self.reader.assign([TopicPartition(TOPIC, partition, OFFSET_BEGINNING) for partition in range(PARTITIONS)])
        self.start_connector()
        self.catch_up()
        self.writer = subprocess.Popen([*self.database.client, "-c", INSERTS])  # ends with the server at the latest
        until(lambda: len(self.table()) > SNAPSHOT_ROWS, "the table grows")
        self.catch_up()

    def start_connector(self):
        connector = {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "exactly.once.support": "required",
                     "database.hostname": "127.0.0.1", "database.port": self.database.port, "database.user": self.database.user,
                     "database.dbname": self.database.database, "plugin.name": "pgoutput", "topic.prefix": "shop",
                     "table.include.list": "public.orders", "poll.interval.ms": 20}
        for worker in self.workers:
            until(lambda: worker.call("GET", "/health"), lambda: f"the worker has started {worker.log()}", WAIT_SECONDS_MAX)
        until(lambda: worker.call("PUT", "/connectors/orders/config", connector), lambda: f"the connector exists {worker.log()}", WAIT_SECONDS_MAX)

    def table(self):
        return self.database.sql("SELECT id, note FROM orders")

    def catch_up(self):
        """Waits until the reader has all rows that the table has now."""
        wanted = set(self.table())

        def has_all():
            changes = [json.loads(message.value()) for message in self.reader.consume(10_000, 0.2) if not message.error()]
            self.rows += ["{id}|{note}".format(**change["after"]) for change in changes]
            return wanted.issubset(self.rows)

        until(has_all, lambda: f"{len(wanted.difference(self.rows))} more rows arrive. The task: {self.workers[0].task()} {self.workers[0].log()}",
              WAIT_SECONDS_MAX)

    def kill_the_worker_of_the_task(self):
        address = until(self.workers[0].task, "the task has a status")["worker_id"]
        [owner] = [worker for worker in self.workers if worker.address == address]
        owner.kill()
        self.workers.remove(owner)
        rows = len(self.table())
        until(lambda: len(self.table()) > rows, "the table grows")
        self.catch_up()

    def compare(self):
        self.database.sql("INSERT INTO done DEFAULT VALUES")
        self.assertEqual(self.writer.wait(WAIT_SECONDS_MAX), 0)
        self.catch_up()
        self.assertCountEqual(self.rows, self.table())
        self.assertEqual(until(self.workers[0].task, "the task has a status")["state"], "RUNNING")
        print(f"{len(self.rows)} rows", flush=True)


class EachRowArrivesOnce(CopiedTable):
    def test_on_three_brokers_through_a_rolling_restart_and_kills_of_each_broker_and_a_worker(self):
        cluster = Cluster()
        self.start(cluster)
        restart_each(cluster.brokers, Broker.stop, self.catch_up)
        self.kill_the_worker_of_the_task()
        restart_each(cluster.brokers, Broker.kill, self.catch_up)
        self.compare()

    def test_on_one_broker_through_kills_of_the_broker_and_a_worker(self):
        broker = Broker()
        self.start(broker)
        restart_each([broker], Broker.kill)
        self.catch_up()
        self.kill_the_worker_of_the_task()
        self.compare()


if __name__ == "__main__":
    unittest.main()
