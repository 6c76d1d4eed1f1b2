"""A mirror brings a schema registry with the same IDs, from its topic or through its API."""


from tests.schemas.support import Rest, basic, record, with_registry

from tests.mirror.mirror_test_support import Millrace, Mirror, MirrorTest, main, wait
from tests.schemas.other_registry import OtherRegistry
from tests.mirror.pairs import crash, disaster
from tests.support.secure import Keys, add_listeners, new_file
from tests.mirror.sides import encode
from tests.support.tiered import metric

AUTHORITY = Keys("/CN=authority")
NOT_PERMITTED = 42205
MONEY = [{"name": "Money", "subject": "z/money", "version": 1}]


def contents(rest):
    return [{**one, "ts": 0} for one in rest.get("/schemas?deleted=true&subjectPrefix=:*:")]


def fill(rest):
    rest.register("z/money", record("Money"))
    rest.register("orders-value", '["Money"]', references=MONEY, metadata={"properties": {"owner": "Zoë"}})
    rest.register("orders-value", '["Money","null"]', references=MONEY)
    rest.ok("DELETE", "/subjects/orders-value/versions/1")
    rest.register(":.eu:price", '["Money"]', references=[{**MONEY[0], "subject": ":.:z/money"}])
    rest.register(":.eu:events", 'syntax = "proto3";\n// An event.\nmessage Event {}', schemaType="PROTOBUF")
    rest.ok("PUT", "/config/orders-value", compatibility="NONE")


def entry(subject, version, number, **more):
    return {"subject": subject, "version": version, "id": number, "schema": " " + record(f"R{number}"), **more}


class Moves(MirrorTest):
    def site(self, count=1, **properties):
        side = Millrace(count, **properties)
        side.rest, *_ = (with_registry(broker).rest for broker in side.brokers)
        return self.own(side)

    def link(self, source, target, *options):
        source.create("orders")
        mirror = self.mirror("--topics", ".*", *options, source=source, target=target)
        mirror.copies("orders")
        return mirror

    def other(self, entries, **options):
        registry = OtherRegistry(entries, **options)
        self.addCleanup(registry.close)
        return registry

    def agree(self, source, target):
        wait(lambda: contents(source) == contents(target), lambda: f"{contents(target)} equals {contents(source)}")

    def reports(self, mirror, text):
        wait(lambda: text in str(mirror.status()["problems"]), lambda: f"{text} is in {mirror.status()}")


