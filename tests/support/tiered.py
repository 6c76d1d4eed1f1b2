"""Connects brokers to a bucket, and creates and inspects topics, for the tests and the benchmark of tiered storage."""

import copy
import pathlib
import re
import secrets
import shutil
import time

from tests.support.harness import WAIT_SECONDS_MAX, until
from tests.support.messages import Connection, partitions_in
from tests.support.secure import error_codes

LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD = range(-1, -7, -1)


def connect(broker, store, proxy, prefix):
    broker.launcher = ["env", "-u", "AWS_SESSION_TOKEN", *(f"{name}={value}" for name, value in store.credentials.items())]
    broker.properties.update(remote_log_storage_system_enable="true", millrace_s3_endpoint=proxy.endpoint, millrace_s3_bucket=store.bucket,
                             millrace_s3_region=store.region, millrace_s3_prefix=prefix)


def new_cluster_id():
    return secrets.token_hex(10) + "AA"


def eventually(condition, what, seconds_max=WAIT_SECONDS_MAX):
    """Works like until() with longer pauses, for conditions that are expensive to check."""
    return until(lambda: condition() or time.sleep(0.1), what, seconds_max)


def metric(name, *brokers):
    """Returns the sum of millrace_NAME over all labels and brokers."""
    values = [value for broker in brokers for value in re.findall(rf"^millrace_{name}(?:{{.*}})? (\S+)", broker.get("/metrics"), re.MULTILINE)]
    assert values, f"there is no metric millrace_{name}"
    return sum(map(float, values))


def data_directory(broker):
    return pathlib.Path(broker.directory, "data")


def erase_disk(broker):
    broker.stop()
    shutil.rmtree(data_directory(broker))


def _configs(values):
    return [{"Name": name.replace("_", "."), "Value": str(value)} for name, value in values.items()]


class Topic:
    """Creates a topic. `placements` has the replicas of each partition, and `brokers` are in the order of their IDs from 0."""

    def __init__(self, brokers, name, placements, **configs):
        self.brokers, self.name, self.partitions = brokers, name, range(len(placements))
        assignments = [{"PartitionIndex": index, "BrokerIds": replicas} for index, replicas in enumerate(placements)]
        self._demand("CreateTopics", 4, Topics=[{"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments,
                                                 "Configs": _configs(configs)}])
        until(lambda: self.is_on(placements), f"topic {name} exists")

    def twin(self, brokers=None, name=None):
        """Refers to a topic with as many partitions in another cluster or under another name. It need not exist yet."""
        other = copy.copy(self)
        other.brokers, other.name = brokers or self.brokers, name or self.name
        return other

    def bootstrap(self):
        return ",".join(broker.bootstrap for broker in self._running())

    def configs(self):
        """Returns the values that are set on the topic itself."""
        result = self._ask("DescribeConfigs", 2, Resources=[{"ResourceType": 2, "ResourceName": self.name, "ConfigurationKeys": None}])["Results"][0]
        return {one["Name"]: one["Value"] for one in result["Configs"] if one["ConfigSource"] == 1}

    def alter(self, **configs):
        self._demand("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": 2, "ResourceName": self.name, "Configs": _configs(configs)}])

    def delete(self):
        self._demand("DeleteTopics", 4, TopicNames=[self.name], TimeoutMs=15000)

    def delete_records(self, offset):
        self._demand("DeleteRecords", 1, self.leader(), Topics=[{"Name": self.name, "Partitions": [{"Offset": offset}]}], TimeoutMs=15000)

    def move(self, placements):
        moves = [{"PartitionIndex": index, "Replicas": replicas} for index, replicas in enumerate(placements)]
        self._demand("AlterPartitionReassignments", 0, Topics=[{"Name": self.name, "Partitions": moves}])

    def described(self, broker=None):
        return partitions_in(self._ask("Metadata", 4, broker, Topics=[{"Name": self.name}], AllowAutoTopicCreation=False))

    def is_on(self, placements):
        """Returns whether each running broker reports exactly these replicas, all in sync."""
        return all(now and all(set(now[index].replicas) == set(now[index].in_sync) == set(to) for index, to in enumerate(placements))
                   for now in self.views())

    def views(self):
        """Yields the partitions as each running broker describes them. Brokers learn of a change at different times."""
        return map(self.described, self._running())

    def leader(self, partition=0):
        return until(lambda: (one := self.described().get(partition)) and one.leader >= 0 and self.brokers[one.leader], "there is a leader")

    def offset(self, timestamp, partition=0):
        """Sends ListOffsets, and retries after errors as clients do."""
        answer = {}

        def succeeds():
            topics = [{"Name": self.name, "Partitions": [{"PartitionIndex": partition, "Timestamp": timestamp}]}]
            answer.update(self._ask("ListOffsets", 11, self.leader(partition), ReplicaId=-1, Topics=topics, TimeoutMs=15000)["Topics"][0]["Partitions"][0])
            return answer["ErrorCode"] == 0

        until(succeeds, lambda: f"ListOffsets succeeds: {answer}")
        return answer["Offset"]

    def reaches(self, timestamp, offset):
        """Waits until ListOffsets returns at least `offset` for each partition."""
        for partition in self.partitions:
            until(lambda index=partition: self.offset(timestamp, index) >= offset,
                  lambda index=partition: f"offset {timestamp} of {self.name}-{index} reaches {offset}, but is {self.offset(timestamp, index)}")

    def _running(self):
        return [one for one in self.brokers if one.process and one.process.poll() is None]

    def _ask(self, api, version, broker=None, **fields):
        broker = broker or self._running()[0]
        with Connection(broker.bootstrap) as connection:
            return connection.ask(api, version, **fields)

    def _demand(self, api, version, broker=None, **fields):
        answer = self._ask(api, version, broker, **fields)
        assert not any(error_codes(answer)), answer
