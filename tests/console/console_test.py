"""The console's HTTP interface: its guards, logins, permissions and equivalent commands."""

import json
import os
import socket
import subprocess
import unittest

from tests.console.console import Console
from tests.console.console_test_support import MARKUP, SecuredBroker
from tests.support.harness import BINARIES, WAIT_SECONDS_MAX, run, until
from tests.console.mock_registry import MockRegistry
from tests.support.secure import Client, acl, new_file

CHANGES = ("topic-create topic-alter topic-delete topic-undelete records-produce group-reset group-delete acl-add acl-remove user-set user-delete "
           "group-redrive quota-set quota-unset transaction-abort mirror-pause mirror-resume mirror-promote "
           "topic-trim group-delete-offsets group-set group-unset broker-set broker-unset acl-grant schema-register schema-delete schema-set-level")


class Interface(SecuredBroker):
    def console(self, *arguments):
        console = Console("-b", self.broker.bootstrap, *arguments)
        self.addCleanup(console.stop)
        return console

    def topics(self, console, search):
        return [row["name"] for row in console.post("/api/topics", {"search": search})["rows"]]

    def test_a_change_needs_the_host_the_origin_the_token_and_post(self):
        console, path, body = self.console(), "/api/actions/topic-create", '{"name":"guarded"}'
        for status, headers in ((403, {"Host": "other.test", "Origin": "http://other.test"}), (403, {"Origin": "http://127.0.0.1:1"}),
                                (403, {"Origin": None}), (401, {"Authorization": None}), (401, {"Authorization": "Bearer "}),
                                (401, {"Authorization": f"Bearer {console.token[:-1]}"}), (415, {"Content-Type": "text/plain"}),
                                (415, {"Content-Encoding": "gzip"}), (415, {"Transfer-Encoding": "chunked"}), (413, {"Content-Length": "3000000"})):
            self.assertEqual(console.request("POST", path, body, headers)[0], status, headers)
        self.assertEqual([console.request(method, f"{path}?name=guarded")[0] for method in ("GET", "OPTIONS")], [403, 405])
        self.assertEqual(console.request("GET", "/", headers={"Host": "other.test", "Origin": None})[0], 403)
        self.assertEqual(self.topics(console, "guarded"), [])
        status, headers, _ = console.request("POST", path, body)
        self.assertEqual((status, headers["X-Content-Type-Options"], headers["Access-Control-Allow-Origin"]), (200, "nosniff", None))
        self.assertIn("require-trusted-types-for 'script'", console.request("GET", "/")[1]["Content-Security-Policy"])

    def test_idle_connections_and_endless_headers_do_not_hold_up_others(self):
        console = self.console()
        idle = [self.enterContext(socket.create_connection((console.url.hostname, console.url.port), WAIT_SECONDS_MAX)) for _ in range(200)]
        with self.assertRaises(ConnectionError):
            idle[-1].sendall(b"GET / HTTP/1.1\r\nX: " + b"x" * (64 << 20))
        self.assertEqual(console.request("GET", "/", headers={"Range": "bytes=" + "0-," * 2000 + "0-", "Cookie": "x" * 20_000})[0], 200)

    def test_read_only_mode_refuses_every_change(self):
        console = self.console("--read-only")
        for action in CHANGES.split():
            self.assertIn("read-only", console.post(f"/api/actions/{action}", {"name": "refused"}, 403)["message"])
        self.assertEqual(self.topics(console, "refused"), [])

    def test_arguments_name_no_file_no_address_and_no_other_object(self):
        console = self.console()
        for name in ("kept", "--help"):
            console.post("/api/actions/topic-create", {"name": name})
        for given in ({"name": "kept", "command-config": "x"}, {"name": "kept", "bootstrap-server": self.broker.bootstrap},
                      {"name": ["kept", "--help"]}, {"name": "x" * 40_000}):
            console.post("/api/actions/topic-delete", given, 400)
        for name in ("[kept]", "kept\0"):
            console.post("/api/actions/topic-delete", {"name": name}, 409)
        until(lambda: self.topics(console, "kept") + self.topics(console, "--help") == ["kept", "--help"], "both topics exist")

    def test_the_equivalent_command_has_the_same_effect(self):
        console = self.console()
        console.post("/api/actions/topic-create", {"name": "typed"})
        for action, given in (("records-produce", {"name": "typed", "record": json.dumps({"value": MARKUP})}),
                              ("group-reset", {"name": f"-{MARKUP}", "to": "end", "topic": "typed"})):
            command = console.post(f"/api/actions/{action}", {**given, "preview": "true"})["command"]
            self.assertTrue(command.isprintable(), command)
            subprocess.run(["bash", "-c", command], env={**os.environ, "PATH": f"{BINARIES}:{os.environ['PATH']}"}, check=True, timeout=WAIT_SECONDS_MAX)
        self.assertEqual(console.post("/api/record/raw", {"topic": "typed", "partition": "0", "offset": "0", "part": "value"}), MARKUP.encode())
        self.assertEqual(console.post("/api/group-details", {"names": f"-{MARKUP}"})[0]["partitions"][0]["committed"], "1")
        self.assertNotIn("sesame", console.post("/api/actions/user-set", {"name": "typed", "password": "sesame"})["command"])

    def test_an_action_passes_on_the_warnings_of_its_command(self):
        denial = {"principal": "User:contractor-*", "operation": "Read", "topic": "salaries", "deny": "true"}
        self.assertIn("wildcard", " ".join(self.console().post("/api/actions/acl-add", denial)["warnings"]))

    def test_a_late_record_does_not_hide_the_newest_records_of_its_partition(self):
        console = self.console()
        console.post("/api/actions/topic-create", {"name": "late", "partitions": "2", "set": "retention.ms=-1"})
        for partition, count, timestamp in ((0, 300, 2000), (1, 300, 3000), (1, 1, 1000)):
            run(BINARIES / "millrace", "records", "produce", "late", "-p", partition, "--timestamp", timestamp, "-b", self.broker.bootstrap,
                input=b"x\n" * count)
        rows = until(lambda: console.post("/api/records", {"topic": "late"})["records"], "a page has records")
        self.assertEqual({row["partition"] for row in rows}, {1})

    def test_lists_are_sorted_across_their_pages(self):
        console = self.console()
        run(BINARIES / "millrace", "topic", "create", *(f"sorted-{n:02}" for n in range(27)), "-b", self.broker.bootstrap)
        run(BINARIES / "millrace", "records", "produce", "sorted-26", "-b", self.broker.bootstrap, input=b"x\n" * 12)
        for group, topic, offset in (("1", "sorted-26", "3"), ("2", "sorted-26", "0"), ("3", "sorted-00", "0")):
            console.post("/api/actions/group-reset", {"name": f"sorted-{group}", "to": offset, "topic": topic})

        def names(path, field, **given):
            return [row[field].removeprefix("sorted-") for row in console.post(f"/api/{path}", {"search": "sorted-", **given})["rows"]]

        self.assertEqual(names("topics", "name", sort="-size")[:2], ["26", "00"])
        self.assertEqual(names("topics", "name", sort="-name", page="1"), ["01", "00"])
        self.assertEqual(names("groups", "group", sort="lag"), ["3", "1", "2"])
        self.assertEqual(names("groups", "group", sort="-lag", topic="sorted-26"), ["2", "1"])
        self.assertEqual(names("broker", "topic", sort="-size", broker=str(console.post("/api/overview")["brokers"][0]["id"]))[0], "26")

    def test_a_property_of_a_broker_is_changed_and_reset(self):
        console = self.console()
        broker = {"broker": str(console.post("/api/overview")["brokers"][0]["id"])}
        for action, given, value in (("set", "log.retention.bytes=9999999", "9999999"), ("unset", "log.retention.bytes", "-1")):
            console.post(f"/api/actions/broker-{action}", {**broker, action: given})
            until(lambda value=value: ("log.retention.bytes", value) in [(row["key"], row["value"]) for row in console.post("/api/settings", broker)], value)

    def test_a_schema_is_used_by_the_topics_of_its_referrers(self):
        console, common = self.console(), "shop/money.proto"
        console.post("/api/actions/topic-create", {"name": "priced-eu"})
        for subject, text, references in ((common, "message Money {}", []),
                                          ("priced-eu-shop.Item", 'import "m.proto"; message Item { Money price = 1; }', [f"m.proto={common}@1"])):
            console.post("/api/actions/schema-register",
                         {"subject": subject, "type": "protobuf", "text": f'syntax = "proto3"; {text}', "reference": references})
        found = console.post("/api/subject", {"name": common})
        uses = console.post("/api/schema", {"id": str(found["id"]), "name": common, "version": "1"})["uses"]
        self.assertEqual([(one.get("topic"), one["references"]) for one in uses], [(None, False), ("priced-eu", True)])
        self.assertEqual(console.post("/api/schema", {"id": found["guid"]})["uses"], uses[:1])
        console.post("/api/schema", {"id": "1/subjects"}, 400)
        console.post("/api/actions/schema-delete", {"name": "priced-eu-shop.Item"})
        self.assertEqual(console.post("/api/subjects", {"deleted": "true"})["rows"], [{"subject": "priced-eu-shop.Item", "topic": "priced-eu"}])
        self.assertEqual(console.post("/api/subject", {"name": "priced-eu-shop.Item"})["liveVersions"], [])

    def test_logins_do_not_get_the_rights_of_the_console_in_an_external_registry(self):
        registry = MockRegistry()
        self.addCleanup(registry.stop)
        number = str(registry.register("outside-value", {"schema": '"int"'})["id"])
        console = self.console_with_login("--schema-registry", registry.url)
        for user, status in (("guest", 403), ("admin", 200)):
            with Client(self.broker.bootstrap) as admin:
                admin.set_password(user, "secret")
            console.token = until(lambda user=user: console.post("/api/login", {"username": user, "password": "secret"}, None).get("token"), "a login")
            console.post("/api/schema", {"id": number}, status)
            console.post("/api/actions/schema-diff", {"name": "outside-value", "from": "1", "to": "1"}, status)
            console.post("/api/actions/schema-delete", {"name": "outside-value"}, 403)

    def test_unsafe_options_are_refused(self):
        sasl = ("--login", "--command-config", new_file("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN"))
        for options, words in ((("--listen", "0.0.0.0:0", *self.tls_options), "--login"), (("--listen", "0.0.0.0:0", *sasl), "--tls-key"),
                               (("--login",), "SASL_SSL")):
            done = run(BINARIES / "millrace", "console", "-b", self.broker.bootstrap, *options, check=False)
            self.assertEqual(done.returncode, 2, done)
            self.assertIn(words, done.stderr.decode())

    def test_each_login_has_its_own_permissions(self):
        console, password, tokens = self.console_with_login(), 'a" username="admin\\', {}
        with Client(self.broker.bootstrap) as admin:
            for user in ("red", "blue"):
                admin.allow(acl(user, "ALL", "TOPIC", user, prefixed=True))
                admin.set_password(user, password)
        console.post("/api/topics", status=401)
        console.post("/api/login", {"username": "red", "password": "wrong"}, 401)
        for user in ("red", "blue"):
            tokens[user] = console.token = until(lambda user=user: console.post("/api/login", {"username": user, "password": password}, None).get("token"),
                                                 "a login")
            console.post("/api/actions/topic-create", {"name": user})
            console.post("/api/actions/schema-register", {"subject": f"{user}-value", "type": "avro", "text": '"int"'})
        console.post("/api/login", {"username": "red", "password": "x" * 20_000}, 413)
        for user, other in (("red", "blue"), ("blue", "red")):
            console.token = tokens[user]
            until(lambda user=user: self.topics(console, "") == [user], f"{user} sees only its topic")
            console.post("/api/records", {"topic": other}, 403)
            self.assertEqual([row["subject"] for row in console.post("/api/subjects")["rows"]], [f"{user}-value"])
            console.post("/api/subject", {"name": f"{other}-value"}, 403)
            self.assertIn("not authorized", console.post("/api/actions/topic-delete", {"name": other}, 409)["message"])
        console.post("/api/logout")
        console.post("/api/topics", status=401)
        console.token = tokens["red"]
        self.console().post("/api/actions/user-delete", {"name": "red"})
        until(lambda: console.request("GET", "/api/topics")[0] == 401, "the login of a deleted user ends", 2 * WAIT_SECONDS_MAX)


if __name__ == "__main__":
    unittest.main()
