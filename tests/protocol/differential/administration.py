"""Episodes of administrators: topics, configurations and quotas."""

from tests.support.messages import NO_ID

from .episode import BROKER, GROUP, NODE, TIMEOUT_MS, TOPIC, Episode

TOPIC_CONFIGS = {
    "cleanup.policy": ["compact", "delete", "compact,delete", "delete, compact"], "compression.type": ["producer", "gzip", "uncompressed"],
    "compression.gzip.level": ["1", "9", "10"], "compression.zstd.level": ["-5", "22", "23"], "delete.retention.ms": ["1000"],
    "file.delete.delay.ms": ["10"], "flush.messages": ["1"], "flush.ms": ["100"], "index.interval.bytes": ["100"],
    "leader.replication.throttled.replicas": ["*", "0:1,1:1", "0"], "local.retention.ms": ["-2", "1000"], "max.compaction.lag.ms": ["1000", "9000"],
    "max.message.bytes": ["1000"], "message.timestamp.after.max.ms": ["5"], "message.timestamp.type": ["LogAppendTime", "CreateTime"],
    "min.cleanable.dirty.ratio": ["0.1", "1", "1.5"], "min.compaction.lag.ms": ["5000"], "min.insync.replicas": ["1", "2"],
    "preallocate": ["true", "FALSE"], "remote.storage.enable": ["false", "true"], "retention.bytes": ["-1", "1000000"],
    "retention.ms": ["-1", "3600000", " 60000 "], "segment.bytes": ["1048576", "1048575"], "segment.index.bytes": ["4", "1024"],
    "segment.jitter.ms": ["10"], "segment.ms": ["60000"], "unclean.leader.election.enable": ["true", "false"],
}
GROUP_CONFIGS = {"consumer.session.timeout.ms": ["45000", "50000", "1000"], "consumer.heartbeat.interval.ms": ["5000", "6000", "60000"],
                 "share.auto.offset.reset": ["earliest", "latest", "by_duration:PT1H", "by_duration:1h", "none"],
                 "share.delivery.count.limit": ["2", "10", "11"], "share.isolation.level": ["read_committed", "read_uncommitted"],
                 "share.partition.max.record.locks": ["100", "4000", "4001"], "share.record.lock.duration.ms": ["15000", "60000", "14999"],
                 "share.renew.acknowledge.enable": ["true", "false"], "share.session.timeout.ms": ["45000", "60001"],
                 "errors.deadletterqueue.topic.name": ["dlq.a", "other", "__internal"], "errors.deadletterqueue.copy.record.enable": ["true"],
                 "streams.heartbeat.interval.ms": ["5000", "15001"], "streams.num.standby.replicas": ["1", "2", "3"]}
BAD_VALUES = (None, "", "text", "0", "-1", "-3", "1.5", "2147483648", "9223372036854775808")


class Topics(Episode):
    def steps(self):
        return {self.create_topics: 5, self.delete_topics: 2, self.create_partitions: 3, self.metadata: 3, self.describe_partitions: 3,
                self.elect_leaders: 1, self.reassign: 2, self.list_reassignments: 1, self.find_coordinator: 1, self.describe_cluster: 1}

    def replicas(self):
        return self.mostly([NODE], [], [NODE, NODE], [7], [-1])

    def new_topic(self):
        name = self.mostly(self.prefix + self.pick("a", "b", "c", "d.e", "d_e", "f", "g"), "", ".", "..", "ü", "x" * 250)
        configs = self.mostly([], [{"Name": "retention.ms", "Value": self.pick("60000", "text", None)}], [{"Name": "unknown", "Value": "1"}])
        if self.pick(True, False):
            return {"Name": name, "Configs": configs, "NumPartitions": self.mostly(self.pick(1, 3, -1), 0, -2, 2**31 - 1),
                    "ReplicationFactor": self.mostly(self.pick(1, -1), 0, -2, 2)}
        return {"Name": name, "Configs": configs, "NumPartitions": self.mostly(-1, 2), "ReplicationFactor": self.mostly(-1, 1),
                "Assignments": [{"PartitionIndex": self.mostly(index, 0, -1, 5), "BrokerIds": self.replicas()} for index in range(2)]}

    def name_or_id(self):
        topic = self.topic()
        return self.mostly(self.pick({**topic, "Name": None}, {**topic, "TopicId": NO_ID}), topic, {"Name": None})

    def create_topics(self):
        self.create(self.some(self.new_topic), validateOnly=self.mostly(False, True))

    def delete_topics(self):
        self.change("DeleteTopics", Topics=self.some(self.name_or_id), TopicNames=self.some(self.topic_name), TimeoutMs=TIMEOUT_MS)

    def create_partitions(self):
        self.change("CreatePartitions", TimeoutMs=TIMEOUT_MS, ValidateOnly=self.mostly(False, True), Topics=self.some(lambda: {
            "Name": self.topic_name(), "Count": self.mostly(self.pick(2, 3, 4), 0, -1),
            "Assignments": self.pick(None, self.some(lambda: {"BrokerIds": self.replicas()}))}))

    def metadata(self):
        self.ask("Metadata", Topics=self.mostly(self.some(self.name_or_id), None), AllowAutoTopicCreation=self.pick(True, False),
                 IncludeTopicAuthorizedOperations=self.pick(True, False), IncludeClusterAuthorizedOperations=self.pick(True, False))

    def describe_partitions(self):
        self.ask("DescribeTopicPartitions", Topics=[{"Name": self.topic_name()} for _ in range(self.pick(1, 2, 3))],
                 ResponsePartitionLimit=self.mostly(self.pick(1, 2, 3, 2000), 0, -1),
                 Cursor=self.pick(None, {"TopicName": self.topic_name(), "PartitionIndex": self.partition()}))

    def elect_leaders(self):
        self.ask("ElectLeaders", ElectionType=self.mostly(self.pick(0, 1), 9),
                 TopicPartitions=self.mostly(self.some(lambda: {"Topic": self.topic_name(), "Partitions": self.some(self.partition)}), None))

    def reassign(self):
        self.change("AlterPartitionReassignments", AllowReplicationFactorChange=self.pick(True, False), Topics=self.some(lambda: {
            "Name": self.topic_name(),
            "Partitions": self.some(lambda: {"PartitionIndex": self.partition(), "Replicas": self.mostly(self.replicas(), None)})}))

    def list_reassignments(self):
        self.ask("ListPartitionReassignments",
                 Topics=self.pick(None, self.some(lambda: {"Name": self.topic_name(), "PartitionIndexes": self.some(self.partition)})))

    def find_coordinator(self):
        self.ask("FindCoordinator", Key=self.mostly(self.group(), ""), KeyType=self.mostly(self.pick(0, 1), 9, -1),
                 CoordinatorKeys=self.some(lambda: self.mostly(self.group(), "")))

    def describe_cluster(self):
        self.ask("DescribeCluster", IncludeClusterAuthorizedOperations=self.pick(True, False), EndpointType=self.mostly(1, 2, 9))


