"""The offsets of groups, ACLs and quotas while two clusters switch there and back."""

import time

from tests.mirror.pairs import PairTest, crash, disaster  # This comes first, because it switches to the newer clients.

from tests.support.admin_wire import Admin
from tests.mirror.copy_test import allow, login, secured
from tests.mirror.mirror_test_support import Millrace, main, wait
from tests.support.secure import acl
from tests.mirror.sides import Side

GROUP, LETTERS = 32, "errors.deadletterqueue.topic.name"
DENY = 2
ANY_ACL = {"ResourceTypeFilter": 1, "ResourceNameFilter": None, "PatternTypeFilter": 1, "PrincipalFilter": None, "HostFilter": None,
           "Operation": 1, "PermissionType": 1}


def principals(side: Side) -> set[str]:
    return {one["Principal"] for resource in side.demand("DescribeAcls", 2, **ANY_ACL)["Resources"] for one in resource["Acls"]}


def reset_queue(side: Side, group: str, topic: str, offset: int) -> None:
    side.demand("AlterShareGroupOffsets", 0, lambda: side.coordinator(group), GroupId=group,
                Topics=[{"TopicName": topic, "Partitions": [{"PartitionIndex": 0, "StartOffset": offset}]}])


def queue_start(side: Side, group: str, topic: str) -> int:
    answer = side.demand("DescribeShareGroupOffsets", 0, lambda: side.coordinator(group),
                         Groups=[{"GroupId": group, "Topics": [{"TopicName": topic, "Partitions": [0]}]}])
    return int(answer["Groups"][0]["Topics"][0]["Partitions"][0]["StartOffset"])


