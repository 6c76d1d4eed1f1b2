"""Samples the alerts of a real Prometheus and the conditions of all resources, and records when they may and must be raised."""

import contextlib
import datetime
import time
from collections.abc import Iterator

from tests.kubernetes.connect_support import Json
from tests.kubernetes.kubectl import get

from tests.monitoring.prometheus import Prometheus

from tests.kubernetes.game_day.checks import truth
from tests.kubernetes.game_day.sites import PREFIX, name_of, wait
from tests.kubernetes.game_day.timeline import Timeline

SAMPLE_SECONDS, CHECKED_SECONDS_MAX, NOTICE_SECONDS_MAX = 3, 75, 60
KINDS = {**dict.fromkeys(("east", "west"), ("kafkaclusters", "kafkamirrors")), **dict.fromkeys(("bulk", "guest"), ("kafkatopics", "kafkausers")),
         "shop": ("kafkatopics", "kafkausers", "kafkagroups", "kafkaschemas", "kafkaconnects", "kafkaconnectors")}
NEWER_KINDS = {"kafkaconnectors", "kafkaconnects", "kafkamirrors", "kafkaschemas"}  # than the old release
GOOD = {"Ready": "True", "Available": "True", "ObjectStorageReady": "True", "BackupReady": "True",
        "Stalled": "False", "RolloutFailed": "False", "Warning": "False", "UpdateAvailable": "False"}
EAST = "east KafkaCluster/orders"
BUCKET = f"{EAST} (ObjectStorageReady.*|BackupReady|Warning:(ObjectStorageUnusable|Backup.*))|east Millrace(ObjectStoreUnusable|BackupFails|BackupTooOld)"


def complaints(thing: Json) -> Iterator[tuple[str, str]]:
    status = thing.get("status", {})
    for one in status.get("conditions", []):
        if one["status"] != GOOD.get(one["type"], one["status"]):
            is_vague = one["type"] == "Warning" or (one["type"], one["status"]) == ("ObjectStorageReady", "Unknown")
            yield f"{one['type']}:{one['reason']}" if is_vague else one["type"], f"{one['reason']}: {one.get('message')}"
    if "checkedAt" in status and time.time() - datetime.datetime.fromisoformat(status["checkedAt"]).timestamp() > CHECKED_SECONDS_MAX:
        yield "Stale", status["checkedAt"]


class Signals:
    def __init__(self, timeline: Timeline, prometheus: Prometheus, owns_operator: bool) -> None:
        self.timeline, self.prometheus = timeline, prometheus
        self.titles = {PREFIX + title: title for title in KINDS} | ({"millrace": "operator"} if owns_operator else {})
        self.missing_kinds = set(NEWER_KINDS if owns_operator else ())
        self.samples = [truth.Sample(time.time(), {})]
        self.allowed: list[truth.Span] = []
        self.demanded: list[truth.Span] = []
        self.excused: list[truth.Span] = []

    def sample(self) -> None:
        raised, firing, before = {}, set(), self.samples[-1]
        for alert in self.prometheus.get("alerts", {})["alerts"]:
            if title := self.titles.get(alert["labels"].get("namespace", "millrace")):
                signal = f"{title} {alert['labels']['alertname']}"
                raised[signal] = max(raised.get(signal, ""), alert["annotations"]["summary"])
                if alert["state"] == "firing":
                    firing.add(signal)
        for title, kinds in KINDS.items():
            for thing in (thing for kind in kinds if kind not in self.missing_kinds for thing in get(kind, namespace=PREFIX + title)):
                raised.update({f"{title} {thing['kind']}/{name_of(thing)} {name}": text for name, text in complaints(thing)})
        self.samples.append(truth.Sample(time.time(), raised, frozenset(firing)))
        for line in (*(f"raised {signal}: {text}" for signal, text in sorted(raised.items() - before.raised.items())),
                     *(f"firing {signal}" for signal in firing - before.firing), *(f"cleared {signal}" for signal in before.raised.keys() - raised.keys())):
            self.timeline.note(f"    {line}")

    def current(self) -> dict[str, str]:
        """The raised signals that describe the present."""
        return {signal: text for signal, text in self.samples[-1].raised.items() if not truth.memory_of(signal)}

    @contextlib.contextmanager
    def during(self, spans: list[truth.Span], cause: str, pattern: str) -> Iterator[None]:
        spans.append(span := truth.Span(cause, pattern, time.time()))
        try:
            yield
        finally:
            span.end = time.time()

    def demand(self, cause: str, *signals: str, seconds: float = 10, notice_seconds: float = NOTICE_SECONDS_MAX) -> None:
        """Call it while a fault lasts. The signals must appear within `notice_seconds`, and then stay for `seconds`."""
        with contextlib.suppress(AssertionError):  # judge() reports it
            wait(lambda: set(signals) <= self.samples[-1].raised.keys(), cause, notice_seconds)
        begin = self.samples[-1].at
        time.sleep(seconds)
        self.demanded += [truth.Span(cause, signal, begin, time.time()) for signal in signals]

    def judge(self) -> None:
        self.timeline.report("false alarm", truth.false_alarms(self.samples, self.allowed))
        self.timeline.report("silence", truth.silences(self.samples, self.demanded, self.excused))
        rules = [rule for group in self.prometheus.get("rules", {})["groups"] for rule in group["rules"]]
        self.timeline.report("alert rules", (f"{rule['name']}: {rule['lastError']}" for rule in rules if rule.get("lastError")))
        fired = sorted({signal for sample in self.samples for signal in sample.firing})
        self.timeline.say(f"{len(self.samples)} samples of the status and of {len(rules)} alerts were checked; these have fired: {', '.join(fired)}")