class FromTheTopic(Moves):
    def test_a_standby_serves_the_schemas_and_takes_over_in_both_directions(self):
        east, west = self.site(), self.site()
        fill(east.rest)
        mirror = self.link(east, west)
        mirror.copies("_schemas")
        self.agree(east.rest, west.rest)
        self.assertEqual(west.rest.register("z/money", record("Money")), 1)
        last = east.rest.register("last", record("Last"))
        self.assertIn("until you promote _schemas", str(mirror("promote", "--topics", "orders")["warnings"]))
        self.assertEqual(west.rest.get(f"/schemas/ids/{last}")["schema"], record("Last"))
        self.assertEqual(west.rest.offer("west", record("West"))[0], NOT_PERMITTED)
        mirror("promote", "--wait")
        self.assertGreater(newer := west.rest.register("west", record("West")), last)
        self.assertEqual(east.rest.offer("east", record("East"))[0], NOT_PERMITTED)
        mirror.reverse()("promote", "--wait")
        self.assertGreater(east.rest.register("east", record("East")), newer)
        self.agree(east.rest, west.rest)

    def test_forced_switches_reuse_no_id_that_was_not_copied(self):
        east, west, given = self.site(), self.site(), []

        def register(side):
            given.extend([(context, side.rest.register(f"{context}s{len(given)}", record(f"R{len(given)}"))) for context in ("", ":.eu:", ":.new:")])

        fill(east.rest)
        mirror = self.link(east, west)
        mirror.copies("_schemas")
        disaster(mirror, lambda: register(east))
        east.start()
        mirror.reverse().saved("_schemas")
        mirror.reverse().reaches("_schemas", "Copying")
        mirror.reverse().reaches("orders", "Copying")
        self.agree(west.rest, east.rest)
        disaster(mirror.reverse(), lambda: register(west))
        register(east)
        self.assertEqual(len(set(given)), 9, given)
        crash(east)
        register(east.start())
        self.assertEqual(given[9:], [(context, number + 1) for context, number in given[6:9]])

    def test_the_first_id_is_not_reused_if_no_schema_was_copied(self):
        east, west = self.site(), self.site()
        disaster(self.link(east, west), lambda: east.rest.register("east", record("East")))
        self.assertGreater(west.rest.register("west", record("West")), 1)

    def test_schemas_that_stay_behind_are_reported(self):
        east, west = self.site(), self.site()
        fill(east.rest)
        west.rest.register("own", record("Own"))
        mirror = self.link(east, west)
        self.assertIn("--schemas-context", mirror.reaches("_schemas", "Skipped")["problem"])
        self.assertIn("_schemas", str(mirror("promote", fails=True)["obstacles"]))
        self.assertIn("topic _schemas", str(mirror("check", "--source", east.bootstrap, "--topics", "orders", "--duration", "100ms")["warnings"]))
        mirror.create("--replace", "--topics", "orders")
        self.assertIn("does not bring its schemas", str(mirror("promote")["warnings"]))
        self.assertEqual(west.rest.get("/subjects"), ["own"])

    def test_the_copy_is_compacted_and_no_topic_is_promoted_while_it_has_halted(self):
        east, west = self.own(Millrace()), self.site()
        east.send(east.create("_schemas"), encode([(b'{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}', b'{"id":7,"schema":"\\"int\\""}')]))
        mirror = self.link(east, west)
        mirror.copies("_schemas")
        self.assertEqual((west.rest.register("s", '"int"'), west.configs("_schemas")["cleanup.policy"]), (7, "compact"))
        self.assertIn("cleanup.policy", str(mirror.topic("_schemas")["leftOut"]))
        east.delete("_schemas")
        self.assertIn("_schemas is incomplete", str(mirror("promote", "--topics", "orders", fails=True)["obstacles"]))

    def test_validation_is_copied_only_to_a_cluster_with_a_registry(self):
        east, west, plain = self.site(), self.site(), self.own(Millrace())
        east.create("checked", confluent_value_schema_validation="true")
        mirrors = [self.mirror("--topics", "checked", source=east, target=target) for target in (west, plain)]
        for mirror in mirrors:
            mirror.copies("checked")
        self.assertEqual(west.configs("checked")["confluent.value.schema.validation"], "true")
        self.assertIn("registry is off", str(mirrors[1].topic("checked")["leftOut"]))
        mirrors[1]("promote", "--wait")
        self.assertEqual(plain.write("checked", "text"), 0)
        self.assertIn("millrace.schemas.listener", Mirror("more", east, plain).create("--schemas-url", east.rest.url, fails=True))


