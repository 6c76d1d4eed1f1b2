"""Requests about configurations, quotas and log directories. Stock clients refuse to send many of the invalid ones."""

import collections
import struct

from tests.support import wire

TOPIC, BROKER, GROUP = 2, 4, 32
SET, DELETE, APPEND, SUBTRACT = range(4)
DESCRIBE_CONFIGS, ALTER_REPLICA_LOG_DIRS, INCREMENTAL_ALTER_CONFIGS, DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS = 32, 34, 44, 48, 49
TYPES = {1: "BOOLEAN", 2: "STRING", 3: "INT", 4: "SHORT", 5: "LONG", 6: "DOUBLE", 7: "LIST", 8: "CLASS", 9: "PASSWORD"}

Config = collections.namedtuple("Config", "value read_only source synonyms type documentation")
Outcome = collections.namedtuple("Outcome", "code message")


def text(value):
    return struct.pack(">h", -1) if value is None else wire.text(str(value))


def array(items):
    items = list(items)
    return struct.pack(">i", len(items)) + b"".join(items)


class Answer(wire.Reader):
    def string(self):
        size = self.take("h")
        self.skip(max(size, 0))
        return None if size < 0 else self.answer[self.at - size:self.at].decode()

    def items(self):
        return range(self.take("i"))

    def outcome(self):
        return Outcome(self.take("h"), self.string())


class Admin(wire.Wire):
    def ask(self, key, version, body):
        answer = Answer(self.call(key, version, body))
        answer.skip(4)  # throttle time
        return answer

    def alter(self, kind, name, values, operation=SET, validate_only=False):
        changes = array(text(key) + bytes([operation]) + text(value) for key, value in values.items())
        answer = self.ask(INCREMENTAL_ALTER_CONFIGS, 0, array([bytes([kind]) + text(name) + changes]) + bytes([validate_only]))
        answer.items()
        return answer.outcome()

    def describe(self, kind, name):
        """The outcome, and {name: Config}."""
        answer = self.ask(DESCRIBE_CONFIGS, 3, array([bytes([kind]) + text(name) + struct.pack(">i", -1)]) + b"\1\1")
        answer.items()
        outcome, _kind, _name, configs = answer.outcome(), answer.take("b"), answer.string(), {}
        for _ in answer.items():
            key, value, read_only, source, _sensitive = answer.string(), answer.string(), *answer.take("?b?")
            synonyms = [(answer.string(), answer.string(), answer.take("b")) for _ in answer.items()]
            configs[key] = Config(value, read_only, source, synonyms, TYPES.get(answer.take("b")), answer.string())
        return outcome, configs

    def alter_quotas(self, entity, limits):
        """A name of None is the default entity. A limit of None is removed."""
        parts = array(text(kind) + text(name) for kind, name in entity.items())
        changes = array(text(key) + struct.pack(">d?", limit or 0, limit is None) for key, limit in limits.items())
        answer = self.ask(ALTER_CLIENT_QUOTAS, 0, array([parts + changes]) + b"\0")
        answer.items()
        return answer.outcome()

    def quotas(self, *components, strict=False):
        """The outcome, and [(entity, limits)]. A component is (entity type, match type, name)."""
        body = array(text(kind) + bytes([match]) + text(name) for kind, match, name in components) + bytes([strict])
        answer = self.ask(DESCRIBE_CLIENT_QUOTAS, 0, body)
        return answer.outcome(), [({answer.string(): answer.string() for _ in answer.items()},
                                   {answer.string(): answer.take("d") for _ in answer.items()}) for _ in answer.items()]

    def move_to_directory(self, path, topic, partitions):
        """{partition: error code}"""
        body = array([text(path) + array([text(topic) + array(struct.pack(">i", index) for index in partitions)])])
        answer = self.ask(ALTER_REPLICA_LOG_DIRS, 1, body)
        answer.items()
        answer.string()
        return {answer.take("i"): answer.take("h") for _ in answer.items()}
