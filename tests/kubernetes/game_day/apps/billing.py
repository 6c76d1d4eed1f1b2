"""Copies the ledger exactly once into a tiered, a local and a compacted topic, with the new consumer protocol."""

import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future

from tests.kubernetes.connect_support import Json

from confluent_kafka import TopicPartition

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.apps import ledger
from tests.kubernetes.game_day.apps.application import Application, Loop, Session
from tests.kubernetes.game_day.checks import records
from tests.kubernetes.game_day.clients import CALL_SECONDS
from tests.kubernetes.game_day.sites import Site, Space
from tests.kubernetes.game_day.timeline import Timeline

GROUP, PARTITIONS, ABORT_EVERY = "shop.billing", 2, 5
LATEST = "shop.latest"
# Transaction markers stay for a day. With the default ratio, ever more of the short segments would wait for compaction.
COMPACTED = {"cleanup.policy": "compact", "segment.ms": 30_000, "min.cleanable.dirty.ratio": "0.05"}
OUTPUTS = {"shop.debits": manifests.TIERED, "shop.credits": {}, LATEST: COMPACTED}


def within_its_timeout(call: Callable[..., object], *arguments: object) -> None:
    """librdkafka can ignore the timeout of send_offsets_to_transaction(). The manual's remedy is a restart of the application."""
    result: Future[object] = Future()

    def work() -> None:
        try:
            result.set_result(call(*arguments, CALL_SECONDS))
        except Exception as error:
            result.set_exception(error)

    threading.Thread(target=work, daemon=True).start()
    result.result(2 * CALL_SECONDS)  # Its TimeoutError is an OSError, after which the application restarts.


class Billing(Application):
    def __init__(self, timeline: Timeline, team: Space) -> None:
        super().__init__(timeline, team)
        self.commits: list[tuple[float, dict[int, int]]] = []

    def resources(self, site: Site) -> list[Json]:
        return [manifests.topic(site, name, PARTITIONS, config) for name, config in OUTPUTS.items()]

    def loops(self) -> list[Loop]:
        return [self.copy]

    def copy(self, session: Session) -> None:
        writer = clients.producer(session.login, **{"transactional.id": GROUP})
        writer.init_transactions(CALL_SECONDS)

        def begin(entries: records.Log) -> None:
            writer.begin_transaction()
            for topic in OUTPUTS:
                for (index, _), value in entries.items():
                    writer.produce(topic, value, key=str(index), partition=index % PARTITIONS)
            writer.flush(CALL_SECONDS)

        with clients.consumer(session.login, GROUP, **{"group.protocol": "consumer"}) as reader:
            revoked = []
            reader.subscribe([ledger.TOPIC], on_revoke=lambda *_: revoked.append(True))
            while session.lasts():
                batch = clients.as_log(record for record in reader.consume(1000, 0.4) if not record.error())
                if revoked:
                    return  # The consumer would deliver this batch again.
                if not batch:
                    continue
                if self.progress % ABORT_EVERY == 0:
                    begin(dict.fromkeys(batch, "aborted"))
                    writer.abort_transaction(CALL_SECONDS)
                begin(batch)
                offsets = {index: offset + 1 for index, offset in batch}
                within_its_timeout(writer.send_offsets_to_transaction, [TopicPartition(ledger.TOPIC, *one) for one in offsets.items()],
                                   reader.consumer_group_metadata())
                time.sleep(0.4)  # Half of the faults and restore points then find a transaction open.
                writer.commit_transaction(CALL_SECONDS)
                self.commits.append((time.time(), offsets))
                self.progress += 1

    def audit(self, site: Site, point: float) -> Iterator[str]:
        login = site.login(self.team)
        stored = clients.committed(login, GROUP, ledger.TOPIC, ledger.PARTITIONS)
        source = clients.read(login, ledger.TOPIC, ledger.PARTITIONS)
        due = [offsets for at, offsets in self.commits if at < point]
        yield from records.commits_kept({index: offset for offsets in due for index, offset in offsets.items()}, stored, source)
        for topic in OUTPUTS:
            wanted = [(index, value) for (index, offset), value in source.items() if offset < stored[index]]
            found = [(int(record.key()), record.value().decode()) for record in clients.records(login, topic, PARTITIONS)]
            if topic == LATEST:
                wanted, found = list(dict(wanted).items()), list(dict(found).items())
            yield from (f"{topic}: {one}" for one in records.exactly_once(map(str, wanted), map(str, found)))
        self.timeline.say(f"  {site.title} was checked for {len(due)} transactions")
