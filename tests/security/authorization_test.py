"""Checks each row of tests/data/tables/authorization.tsv, in each version of its request."""

import collections
import csv
import itertools
import unittest
import uuid

from tests.support.batches import batch
from tests.support.harness import TOP, until
from tests.support.messages import SCHEMAS, Closed, as_sent
from tests.support.secure import AUTHORIZER, OPERATIONS, RESOURCES, Client, acl, error_codes, new_file, secure_broker

TABLE = TOP / "tests/data/tables/authorization.tsv"
Row = collections.namedtuple("Row", "key api versions step condition resource name operation allowed_by code scope at deny_logged notes")
ROWS = [Row(**row) for row in csv.DictReader(TABLE.open(), delimiter="\t", quoting=csv.QUOTE_NONE)]
Names = collections.namedtuple("Names", "topic topic_id group transaction")
TOPIC, GROUP, TRANSACTION = "topic-here", "group-here", "txn-here"
TRANSACTIONAL = 0x10  # an attribute of batches
CONFIG_TYPES = {"a topic": 2, "a broker logger": 8, "a broker": 4, "a group": 32}
SUBSCRIPTION = {"ResourceType": 16, "ResourceName": "all-clients"}  # to client metrics


def usual_fields(api, version, names):
    """A valid request that changes little if it is allowed."""
    topic, topic_id, group, transaction = names
    named, with_id = {"Name": topic}, {"Name": topic, "TopicId": topic_id}
    first = [{"PartitionIndex": 0}]
    producer = {"TransactionalId": transaction, "ProducerId": 77777}
    share_group, streams_group = "share" + group[5:], "streams" + group[5:]
    idle_share_group = {"GroupId": "idle" + group[5:]}
    share_member = {"GroupId": share_group, "MemberId": "member"}
    accepted = [{"PartitionIndex": 0, "AcknowledgementBatches": [{"AcknowledgeTypes": [1]}]}]
    any_acl = {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "PrincipalFilter": "User:none", "Operation": 1, "PermissionType": 1}
    return {
        "Produce": {"TransactionalId": None, "Acks": 1, "TimeoutMs": 9000, "TopicData": [{**with_id, "PartitionData": [{"Records": batch([b"secret"])}]}]},
        "Fetch": {"Topics": [{"Topic": topic, "TopicId": topic_id, "Partitions": [{"PartitionMaxBytes": 1000}]}]},
        "ListOffsets": {"ReplicaId": -1, "Topics": [{**named, "Partitions": [{"Timestamp": -1}]}]},
        "Metadata": {"Topics": [named]},
        "OffsetCommit": {"GroupId": group, "Topics": [{**with_id, "Partitions": first}]},
        "OffsetFetch": {"GroupId": group, "Topics": [{**named, "PartitionIndexes": [0]}],
                        "Groups": [{"GroupId": group, "Topics": [{**with_id, "PartitionIndexes": [0]}]}]},
        "JoinGroup": {"GroupId": group, "SessionTimeoutMs": 1},
        "Heartbeat": {"GroupId": group}, "LeaveGroup": {"GroupId": group},
        "SyncGroup": {"GroupId": group, "ProtocolType": "consumer", "ProtocolName": "range"},
        "DescribeGroups": {"Groups": [group]},
        "SaslHandshake": {"Mechanism": "PLAIN"},
        "CreateTopics": {"Topics": [{**named, "NumPartitions": 1, "ReplicationFactor": 1}], "timeoutMs": 9000, "validateOnly": True},
        "DeleteTopics": {"Topics": [named], "TopicNames": [topic], "TimeoutMs": 9000},
        "DeleteRecords": {"Topics": [{**named, "Partitions": first}], "TimeoutMs": 9000},
        "InitProducerId": {"TransactionalId": transaction, "TransactionTimeoutMs": -1},
        "OffsetForLeaderEpoch": {"Topics": [{"Topic": topic, "Partitions": [{}]}]},
        "AddPartitionsToTxn": {"V3AndBelowTransactionalId": transaction, "V3AndBelowProducerId": 77777, "V3AndBelowTopics": [{**named, "Partitions": [0]}]},
        "AddOffsetsToTxn": {**producer, "GroupId": group}, "EndTxn": producer,
        "WriteTxnMarkers": {"Markers": [{"ProducerId": 77777, "Topics": [{"Name": "no-topic", "PartitionIndexes": [0]}]}]},
        "TxnOffsetCommit": {**producer, "GroupId": group, "Topics": [{**with_id, "Partitions": first}]},
        "DescribeAcls": any_acl, "DeleteAcls": {"Filters": [any_acl]}, "CreateAcls": {"Creations": [acl("other", "READ", "TOPIC", "other")]},
        "AlterReplicaLogDirs": {"Dirs": [{"Path": "/none", "Topics": [{**named, "Partitions": [0]}]}]},
        "DescribeLogDirs": {"Topics": None},
        "CreatePartitions": {"Topics": [{**named, "Count": 2, "Assignments": None}], "TimeoutMs": 9000, "ValidateOnly": True},
        "DescribeDelegationToken": {"Owners": None},
        "DeleteGroups": {"GroupsNames": [group]},
        "ElectLeaders": {"TopicPartitions": [{"Topic": topic, "Partitions": [0]}]},
        "OffsetDelete": {"GroupId": group, "Topics": [{**named, "Partitions": first}]},
        "AlterClientQuotas": {"Entries": [{"Entity": [{"EntityType": "user", "EntityName": "other"}]}], "ValidateOnly": True},
        "AlterUserScramCredentials": {"Deletions": [{"Name": "other", "Mechanism": 1}]},
        "UpdateFeatures": {"FeatureUpdates": [{"Feature": "no.such.feature", "MaxVersionLevel": 1}]},
        "DescribeProducers": {"Topics": [{**named, "PartitionIndexes": [0]}]},
        "UnregisterBroker": {"BrokerId": 99}, "AddRaftVoter": {"VoterId": 99}, "RemoveRaftVoter": {"VoterId": 99},
        "UnregisterController": {"ControllerId": 99},
        "DescribeTransactions": {"TransactionalIds": [transaction]},
        "ConsumerGroupHeartbeat": {"GroupId": "busy" + group[5:], "MemberId": "stranger", "MemberEpoch": 5, "SubscribedTopicNames": [topic]},
        "ConsumerGroupDescribe": {"GroupIds": ["busy" + group[5:]]},
        "DescribeTopicPartitions": {"Topics": [named]},
        "ShareGroupHeartbeat": {**share_member, "SubscribedTopicNames": [topic]},
        "ShareGroupDescribe": {"GroupIds": [share_group]},
        "ShareFetch": {**share_member, "MaxRecords": 1, "BatchSize": 1, "Topics": [{"TopicId": topic_id, "Partitions": first}]},
        "ShareAcknowledge": {**share_member, "ShareSessionEpoch": 1, "Topics": [{"TopicId": topic_id, "Partitions": accepted}]},
        "DescribeShareGroupOffsets": {"Groups": [{**idle_share_group, "Topics": [{"TopicName": topic, "Partitions": [0]}]}]},
        "AlterShareGroupOffsets": {**idle_share_group, "Topics": [{"TopicName": topic, "Partitions": first}]},
        "DeleteShareGroupOffsets": {**idle_share_group, "Topics": [{"TopicName": topic}]},
        "StreamsGroupHeartbeat": {"GroupId": streams_group, "MemberId": "member", "ProcessId": "process", "RebalanceTimeoutMs": 9000,
                                  "Topology": {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [topic]}]},
                                  "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []},
        "StreamsGroupDescribe": {"GroupIds": [streams_group]},
    }.get(api, {})


