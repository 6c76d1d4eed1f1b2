"""Chromium works with records whose schemas are in the built-in registry, on a broker with logins and ACLs."""

import json
import unittest

from tests.console.browser import Browser
from tests.console.console_test_support import MARKUP, SecuredBroker
from tests.support.harness import BINARIES, run, until
from tests.support.secure import Client, acl, new_file

FIELDS = [{"name": "id", "type": "long"}, {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
          {"name": "note", "type": ["null", "string"], "default": None}]
EVENTS = [{"type": "record", "name": f"shop.{name}", "fields": FIELDS} for name in ("OrderPaid", "OrderRefunded")]
LONG_NOTE = "x" * 300_000


def event(number):
    note = {0: LONG_NOTE, 59: MARKUP}.get(number)
    value = {"OrderPaid" if number % 3 else "OrderRefunded": {"id": number, "at": "2026-12-24T07:00:00Z", "note": note}}
    return json.dumps({"key": f"order-{number}", "value": value, "timestamp": 1_700_000_000_000 + number * 1000})


class Records(SecuredBroker):
    def millrace(self, *words, lines=()):
        return run(BINARIES / "millrace", *words, "-b", self.broker.bootstrap, input="\n".join(lines).encode()).stdout.decode()

    def create(self, topic, count):
        self.millrace("topic", "create", topic, "--partitions", 3, "--set", "retention.ms=-1")
        self.millrace("schema", "register", new_file(json.dumps(EVENTS)), "--subject", f"{topic}-value", "--type", "avro")
        self.millrace("records", "produce", topic, "-i", "json", lines=map(event, range(count)))

    def log_in(self, console, user):
        with Client(self.broker.bootstrap) as admin:
            admin.set_password(user, "secret")
        console.token = until(lambda: console.post("/api/login", {"username": user, "password": "secret"}, None).get("token"), f"{user} can log in")

    def test_logins_share_no_schemas(self):
        self.create("private", 1)
        self.millrace("topic", "create", "public")
        self.millrace("records", "produce", "public", "-i", "hex", lines=[self.millrace("records", "consume", "private", "-o", "hex").strip()])
        with Client(self.broker.bootstrap) as admin:
            admin.allow(acl("reader", "READ", "TOPIC", "public"))
        console = self.console_with_login()
        for user, shown, answer in (("admin", "avro", "OrderPaid"), ("reader", "hex", "not authorized")):
            self.log_in(console, user)
            self.assertEqual(console.post("/api/records", {"topic": "public"})["records"][0]["value"]["format"], shown)
            self.assertIn(answer, str(console.post("/api/record/encoding", {"topic": "private"}, None)))

    def test_daily_work(self):
        self.create("events", 60)
        console = self.console_with_login()
        self.log_in(console, "admin")
        page = Browser(console.link)
        self.addCleanup(page.close)
        page.driver.execute_cdp_cmd("Browser.grantPermissions", {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]})
        page.fill({"User name": "admin", "Password": "secret"})
        page.press("Log in")
        page.press("Records")
        page.press("events")
        page.shows("50 records shown", "OrderPaid avro", "OrderRefunded avro")
        page.photograph("records-with-schemas")

        def copied(what):
            page.press(f"Copy {what}")
            page.shows(f"The {what} was copied")
            return page.evaluate("navigator.clipboard.readText()")

        page.press("Open", "order-59")
        page.press("Previous")
        page.shows("The list has no newer record", "<img src=x")
        self.assertEqual(page.evaluate("document.querySelector('dialog pre .series-1').textContent"), "59")
        page.photograph("record-with-schema")
        page.press("Close")
        page.press("Open", "order-10")
        page.press("Next")
        page.shows('"id": 9,')
        page.press("Close")
        page.press("Download list")
        self.assertIn(LONG_NOTE, page.downloaded("events.jsonl").decode())
        page.press("Export all")
        printed = self.millrace("records", "consume", "events", "-o", "json").splitlines()
        records = sorted(map(json.loads, printed), key=lambda one: one["timestamp"])
        self.assertTrue(list(map(json.loads, page.downloaded("events-export.jsonl").splitlines())) == records)

        page.press("Open", "order-0")
        self.assertIn(LONG_NOTE, copied("value"))
        link = copied("link")
        page.open("topics")
        page.driver.get(link)
        page.shows('"id": 0,')
        page.press("Previous")
        following = next(one for one in records[1:] if one["partition"] == records[0]["partition"])
        page.shows("offset 1", following["key"])
        self.assertEqual(json.loads(copied("record")), following)
        page.press("Records with this key")
        page.shows("Complete 1 record shown", f"reads only partition {following['partition']}")
        page.photograph("records-by-key")
        page.press("Search all partitions")
        page.shows("Complete 1 record shown, 60 scanned")

        page.press("Produce")
        page.fill({"Key": following["key"], "Value type": "shop.OrderRefunded"})
        page.shows("events-value, version 1", "1970-01-01T00:00:00Z", '"valueType":"shop.OrderRefunded"')
        page.photograph("produce")
        page.fill({"Value": '{"id": 77, "at": "noon"}'})
        page.press("Produce")
        page.shows("the field at must be a time such as")
        page.fill({"Value": '{"id": 77, "at": 0}'})
        page.press("Produce")
        page.shows('OrderRefunded avro {"shop.OrderRefunded":{"id":77,')


if __name__ == "__main__":
    unittest.main()