class Offsets(PairTest):
    def test_an_offset_in_truncated_records_does_not_skip_new_ones(self) -> None:
        east, west, forth, back = self.pair()
        disaster(forth, lambda: (east.write(self.name, "extra", 20), east.commit(self.name, self.name, 25)))
        west.write(self.name, "new", 30)
        east.start()
        back.copies(self.name)
        back("promote", "--wait")
        self.assertEqual(east.committed(self.name, self.name)[0], 5)

    def test_a_deletion_at_the_source_spares_moved_groups_and_the_offsets_of_deleted_topics(self) -> None:
        east, west, forth, _ = self.pair()
        moved, ended, orphan = (f"{self.name}-{number}" for number in range(3))
        for group in (moved, ended, orphan):
            east.commit(group, self.name, 2)
            forth.copies_offset(group, self.name)
        west.commit(moved, self.name, 4)
        east.demand("DeleteGroups", 1, GroupsNames=[moved, ended])
        wait(lambda: west.committed(ended, self.name)[0] == -1, "the deletion is copied")
        east.write(other := east.create(f"{self.name}-other"), "a")
        east.commit(ended, other, 2)
        forth.copies_offset(ended, other)
        east.delete(self.name)
        east.demand("DeleteGroups", 1, GroupsNames=[ended])
        wait(lambda: west.committed(ended, other)[0] == -1, "a later deletion is copied")
        self.assertEqual([west.committed(group, self.name)[0] for group in (moved, orphan)], [4, 2])

    def test_a_former_primary_deletes_only_the_groups_that_the_new_one_had(self) -> None:
        east, west, forth, back = self.pair()
        common, own = f"{self.name}-common", f"{self.name}-own"
        east.commit(common, self.name, 2)
        forth.copies_offset(common, self.name)
        disaster(forth, lambda: (east.write(self.name, "extra"), east.commit(own, self.name, 8)))
        east.start()
        west.commit(common, self.name, 4)
        back.copies_offset(common, self.name)
        west.demand("DeleteGroups", 1, GroupsNames=[common])
        wait(lambda: east.committed(common, self.name)[0] == -1, "the deletion is copied")
        self.assertEqual(east.committed(own, self.name)[0], 5)  # rewound to the truncation

    def test_an_idle_queue_of_a_former_primary_follows_the_new_one(self) -> None:
        east, west, forth, back = self.pair()
        deleted, late, witness = (f"{self.name}-{label}" for label in ("deleted", "late", "witness"))
        for group in (deleted, late):
            reset_queue(east, group, self.name, 2)
        forth("promote", "--wait")
        for offset in (1, 2):  # The second round has all groups behind it.
            west.commit(witness, self.name, offset)
            back.copies_offset(witness, self.name)
        west.demand("DeleteGroups", 1, GroupsNames=[deleted])
        wait(lambda: queue_start(east, deleted, self.name) == -1, "the deletion is copied")
        back("promote", "--wait")
        reset_queue(west, late, self.name, 4)
        wait(lambda: queue_start(east, late, self.name) == 4, "the progress of workers that move last is copied")

    def test_a_source_cannot_send_dead_letters_to_a_topic_of_this_cluster(self) -> None:
        east, west, forth, _ = self.pair("--topics", f"{self.name},dlq.copied", "--groups", ".*")
        for side in (east, west):
            side.create("dlq.payroll")
        for group, topic in ((f"{self.name}-1", "dlq.payroll"), (f"{self.name}-2", east.create("dlq.copied"))):
            configs = [{"Name": LETTERS, "Value": topic}]
            east.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": group, "Configs": configs}])

        def setting(group: str, key: str = LETTERS) -> str | None:
            answer = west.demand("DescribeConfigs", 2, Resources=[{"ResourceType": GROUP, "ResourceName": group, "ConfigurationKeys": [key]}])
            return answer["Results"][0]["Configs"][0]["Value"]

        wait(lambda: setting(f"{self.name}-2") == "dlq.copied", "the other group's configuration is copied")
        self.assertEqual(setting(f"{self.name}-1"), "dlq.payroll.millrace-refused")
        self.assertIn("does not copy its dead-letter topic dlq.payroll", str(forth.status()))
        held = [{"Name": LETTERS, "Value": "dlq.copied.millrace-refused"}]
        east.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": f"{self.name}-2", "Configs": held}])
        wait(lambda: setting(f"{self.name}-2") == held[0]["Value"], "the operator's refusal is copied")
        for topic, expected in (("dlq.copied", "dlq.copied"), ("dlq.payroll", "dlq.payroll.millrace-refused")):
            configs = [{"Name": LETTERS, "Value": topic}]
            east.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": f"{self.name}-2", "Configs": configs}])
            wait(lambda expected=expected: setting(f"{self.name}-2") == expected, f"the group has {expected}")
        configs = [{"Name": LETTERS, "Value": "dlq.copied"}]
        east.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": f"{self.name}-2", "Configs": configs}])
        wait(lambda: setting(f"{self.name}-2") == "dlq.copied", "the group has its topic again")
        west.delete("dlq.copied")
        wait(lambda: setting(f"{self.name}-2") == "dlq.copied.millrace-refused", "the group loses the deleted copy")
        configs = [{"Name": LETTERS, "Value": "dlq.own"}, {"Name": "share.auto.offset.reset", "Value": "earliest"}]
        west.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": f"{self.name}-1", "Configs": configs[:1]}])
        east.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": f"{self.name}-1", "Configs": configs[1:]}])
        wait(lambda: setting(f"{self.name}-1", "share.auto.offset.reset") == "earliest", "its other settings are copied")
        configs = [{"Name": LETTERS, "ConfigOperation": 1, "Value": None}, {"Name": "share.auto.offset.reset", "Value": "latest"}]
        east.demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": GROUP, "ResourceName": f"{self.name}-1", "Configs": configs}])
        wait(lambda: setting(f"{self.name}-1", "share.auto.offset.reset") == "latest", "the next change is copied")
        self.assertEqual(setting(f"{self.name}-1"), "dlq.own")

    def test_a_late_commit_at_the_old_primary_is_reported(self) -> None:
        east, west, forth, back = self.pair()
        disaster(forth, lambda: east.write(self.name, "extra", 20))
        west.write(self.name, "new", 30)
        east.start()
        back.copies(self.name)
        east.commit(self.name, self.name, 25, 0)  # A consumer that has read the extra records is shut down.
        west.commit(self.name, self.name, 10)
        self.assertIn("different offsets", str(back("promote", "--wait")["warnings"]))

    def test_the_offset_of_a_trial_at_the_target_is_reported(self) -> None:
        east, west, forth, _ = self.pair()
        west.commit(self.name, self.name, 2)
        west.broker.stop()
        east.commit(self.name, self.name, 5)
        west.start()
        self.assertIn("different offsets", str(forth("promote", "--wait")["warnings"]))

    def test_a_consumer_can_move_last_in_both_switches(self) -> None:
        east, west, forth, back = self.pair()
        forth("promote", "--wait")
        east.commit(self.name, self.name, 5)
        forth.copies_offset(self.name, self.name)
        back("promote", "--wait")
        east.write(self.name, "b")
        forth.copies(self.name)
        west.commit(self.name, self.name, 10)
        wait(lambda: east.committed(self.name, self.name)[0] == 10, lambda: f"the offset follows: {east.committed(self.name, self.name)}")

    def test_offsets_that_a_member_holds_up_prevent_the_promotion(self) -> None:
        east, west, forth, _ = self.pair()
        east.commit(self.name, self.name, 1)
        forth.copies_offset(self.name, self.name)
        member = self.member(west, self.name, west.create("unrelated"))
        east.commit(self.name, self.name, 5)
        self.assertIn("has members here", str(forth("promote", fails=True)["obstacles"]))
        wait(lambda: "has members here" in str(forth.status()["problems"]), "the status names the group")
        forth("promote", "--wait", "--timeout", "1s", fails=True)
        self.assertFalse(east.refuses_writes(self.name))
        member.close()
        forth("promote", "--wait")
        self.assertEqual(west.committed(self.name, self.name)[0], 5)

    def test_a_switch_warns_if_the_mirror_back_selects_other_groups(self) -> None:
        east, west = self.own(Millrace()), self.own(Millrace())
        east.write(east.create(self.name), "a")
        back = (forth := self.mirror(source=east, target=west)).reverse()
        forth("promote", "--wait")
        back("promote", "--wait")
        forth.create("--replace", "--topics", ".*", "--groups", ".*")
        self.assertIn("other groups", str(forth("promote", "--wait")["warnings"]))

    def test_a_promotion_notices_a_coordinator_that_is_down(self) -> None:
        east, _, forth, _ = self.pair(east=Millrace(3, offsets_topic_replication_factor=1, min_insync_replicas=1))
        east.commit(self.name, self.name, 1)
        forth.copies_offset(self.name, self.name)
        forth("pause")
        time.sleep(1)
        east.commit(self.name, self.name, 5)
        next(broker for broker in east.brokers if broker.bootstrap == east.coordinator(self.name)).kill()
        forth("resume")
        wait(lambda: "coordinator" in str(forth("promote", fails=True)), "the promotion names the cause")


