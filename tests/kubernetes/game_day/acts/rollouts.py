"""Changes that restart the brokers."""

from random import Random

from tests.kubernetes.kubectl import condition

from tests.kubernetes.game_day.acts.act import CRASH, ROLLOUT, act
from tests.kubernetes.game_day.acts.brokers import LASTING
from tests.kubernetes.game_day.apps.schemas import SERVICE
from tests.kubernetes.game_day.day import Day
from tests.kubernetes.game_day.signals import BUCKET, EAST
from tests.kubernetes.game_day.sites import CLUSTER, is_serving, name_of, wait


@act(ROLLOUT, CRASH, f"{EAST} (RolloutFailed|Stalled)", "east MillraceRolloutFailed", is_quick=True, kills=True)
def roll_out_too_little_memory(day: Day, dice: Random) -> None:
    def lasting() -> set[str]:
        return {pod["metadata"]["uid"] for pod in east.all("pods") if name_of(pod) in LASTING}

    east = day.east
    before = lasting()
    # The operator would refuse this limit in spec.resources.
    east.change(template={"pod": {"spec": {"containers": [{"name": "kafka", "resources": {"limits": {"memory": "6Mi"}}}]}}})
    try:
        wait(lambda: condition(east.cluster(), "RolloutFailed").get("reason") == "RolledBack", "the change is rolled back")
        day.signals.demand("a bad rollout", f"{EAST} Ready", f"{EAST} RolloutFailed", "east MillraceRolloutFailed", seconds=5)
        wait(lambda: all(is_serving(pod) and "limits" not in pod["spec"]["containers"][0]["resources"] for pod in east.all("pods")), "all brokers serve")
        assert len(before - lasting()) <= 1, "not only the canary has restarted"
    finally:
        east.change(template={"pod": {"spec": {"containers": None}}})


@act(ROLLOUT)
def switch_the_durability_and_restart(day: Day, dice: Random) -> None:
    day.east.change(durability=None if day.east.cluster()["spec"].get("durability") else "flushed")
    before = day.east.pods(CLUSTER)
    day.east.request("restart", "kafkacluster", CLUSTER)
    wait(lambda: not before & day.east.pods(CLUSTER), "all brokers have restarted")


@act(ROLLOUT, "shop (KafkaSchema/.*|MillraceResourceNotReady)", "east MillraceSchemaRegistryUnavailable")
def turn_the_registry_off_and_on(day: Day, dice: Random) -> None:
    day.schemas.set_validation(False)  # Otherwise the topic would refuse all records.
    day.east.change(schemaRegistry=None)
    try:
        day.east.await_whole()
        assert SERVICE not in map(name_of, day.east.all("services")), "the registry has left its Service behind"
        day.signals.demand("the absence of the registry", "shop KafkaSchema/shop.events-value Ready", seconds=0)
    finally:
        day.east.change(schemaRegistry={})
        day.east.await_whole()
        day.schemas.set_validation(True)


@act(ROLLOUT, BUCKET, is_alone=True)
def turn_the_backup_off_and_on(day: Day, dice: Random) -> None:
    day.east.change(objectStorage={"backup": {"enabled": False}})
    try:
        day.east.await_whole()
        wait(lambda: not condition(day.east.cluster(), "BackupReady"), "the status no longer claims a backup", 60)
    finally:
        day.east.change(objectStorage={"backup": {"enabled": True}})