def fields_of(row, version, names):
    """Adapts the usual request to the row's condition."""
    def says(*texts):
        return any(text in row.condition for text in texts)

    api = row.api
    if says("topic_id is unknown"):
        names = names._replace(topic_id=uuid.uuid4())
    if says("is missing") or (api, row.step) in (("Metadata", "3b"), ("DeleteTopics", "4b")):
        names = names._replace(topic="new-" + uuid.uuid4().hex)
    if says("topic name is invalid", "an invalid name", "__cluster_metadata"):
        names = names._replace(topic="not valid" if says("invalid") else "__cluster_metadata")
    if (api, row.step) == ("CreateTopics", "4"):
        names = names._replace(topic="made-topic")
    fields = usual_fields(api, version, names)
    if api == "Produce" and says("transactional flag"):
        fields["TopicData"][0]["PartitionData"] = [{"Records": batch([b"x"], attributes=TRANSACTIONAL, producer=(77777, 0, 0))}]
        fields["TransactionalId"] = None if says("null") else names.transaction
    if says("partition is missing") and names.topic not in repr(as_sent(api, version, fields)):  # the version has only ids
        topics = fields.get("TopicData") or fields["Topics"]
        for partition in topics[0].get("PartitionData") or topics[0]["Partitions"]:
            partition[{"Produce": "Index", "Fetch": "Partition"}.get(api, "PartitionIndex")] = 9
    if api in ("Metadata", "DeleteTopics") and says("by id", "topic_id"):
        fields["Topics"] = [{"Name": None, "TopicId": names.topic_id}]
    if api == "Metadata":
        fields["AllowAutoTopicCreation"] = row.step in ("3a", "3b")
    if says("all topics are asked for"):
        if "Topics" in fields:
            fields["Topics"] = [] if api == "DescribeTopicPartitions" else None
        for group in fields.get("Groups", []):
            group["Topics"] = None
    if api == "FindCoordinator":
        kind = int(row.condition.split()[1])
        key = names.transaction if kind == 1 else names.group
        fields = {"Key": key, "CoordinatorKeys": [key], "KeyType": kind}
    if api.endswith("Configs"):
        kind = next((number for text, number in CONFIG_TYPES.items() if says("resource is " + text)), 2)
        kind = 99 if says("type") and (api != "AlterConfigs" or version % 2) else kind
        resource = {"ResourceType": kind, "ResourceName": {2: names.topic, 32: names.group}.get(kind, "0")}
        if says("a value is invalid"):
            resource["Configs"] = [{"Name": "log.retention.ms", "Value": "no number"}]
        fields = {"Resources": [resource]} if api == "DescribeConfigs" else {"Resources": [resource], "ValidateOnly": True}
    if says("occurs twice"):
        fields = {name: value * 2 if isinstance(value, list) else value for name, value in fields.items()}
    special = {"a follower": {"ReplicaId": 1}, "fetch session id": {"SessionId": 12345, "SessionEpoch": 7},
               "include_cluster_authorized_operations": {"IncludeClusterAuthorizedOperations": True},
               "protocol_name is null": {"ProtocolName": None}, "cluster_id is given": {"ClusterId": "other", "NodeId": 0, "ClientSoftwareName": "a", "ClientSoftwareVersion": "1"},
               "enable_2pc": {"TransactionalId": "two-phase", "Enable2Pc": True}, "resource name empty": {"Creations": [acl("a", "READ", "TOPIC", "")]},
               "owner is given": {"OwnerPrincipalType": "User", "OwnerPrincipalName": "other"},
               "a renewer is not": {"Renewers": [{"PrincipalType": "Group", "PrincipalName": "other"}]},
               "endpoint_type is 2": {"EndpointType": 2}, "endpoint_type is unknown": {"EndpointType": 9},
               "group_id is null": {"GroupId": None}, "longer than 36": {"MemberId": "x" * 37}}
    if api == "InitProducerId" and says("is null"):
        fields["TransactionalId"] = None
    if api == "DescribeTransactions" and row.scope == "omit":
        fields["TransactionalIds"] = [TRANSACTION]
    return {**fields, **next((changes for text, changes in special.items() if says(text)), {})}


