"""Mirrors of Apache Kafka 3.9 and 2.8."""

from tests.mirror import scenarios  # This comes first, because it switches to the newer clients.

from tests.mirror.mirror_test_support import Millrace, main
from tests.mirror.sides import Transactor
from tests.mirror.sources import PROPERTIES, Kafka28, Kafka39, started


class From39(scenarios.Copying):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = started(cls, Kafka39(**PROPERTIES)), cls.shared(Millrace())


class From28(scenarios.Copying):
    """Its topics have IDs, but its fetches name them."""

    properties: dict[str, object] = PROPERTIES

    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = started(cls, Kafka28(**cls.properties)), cls.shared(Millrace())

    def open_transaction(self, writer: Transactor) -> str:
        return rf"producer {writer.id}\b"  # It has no request that lists transactions.


class From28WithoutTopicIds(From28):
    properties = {**PROPERTIES, "inter_broker_protocol_version": "2.7"}
    has_topic_ids, recreation = False, "offset 0|deleted"


if __name__ == "__main__":
    main()
