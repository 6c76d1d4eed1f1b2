"""Brokers die or hang, and a zone loses power."""

import contextlib
import functools
import time
from collections.abc import Iterator
from random import Random

from tests.kubernetes.kubectl import get, power

from tests.kubernetes.game_day.acts.act import BROKER_AWAY, CONNECT, CRASH, OPERATOR, act, losing_the_operator
from tests.kubernetes.game_day.day import Day
from tests.kubernetes.game_day.manifests import BROKERS_MIN
from tests.kubernetes.game_day.signals import EAST
from tests.kubernetes.game_day.sites import CLUSTER, Site, name_of, wait

LASTING = [f"{CLUSTER}-kafka-{index}" for index in range(BROKERS_MIN)]  # The autoscaler may remove the others.
HANG_SECONDS_MAX = 45  # The kubelet restarts a broker that has hung for 50 to 60 seconds.
STANDBY_AWAY = BROKER_AWAY.replace("east", "west")


def victim(day: Day, dice: Random, site: Site) -> str:
    """The controller is chosen more often than the others."""
    chosen, prefers_controller = dice.choice(LASTING), dice.random() < 0.5
    for labels, _ in day.prometheus.query(f'millrace_control_is_controller{{namespace="{site.name}"}} == 1'):
        if prefers_controller and labels["pod"] in LASTING:
            chosen = labels["pod"]
    day.timeline.note(f"  the victim is {chosen} in {site.title}")
    return chosen


def kill(day: Day, site: Site, pod: str) -> None:
    def restarts() -> int:
        return int(site.status("pod", pod)["containerStatuses"][0]["restartCount"])

    if restarts() >= 2:  # A third crash in one pod would rightly roll back the last change.
        site.kubectl("delete", "pod", pod)
        site.await_whole()
    before, began = restarts(), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    site.signal(pod, "KILL")
    wait(lambda: restarts() > before, f"{pod} has restarted")
    wait(lambda: any(one["pod"] == pod and one.get("lastCrash", {}).get("time", "") >= began for one in site.cluster()["status"]["brokers"]),
         f"the status has the crash of {pod}", 60)
    day.signals.demand("a crash", f"{site.title} MillraceBrokerCrashed", seconds=0)


@contextlib.contextmanager
def hanging(day: Day, pods: list[str]) -> Iterator[None]:
    def send(signal: str) -> None:
        day.timeline.together({pod: functools.partial(day.east.signal, pod, signal) for pod in pods})

    try:
        send("STOP")
        yield
    finally:
        send("CONT")


@act(BROKER_AWAY, CRASH, is_quick=True, kills=True)
def kill_a_broker(day: Day, dice: Random) -> None:
    kill(day, day.east, victim(day, dice, day.east))


@act(STANDBY_AWAY, CRASH.replace("east", "west"), kills=True)
def kill_a_broker_of_the_standby(day: Day, dice: Random) -> None:
    kill(day, day.west, victim(day, dice, day.west))


@act(BROKER_AWAY, is_quick=True)
def hang_a_broker(day: Day, dice: Random) -> None:
    with hanging(day, [victim(day, dice, day.east)]):
        day.signals.demand("a hang", f"{EAST} Ready", "east MillraceBrokerDown", "east MillraceReplicasMissing", notice_seconds=HANG_SECONDS_MAX - 10)
        assert time.monotonic() - min(day.ledger.told.last_ack) < 10, "a partition takes no writes while one broker hangs"


@act(BROKER_AWAY, CONNECT, ".* (Ready|Available|BackupReady|ObjectStorageReady:NoReport|MillraceResourceNotReady)",
     "west MillraceMirror(SourceUnreachable|Incomplete)",
     "east Millrace(NoController|BrokerCutOff|ClusterDown|WritesRefused|PartitionsWithoutLeader|SchemaRegistryUnavailable|BackupFails|DeadLettersFail)",
     f"{EAST} Warning:BackupFailing", "shop MillraceConnectorFails", is_alone=True, stops_writes=True)
def hang_the_majority(day: Day, dice: Random) -> None:
    spared = victim(day, dice, day.east)
    with hanging(day, [name for name in map(name_of, day.east.all("pods")) if name != spared]):
        day.signals.demand("an outage", f"{EAST} Ready", f"{EAST} Available", "east MillraceNoController", "east MillraceBrokerCutOff",
                           seconds=15, notice_seconds=HANG_SECONDS_MAX - 15)


@act(BROKER_AWAY, STANDBY_AWAY, CONNECT, OPERATOR, "shop KafkaConnect/east Warning:NodeLost", kills=True, cuts_power=True)
def cut_the_power_of_a_zone(day: Day, dice: Random) -> None:
    node = name_of(dice.choice(get("nodes")))
    day.timeline.note(f"  the victim is {node}")
    try:
        with losing_the_operator(day):
            power("OFF", node)
        signals = [f"{site} {what}" for site in ("east", "west")
                   for what in ("KafkaCluster/orders Ready", "MillraceBrokerDown", "MillraceReplicasMissing", "MillraceResourceNotReady")]
        day.signals.demand("the loss of a zone", *signals, seconds=dice.uniform(10, 60))
    finally:
        power("ON", node)