def start(**properties):
    """Users are called RESOURCE.OPERATION after their one right on that type of resource. The password is p."""
    users = [f"{resource}.{operation}" for resource in RESOURCES for operation in ("NONE", *OPERATIONS)] + ["nothing", "everything", "streams"]
    return secure_broker({"SASL": "SASL_PLAINTEXT"}, {
        "sasl.enabled.mechanisms": "PLAIN", "millrace.sasl.plain.users.location": new_file("".join(f"{user}=p\n" for user in users)),
        "millrace.audit.log.location": new_file(), **properties}).start()


def rights():
    usual = ("TOPIC", "GROUP", "TRANSACTIONAL_ID")
    yield from (acl("everything", "ALL", resource) for resource in RESOURCES)
    for resource, operation in itertools.product(RESOURCES, ("NONE", *OPERATIONS)):
        user = f"{resource}.{operation}"
        if operation != "NONE":
            yield acl(user, operation, resource)
        if resource in usual:
            yield from (acl(user, "ALL", other) for other in usual if other != resource)
        # These let a request reach a later check of the same resource.
        yield acl(user, "WRITE", "TRANSACTIONAL_ID", "two-phase")
        yield acl(user, "CREATE", "TOPIC", "made-topic")
        if resource == "CLUSTER":
            yield acl(user, "DESCRIBE", "TOPIC", "new-", prefixed=True)


