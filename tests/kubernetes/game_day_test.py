"""A cluster with every feature on goes through an upgrade, seeded faults and changes, a restore and a switch to its standby.

game_day/README.md says how to run it, and lists what it checks.
"""

import os
import random
import unittest

from tests.kubernetes.kubectl import TOP  # This comes first, because it switches to the newer clients.

from tests.kubernetes.game_day.program import play
from tests.kubernetes.game_day.timeline import Timeline


class GameDay(unittest.TestCase):
    def test_the_promises_of_the_manual_hold_with_every_feature_on(self) -> None:
        seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        timeline = Timeline(TOP / f"build/game-day/seed-{seed}")
        timeline.say(f"seed {seed} (repeat with MILLRACE_SEED={seed})")
        with timeline.collecting("the game day"):
            play(timeline, seed, float(os.environ.get("MILLRACE_GAME_SECONDS", 0)), os.environ.get("MILLRACE_GAME_ACTS", "").split())
        if timeline.findings:
            self.fail("\n".join([f"The evidence is in {timeline.folder}.", *timeline.findings]))


if __name__ == "__main__":
    unittest.main()
