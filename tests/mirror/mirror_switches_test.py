"""Switches that meet new and deleted topics, stale metadata, third clusters and quotas."""

import time
from concurrent.futures import ThreadPoolExecutor

from tests.mirror.pairs import PairTest, crash, disaster  # This comes first, because it switches to the newer clients.

from tests.support.admin_wire import Admin
from tests.mirror.mirror_bad_source_test import Proxy, framed
from tests.mirror.mirror_storage_test import fill
from tests.mirror.mirror_test_support import Millrace, Mirror, consume, main, texts, wait
from tests.support.secure import add_listeners
from tests.mirror.sides import Transactor

METADATA = 3


class Switches(PairTest):
    def test_a_topic_that_the_new_primary_creates_again_is_copied(self) -> None:
        east, west, forth, back = self.pair()
        forth("promote", "--wait")
        back.reaches(self.name, "Copying")
        west.delete(self.name)
        back.reaches(self.name, "Halted")
        time.sleep(2)
        east.delete(self.name)
        west.write(west.create(self.name), "new")
        back.copies(self.name)

    def test_a_mirror_that_is_created_again_reports_the_topics_that_it_does_not_copy(self) -> None:
        _, _, forth, _ = self.pair()
        forth("delete", "--force")
        forth.create()
        self.assertIn("neither", forth.reaches(self.name, "Skipped")["problem"])
        for verb in ("verify", "promote"):
            self.assertIn(self.name, str(forth(verb, fails=True)))

    def test_a_topic_that_is_created_during_a_promotion_is_promoted(self) -> None:
        east, west, forth, _ = self.pair()
        late, writer = f"{self.name}-late", Transactor(east, self.name)
        writer.write(self.name, "open")

        with ThreadPoolExecutor() as pool:
            promotion = pool.submit(forth, "promote", "--wait")
            forth.reaches(self.name, "Switching")
            east.write(east.create(late), "late")
            writer.end(True)
            self.assertIn(late, promotion.result()["promoted"])
        self.assertEqual(consume(west, late), texts(late=5))

    def test_a_topic_that_only_the_old_primary_has_is_reported(self) -> None:
        east, _, forth, back = self.pair()
        late = f"{self.name}-late"
        disaster(forth, lambda: east.write(east.create(late), "late"))
        east.start()
        back.reaches(self.name, "Copying")
        self.assertIn("only the source", forth.reaches(late, "Skipped")["problem"])

    def test_a_partition_that_only_the_old_primary_has_does_not_lag_for_ever(self) -> None:
        east, _, forth, back = self.pair()
        disaster(forth, lambda: (east.add_partitions(self.name, 2), east.write(self.name, "extra", partition=1)))
        east.start()
        back.reaches(self.name, "Copying")
        wait(lambda: "add it" in (one := back.topic(self.name))["problem"] and one["lagMs"] == 0, lambda: f"it has no lag: {back.status()}")

    def test_verify_and_promote_name_a_deleted_copy(self) -> None:
        east, west, forth, _ = self.pair()
        east.write(other := east.create(f"{self.name}-other"), "b")
        forth.copies(other)
        west.delete(other)
        for verb in ("verify", "promote"):
            self.assertIn(other, str(forth(verb)["warnings"]))

    def test_a_planned_switch_keeps_a_partition_that_stale_metadata_hides(self) -> None:
        east, west = Millrace(), self.own(Millrace())
        proxy = Proxy(add_listeners(east.broker, PROXIED="PLAINTEXT").at["PROXIED"])
        self.addCleanup(proxy.close)
        east.broker.properties["advertised.listeners"] = f"PLAINTEXT://{east.bootstrap},PROXIED://{proxy.address}"
        self.own(east).write(topic := east.create(f"{self.name}-orders"), "a")
        forth, first = self.mirror(source=east, target=west, address=proxy.address), {}
        forth.copies(topic)
        # The proxy answers Metadata like a broker that has not applied the newest records.
        proxy.fault = lambda api, answer: [framed(answer[:4] + first.setdefault(api, answer[4:]) if api == METADATA and topic.encode() in answer else answer)]
        wait(lambda: first, "the proxy has the metadata")
        east.add_partitions(topic, 2)
        east.write(topic, "acknowledged", partition=1)
        self.assertIn("new partitions", str(forth("promote", fails=True)["obstacles"]))
        self.assertEqual(east.bounds(topic, 1), (0, 5))

    def test_planned_switches_to_two_standbys_leave_one_writable(self) -> None:
        east, west, forth, back = self.pair()
        second = self.mirror(source=east, target=(north := self.own(Millrace())))
        second.copies(self.name)
        forth("promote", "--wait")
        back.reaches(self.name, "Copying")
        self.assertIn("--keep-source", str(second("promote", fails=True)["obstacles"]))
        self.assertEqual([side.refuses_writes(self.name) for side in (east, west, north)], [True, False, True])

    def test_an_old_primary_that_is_forced_warns_that_it_will_yield(self) -> None:
        east, west, forth, back = self.pair()
        disaster(forth)
        crash(west)
        east.start()
        self.assertIn("takes over when it returns", str(back("promote", "--force")["warnings"]))
        east.write(self.name, "live")
        west.start()
        back.reaches(self.name, "Copying")
        self.assertEqual(consume(east, back.saved(self.name)), texts(live=5))

    def test_the_old_primary_follows_although_a_third_cluster_has_tried_a_switch(self) -> None:
        east, west, forth, _ = self.pair()
        disaster(forth)
        third = Mirror("third", west, self.own(Millrace()))
        third.create("--topics", self.name)
        (writer := Transactor(west, self.name)).write(self.name, "open")
        third.copies(self.name)
        third("promote", fails=True)
        writer.end(True)
        east.start()
        wait(lambda: east.refuses_writes(self.name), lambda: f"east is read-only; west is: {west.refuses_writes(self.name)} {forth.status()}")

    def test_deleting_the_mirror_during_a_switch_releases_the_source(self) -> None:
        east, _, forth, back = self.pair()
        Transactor(east, self.name).write(self.name, "open")
        forth("promote", "--wait", "--timeout", "1s", fails=True)
        answer = forth("delete", "--force")
        wait(lambda: not east.refuses_writes(self.name), lambda: f"the source is writable: {answer} {back.status()}")

    def test_verify_and_promote_work_under_a_quota(self) -> None:
        east, _, forth, _ = self.pair()
        fill(east, self.name, 600)
        forth.copies(self.name)
        with Admin(east.bootstrap) as admin:
            admin.alter_quotas({"client-id": None}, {"consumer_byte_rate": 200_000})
        self.assertEqual(forth("verify")["differences"], [])
        forth("promote", "--wait", "--timeout", "30s")

    def test_a_producer_is_noticed_in_a_partition_that_the_source_adds_after_the_promotion(self) -> None:
        east, _, forth, _ = self.pair()
        forth("promote", "--wait", "--keep-source")
        east.add_partitions(self.name, 2)
        east.write(self.name, "forgotten", partition=1)
        wait(lambda: forth.topic(self.name)["recordsAtSource"] == 5, lambda: f"it is noticed: {forth.status()}")


if __name__ == "__main__":
    main()