# The table lists only the operations that kafka-acls accepts for a type of resource.
USUAL_OPERATIONS = {"TOPIC": "READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS",
                    "GROUP": "READ DELETE DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS", "TRANSACTIONAL_ID": "WRITE DESCRIBE TWO_PHASE_COMMIT",
                    "CLUSTER": "CREATE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE",
                    "DELEGATION_TOKEN": "DESCRIBE", "USER": "CREATE_TOKENS DESCRIBE_TOKENS"}
NOT_SERVED = {"UnregisterController", "InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState", "DeleteShareGroupState",
              "ReadShareGroupStateSummary", "StreamsGroupTopologyDescriptionUpdate"}
NO_SUCH_CASE = ("the group protocol is switched off", "key_type 2 (share)")
HAS_OWN_TEST = ("internal topics of the application are missing",)
OTHER_CODES = {"__cluster_metadata": "17", "a value is invalid": "40"}  # more exact than 42
# Apache Kafka validates these requests before it checks rights. This broker checks rights first.
RIGHTS_FIRST = {"Produce", "CreateTopics", "DeleteTopics", "CreatePartitions", "DescribeConfigs", "AlterConfigs", "IncrementalAlterConfigs"}


class Table(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = start(authorizer_class_name=AUTHORIZER, super_users="User:ANONYMOUS", delegation_token_secret_key="secret")
        cls.bare = start(delete_topic_enable="false")
        cls.addClassCleanup(cls.broker.remove)
        cls.addClassCleanup(cls.bare.remove)
        cls.clients = {}
        cls.admin = Client(cls.broker.bootstrap)
        cls.admin.allow(*rights())
        cls.admin.ask("IncrementalAlterConfigs", 1, Resources=[{**SUBSCRIPTION, "Configs": [{"Name": "metrics", "Value": "*"}]}])
        until(lambda: any(api["ApiKey"] == SCHEMAS["PushTelemetry"].key for api in cls.admin.ask("ApiVersions", 0)["ApiKeys"]), "telemetry is on")
        cls.served = {api["ApiKey"]: (api["MinVersion"], api["MaxVersion"]) for api in cls.admin.ask("ApiVersions", 0)["ApiKeys"]}

    def client(self, user):
        if user not in self.clients:
            self.clients[user] = Client(self.broker.at["SASL"]).plain(user, "p")
        return self.clients[user]

    def succeed(self, api, version, **fields):
        return until(lambda: not any(error_codes(answer := self.admin.ask(api, version, **fields))) and answer, api)

    def prepare(self, api):
        """Makes all that the request may show or delete."""
        topic_id = self.succeed("Metadata", 12, Topics=[{"Name": TOPIC}], AllowAutoTopicCreation=True)["Topics"][0]["TopicId"]
        names = Names(TOPIC, topic_id, GROUP, TRANSACTION)
        self.succeed("FindCoordinator", 3, Key=GROUP)
        self.succeed("OffsetCommit", 8, **usual_fields("OffsetCommit", 8, names))
        if api.endswith("Transactions"):
            self.succeed("FindCoordinator", 3, Key=TRANSACTION, KeyType=1)
            producer = self.succeed("InitProducerId", 4, TransactionalId=TRANSACTION, TransactionTimeoutMs=60000)
            self.succeed("AddPartitionsToTxn", 3, V3AndBelowTransactionalId=TRANSACTION, V3AndBelowProducerId=producer["ProducerId"],
                         V3AndBelowProducerEpoch=producer["ProducerEpoch"], V3AndBelowTopics=[{"Name": TOPIC, "Partitions": [0]}])
        if api.startswith("ConsumerGroup"):
            self.join(self.admin, "busy-here", SubscribedTopicNames=[TOPIC])
            until(lambda: TOPIC in repr(self.admin.ask(api="ConsumerGroupDescribe", version=0, GroupIds=["busy-here"])["Groups"][0]["Members"][0]["TargetAssignment"]), "an assignment")
        if "Share" in api or "Streams" in api:
            for needed, version in (("ShareGroupHeartbeat", 1), ("AlterShareGroupOffsets", 0), ("StreamsGroupHeartbeat", 0)):
                self.succeed(needed, version, **usual_fields(needed, version, names))
        return names

    def ask(self, client, api, version, fields):
        """Sends the request that must come before, if there is one."""
        if api == "ShareAcknowledge":
            client.ask("ShareFetch", version, GroupId=fields["GroupId"], MemberId=fields["MemberId"], MaxRecords=1, BatchSize=1)
        if api == "PushTelemetry":
            subscribed = client.accepted("GetTelemetrySubscriptions", 0)
            fields = {name: subscribed[name] for name in ("ClientInstanceId", "SubscriptionId")}
        return client.ask(api, version, **fields)

    def join(self, client, group, **subscription):
        return client.ask("ConsumerGroupHeartbeat", 1, GroupId=group, MemberId="member", RebalanceTimeoutMs=9000, TopicPartitions=[], **subscription)

    def cases(self, is_right):
        for row in ROWS:
            first, last = map(int, row.versions.split("-"))
            low, high = self.served.get(int(row.key), (0, -1))
            if (row.operation != "-") == is_right and row.condition not in NO_SUCH_CASE + HAS_OWN_TEST:
                yield from ((row, version) for version in range(max(first, low), min(last, high) + 1))

    def is_denied(self, row, answer, token):
        if row.scope == "omit" and row.api == "OffsetFetch":  # the newest version has only ids
            return not (answer.get("Groups") or [answer])[0]["Topics"]
        if row.scope == "omit":
            hidden = {"topic": TOPIC, "log dir": "LogDir", "group": GROUP, "transactional id": TRANSACTION, "token": token["TokenId"]}[row.at]
            return hidden not in repr(answer)
        if row.at == "cluster_authorized_operations":
            return answer["ClusterAuthorizedOperations"] == 0
        if row.at == "topic_config_error_code":
            return answer["Topics"][0].get("TopicConfigErrorCode") == 29 and not answer["Topics"][0]["Configs"]
        return int(row.code) in error_codes(answer)

    def test_the_broker_serves_all_requests_of_the_table_with_known_exceptions(self):
        missing = {row.api for row in ROWS if int(row.key) not in self.served}
        self.assertEqual(missing, NOT_SERVED)
        self.assertEqual({key for key in self.served if key < SCHEMAS["MeasureLag"].key}, {int(row.key) for row in ROWS if row.api not in missing})

    def test_exactly_the_listed_operations_allow_a_request(self):
        token = self.client("everything").accepted("CreateDelegationToken", 3, MaxLifetimeMs=-1)
        for row, version in self.cases(is_right=True):
            if "regex" in row.condition or (row.api == "Fetch" and "follower" in row.condition and version > 14):  # in a tagged field
                continue
            with self.subTest(api=row.api, version=version, step=row.step, condition=row.condition):
                denial = ROWS[ROWS.index(row) + 1] if row.scope == "next" else row
                names, allowed = self.prepare(row.api), []
                for operation in {"NONE", *USUAL_OPERATIONS[row.resource].split(), *row.allowed_by.split(",")}:
                    names = self.prepare(row.api) if row.api in ("DeleteTopics", "DeleteGroups", "OffsetDelete") else names
                    user = f"{row.resource}.{operation}"
                    try:
                        answer = self.ask(self.client(user), row.api, version, fields_of(row, version, names))
                    except Closed:
                        self.clients.pop(user).socket.close()
                        self.assertIn("a follower", row.condition)  # the right does not help: replicas do not use Fetch
                        answer = {}
                    allowed += [] if self.is_denied(denial, answer, token) else [operation]
                expected = {("Metadata", "3b"): "ALL",  # it needs DESCRIBE, too
                            ("WriteTxnMarkers", "1a"): "ALTER,CLUSTER_ACTION,ALL", ("WriteTxnMarkers", "1b"): "ALTER,CLUSTER_ACTION,ALL",
                            ("AddPartitionsToTxn", "1"): "" if version > 3 else row.allowed_by,  # brokers use their own port
                            }.get((row.api, row.step), row.allowed_by)
                self.assertEqual(set(allowed), set(expected.split(",")) - {""})

    def test_a_denial_is_the_same_whether_the_resource_exists_or_not(self):
        for row, version in self.cases(is_right=True):
            if row.scope not in ("all", "item", "top") or row.resource not in ("TOPIC", "GROUP", "TRANSACTIONAL_ID") or "missing" in row.name:
                continue
            with self.subTest(api=row.api, version=version, step=row.step, condition=row.condition):
                names, client = self.prepare(row.api), self.client(f"{row.resource}.NONE")
                field = {"TOPIC": "topic", "GROUP": "group", "TRANSACTIONAL_ID": "transaction"}[row.resource]
                name = getattr(names, field)
                fields = fields_of(row, version, names)
                answer = repr(self.ask(client, row.api, version, fields))
                if name in repr(as_sent(row.api, version, fields)):
                    other = self.ask(client, row.api, version, fields_of(row, version, names._replace(**{field: name.replace("here", "gone")})))
                    self.assertEqual(answer, repr(other).replace("-gone", "-here"))
                else:
                    self.assertNotIn(name, answer)

    def test_the_other_checks_come_in_their_order(self):
        for row, version in self.cases(is_right=False):
            if row.code in ("62", "63", "66"):  # they need a token: see security_test.py
                continue
            with self.subTest(api=row.api, version=version, step=row.step, condition=row.condition):
                fields = fields_of(row, version, self.prepare(row.api))
                is_first = not any(other.api == row.api and other.operation != "-" and other.step < row.step for other in ROWS)
                is_first = is_first and (row.api not in RIGHTS_FIRST or row.code == "100")
                if row.code in ("34", "64"):
                    client = Client(self.bare.bootstrap)
                elif row.code in ("54", "61") or "delete.topic.enable" in row.condition:
                    client = Client(self.bare.at["SASL"]).plain("nothing", "p")
                else:
                    client = Client(self.broker.at["SASL"]).plain("nothing" if is_first else "everything", "p")
                with client:
                    codes = error_codes(self.ask(client, row.api, version, fields))
                expected = next((code for text, code in OTHER_CODES.items() if text in row.condition), row.code)
                self.assertTrue(codes & set(map(int, expected.split(","))), codes)

    def test_a_pattern_subscribes_only_to_topics_that_the_member_may_describe(self):
        ids = {topic["Name"]: topic["TopicId"] for topic in
               self.succeed("Metadata", 12, Topics=[{"Name": "seen-a"}, {"Name": "seen-not"}], AllowAutoTopicCreation=True)["Topics"]}
        self.prepare("")
        self.admin.allow(acl("TOPIC.NONE", "READ", "TOPIC", "seen-a"))
        self.assertEqual(self.join(self.client("TOPIC.NONE"), "by-pattern", SubscribedTopicRegex="seen-.*")["ErrorCode"], 0)
        assigned = until(lambda: self.admin.ask("ConsumerGroupDescribe", 0, GroupIds=["by-pattern"])["Groups"][0]["Members"][0]["TargetAssignment"]["TopicPartitions"], "an assignment")
        self.assertEqual([topic["TopicId"] for topic in assigned], [ids["seen-a"]])

    def test_internal_topics_of_a_streams_group_need_the_right_to_create_them(self):
        names = self.prepare("")
        self.admin.allow(*(acl("streams", operation, resource) for operation, resource in (("READ", "GROUP"), ("DESCRIBE", "TOPIC"))))

        def join(group):
            fields = {**usual_fields("StreamsGroupHeartbeat", 0, names), "GroupId": group}
            fields["Topology"]["Subtopologies"][0]["StateChangelogTopics"] = [{"Name": f"{group}-changelog"}]
            return repr(self.client("streams").ask("StreamsGroupHeartbeat", 0, **fields)["Status"])

        def exists(group):
            return f"{group}-changelog" in repr(self.admin.ask("Metadata", 12, Topics=None))

        until(lambda: "Unauthorized to CREATE" in join("denied"), "the status names the missing right")
        self.admin.allow(acl("streams", "CREATE", "TOPIC", "granted-changelog"))
        until(lambda: join("granted") and exists("granted"), "the right on the topic suffices")
        self.assertFalse(exists("denied"))
        self.admin.allow(acl("streams", "CREATE", "CLUSTER"))
        until(lambda: join("denied") and exists("denied"), "the right on the cluster suffices")

    def test_subscriptions_to_client_metrics_need_rights_on_the_cluster(self):
        requests = {"DescribeConfigs": {}, "AlterConfigs": {"ValidateOnly": True}, "IncrementalAlterConfigs": {"ValidateOnly": True}}
        for (api, fields), operation in itertools.product(requests.items(), USUAL_OPERATIONS["CLUSTER"].split()):
            is_allowed = operation == "ALTER_CONFIGS" or (api, operation) == ("DescribeConfigs", "DESCRIBE_CONFIGS")
            codes = error_codes(self.client(f"CLUSTER.{operation}").ask(api, 1, Resources=[SUBSCRIPTION], **fields))
            self.assertEqual(codes, {0 if is_allowed else 31}, (api, operation))

    def test_choosing_a_dead_letter_topic_needs_the_right_to_write_to_it(self):
        cases = [("TOPIC.READ", "dlq.other", 29), ("TOPIC.WRITE", "dlq.other", 0), ("TOPIC.READ", "", 0), ("GROUP.READ", "dlq.other", 30)]
        for api, (user, topic, code) in itertools.product(("AlterConfigs", "IncrementalAlterConfigs"), cases):
            group = {"ResourceType": 32, "ResourceName": "failing", "Configs": [{"Name": "errors.deadletterqueue.topic.name", "Value": topic}]}
            self.assertEqual(error_codes(self.client(user).ask(api, 1, Resources=[group])), {code}, (api, user, topic))

    def test_the_private_requests_need_rights_too(self):
        self.prepare("")
        self.assertIn(29, error_codes(self.client("nothing").ask("MeasureLag", 0, Partitions=[{"Topic": TOPIC, "Offsets": [0]}])))
        self.assertEqual(self.client("CLUSTER.DESCRIBE").ask("PutUser", 0, Name="a", Owner="b")["ErrorCode"], 31)
        for action, operation in itertools.product(range(5), USUAL_OPERATIONS["CLUSTER"].split()):  # trash_test.py covers ManageTrash.
            code = self.client(f"CLUSTER.{operation}").ask("ManageBackups", 0, Action=action)["ErrorCode"]
            self.assertEqual(code == 31, operation != "ALTER", (action, operation, code))

    def test_no_right_lets_a_client_reach_the_state_of_share_partitions(self):
        with Client(self.broker.at["SASL"]).plain("everything", "p") as client, self.assertRaises(Closed):
            client.ask("AccessShareState", 0)


if __name__ == "__main__":
    unittest.main()