class ThroughTheApi(Moves):
    def test_a_promoted_import_does_not_start_again(self):
        east, west = self.site(), self.site()
        fill(east.rest)
        mirror = self.link(east, west, "--schemas-url", east.rest.url)
        mirror("promote", "--wait")
        self.assertIn("were promoted", mirror.create("--replace", "--topics", "orders|more", "--schemas-url", east.rest.url, fails=True))
        mirror.create("--replace", "--topics", "orders|more")
        west.rest.register("west", record("West"))

    def test_the_import_follows_the_source_until_the_whole_mirror_is_promoted(self):
        east, west = self.site(), self.site()
        fill(east.rest)
        mirror = self.link(east, west, "--schemas-url", east.rest.url)
        self.agree(east.rest, west.rest)
        self.assertEqual(west.rest.register("z/money", record("Money")), 1)
        self.assertEqual(west.rest.code("POST", f"/millrace/mirrored?mirror={mirror.name}", items=[entry("new", 1, 9)]), NOT_PERMITTED)
        east.rest.register("late", record("Late"))
        mirror("promote", "--topics", "orders")
        self.assertEqual(contents(west.rest), contents(east.rest))
        self.assertEqual(west.rest.get("/config/orders-value"), {"compatibilityLevel": "NONE"})
        self.assertIn(f"Mirror {mirror.name}", west.rest.offer("new", record("New"))[1]["message"])
        east.rest.purge("late")
        east.rest.ok("DELETE", "/config/orders-value")
        mirror("promote")
        self.assertEqual((west.rest.get("/subjects?deletedOnly=true"), west.rest.code("GET", "/config/orders-value")), (["late"], 40408))
        self.assertGreater(west.rest.register("new", record("New")), east.rest.register("forgotten", record("Forgotten")))

    def test_a_conflict_blocks_the_promotion_and_a_context_avoids_it(self):
        east, west = self.site(), self.site()
        fill(east.rest)
        west.rest.register("own", record("Own"))
        mirror = self.link(east, west, "--schemas-url", east.rest.url)
        self.reports(mirror, "ID 1 belongs to another schema")
        self.assertIn("4 of the source's versions", mirror("promote", fails=True)["obstacles"][0])
        self.assertEqual(west.rest.get("/subjects?deleted=true"), [":.eu:events", "own"])
        mirror.create("--replace", "--topics", ".*", "--schemas-url", east.rest.url, "--schemas-context", "old")
        self.assertEqual([west.rest.offer(context + "new", record("New"))[0] for context in ("", ":.older:", ":.old:", ":.old.eu:")],
                         [200, 200, NOT_PERMITTED, NOT_PERMITTED])
        mirror("promote", "--wait")
        self.assertEqual([west.rest.get(f"{prefix}/schemas/ids/1")["schema"] for prefix in ("", "/contexts/.old")], [record("Own"), record("Money")])
        price = west.rest.get("/subjects/:.old.eu:price/versions/1")
        self.assertEqual((price["references"][0]["subject"], price["guid"]), (":.old:z/money", east.rest.get("/subjects/:.eu:price/versions/1")["guid"]))

    def test_the_login_and_the_truststore_come_from_the_client_settings(self):
        east = Millrace(sasl_enabled_mechanisms="PLAIN", millrace_sasl_plain_users_location=new_file("mia=secret\n"),
                        ssl_keystore_location=new_file(Keys("/CN=broker", AUTHORITY).pem))
        add_listeners(east.broker, LOGIN="SASL_SSL")
        source, west = Rest(with_registry(east.broker).rest.port, basic("mia", "secret"), AUTHORITY), self.site()
        self.own(east)
        fill(source)

        def options(password):
            return "--schemas-url", source.url, "--source-config", new_file(
                f"basic.auth.user.info=mia:{password}\nschema.registry.ssl.truststore.location={AUTHORITY.certificate}\n")

        mirror = self.link(east, west, *options("wrong"))
        self.reports(mirror, "credentials")
        check = "check", "--source", east.bootstrap, "--topics", ".*", "--duration", "100ms"
        self.assertIn("credentials", str(mirror(*check, *options("wrong"), fails=True)["problems"]))
        mirror.create("--replace", "--topics", ".*", *options("secret"))
        self.agree(source, west.rest)
        self.assertIn(source.url, mirror(*check, *options("secret"))["manifests"])
        self.assertNotIn("mia:secret", str(mirror.status()) + west.broker.log())
        mirror("delete", "--force")
        self.assertGreater(west.rest.register("new", record("New")), source.register("other", record("Other")))

    def test_a_new_controller_continues_with_a_registry_that_shortens_its_pages(self):
        source = self.other([entry("s", 1, 100_001, deleted=True), *(entry("s", number, 100_000 + number) for number in range(2, 250))])
        west = self.site(3)
        mirror = self.link(self.own(Millrace()), west, "--schemas-url", source.url)
        wait(lambda: west.rest.get("/config") == {"compatibilityLevel": "FULL"}, mirror.status)
        controller = int(metric("raft_leader", west.broker))
        self.assertEqual(west.brokers[controller].stop(), 0)
        source.entries.append(entry("s", 250, 7, guid="00000000-0000-0000-0000-000000000007"))
        mirror("promote", "--wait")
        rest = west.brokers[controller - 1].rest
        self.assertEqual(rest.get("/subjects/s/versions"), list(range(2, 251)))
        self.assertEqual([{key: got[key] for key in given} for given, got in zip(source.entries, contents(rest), strict=True)], source.entries)

    def test_a_registry_without_the_list_may_fail_and_hang(self):
        source = self.other([entry("a/b", 1, 5, deleted=True), entry("a/b", 2, 6), entry("gone", 1, 7, deleted=True)], has_list=False)
        source.replies = [(200, [{"subject": 1}, None]), (429, {}), (200, "text")]
        west = self.site()
        mirror = self.link(self.own(Millrace()), west, "--schemas-url", source.url)
        wait(lambda: [(one["id"], one["deleted"]) for one in contents(west.rest)] == [(5, True), (6, False), (7, True)], mirror.status)
        self.assertIn("the response is not a list", west.broker.log())
        source.is_responsive.clear()
        self.assertIn("may lack their schemas", str(mirror("promote", "--force")["warnings"]))
        self.assertEqual(west.rest.register("new", record("New")), 100_008)
        self.assertEqual(west.broker.stop(), 0)


if __name__ == "__main__":
    main()
