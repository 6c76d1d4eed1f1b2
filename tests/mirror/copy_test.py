"""A mirror copies one Millrace cluster to another, and the two switch their roles."""

import pathlib

from tests.mirror import scenarios  # This comes first, because it switches to the newer clients.

from tests.mirror.mirror_test_support import Millrace, Mirror, consume, main, texts, wait
from tests.mirror.scenarios import paused
from tests.support.secure import AUTHORIZER, Client, acl, add_listeners, new_file

PASSWORD = "secret-of-the-mirror"


def secured() -> Millrace:
    """Its plain listener is for a superuser."""
    cluster = Millrace(authorizer_class_name=AUTHORIZER, super_users="User:ANONYMOUS", sasl_enabled_mechanisms="PLAIN",
                       millrace_sasl_plain_users_location=new_file(f"mia={PASSWORD}\n"))
    add_listeners(cluster.broker, LOGIN="SASL_PLAINTEXT")
    return cluster


def login(password: str = PASSWORD) -> pathlib.Path:
    return new_file("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                    f'org.apache.kafka.common.security.plain.PlainLoginModule required username="mia" password="{password}";\n')


def allow(cluster: Millrace, *acls: dict[str, object]) -> None:
    with Client(cluster.bootstrap) as admin:
        admin.allow(*acls)


class BetweenMillraceClusters(scenarios.Copying):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = cls.shared(Millrace()), cls.shared(Millrace())

    def test_a_list_that_selects_nothing_is_reported_until_its_topics_exist(self) -> None:
        topics, mirror = (f"{self.name}-a", f"{self.name}-b"), Mirror(self.name, self.source, self.target)
        self.addCleanup(mirror, "delete", "--force")
        self.assertIn("selects none of the topics", str(mirror.create("--topics", ", ".join(topics))))
        self.assertIn("selects none of the topics", str(mirror("promote", fails=True)["obstacles"]))
        mirror.copies(*map(self.source.create, topics))

    def test_a_planned_switch_reverses_the_direction_and_a_second_one_returns(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "first")
        forth = self.mirror()
        forth.copies(topic)
        for mirror, label, offset in ((forth, "second", 3), (forth.reverse(), "third", 8)):
            mirror.source.commit(self.name, topic, offset)
            self.assertEqual(mirror("promote", "--wait")["promoted"], [topic])
            self.assertTrue(mirror.source.refuses_writes(topic))
            self.assertEqual(mirror.target.committed(self.name, topic)[0], offset)
            mirror.target.write(topic, label)
            mirror.reverse().copies(topic)
        self.assertEqual(consume(self.target, topic), texts(first=5, second=5, third=5))
        self.assertEqual([name for side in (self.source, self.target) for name in side.topics() if name.startswith(f"{topic}.")], [])

    def test_after_a_forced_switch_the_old_primary_saves_its_extra_records_and_follows(self) -> None:
        primary, standby = self.own(Millrace()), self.own(Millrace())
        topic = primary.create(self.name)
        primary.write(topic, "shared")
        mirror = self.mirror(source=primary, target=standby)
        mirror.copies(topic)
        standby.broker.kill()
        primary.write(topic, "extra", 3)
        extra = primary.batches(topic)[1:]
        primary.broker.kill()
        standby.start()
        mirror("promote", fails=True)
        forced = mirror("promote", "--force")
        self.assertEqual(forced["promoted"], [topic])
        self.assertTrue(forced["warnings"])
        self.assertEqual(standby.write(topic, "new"), 5)
        primary.start()
        back = mirror.reverse()
        back.copies(topic)
        self.assertEqual(consume(primary, topic), texts(shared=5, new=5))
        self.assertEqual(primary.batches(back.saved(topic)), extra)
        self.assertTrue(primary.refuses_writes(topic))

    def test_a_paused_mirror_copies_nothing_and_reports_its_lag(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "a")
        paused(mirror := self.mirror(), topic)
        self.source.write(topic, "b", 7)
        wait(lambda: mirror.topic(topic)["lagRecords"] == 7, lambda: f"the lag is reported: {mirror.status()}")
        self.assertEqual(self.target.bounds(topic), (0, 5))
        mirror("resume")
        mirror.copies(topic)
        self.target.wait_for_metric("mirror_copied_bytes_total")

    def test_only_a_forced_deletion_removes_a_mirror_that_copies_and_its_topics_become_writable(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "a")
        mirror = self.mirror()
        mirror.copies(topic)
        mirror("delete", fails=True)
        self.assertTrue(self.target.refuses_writes(topic))
        mirror("delete", "--force")
        mirror("status", fails=True)
        self.source.write(topic, "unseen")
        self.target.write(topic, "b")
        self.assertEqual(consume(self.target, topic), texts(a=5, b=5))

    def test_a_topic_of_the_same_name_is_left_alone(self) -> None:
        for side, label in ((self.source, "theirs"), (self.target, "ours")):
            side.write(side.create(self.name), label)
        self.mirror().reaches(self.name, "Skipped")
        self.target.write(self.name, "more")
        self.assertEqual(consume(self.target, self.name), texts(ours=5, more=5))

    def test_only_an_administrator_changes_mirrors(self) -> None:
        target, topic = self.own(secured()), self.source.create(self.name)
        as_mia = ("-b", target.broker.at["LOGIN"], "--command-config", login())
        mirror = self.mirror(target=target)
        mirror.copies(topic)
        self.assertRegex(mirror("status", *as_mia, fails=True), "(?i)authoriz|permission")
        allow(target, acl("mia", "DESCRIBE", "CLUSTER"), acl("mia", "ALL", "TOPIC"))
        self.assertEqual(mirror("status", *as_mia)["name"], self.name)
        for verb, *options in (["pause"], ["resume"], ["verify"], ["promote", "--force"], ["delete", "--force"]):
            self.assertRegex(mirror(verb, *options, *as_mia, fails=True), "(?i)authoriz|permission")
        self.assertRegex(Mirror("other", self.source, target).create(*as_mia, fails=True), "(?i)authoriz|permission")
        self.assertTrue(target.refuses_writes(topic))
        allow(target, acl("mia", "ALTER", "CLUSTER"))
        mirror("pause", *as_mia)

    def test_the_password_survives_a_restart_but_is_in_no_log_status_or_metadata(self) -> None:
        source, target = self.own(secured()), self.own(Millrace())
        topic, address = source.create(self.name), source.broker.at["LOGIN"]
        allow(source, acl("mia", "READ", "TOPIC"), acl("mia", "DESCRIBE_CONFIGS", "TOPIC"), acl("mia", "DESCRIBE", "GROUP"), acl("mia", "DESCRIBE", "CLUSTER"))
        mirror = Mirror(self.name, source, target)
        shown = [mirror.create("--source-config", login(f"{PASSWORD}-wrong"), address=address, fails=True),
                 mirror.create("--source-config", login(), address=address)]
        self.assertEqual(target.broker.stop(), 0)
        source.write(topic, "a")
        target.start()
        mirror.copies(topic)
        shown += [mirror.status(), target.command("mirror", "list"), target.broker.get("/metrics")]
        self.assertNotIn(PASSWORD, str(shown))
        directory = pathlib.Path(target.broker.directory)
        holders = [file for file in directory.rglob("*") if file.is_file() and PASSWORD.encode() in file.read_bytes()]
        self.assertEqual([(file.parent, file.stat().st_mode & 0o007) for file in holders], [(directory / "data/mirrors", 0)])
        mirror("delete", "--force")
        wait(lambda: not holders[0].exists(), "the password is deleted with its mirror")


if __name__ == "__main__":
    main()
