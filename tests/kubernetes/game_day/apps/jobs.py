"""A queue with order by key, back-off and dead letters, and two workers that release and reject some jobs."""

import collections
import math
import time
from collections.abc import Iterator

from tests.kubernetes.connect_support import Json, resource

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer

from tests.kubernetes.game_day import clients, manifests
from tests.kubernetes.game_day.apps.application import Application, Loop, Session
from tests.kubernetes.game_day.checks import queue, records
from tests.kubernetes.game_day.sites import Site, Space, wait
from tests.kubernetes.game_day.timeline import Timeline

TOPIC, DEAD_LETTERS, GROUP = "shop.jobs", "dlq.shop.jobs", "shop.workers"
PARTITIONS, KEYS, RELEASE_EVERY, REJECT_EVERY = 2, 8, 7, 23
CONFIG = {"millrace.share.order": "key", "millrace.share.backoff.ms": 200, "share.record.lock.duration.ms": 15_000,
          "errors.deadletterqueue.topic.name": DEAD_LETTERS, "errors.deadletterqueue.copy.record.enable": True}


class Jobs(Application):
    def __init__(self, timeline: Timeline, team: Space) -> None:
        super().__init__(timeline, team)
        self.jobs: dict[records.Place, queue.Job] = collections.defaultdict(queue.Job)
        self.acks: list[tuple[float, records.Log]] = []
        self.is_draining = self.is_submitting = False
        self.ends = [0] * PARTITIONS  # when the application has last started

    def resources(self, site: Site) -> list[Json]:
        return [manifests.topic(site, TOPIC, PARTITIONS, manifests.TIERED),
                manifests.topic(site, DEAD_LETTERS, config={"errors.deadletterqueue.group.enable": True})]

    def loops(self) -> list[Loop]:
        return [self.submit, self.work, self.work]

    def start(self, site: Site) -> None:
        """A standby gets neither the configuration nor the progress of a share group, so the group begins a minute earlier there."""
        self.team.apply(resource("KafkaGroup", site.title, clusterRef=site.reference, groupName=GROUP,
                                 config={**CONFIG, "share.auto.offset.reset": "by_duration:PT1M" if self.jobs else "earliest"}))
        self.team.settle("kafkagroup", site.title)
        for index, offset in sorted(self.jobs):
            self.ends[index] = offset + 1
        self.is_draining = False
        super().start(site)

    def stop(self) -> None:
        def unfinished() -> list[records.Place]:
            return [place for _, log in self.acks for place in log if min(self.jobs[place].accepted, self.jobs[place].rejected) == math.inf]

        self.is_draining = True
        with self.timeline.collecting(self.name):
            wait(lambda: not self.is_submitting and not unfinished(), lambda: f"the workers finish {unfinished()[:5]}", clients.READ_SECONDS)
        super().stop()

    def submit(self, session: Session) -> None:
        writer = clients.producer(session.login)
        while session.lasts(0.7):
            self.is_submitting = not self.is_draining
            if self.is_submitting:
                key = len(self.acks) % KEYS
                sent = clients.send(writer, TOPIC, [f"{len(self.acks)} {step}" for step in range(3)], key=str(key), partition=key % PARTITIONS)
                self.acks.append((time.time(), clients.as_log(record for record in sent if record.offset() is not None)))

    def work(self, session: Session) -> None:
        with ShareConsumer({**session.login, "group.id": GROUP, "share.acknowledgement.mode": "explicit"}) as worker:
            worker.subscribe([TOPIC])
            while session.lasts():
                accepted = collections.defaultdict(list)
                for record in worker.poll(0.5):
                    if record.error():
                        raise KafkaException(record.error())
                    index, offset, now = record.partition(), record.offset(), time.time()
                    if offset < self.ends[index]:
                        worker.acknowledge(record, AcknowledgeType.ACCEPT)
                        continue
                    job = self.jobs[index, offset]
                    job.deliveries.append(now)
                    job.delivery_count = max(job.delivery_count, record.delivery_count())
                    if offset % REJECT_EVERY == 0:
                        job.rejected = min(job.rejected, now)
                        worker.acknowledge(record, AcknowledgeType.REJECT)
                    elif offset % RELEASE_EVERY == 0 and len(job.deliveries) == 1:
                        worker.acknowledge(record, AcknowledgeType.RELEASE)
                    else:
                        job.accepted = min(job.accepted, now)
                        worker.acknowledge(record, AcknowledgeType.ACCEPT)
                        accepted[index].append(job)
                for place, error in worker.commit_sync(5).items():
                    for job in [] if error else accepted[place.partition]:
                        job.confirmed = min(job.confirmed, time.time())
                        self.progress += 1

    def audit(self, site: Site, point: float) -> Iterator[str]:
        login = site.login(self.team)
        found = clients.records(login, TOPIC, PARTITIONS)
        yield from records.unchanged({place: value for at, log in self.acks if at < point for place, value in log.items()}, clients.as_log(found))
        if site.origin is not site:
            yield from records.some("confirmed jobs that came back",
                                    (place for place in self.backlog(login) if self.jobs.get(place, queue.Job()).confirmed < point))
            return
        headers = [dict(letter.headers()) for letter in clients.records(login, DEAD_LETTERS)]
        dead = {(int(one["__dlq.errors.partition"]), int(one["__dlq.errors.offset"])) for one in headers}
        yield from queue.judge({(record.partition(), record.offset()): record.key().decode() for record in found}, self.jobs, dead)
        self.timeline.say(f"  {site.title} has {len(found)} jobs and {len(dead)} dead letters")

    def backlog(self, login: Json) -> set[records.Place]:
        """Adds a job for each key, and returns what the group delivers before them."""
        writer, delivered = clients.producer(login), set()
        last = clients.as_log(clients.send(writer, TOPIC, ["last"], key=str(key), partition=key % PARTITIONS)[0] for key in range(KEYS)).keys()
        deadline = time.monotonic() + clients.READ_SECONDS
        with ShareConsumer({**login, "group.id": GROUP}) as worker:
            worker.subscribe([TOPIC])
            while not last <= delivered:
                assert time.monotonic() < deadline, f"the queue does not deliver {last - delivered}"
                delivered.update(clients.as_log(record for record in worker.poll(0.5) if not record.error()))
        return delivered - last
