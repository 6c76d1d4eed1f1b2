"""An act is a fault or a change. It names the signals that it may raise, and demands those that it must."""

import contextlib
import dataclasses
import random
import time
import types
from collections.abc import Callable, Iterator

from tests.support.history import PROGRESS_SECONDS_MAX

from tests.kubernetes.game_day.day import Day
from tests.kubernetes.game_day.signals import EAST

SCALING = f"{EAST} Ready|east Millrace(BrokerDown|BrokerAbsent|ReplicasMissing|ResourceNotReady|ClusterSaturated)"
# The requests of the operator and of the mirror to that broker fail.
BROKER_AWAY = (f"{EAST} Ready|east Millrace(BrokerDown|BrokerAbsent|ReplicasMissing|ResourceNotReady|ProduceSlow)"
               "|operator MillraceOperatorFails|west (KafkaMirror/standby Warning:MirrorProblems|MillraceMirrorIncomplete)")
ROLLOUT = f"{BROKER_AWAY}|{EAST} ObjectStorageReady:RestartPending"
# Under the high load, brokers that catch up use more than the cluster's networkCapacity.
CATCHING_UP = "east MillraceClusterSaturated"
CRASH = f"{EAST} Warning:BrokerCrashed|east MillraceBrokerCrashed"
CONNECT = r"shop (KafkaConnect(or)?/\w+ (Ready|Available)|Millrace(ConnectDown|ResourceNotReady))"
OPERATOR = "operator MillraceOperatorDown"
TAKEOVER_SECONDS = 30  # 15 for the lease, and the rest for a reconciliation and a scrape
Perform = Callable[[Day, random.Random], None]


@dataclasses.dataclass
class Act:
    name: str
    perform: Perform
    may_raise: tuple[str, ...]
    is_quick: bool = False  # part of the short day, so it leaves the nodes and the operator alone
    is_alone: bool = False  # gets a round of its own
    kills: bool = False
    stops_writes: bool = False
    cuts_power: bool = False


def act(*may_raise: str, **traits: bool) -> Callable[[Perform], Act]:
    return lambda perform: Act(perform.__name__, perform, may_raise, **traits)


def acts_of(*modules: types.ModuleType) -> list[Act]:
    return [one for module in modules for one in vars(module).values() if isinstance(one, Act)]


@contextlib.contextmanager
def writes_continue(day: Day) -> Iterator[None]:
    day.ledger.told.begin_gap()
    yield
    pause = day.ledger.told.longest()
    day.timeline.say(f"  the longest pause of writes to a partition was {pause:.1f} s")
    if pause > PROGRESS_SECONDS_MAX:
        day.timeline.report("availability", [f"a partition took no writes for {pause:.0f} s"])


@contextlib.contextmanager
def losing_the_operator(day: Day) -> Iterator[None]:
    """The alerts on the operator's metrics cannot be raised until another operator has taken over."""
    with day.signals.during(day.signals.excused, "a takeover", r"\w+ Millrace(ResourceNotReady|RolloutFailed|BrokerCrashed)"):
        yield
        time.sleep(TAKEOVER_SECONDS)
