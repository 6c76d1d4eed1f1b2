"""Requests about topics, configurations, quotas and log directories. Stock clients refuse to send many of the invalid ones."""

import collections

from tests.support.messages import Connection

TOPIC, BROKER, GROUP = 2, 4, 32
SET, DELETE, APPEND, SUBTRACT = range(4)
ELECTION_NOT_NEEDED = 84
TYPES = {1: "BOOLEAN", 2: "STRING", 3: "INT", 4: "SHORT", 5: "LONG", 6: "DOUBLE", 7: "LIST", 8: "CLASS", 9: "PASSWORD"}

Config = collections.namedtuple("Config", "value read_only source synonyms type documentation")
Outcome = collections.namedtuple("Outcome", "code message")


def text(value):
    return None if value is None else str(value)


def outcome_of(answer):
    return Outcome(answer["ErrorCode"], answer["ErrorMessage"])


def new_topics(names, partitions=1, replicas=1, timeout_ms=10_000):
    """The fields of a CreateTopics request."""
    return {"Topics": [{"Name": name, "NumPartitions": partitions, "ReplicationFactor": replicas} for name in names], "timeoutMs": timeout_ms}


class Admin(Connection):
    def create_topics(self, *names):
        """Returns the error code of each topic. The topics have one partition and one replica."""
        return {topic["Name"]: topic["ErrorCode"] for topic in self.ask("CreateTopics", 0, **new_topics(names))["Topics"]}

    def reassign(self, topic, replicas):
        """`replicas` is {partition: its new replicas}. Returns the error codes of the response and of its partitions."""
        moves = [{"PartitionIndex": partition, "Replicas": to} for partition, to in replicas.items()]
        answer = self.ask("AlterPartitionReassignments", 0, TimeoutMs=10_000, Topics=[{"Name": topic, "Partitions": moves}])
        return {answer["ErrorCode"], *(one["ErrorCode"] for result in answer["Responses"] for one in result["Partitions"])}

    def elect_preferred(self, topic, partitions):
        """Returns the error codes of the response and of its partitions."""
        answer = self.ask("ElectLeaders", 1, TimeoutMs=10_000, TopicPartitions=[{"Topic": topic, "Partitions": list(partitions)}])
        return {answer["ErrorCode"], *(one["ErrorCode"] for result in answer["ReplicaElectionResults"] for one in result["PartitionResult"])}

    def alter(self, kind, name, values, operation=SET, validate_only=False):
        changes = [{"Name": key, "ConfigOperation": operation, "Value": text(value)} for key, value in values.items()]
        resource = {"ResourceType": kind, "ResourceName": text(name), "Configs": changes}
        return outcome_of(self.ask("IncrementalAlterConfigs", 0, Resources=[resource], ValidateOnly=validate_only)["Responses"][0])

    def describe(self, kind, name):
        """The outcome, and {name: Config}."""
        resource = {"ResourceType": kind, "ResourceName": text(name), "ConfigurationKeys": None}
        result = self.ask("DescribeConfigs", 3, Resources=[resource], IncludeSynonyms=True, IncludeDocumentation=True)["Results"][0]
        return outcome_of(result), {
            one["Name"]: Config(one["Value"], one["ReadOnly"], one["ConfigSource"], [tuple(synonym.values()) for synonym in one["Synonyms"]],
                                TYPES.get(one["ConfigType"]), one["Documentation"]) for one in result["Configs"]}

    def alter_quotas(self, entity, limits):
        """A name of None is the default entity. A limit of None is removed."""
        entry = {"Entity": [{"EntityType": kind, "EntityName": text(name)} for kind, name in entity.items()],
                 "Ops": [{"Key": key, "Value": limit or 0, "Remove": limit is None} for key, limit in limits.items()]}
        return outcome_of(self.ask("AlterClientQuotas", 0, Entries=[entry])["Entries"][0])

    def quotas(self, *components, strict=False):
        """The outcome, and [(entity, limits)]. A component is (entity type, match type, name)."""
        answer = self.ask("DescribeClientQuotas", 0, Strict=strict,
                          Components=[{"EntityType": kind, "MatchType": match, "Match": text(name)} for kind, match, name in components])
        return outcome_of(answer), [({part["EntityType"]: part["EntityName"] for part in entry["Entity"]},
                                     {limit["Key"]: limit["Value"] for limit in entry["Values"]}) for entry in answer["Entries"] or []]

    def move_to_directory(self, path, topic, partitions):
        """{partition: error code}"""
        answer = self.ask("AlterReplicaLogDirs", 1, Dirs=[{"Path": text(path), "Topics": [{"Name": topic, "Partitions": list(partitions)}]}])
        return {one["PartitionIndex"]: one["ErrorCode"] for one in answer["Results"][0]["Partitions"]}
