"""Chromium uses the console's pages and actions with a Kafka login, on a broker with TLS and ACLs."""

import base64
import json
import subprocess
import unittest

from tests.support.batches import batch
from tests.console.browser import Browser
from tests.console.console_test_support import MARKUP, SHOWN_MARKUP, SecuredBroker
from tests.support.harness import BINARIES, NEWER_CLIENTS, Broker, run, until
from tests.console.mock_registry import MockRegistry
from tests.support.secure import Client, error_codes

TRANSACTIONAL = 0x10
MEMBER = """import confluent_kafka, json, sys
consumer = confluent_kafka.Consumer(json.loads(sys.argv[1]))
consumer.subscribe(["shipments"])
for _ in range(600):
    consumer.poll(1)
"""


class Pages(SecuredBroker):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def log_in(self, *arguments):
        with Client(self.broker.bootstrap) as admin:
            admin.set_password("admin", "secret")
        self.console = self.console_with_login(*arguments)
        self.await_login("admin", "secret")
        page = self.browser
        page.visit(self.console.link)
        self.addCleanup(page.leave)
        page.fill({"User name": "admin", "Password": "secret"})
        page.press("Log in")
        page.shows("The cluster is healthy")
        return page

    def await_login(self, user, password):
        until(lambda: "token" in self.console.post("/api/login", {"username": user, "password": password}, None), f"{user} can log in")

    def millrace(self, *words, records=()):
        return json.loads(run(BINARIES / "millrace", *words, "-b", self.broker.bootstrap, "-o", "json",
                              input="\n".join(map(json.dumps, records)).encode()).stdout)

    def write(self, topic, *records):
        self.millrace("topic", "create", topic, "--set", "retention.ms=-1")
        self.millrace("records", "produce", topic, "-i", "json", records=records)

    def test_topics(self):
        page = self.log_in()
        page.press("Topics")
        page.act("Create topic", {"Name": "invoices", "Partitions": "2", "Configuration": "retention.ms=7000000"},
                 "--partitions=2 --set=retention.ms=7000000 invoices")
        page.act("Resize", {"Partitions": "3"}, "--partitions=3 invoices")
        page.shows("Partitions 3")
        page.press("Configuration")
        page.act("Edit", {"Value": "1.5", "Unit": "days"}, "--set=retention.ms=129600000", row="7000000", photo="setting")
        page.shows("retention.ms Time in milliseconds", "129600000 36 hours This topic", "Saved retention.ms")
        page.photograph("settings")
        page.act("Reset", {}, "--unset=retention.ms")
        page.lacks("This topic")
        page.act("Edit", {"Value": "2"}, "--set=retention.bytes=2147483648", row="retention.bytes")
        self.millrace("records", "produce", "invoices", "-p", "1", records=["x" * 1000] * 5)
        self.millrace("records", "produce", "invoices", "-p", "2", records=["x"])
        page.act("Trim", {"Delete": "All but the last records", "Records in each partition": "2"}, "invoices-1 3 3 2", photo="trim")
        page.press("Partitions")
        for order in ("120", "021"):  # Kilobytes are more than bytes.
            page.press("Local size")
            page.wait(lambda order=order: page.first_column() == list(order), f"the partitions are in the order {order}")
        page.shows(" 3 5 ")
        page.act("Delete", {}, "topic delete")
        page.press("Trash")
        page.photograph("trash")
        page.act("Undelete", {"New name": "bills"}, "--as=bills")
        page.open("topics")
        page.fill({"Search": "BILL"})
        page.wait(lambda: "search=BILL" in page.driver.current_url, "the URL holds the search")
        page.driver.refresh()
        page.shows("bills Healthy 3")
        page.press("bills")
        page.press("Delete")
        self.millrace("topic", "delete", "bills")
        self.write("bills", {"value": "of another topic"})
        page.press("Delete")
        page.shows("has another ID")

    def test_records(self):
        large = "x" * (10 << 20)
        self.write("orders", *({"key": f"order-{n}", "value": json.dumps({"total": n, "status": "paid"}), "timestamp": 1_000_000_000_000 + n * 86_400_000}
                               for n in range(70)))
        self.write("odd", {"key": MARKUP, "value": MARKUP, "headers": [{"name": MARKUP, "value": MARKUP}]}, {"key": "gone", "value": None}, {"value": ""},
                   {"key": "exact", "value": '{"n":9223372036854775807}'}, {"valueBase64": base64.b64encode(b"\xff\xfe").decode()},
                   {"key": "large", "value": large})
        page = self.log_in()
        page.press("Records")
        page.press("odd")
        page.shows("Complete 6 records shown", SHOWN_MARKUP, "gone tombstone", "null empty", "hex ff", "10 MiB")
        page.photograph("records")
        page.press("Open", "onerror")
        page.shows(f"Header Value {SHOWN_MARKUP} {SHOWN_MARKUP}")
        page.press("Close")
        page.press("Open", "exact")
        page.shows('"n": 9223372036854775807')
        page.photograph("record")
        page.fill({"Value format": "Hex"})
        page.shows("Value hex")
        page.press("Close")
        page.press("Open", "large")
        page.press("Download value")
        self.assertTrue(page.downloaded("odd-0-5.value") == large.encode())

        page.open("records", topic="orders")
        page.shows("50 records shown", "order-69")
        page.press("Load more")
        page.shows("Complete 70 records shown")
        for kind, match, found in (("JSON field", "total >= 67", 3), ("Regular expression (RE2)", "^order-.$", 10), ("Key", "order-1", 11),
                                   ("Text", ": 7,", 1)):
            page.fill({"Filter by": kind, "Match": match})
            page.shows(f"Complete {found} record")
        page.press("Download list")
        self.assertEqual(json.loads(page.downloaded("orders.jsonl"))["offset"], "7")
        page.fill({"Match": "", "Order": "Oldest first", "From offset": "65"})
        page.shows("Complete 5 records shown")
        page.open("records", topic="orders", order="oldest", time=page.evaluate("new Date(1e12 + 67.5 * 864e5).toLocaleString('sv').replace(' ', 'T')"))
        page.shows("Complete 2 records shown")
        page.open("records", topic="orders", order="tail", filter="header", match="trace=7")
        page.shows("Waiting for new records")
        page.act("Produce", {"Key": "typed", "Value": "by hand", "Headers": "trace=7"}, '"value":"7"')
        page.shows("typed by hand")
        page.evaluate("document.querySelector('td button').focus()")
        self.millrace("records", "produce", "orders", "-H", "trace=7", records=["later"])
        page.shows("later")
        self.assertIn("by hand", page.evaluate("document.activeElement.closest('tr').textContent"))
        page.press("Stop")
        page.shows("Paused")

    def test_records_are_decoded_once_the_registry_is_back(self):
        registry = MockRegistry()
        self.addCleanup(registry.stop)
        registry.register("readings-value", {"schema": json.dumps({"type": "record", "name": "Reading", "fields": [{"name": "degrees", "type": "int"}]})})
        registry.is_down = True
        self.write("readings", *({"valueBase64": base64.b64encode(bytes([0, 0, 0, 0, 1, 2 * degrees])).decode()} for degrees in (21, 22)))
        page = self.log_in("--schema-registry", registry.url)
        page.open("records", topic="readings")
        page.shows("not decoded")
        page.press("Open")
        page.shows("schema registry")
        page.press("Close")
        registry.is_down = False
        page.shows('avro {"degrees":21}', 'avro {"degrees":22}')

    def test_groups(self):
        self.write("shipments", *[{"value": "parcel"}] * 5)
        self.millrace("group", "reset-offsets", MARKUP, "--to", "1", "--topic", "shipments")
        for protocol in ("classic", "consumer"):
            settings = {"bootstrap.servers": self.broker.bootstrap, "group.id": f"with-{protocol}", "group.protocol": protocol, "client.id": MARKUP}
            self.addCleanup(self.enterContext(subprocess.Popen([NEWER_CLIENTS / "bin/python", "-c", MEMBER, json.dumps(settings)])).kill)
        page = self.log_in()
        page.press("Groups")
        page.shows(f"{SHOWN_MARKUP} Empty classic 0 4", "with-classic Stable classic 1", "with-consumer Stable consumer 1")
        page.photograph("groups")
        page.open("topics", name="shipments", tab="consumers")
        page.press("Lag")
        page.wait(lambda: page.first_column() == [SHOWN_MARKUP, "with-classic", "with-consumer"], "groups without commits are listed too")
        page.photograph("consumers")
        for protocol in ("classic", "consumer"):
            page.open("groups", name=f"with-{protocol}")
            page.shows(f"{protocol} protocol", "shipments-0", SHOWN_MARKUP)
        page.photograph("group")
        page.press("Reset offsets")
        page.shows("active members")
        page.open("groups")
        page.press(SHOWN_MARKUP)
        page.press("Reset offsets")
        page.fill({"Reset to": "A date and time", "Time": "2001-02-03T04:05"})
        page.shows("shipments-0 1 0 -1", "--to=2001-02-0")
        page.photograph("reset")
        page.fill({"Reset to": "An offset", "Offset": "3"})
        page.shows("shipments-0 1 3 2")
        page.press("Reset offsets")
        page.shows("shipments-0 3 5 2", "Reset the offsets of 1 partition")
        self.write("returns", {"value": "parcel"})
        self.millrace("group", "reset-offsets", MARKUP, "--to", "0", "--topic", "returns")
        page.act("Delete offsets", {"Topic": "shipments"}, "--topic=shipments")
        page.lacks("shipments-0")
        page.act("Delete", {}, "group delete")
        page.shows("with-classic")
        page.lacks(f"{SHOWN_MARKUP} Empty")

    def test_share_groups(self):
        self.write("jobs", *[{"value": "job"}] * 5)
        self.millrace("group", "reset-offsets", "workers", "--share", "--to", "beginning", "--topic", "jobs")
        self.millrace("config", "set", "--group", "workers", "errors.deadletterqueue.topic.name=dlq.jobs")
        page = self.log_in()
        page.press("Groups")
        page.shows("workers Empty share 0 5")
        page.press("workers")
        page.shows("The dead-letter topic dlq.jobs does not exist", "jobs-0 0 5 5")
        page.photograph("share-group")
        self.millrace("topic", "create", "dlq.jobs", "--set", "errors.deadletterqueue.group.enable=true")
        page.lacks("does not exist")
        self.millrace("records", "consume", "jobs", "--share-group", "workers", "--reject", "--follow", "--count", "1")
        page.shows("jobs-0 1 5 4")
        page.act("Redrive", {}, "Partition Records jobs-0 1")
        page.shows("jobs-0 1 6 5", "Sent 1 dead letter back")
        page.press("Configuration")
        page.act("Edit", {"Value": "7"}, "--group=workers share.delivery.count.limit=7", row="share.delivery.count.limit")
        page.shows("7 This group")
        page.photograph("group-settings")

    def test_schemas(self):
        def avro(*fields):
            return json.dumps({"type": "record", "name": "Payment", "doc": MARKUP, "fields": [{"name": "cents", "type": "long"}, *fields]})

        self.millrace("topic", "create", "payments")
        page = self.log_in()
        page.open("topics", name="payments", tab="schemas")
        page.act("Register schema", {"Schema": avro()}, "valid and compatible")
        page.shows("Schemas / payments-value", "Topics payments", "BACKWARD Default", MARKUP.partition("&")[0])
        page.press("Add version")
        page.fill({"Schema": avro({"name": "currency", "type": "string"})})
        page.shows("would refuse", "currency")
        page.photograph("schema-refusal")
        page.fill({"Schema": avro({"name": "currency", "type": "string", "default": "EUR"})})
        page.press("Add version")
        page.shows("version 2 of payments-value", '"default": "EUR"')
        page.photograph("subject")
        page.press("Check a change")
        page.shows("already version 2")
        page.press("Close")
        page.press("Differences")
        page.shows("From version 1 to version 2", '+ "name": "currency"')
        page.photograph("differences")
        page.act("Set compatibility", {"Level": "NONE: every change is accepted"}, "--set=NONE payments-value")
        page.press("Schemas")
        page.shows("payments-value Avro payments NONE 2")
        page.photograph("schemas")
        number = self.millrace("schema", "get", "payments-value")["id"]
        self.millrace("records", "produce", "payments", "-i", "json",
                      records=[{"valueBase64": base64.b64encode(number.to_bytes(5, "big") + b"\x02\x00").decode()}])
        page.press("payments")
        page.shows(f"Value ID {number} 1 of 1")
        page.photograph("topic-schemas")
        page.press(f"ID {number}")
        page.shows("payments payments-value 2 Has this schema")
        page.photograph("schema-id")
        page.press("payments-value")
        page.act("Delete", {}, "--version=2")
        page.shows("2 (deleted)")
        page.fill({"Version": "2 (deleted)"})
        page.act("Delete permanently", {}, "--version=2 --permanent")
        page.shows("Version 1 (latest) ID")

    def test_access(self):
        page = self.log_in()
        page.press("Access")
        page.act("Add user", {"User name": "billing", "Password": "first"}, "billing")
        page.act("Set password", {"Password": "second"}, "its password will be replaced", row="billing")
        page.photograph("users")
        self.await_login("billing", "second")
        page.act("Add ACL", {"User": "billing", "Resource name": "pay", "Pattern": "Prefixed"}, "--topic=pay --prefixed")
        page.press("Check a permission")
        for operation, answer in (("Write", "No."), ("Describe", "Yes.")):
            page.fill({"User": "billing", "Operation": operation, "Resource name": "payments"})
            page.press("Check")
            page.shows(answer)
        page.photograph("permission")
        page.press("ACLs")
        page.photograph("acls")
        page.act("Remove", {}, "acl remove")
        page.shows("No ACLs were found")
        page.press("Add ACL")
        page.fill({"User": "contractor-*", "Resource name": "pay"})
        page.shows("Equivalent command", "contractor-*")
        page.press("Add ACL")
        page.shows("The change was made", "wildcard")
        page.photograph("warning")
        page.press("Close")
        page.act("Remove", {}, "acl remove")
        page.act("Grant access", {"User": "billing", "Role": "Consumer", "Topic": "bills", "Group": "clerks"}, "--group=clerks --consumer", photo="grant")
        page.shows("User:billing Allow Read Topic bills", "User:billing Allow Read Group clerks")
        page.press("Quotas")
        page.act("Set quota", {"Name": "billing", "Limit": "1", "Unit": "MiB/s"}, "producer_byte_rate=1048576")
        page.shows("User billing producer_byte_rate 1 MiB/s")
        page.photograph("quotas")
        page.act("Remove", {}, "quota unset")
        page.shows("There are no quotas")
        page.press("Certificates")
        page.shows("CN=Console test CA Trusted CA")
        page.photograph("certificates")
        page.press("Users")
        page.act("Delete", {}, "user delete", row="billing")
        page.lacks("billing SCRAM")

    def test_transactions(self):
        self.write("ledger", {"value": "first"})
        page = self.log_in()  # first, because the broker itself ends the hanging transaction after 8 to 12 seconds
        with Client(self.broker.bootstrap) as client:
            def succeeds(api, version, **fields):
                return until(lambda: not any(error_codes(answer := client.ask(api, version, **fields))) and answer, f"{api} succeeds")

            succeeds("FindCoordinator", 3, Key=MARKUP, KeyType=1)
            live = succeeds("InitProducerId", 1, TransactionalId=MARKUP, TransactionTimeoutMs=900_000)
            succeeds("AddPartitionsToTxn", 1, V3AndBelowTransactionalId=MARKUP, V3AndBelowProducerId=live["ProducerId"],
                     V3AndBelowProducerEpoch=live["ProducerEpoch"], V3AndBelowTopics=[{"Name": "ledger", "Partitions": [0]}])
            orphan = batch([b"open"], attributes=TRANSACTIONAL, producer=(2**63 - 1, 0, 0))
            succeeds("Produce", 8, TransactionalId="lost", Acks=-1, TimeoutMs=10_000,
                     TopicData=[{"Name": "ledger", "PartitionData": [{"Index": 0, "Records": orphan}]}])
        page.press("Diagnosis")
        page.shows(f"{SHOWN_MARKUP} Ongoing", "ledger-0 9223372036854775807 1")
        page.photograph("transactions")
        page.act("Abort", {}, "--start-offset=1")
        page.shows("No hanging transaction was found")
        page.open("records", topic="ledger")
        page.shows("aborted 1")
        self.millrace("group", "reset-offsets", "auditors", "--to", "2", "--topic", "ledger")
        page.open("groups", name="auditors")
        page.shows("ledger-0 2 3 0 0 B")  # The marker is no lag.

    def test_mirrors(self):
        source = Broker().start()
        self.addCleanup(source.remove)

        def at_source(*words, records=None):
            run(BINARIES / "millrace", *words, "-b", source.bootstrap, input=records)

        for topic in ("moved", "remade"):
            at_source("topic", "create", topic, "--set", "min.insync.replicas=1")
            at_source("records", "produce", topic, records=b"a\nb\n")
        settings = {"bootstrap.servers": source.bootstrap, "group.id": MARKUP, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 100}
        member = MEMBER.replace("shipments", "moved")
        self.addCleanup(self.enterContext(subprocess.Popen([NEWER_CLIENTS / "bin/python", "-c", member, json.dumps(settings)])).kill)
        page = self.log_in()
        page.press("Mirrors")
        page.shows("There are no mirrors")
        self.millrace("mirror", "create", "old", "--source", source.bootstrap, "--topics", "moved|remade", "--groups", ".*")
        page.shows(f"old {source.bootstrap} Copying 2 100%")
        page.photograph("mirrors")
        page.press("old")
        page.act("Pause", {}, "mirror pause")
        page.shows("Paused from")
        page.act("Resume", {}, "mirror resume")
        page.lacks("Paused from")
        at_source("topic", "delete", "remade")
        page.shows("remade Halted", "Problems", MARKUP.partition("&")[0], "Not copied: min.insync.replicas=1")
        page.photograph("mirror")
        page.press("Promote")
        page.fill({"Only these topics": "moved", "If the source is Millrace": "Leave it as it is"})
        page.shows("--topics=moved --keep-source old")
        page.press("Promote")
        page.shows("The change was made", "still has members at the source")
        page.press("Close")
        page.shows("moved Promoted")
        at_source("records", "produce", "moved", records=b"late\n")
        page.shows("The source has 1 record that this cluster lacks")

    def test_read_only_mode_the_theme_a_new_tab_and_the_end_of_a_login(self):
        page = self.log_in("--read-only")
        page.shows("Groups with the most lag")
        page.photograph("overview-without-operator")
        page.open("topics")
        page.shows("Read-only", "Sizes count")
        self.assertNotRegex(page.text(), "Create topic|Scaling")
        page.press("Dark theme")
        self.assertEqual(page.evaluate("getComputedStyle(document.body).colorScheme"), "dark")
        page.evaluate("localStorage.clear()")
        with page.new_tab("Brokers"):
            page.shows("Leaders Replicas", self.broker.at["SECURE"])
            self.assertEqual(page.evaluate("[location.hash, document.cookie, localStorage.length]"), ["#/brokers", "", 0])
            page.evaluate("[...document.querySelectorAll('button')].find(one => one.textContent === 'Log out').click()")
            page.shows("Use your own Kafka login")
        page.fill({"User name": "admin", "Password": "wrong"})
        page.press("Log in")
        page.wait(lambda: page.evaluate("!!document.querySelector('[role=alert]')"), "the refusal is shown")
        page.photograph("login")


if __name__ == "__main__":
    unittest.main()
