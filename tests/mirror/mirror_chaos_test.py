"""Switches while brokers crash and hang. MILLRACE_SEED selects the choices, but not their timing."""

import collections
import contextlib
import os
import random
import signal
import threading
import time

from tests.mirror.pairs import PairTest  # This comes first, because it switches to the newer clients.

from tests.mirror.mirror_test_support import Millrace, consume, main, wait
from tests.mirror.sides import encode
from tests.support.tiered import metric

SEED, SECONDS = int(os.environ.get("MILLRACE_SEED", "1")), 55


class Chaos(PairTest):
    def switches(self, is_forced: bool) -> None:
        east, west, forth, back = self.pair(east=Millrace(3), west=Millrace(3), partitions=3)
        chance, end, acknowledged, stops = random.Random(SEED), time.time() + SECONDS, set(), threading.Event()
        self.addCleanup(stops.set)

        def write(side: Millrace) -> None:
            for number in range(20_000):
                with contextlib.suppress(Exception):
                    if side.try_to_send(self.name, encode([(None, f"{side.id}{number}".encode())]), number % 3)["ErrorCode"] == 0:
                        acknowledged.add(f"{side.id}{number}")
                if stops.wait(0.01):
                    return

        def harm(broker, kills: bool) -> None:
            broker.kill() if kills else broker.process.send_signal(signal.SIGSTOP)
            time.sleep(chance.uniform(0.1, 4))
            broker.start() if kills else broker.process.send_signal(signal.SIGCONT)

        writers = [threading.Thread(target=write, args=(side,), daemon=True) for side in (east, west)]
        for writer in writers:
            writer.start()
        turn = 0
        while time.time() < end:
            turn += 1
            forth.source.commit(self.name, self.name, turn)
            side = chance.choice((east, west))
            victim = side.brokers[(int(metric("raft_leader", side.broker)) + chance.choice((0, 0, 1))) % 3]
            (fault := threading.Timer(chance.uniform(0, 1 if is_forced else 0.15), harm, (victim, chance.random() < 0.5))).start()
            options = ["--force"] if is_forced else ["--wait", "--timeout", "20s"]
            wait(lambda forth=forth, options=options: forth.target.attempt("mirror", "promote", self.name, *options)[0] == 0,
                 lambda forth=forth: f"promoted: {forth.status()}")
            fault.join()
            back.reaches(self.name, "Copying")
            self.assertTrue(is_forced or forth.target.committed(self.name, self.name)[0] == turn)
            forth, back = back, forth
        stops.set()
        for writer in writers:
            writer.join()
        forth.copies(self.name)
        found = collections.Counter(value for index in range(3) for value in consume(east, self.name, index))
        saved = {value for side in (east, west) for name in side.topics() if ".diverged." in name for index in range(3) for value in consume(side, name, index)}
        self.assertEqual((acknowledged - set(found) - saved, max(found.values())), (set(), 1))
        self.assertTrue(is_forced or not saved)

    def test_planned_switches_while_brokers_crash_and_pause(self) -> None:
        self.switches(False)

    def test_forced_switches_while_brokers_crash_and_pause(self) -> None:
        self.switches(True)


if __name__ == "__main__":
    main()
