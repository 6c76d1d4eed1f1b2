"""The bucket is down, slow, unreliable or damaged."""

import time
from random import Random

from tests.kubernetes.kubectl import until

from tests.kubernetes.game_day import clients
from tests.kubernetes.game_day.acts.act import act
from tests.kubernetes.game_day.acts.topics import NEW_TOPIC, scratch_topic
from tests.kubernetes.game_day.day import Day
from tests.kubernetes.game_day.signals import BUCKET, EAST
from tests.kubernetes.game_day.sites import wait


@act(BUCKET, is_quick=True)
def take_the_bucket_down(day: Day, dice: Random) -> None:
    day.bucket.proxy.is_down = True
    try:
        day.signals.demand("an outage of the bucket", f"{EAST} ObjectStorageReady", "east MillraceObjectStoreUnusable")
        if not day.is_short:
            day.signals.demand("an outage of the bucket", f"{EAST} BackupReady", "east MillraceBackupFails", seconds=dice.uniform(10, 40))
    finally:
        day.bucket.proxy.is_down = False


@act(BUCKET)
def make_the_bucket_slow_and_unreliable(day: Day, dice: Random) -> None:
    """Responses wait in the proxy, so each break also loses some whose requests have taken effect."""
    proxy = day.bucket.proxy
    proxy.latency = 0.1, 2
    try:
        for _ in range(30):
            proxy.is_down = not proxy.is_down
            time.sleep(dice.uniform(0, 1 if proxy.is_down else 5))
    finally:
        proxy.latency, proxy.is_down = (0, 0), False


@act(BUCKET, NEW_TOPIC, "east MillraceDamagedObjects")
def damage_an_object(day: Day, dice: Random) -> None:
    began = time.time()
    with scratch_topic(day, dice) as topic:
        first, contents = topic.log[0, 0].encode(), {}

        def uploaded() -> list[str]:
            for one in day.bucket.objects():
                if one.written > began and one.key.endswith(".records") and "/0/0" in one.key and "/backups/" not in one.key and one.key not in contents:
                    contents[one.key] = day.bucket.get(one.key)
            return [key for key, content in contents.items() if first in content]

        def is_noticed() -> bool:
            try:
                found = clients.as_log(clients.records(topic.login(), topic.name, seconds_max=10))
            except TimeoutError:
                return "east MillraceDamagedObjects" in day.signals.samples[-1].firing
            assert found == topic.log, "a consumer has got other records"  # They can still be on a disk.
            return False

        keys = until(uploaded, f"{topic.name} is uploaded", 240, 10)
        try:
            for key in keys:
                day.bucket.put(key, contents[key].replace(first, first.upper()))
            wait(is_noticed, "consumers stop at the damage, and an alert fires", 180)
        finally:
            for key in keys:
                day.bucket.put(key, contents[key])
        topic.compare(topic.name)