class TopicConfigs(Episode):
    configs = TOPIC_CONFIGS

    def steps(self):
        return {self.alter: 1, self.alter_incrementally: 4, self.describe: 3, self.list_resources: 0.3}

    def resource(self):
        kind, name = self.mostly((TOPIC, self.topic_name()), (0, "x"), (99, "x"), (BROKER, "text"), (BROKER, "7"))
        return {"ResourceType": kind, "ResourceName": name}

    def config(self):
        name = self.pick(*self.configs)
        good = self.pick(*self.configs[name])
        return {"Name": self.mostly(name, "unknown"), "Value": self.pick(good, good, self.pick(*BAD_VALUES))}

    def alter(self):
        """Has no duplicates, because Apache Kafka does not answer then."""
        configs = {config["Name"]: config for config in self.some(self.config)}
        self.change("AlterConfigs", ValidateOnly=self.mostly(False, True), Resources=[{**self.resource(), "Configs": list(configs.values())}])

    def alter_incrementally(self):
        self.change("IncrementalAlterConfigs", ValidateOnly=self.mostly(False, True), Resources=self.some(lambda: {
            **self.resource(), "Configs": self.some(lambda: {**self.config(), "ConfigOperation": self.mostly(self.pick(0, 0, 0, 1), 2, 3, 9)})}))

    def describe(self):
        self.ask("DescribeConfigs", IncludeSynonyms=self.pick(True, False), IncludeDocumentation=self.mostly(False, True),
                 Resources=self.some(lambda: {**self.resource(), "ConfigurationKeys": self.mostly(list(self.configs), None, [], ["unknown"])}))

    def list_resources(self):
        self.ask("ListConfigResources", ResourceTypes=[self.mostly(self.pick(TOPIC, BROKER, GROUP), 0, 99)])


class GroupConfigs(TopicConfigs):
    configs = GROUP_CONFIGS

    def resource(self):
        return {"ResourceType": GROUP, "ResourceName": self.mostly(self.group(), "")}


class Quotas(Episode):
    """No quota applies to the episode's own connection: each entity has the name of another user, client or address."""

    ADDRESS = {"EntityType": "ip", "EntityName": "127.0.0.9"}

    def play(self):
        self.connection.ask("AlterClientQuotas", 1, Entries=[{"Entity": [self.ADDRESS], "Ops": [{"Key": "connection_creation_rate", "Remove": True}]}])
        return super().play()

    def steps(self):
        return {self.alter: 1, self.describe: 1}

    def entity(self):
        user, client = ({"EntityType": kind, "EntityName": self.prefix + self.pick("a", "b/ü")} for kind in ("user", "client-id"))
        good = self.pick([user], [client], [user, client], [user, {**client, "EntityName": None}], [{**user, "EntityName": None}, client], [self.ADDRESS])
        return self.mostly(good, [], [user, user], [user, self.ADDRESS], [{**user, "EntityType": "unknown"}], [{**user, "EntityName": ""}, client])

    def operation(self):
        key = self.pick("producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate")
        return {"Key": self.mostly(key, "unknown"), "Value": self.mostly(self.pick(1000, 2e6, 10.5), 0, -1, 3e9, 1e30), "Remove": self.pick(False, False, True)}

    def alter(self):
        self.change("AlterClientQuotas", ValidateOnly=self.mostly(False, True),
                    Entries=self.some(lambda: {"Entity": self.entity(), "Ops": self.some(self.operation)}))

    def describe(self):
        def component(part):
            match, name = self.mostly(self.pick((0, part["EntityName"]), (1, None), (2, None)), (1, "x"), (2, "x"), (9, None))
            return {"EntityType": part["EntityType"], "MatchType": match, "Match": name}

        self.ask("DescribeClientQuotas", Components=[component(part) for part in self.entity()], Strict=self.pick(True, False))
