"""What all applications have in common: they reload their Secret, restart after an error, and audit a cluster."""

import functools
import http.client
import threading
import time
from collections.abc import Callable, Iterator

from tests.kubernetes.connect_support import Json

from confluent_kafka import KafkaError, KafkaException

from tests.kubernetes.game_day.sites import Site, Space
from tests.kubernetes.game_day.timeline import Timeline

RELOAD_SECONDS, STOP_SECONDS_MAX = 5, 180
# No fault explains these errors.
NEVER = {KafkaError.TOPIC_AUTHORIZATION_FAILED, KafkaError.GROUP_AUTHORIZATION_FAILED, KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
         KafkaError.CLUSTER_AUTHORIZATION_FAILED, KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER, KafkaError.INVALID_MSG, KafkaError.POLICY_VIOLATION}


class Session:
    """Lasts until the application stops or its credentials change."""

    def __init__(self, app: "Application") -> None:
        self.app, self.login, self.loaded = app, app.site.login(app.team), time.monotonic()

    def lasts(self, pause_seconds: float = 0) -> bool:
        if self.app.stopping.wait(pause_seconds):
            return False
        if time.monotonic() - self.loaded < RELOAD_SECONDS:
            return True
        self.loaded = time.monotonic()
        return self.app.site.credentials(self.app.team).items() <= self.login.items()


Loop = Callable[[Session], None]


class Application:
    site: Site

    def __init__(self, timeline: Timeline, team: Space) -> None:
        self.timeline, self.team, self.name = timeline, team, type(self).__name__.lower()
        self.stopping, self.progress = threading.Event(), 0
        self.threads: list[threading.Thread] = []

    def resources(self, site: Site) -> list[Json]:
        """What it needs in the primary. The standby gets these things from the mirror."""
        return []

    def loops(self) -> list[Loop]:
        """Each runs in a thread of its own. They raise `progress` when the application has done its job once more."""
        raise NotImplementedError

    def audit(self, site: Site, point: float) -> Iterator[str]:
        """Yields the findings in a cluster without writers, which must have all that was confirmed before the time `point`."""
        return iter(())

    def start(self, site: Site) -> None:
        self.site = site
        self.stopping.clear()
        self.threads = [self.timeline.spawn(self.name, functools.partial(self.repeat, loop)) for loop in self.loops()]

    def stop(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join(STOP_SECONDS_MAX)
            assert not thread.is_alive(), f"{self.name} does not stop"

    def repeat(self, loop: Loop) -> None:
        while not self.stopping.is_set():
            with self.timeline.collecting(self.name):
                try:
                    loop(Session(self))
                except (KafkaException, OSError, http.client.HTTPException) as error:
                    if isinstance(error, KafkaException) and error.args[0].code() in NEVER:
                        raise
                    self.timeline.note(f"{self.name} restarts after {error!r}")
            self.stopping.wait(1)