class Access(PairTest):
    def test_a_foreign_group_does_not_prevent_the_promotion(self) -> None:
        source, target = self.own(secured()), self.own(Millrace())
        source.write(topic := source.create(self.name), "a")
        allow(source, acl("mia", "READ", "TOPIC", topic), acl("mia", "DESCRIBE_CONFIGS", "TOPIC", topic), acl("mia", "DESCRIBE", "GROUP", self.name),
              acl("mia", "DESCRIBE", "CLUSTER"))
        self.member(source, "another-team", source.create("unrelated"))
        mirror = self.mirror("--source-config", login(), source=source, target=target, address=source.broker.at["LOGIN"])
        mirror.copies(topic)
        mirror("promote", "--keep-source", "--wait", "--timeout", "15s")

    def test_the_idle_mirror_does_not_bring_back_revoked_permissions(self) -> None:
        east, west, _, back = self.pair("--acls", east=secured(), west=secured())
        time.sleep(4)
        back("resume")  # The rounds of the two mirrors are now half a period apart.
        allow(east, *(acl(f"user{number}", "READ", "TOPIC", self.name) for number in range(9)))
        wait(lambda: len(principals(west)) == 9, "the ACLs are copied")
        for number in range(9):
            east.demand("DeleteAcls", 2, Filters=[{**ANY_ACL, "PrincipalFilter": f"User:user{number}"}])
            time.sleep(1)
        time.sleep(20)
        self.assertEqual(principals(east), set())

    def test_a_topic_that_is_created_in_the_standby_does_not_make_the_primary_follow_it(self) -> None:
        east, west, _, back = self.pair("--acls", east=secured(), west=secured())
        allow(west, acl("ann", "READ", "TOPIC", self.name))
        stray = west.create(f"{self.name}-stray")
        wait(lambda: "the source is this cluster's standby" in str(back("status")), "the primary reports the topic")
        self.assertNotIn(stray, east.topics())
        self.assertEqual(principals(east), set())

    def test_a_permission_that_the_new_primary_revokes_stays_revoked(self) -> None:
        east, west, forth, back = self.pair("--acls", east=secured(), west=secured())
        allow(east, acl("ann", "READ", "TOPIC", self.name))
        wait(lambda: principals(west), "the ACL is copied")
        time.sleep(10)  # The mirror of east sees it in its next round.
        forth("promote", "--wait")
        self.assertEqual(principals(west), {"User:ann"})
        west.demand("DeleteAcls", 2, Filters=[ANY_ACL])
        back("promote", "--wait")
        time.sleep(10)
        self.assertEqual([principals(east), principals(west)], [set(), set()])

    def test_a_former_primary_gets_a_permission_of_the_new_one_but_not_its_narrowed_wildcard(self) -> None:
        def resources(side: Side) -> set[str]:
            return {resource["ResourceName"] for resource in side.demand("DescribeAcls", 2, **ANY_ACL)["Resources"]}

        east, west, forth, back = self.pair("--acls", east=secured(), west=secured())
        west.create("private")
        allow(east, acl("ann", "READ", "TOPIC"))
        forth("promote", "--wait")
        self.assertEqual(resources(west), {self.name})
        back.copies(new := west.create(f"{self.name}-new"))
        allow(west, acl("ann", "READ", "TOPIC", new))
        back("promote", "--wait")
        self.assertEqual(resources(east), {"*", new})

    def test_a_source_without_alter_neither_opens_the_trash_nor_removes_the_acls_that_were_set_here(self) -> None:
        source, target = self.own(secured()), self.own(secured())
        source.create(self.name)
        target.create(own := f"{self.name}-own")
        target.delete(target.create(trashed := f"{self.name}-trashed"))
        allow(target, acl("mia", "DESCRIBE", "CLUSTER"), common := acl("bob", "READ", "TOPIC", own))
        allow(source, common, acl("eve", "ALL", "TOPIC", trashed))
        mirror = self.mirror("--acls", source=source, target=target)
        back = self.mirror("--source-config", login(), source=target, target=source, address=target.broker.at["LOGIN"])
        mirror.copies(source.create(trashed))
        wait(lambda: back.status()["knowsTopics"], "the source's mirror has called the target")
        allow(source, acl("ann", "READ", "TOPIC", self.name))
        wait(lambda: "User:ann" in principals(target), "a round has passed, which must not adopt the common ACL")
        wait(lambda: "topic purge" in str(mirror.status()["problems"]), "the mirror names the remedy")
        self.assertEqual(principals(target), {"User:mia", "User:bob", "User:ann"})
        wait(lambda: "would lose their access" in str(mirror("promote", fails=True)), "a planned promotion is refused")
        target.command("topic", "purge", trashed)
        wait(lambda: "User:eve" in principals(target), "the other ACL is copied")
        allow(target, second := acl("bob", "READ", "TOPIC", self.name))
        allow(source, second)
        wait(lambda: "set in both clusters" in str(mirror.status()["problems"]), "the mirror reports the common ACL")
        source.demand("DeleteAcls", 2, Filters=[ANY_ACL])
        wait(lambda: "User:ann" not in principals(target), "the copied ACLs are removed")
        self.assertEqual(principals(target), {"User:mia", "User:bob"})

    def test_the_trash_narrows_the_acls_of_a_source_unless_it_has_that_sources_topic(self) -> None:
        first, second, target = (self.own(secured()) for _ in range(3))
        for source in (first, second):
            source.create(f"{self.name}-{source.id}")
        mirror = self.mirror("--acls", source=first, target=target)
        mirror.copies(copy := first.create(f"{self.name}-copy"), f"{self.name}-{first.id}")
        for side in (target, first):
            side.delete(copy)
        wait(lambda: not mirror.topic(copy), "the mirror has forgotten the copy")
        allow(first, acl("ann", "ALL", "TOPIC", copy, prefixed=True))
        wait(lambda: principals(target) == {"User:ann"}, "the ACL is copied")
        mirror("delete", "--force")
        allow(second, acl("eve", "ALL", "TOPIC", copy))
        mirror = self.mirror("--acls", source=second, target=target)
        wait(lambda: "topic purge" in str(mirror.status()["problems"]), "the mirror leaves the ACL out")
        self.assertEqual(principals(target), {"User:ann"})

    def test_a_lifted_denial_of_a_promoted_topic_is_noted_and_does_not_stop_a_promotion(self) -> None:
        source, target = self.own(secured()), self.own(secured())
        topics = source.create(self.name), source.create(f"{self.name}-later")
        allow(source, {**acl("eve", "READ", "TOPIC", self.name), "PermissionType": DENY})
        (mirror := self.mirror("--acls", source=source, target=target)).copies(*topics)
        mirror("promote", "--wait", "--keep-source", "--topics", self.name)
        source.demand("DeleteAcls", 2, Filters=[ANY_ACL])
        wait(lambda: "User:eve" in str(mirror.status()["notes"]), "the status names the denial")
        self.assertEqual(mirror.status()["problems"], [])
        mirror("promote", "--wait", "--keep-source")
        self.assertEqual(principals(target), {"User:eve"})
        self.assertIn("User:eve", str(mirror.status()["notes"]))

    def test_a_former_primary_does_not_narrow_a_prefix_for_its_trash(self) -> None:
        east, west, forth, _ = self.pair("--acls", east=secured(), west=secured())
        east.delete(east.create(f"{self.name}-old"))
        forth("promote", "--wait")
        allow(west, acl("ann", "ALL", "TOPIC", f"{self.name}-", prefixed=True))
        wait(lambda: principals(east), "the ACL is copied")

    def test_a_common_acl_follows_the_primary_after_a_needless_promotion_and_a_restart(self) -> None:
        east, west, forth, back = self.pair("--acls", east=secured(), west=secured())
        back("promote", "--wait")  # It succeeds once the mirror of east has seen that it is the primary.
        back("promote", "--force")  # It has nothing to promote, and must go on.
        crash(west)
        west.start()
        for side in (west, east):
            allow(side, acl("ann", "READ", "TOPIC", self.name))
        allow(east, acl("bob", "READ", "TOPIC", self.name))
        wait(lambda: "User:bob" in principals(west), "west has seen the common ACL")
        wait(lambda: not forth.status()["problems"], lambda: f"west has adopted it: {forth.status()}")
        east.demand("DeleteAcls", 2, Filters=[ANY_ACL])
        wait(lambda: not principals(west), "the revocation arrives")

    def test_a_common_quota_follows_the_new_primary_and_a_different_one_stays(self) -> None:
        def limit(side: Side, user: str, rate: float) -> None:
            with Admin(side.bootstrap) as admin:
                admin.alter_quotas({"user": user}, {"producer_byte_rate": rate})

        east, west, forth, back = self.pair("--quotas")
        for side, user, rate in ((west, "bob", 1e5), (east, "bob", 9e6), (east, "ann", 1e6)):
            limit(side, user, rate)
        forth("promote", "--wait")
        time.sleep(10)  # The mirror of east sees the quotas in its next round.
        limit(west, "ann", 5e6)
        back("promote", "--wait")
        with Admin(east.bootstrap) as admin:
            self.assertEqual({entity["user"]: limits["producer_byte_rate"] for entity, limits in admin.quotas()[1]}, {"ann": 5e6, "bob": 9e6})

    def test_an_old_primary_keeps_a_permission_that_the_mirror_stops_selecting(self) -> None:
        east, west, forth, back = self.pair("--acls", east=secured(), west=secured())
        allow(east, acl("ann", "READ", "TOPIC", f"{self.name}-later"))
        forth("promote", "--wait")
        time.sleep(10)  # The mirror of east sees it in its next round.
        back.create("--replace", "--acls", "--topics", self.name)
        back("promote", "--wait")
        self.assertEqual([principals(east), principals(west)], [{"User:ann"}] * 2)

    def test_secured_clusters_switch_there_and_back(self) -> None:
        east, west = self.own(secured()), self.own(secured())
        east.write(topic := east.create(self.name), "a")
        for side in (east, west):
            allow(side, acl("mia", "READ", "TOPIC"), acl("mia", "DESCRIBE_CONFIGS", "TOPIC"), acl("mia", "DESCRIBE", "GROUP"), acl("mia", "ALTER", "CLUSTER"))
        mirrors = [self.mirror("--source-config", login(), source=one, target=other, address=one.broker.at["LOGIN"])
                   for one, other in ((east, west), (west, east))]
        for mirror in mirrors * 2:
            mirror("promote", "--wait", "--timeout", "20s")
            self.assertTrue(mirror.source.refuses_writes(topic))
            mirror.target.write(topic, "b")
            mirror.reverse().copies(topic)


if __name__ == "__main__":
    main()
