"""An episode is a short random conversation with one broker. Its seed and the responses determine all its requests."""

import random
import uuid

from tests.support.harness import until
from tests.support.messages import ERRORS, NO_ID, Closed, Connection, as_sent

from .transcript import Transcript

NODE = 1  # the id of the only broker
TIMEOUT_MS = 15_000
STEPS = 40
BAD_SHARE = 0.07  # of the fields that can have a bad value
UNKNOWN_ID = uuid.UUID(int=0xBAD)
BARRIER = "barrier"  # a topic
TOPIC, BROKER, GROUP = 2, 4, 32  # types of resources


def prepare(bootstrap):
    """Creates the topics that all episodes need, and waits for the coordinators. Returns the versions of each API key."""
    with Connection(bootstrap) as connection:
        connection.ask("CreateTopics", 7, Topics=[{"Name": BARRIER, "NumPartitions": 1, "ReplicationFactor": 1}])
        connection.ask("IncrementalAlterConfigs", 1, Resources=[  # a new cluster of Apache Kafka has this already
            {"ResourceType": BROKER, "ResourceName": "", "Configs": [{"Name": "min.insync.replicas", "Value": "1"}]}])
        until(lambda: all(connection.ask("FindCoordinator", 3, Key="any", KeyType=kind)["ErrorCode"] == 0 for kind in (0, 1))
              and connection.ask("OffsetFetch", 7, GroupId="any")["ErrorCode"] == 0
              and connection.ask("InitProducerId", 4, TransactionalId="any", TransactionTimeoutMs=TIMEOUT_MS)["ErrorCode"] == 0,
              "the coordinators answer")
        return {api["ApiKey"]: range(api["MinVersion"], api["MaxVersion"] + 1) for api in connection.ask("ApiVersions", 0)["ApiKeys"]}


def succeeded(response):
    """Whether there is a response, and no part of it has an error."""
    if isinstance(response, list):
        return all(succeeded(item) for item in response if isinstance(item, dict))
    return response is not None and all(value == 0 if name.endswith("ErrorCode") else not isinstance(value, list) or succeeded(value)
                                        for name, value in response.items())


def error_of(response):
    return ERRORS[response.get("ErrorCode", 0)] if response else None


class Episode:
    """Starts with two topics. Subclasses have `steps()`, which returns {method: its weight}."""

    def __init__(self, bootstrap, versions, seed):
        self.bootstrap, self.versions = bootstrap, versions
        self.prefix = f"{type(self).__name__}{seed}-"  # of all names that the episode creates
        self.random = random.Random(self.prefix)
        self.transcript = Transcript(self.prefix)
        self.connection = Connection(bootstrap)
        self.topics = [self.prefix + "a", self.prefix + "b"]
        self.topic_ids = {}

    def play(self):
        try:
            self.create([{"Name": name, "NumPartitions": 2, "ReplicationFactor": 1} for name in self.topics], version=7)
            steps = self.steps()
            for step in self.random.choices(list(steps), list(steps.values()), k=STEPS):
                step()
            self.connection.ask("DeleteTopics", 5, TopicNames=list(self.topic_ids), TimeoutMs=TIMEOUT_MS)
        finally:
            self.connection.socket.close()
        return self.transcript.exchanges

    def version(self, api):
        return self.pick(self.versions[api][-1], self.pick(*self.versions[api]))

    def ask(self, api, version=None, **fields):
        """Records a request and its response. Returns None if the broker closes the connection instead."""
        version = self.version(api) if version is None else version
        response = None

        def is_final():
            nonlocal response
            response = self.connection.ask(api, version, **fields)
            return error_of(response) != "CONCURRENT_TRANSACTIONS"

        try:
            until(is_final, f"{api} is answered")
        except Closed:
            self.connection.socket.close()
            self.connection, response = Connection(self.bootstrap), None
        return self.record(api, version, fields, response)

    def record(self, api, version, fields, response):
        self.transcript.add(api, version, as_sent(api, version, fields), response)
        return response

    def change(self, api, version=None, **fields):
        """As ask(), and waits until the broker has applied the change of metadata. Apache Kafka answers earlier."""
        response = self.ask(api, version, **fields)
        resource = {"ResourceType": TOPIC, "ResourceName": BARRIER}
        wanted = [{**resource, "ConfigurationKeys": ["retention.ms"]}]
        for value in ("1000001", "1000002"):  # the broker shows the second change only after it has applied all of the first
            self.connection.ask("IncrementalAlterConfigs", 1, Resources=[{**resource, "Configs": [{"Name": "retention.ms", "Value": value}]}])
            until(lambda: self.connection.ask("DescribeConfigs", 4, Resources=wanted)["Results"][0]["Configs"][0]["Value"] == value,
                  "the broker has the newest metadata")
        return response

    def create(self, topics, version=None, **fields):
        self.change("CreateTopics", version, Topics=topics, timeoutMs=TIMEOUT_MS, **fields)
        for topic in self.ask("Metadata", 12, Topics=None)["Topics"]:
            if topic["Name"].startswith(self.prefix):
                self.topic_ids[topic["Name"]] = topic["TopicId"]

    def pick(self, *values):
        return values[int(self.random.random() * len(values))]

    def mostly(self, good, *bad):
        other = self.pick(*bad)
        return other if self.random.random() < BAD_SHARE else good

    def some(self, make):
        """A short list, which may be empty or have duplicates."""
        return [make() for _ in range(self.mostly(1, 0, 2, 2, 3))]

    def topic_name(self):
        return self.mostly(self.pick(*self.topics), self.prefix + "unknown", self.prefix + "not valid", "")

    def topic(self, field="Name"):
        """The name and the id of a topic. The version of a request decides which of them is sent."""
        name = self.topic_name()
        return {field: name, "TopicId": self.topic_ids.get(name, UNKNOWN_ID if name else NO_ID)}

    def partition(self):
        return self.mostly(self.pick(0, 0, 0, 1), -1, 99)

    def group(self):
        return self.mostly(self.prefix + "group", self.prefix + "other")
