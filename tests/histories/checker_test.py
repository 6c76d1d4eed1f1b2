"""The checker names each anomaly in a broken history, and none in a history that Kafka's guarantees allow."""

import unittest

from tests.histories.checker import History, Operation, Step


def send(offset, value, partition=0):
    return Step("send", partition, offset, value)


def read(offset, value, partition=0):
    return Step("read", partition, offset, value)


def operation(*steps, client="a", kind="transaction", outcome="done"):
    return Operation(client, kind, outcome, list(steps))


def last(*steps):
    return operation(*steps, client="last", kind="last")


def member(*steps, client, outcome="done"):
    return operation(*steps, client=client, kind="member", outcome=outcome)


THREE = [operation(send(0, 1), send(1, 2), send(2, 3), client="writer"), last(read(0, 1), read(1, 2), read(2, 3))]
SEEK = Step("seek", 0)


class Checker(unittest.TestCase):
    def assert_finds(self, names, *operations):
        self.assertEqual({anomaly.name for anomaly in History(operations).anomalies()}, set(names))

    def test_offsets_and_values_belong_together(self):
        self.assert_finds(["inconsistent offsets"], operation(send(0, 1), outcome="failed"), operation(send(0, 2), client="b"), last(read(0, 2)))
        self.assert_finds(["duplicate"], operation(send(0, 1)), last(read(0, 1), read(1, 1)))

    def test_an_acknowledged_value_and_a_value_that_was_read_must_stay(self):
        self.assert_finds(["lost write"], operation(send(0, 1)), operation(send(1, 2)), last(read(1, 2)))
        self.assert_finds(["unseen"], operation(send(0, 1)), operation(send(1, 2)), last(read(0, 1)))
        self.assert_finds(["unseen"], operation(send(0, 1), kind="plain", outcome="unknown"))
        self.assert_finds(["lost write"], operation(send(-1, 1), outcome="unknown"), operation(read(0, 1), client="b"))

    def test_a_transaction_with_an_unknown_outcome_is_whole_or_absent(self):
        unknown = operation(send(0, 1), send(-1, 2), outcome="unknown")
        self.assert_finds([], unknown)
        self.assert_finds([], unknown, last(read(0, 1), read(1, 2)))
        self.assert_finds(["torn transaction"], unknown, last(read(0, 1)))

    def test_only_committed_values_are_read(self):
        self.assert_finds(["aborted read"], operation(send(0, 1), outcome="failed"), last(read(0, 1)))
        self.assert_finds(["unwritten read"], last(read(0, 1)))
        self.assert_finds(["precommitted read"], operation(send(0, 1), read(0, 1)), last(read(0, 1)))
        self.assert_finds([], operation(send(0, 1), read(0, 1), kind="plain"), last(read(0, 1)))

    def test_transactions_may_interleave_their_writes_but_not_read_each_other(self):
        self.assert_finds([], operation(send(0, 1), send(2, 3)), operation(send(1, 2), client="b"), THREE[1])
        self.assert_finds(["circular information flow"], operation(send(0, 1), read(0, 2, 1)), operation(send(0, 2, 1), read(0, 1), client="b"),
                          last(read(0, 1), read(0, 2, 1)))

    def test_a_consumer_jumps_only_after_a_seek(self):
        self.assert_finds(["poll skip"], *THREE, operation(read(0, 1)), operation(read(2, 3)))
        self.assert_finds(["nonmonotonic poll"], *THREE, operation(read(1, 2), read(1, 2)))
        self.assert_finds([], *THREE, operation(read(0, 1), SEEK, read(2, 3)), operation(SEEK, read(1, 2)))

    def test_the_sends_of_a_producer_keep_their_order(self):
        self.assert_finds(["nonmonotonic send"], operation(send(1, 1)), operation(send(0, 2)), last(read(0, 2), read(1, 1)))

    def test_the_group_processes_each_record_once(self):
        self.assert_finds(["processed twice"], *THREE, member(read(0, 1), client="a"), member(read(0, 1), client="b"))
        self.assert_finds(["never processed"], *THREE, member(read(0, 1), client="a", outcome="failed"), member(read(1, 2), client="b"))
        for offset in (0, 1):
            self.assert_finds([], *THREE, member(read(0, 1), client="a", outcome="unknown"), member(read(offset, offset + 1), client="b"))


if __name__ == "__main__":
    unittest.main()
