"""A cluster without a bucket undeletes topics from its disks."""

import concurrent.futures
import os
import unittest

from tests.support.cluster_test_support import ON_ONE_EACH, ON_THREE, ClusterTest  # This comes first, because it switches to the newer clients.

from tests.support.harness import until
from tests.support.secure import AUTHORIZER, Client, acl, add_listeners, new_file
from tests.support.tiered import EARLIEST, LATEST, Topic, data_directory, erase_disk, eventually

LIST, UNDELETE, PURGE = range(3)
TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_ID = 29, 100


class Trash(ClusterTest):
    def topic(self, name="events", placements=([0],), numbers=range(50), **configs):
        topic = Topic(self.brokers, name, placements, **configs)
        self.write(topic, numbers)
        return topic

    def delete(self, *topics):
        self.millrace("topic", "delete", *(topic.name for topic in topics))
        until(lambda: not any(view for topic in topics for view in topic.views()), "all brokers know of the deletion")

    def trash(self):
        return [entry["name"] for entry in self.millrace("topic", "list", "--deleted")]

    def directories(self):
        return [name for broker in self.brokers for name in next(os.walk(data_directory(broker)))[1] if not name.startswith("__")]

    def test_a_topic_returns_with_its_configuration_and_offsets_but_without_open_transactions(self):
        self.start()
        topic = self.topic(max_message_bytes=123_456)
        self.commit(topic, 20)
        topic.delete_records(15)
        producer = self.transactional(topic)
        producer.begin_transaction()
        self.write(topic, range(1000, 1010), producer)
        for end in (60, 70):
            self.millrace("topic", "delete", topic.name)
            eventually(lambda: self.committed(topic) == [None], "the offset is gone")
            self.broker.kill()
            self.broker.start()
            self.assertEqual((self.trash(), self.metric("trash_topics")), ([topic.name], 1))
            self.millrace("topic", "undelete", topic.name)
            self.assertEqual((self.committed(topic), topic.offset(EARLIEST), topic.configs()), ([20], 15, {"max.message.bytes": "123456"}))
            self.write(topic, range(end - 10, end))
            self.assert_reads(topic, range(15, end), 15)
        self.assertEqual(self.trash(), [])

    def test_a_returning_topic_is_never_visible_without_its_offsets(self):
        self.start()
        topic = self.topic(placements=[[0]] * 40, numbers=[0])  # Opening many logs delays the coordinator.
        self.commit(topic, 1)
        topic.delete()
        self.assertEqual(set(self.committed(topic)), {None})
        with Client(self.broker.bootstrap) as client, concurrent.futures.ThreadPoolExecutor() as pool:
            undeletion = pool.submit(self.millrace, "topic", "undelete", topic.name)
            while not undeletion.done() and not topic.described():
                pass

            def fetched():
                answer = client.ask("OffsetFetch", 5, GroupId="readers", Topics=[{"Name": topic.name, "PartitionIndexes": [0]}])
                return answer["ErrorCode"] == 0 and answer

            answer = until(fetched, "the coordinator answers")
            undeletion.result()
        self.assertEqual(answer["Topics"][0]["Partitions"][0]["CommittedOffset"], 1)

    def test_a_topic_and_the_new_owner_of_its_name_are_both_whole(self):
        self.start()
        first = self.topic()
        self.commit(first, 20)
        first.delete()
        second = self.topic(numbers=range(100, 130))
        self.assertEqual(self.committed(second), [None])
        self.commit(second, 7)
        self.assertIn("--as", self.millrace("topic", "undelete", first.name, code=1))
        self.millrace("topic", "undelete", first.name, "--as", "first")
        first = first.twin(name="first")
        self.assertEqual((self.committed(first), self.committed(second)), ([20], [7]))
        self.assert_reads(first, range(50))
        self.assert_reads(second, range(100, 130))

    def test_an_empty_successor_is_not_undeleted_in_place_of_its_predecessor(self):
        self.start()
        first = self.topic()
        first.delete()
        Topic(self.brokers, first.name, ([0],)).delete()
        newer, older = (one["id"] for one in self.millrace("topic", "list", "--deleted"))
        self.assertRegex(self.millrace("topic", "undelete", first.name, code=1), f"(?s)SIZE.*{newer}.*{older}")
        self.millrace("topic", "undelete", older)
        self.assert_reads(first, range(50))

    def test_a_new_transaction_survives_a_restart_after_its_first_record_is_deleted(self):
        self.start()
        topic = self.topic()
        topic.delete()
        self.millrace("topic", "undelete", topic.name)
        producer = self.transactional(topic)
        producer.begin_transaction()
        self.write(topic, range(50, 80), producer)
        topic.delete_records(60)
        self.restart()
        producer.commit_transaction()
        topic.reaches(LATEST, 81)
        self.assert_reads(topic, range(60, 80), 60)

    def test_a_broker_that_misses_the_deletion_keeps_its_logs(self):
        self.start(3)
        early, late = self.topic("early", ON_ONE_EACH), self.topic("late", ON_ONE_EACH)
        behind = self.topic("behind", ON_THREE, range(20))
        self.assertEqual(self.brokers[2].stop(), 0)
        self.write(behind, range(20, 50))
        self.delete(early, late, behind)
        with Client(self.broker.bootstrap) as client:  # The command would wait for the missing leader.
            [entry] = [one for one in client.accepted("ManageTrash", 0, Action=LIST)["Topics"] if one["Name"] == "early"]
            client.accepted("ManageTrash", 0, Action=UNDELETE, TopicId=entry["TopicId"])
        self.brokers[2].start()
        self.millrace("topic", "undelete", "late")
        self.millrace("topic", "undelete", "behind")
        until(lambda: behind.is_on(ON_THREE) and early.is_on(ON_ONE_EACH), lambda: (behind.described(), early.described()))
        for topic in (early, late, behind):
            self.assert_reads(topic, range(50))

    def test_the_loss_of_a_partition_needs_consent(self):
        self.start(3, broker_session_timeout_ms=2000)
        topic, replicated = self.topic(placements=ON_ONE_EACH), self.topic("replicated", ON_THREE)
        self.delete(topic, replicated)
        erase_disk(self.brokers[2])
        self.brokers[2].start()
        self.millrace("topic", "undelete", replicated.name)
        until(lambda: replicated.is_on(ON_THREE), replicated.described)
        self.assert_reads(replicated, range(50))
        self.assertIn("--allow-partial", self.millrace("topic", "undelete", topic.name, code=1))
        self.millrace("topic", "undelete", topic.name, "--allow-partial")
        self.assertEqual(self.reader(topic).finish(), [list(range(50)), list(range(50)), []])

    def test_a_purge_a_full_disk_and_expiry_each_free_the_logs(self):
        self.start()
        live = self.topic("live")
        before = self.directories()
        for remove in (lambda: self.millrace("topic", "purge", "events"), lambda: self.configure(millrace_trash_disk_percent=0),
                       lambda: self.configure(millrace_trash_retention_ms=1)):
            self.configure(millrace_trash_disk_percent=100)
            self.topic().delete()
            until(lambda: any(name.endswith("-trash") for name in self.directories()), self.directories)
            remove()
            until(lambda: set(self.directories()) == set(before), self.directories)
            self.assertIn("not in the trash", self.millrace("topic", "undelete", "events", code=1))
        self.assert_reads(live, range(50))

    def test_each_action_needs_all_of_its_permissions(self):
        cases = [(PURGE, "", [("DELETE", "a")]), (UNDELETE, "", [("DELETE", "b"), ("CREATE", "b")]),
                 (UNDELETE, "new", [("DELETE", "c"), ("READ", "c"), ("CREATE", "new"), ("WRITE", "new")])]
        rights = [right for *_, needed in cases for right in needed]
        users = {right: "without-" + "-".join(right) for right in rights}
        self.prepare(authorizer_class_name=AUTHORIZER, super_users="User:ANONYMOUS", sasl_enabled_mechanisms="PLAIN",
                     millrace_sasl_plain_users_location=new_file("".join(f"{user}=p\n" for user in ("owner", "stranger", *users.values()))))
        add_listeners(self.broker, SASL="SASL_PLAINTEXT").start()
        with Client(self.broker.bootstrap) as admin:
            admin.allow(*(acl("owner", operation, "TOPIC", name) for operation, name in rights))
            for missing, user in users.items():
                admin.allow(acl(user, "DESCRIBE", "TOPIC"), *(acl(user, operation, "TOPIC", name) for operation, name in {*rights} - {missing}))

        def ask(user, **fields):
            with Client(self.broker.at["SASL"]) as client:
                return client.plain(user, "p").ask("ManageTrash", 0, **fields)

        for action, new_name, needed in cases:
            Topic(self.brokers, needed[0][1], [[0]]).delete()
            [entry] = ask("owner", Action=LIST)["Topics"]
            request = {"Action": action, "TopicId": entry["TopicId"], "NewName": new_name}
            self.assertEqual((ask("stranger", Action=LIST)["Topics"], ask("stranger", **request)["ErrorCode"]), ([], UNKNOWN_TOPIC_ID))
            for right in needed:
                self.assertEqual(ask(users[right], **request)["ErrorCode"], TOPIC_AUTHORIZATION_FAILED, right)
            self.assertEqual(ask("owner", **request)["ErrorCode"], 0)
        with Client(self.broker.bootstrap) as admin:
            admin.allow(acl("owner", "CREATE", "TOPIC", "_schemas"))
        Topic(self.brokers, "c", [[0]]).delete()
        [entry] = ask("owner", Action=LIST)["Topics"]
        self.assertEqual(ask("owner", Action=UNDELETE, TopicId=entry["TopicId"], NewName="_schemas")["ErrorCode"], 31)  # It needs Alter on the cluster.


if __name__ == "__main__":
    unittest.main()
