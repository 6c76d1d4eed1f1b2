"""Runs a share group on the data of a release. The records are those of released_state.py."""

from tests.support.harness import BINARIES, Broker, run, until
from tests.support.share_wire import Fields, Record, ShareAdmin, ShareConsumer

SHARE_GROUPS_LEVEL, SHARE_FETCH = 7, 78
GROUP = "workers"
VALUES = {
    **{f"plain-{codec}": [f"{codec} {i} é".encode() * 5 for i in range(400)] for codec in ("none", "gzip")},
    "ledger": [f"{number} {i}".encode() for number in range(12) if number % 3 != 2 for i in range(10)],
    "trimmed": [str(i).encode() for i in range(60, 100)],
}


def contents(records: list[Record]) -> list[tuple[str, bytes | None]]:
    return sorted((record.topic, record.value) for record in records)


def offers_share_groups(versions: Fields) -> bool:
    return any(api["ApiKey"] == SHARE_FETCH for api in versions["ApiKeys"])


def check_share_group(broker: Broker) -> None:
    """Raises the feature level if needed, accepts some of the old records, kills the broker, and accepts the others."""
    admin = ShareAdmin(broker.bootstrap)
    if not offers_share_groups(admin.ask_any("ApiVersions", 0)):
        run(BINARIES / "millrace", "cluster", "set-feature", "millrace.version", SHARE_GROUPS_LEVEL, "-b", broker.bootstrap)
    admin.wait_for_all("the broker offers share groups", offers_share_groups, "ApiVersions", 0)
    admin.configure(GROUP, {"share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed", "share.record.lock.duration.ms": 60_000})
    topics = [topic for topic in VALUES if topic in admin.ids]
    expected = sorted((topic, value) for topic in topics for value in VALUES[topic])

    member = ShareConsumer(broker.bootstrap, GROUP, *topics).join()
    records = member.take(len(expected))
    assert contents(records) == expected, records
    left = [record for record in records if record.offset % 10 == 9]
    assert member.acknowledge([record for record in records if record not in left]) == 0, member.answers
    broker.kill()
    member.disconnect()
    broker.start()

    member = ShareConsumer(broker.bootstrap, GROUP, *topics).join()
    records = member.take(len(left))
    assert contents(records) == contents(left), records
    assert member.acknowledge(records) == 0, member.answers

    def is_drained() -> bool:
        assert member.fetch(MaxWaitMs=0) == []
        return {lag for _, lag in admin.offsets(GROUP).values()} == {0}

    until(is_drained, lambda: f"the share group has no backlog: {admin.offsets(GROUP)}")
    member.close()
    admin.disconnect()
    print(f"pass a share group accepts {len(expected)} records, {len(left)} of them after a restart", flush=True)
