"""Each check of the game day accepts a correct history, and finds a fault that is planted in it."""

import contextlib
import dataclasses
import io
import pathlib
import tempfile
import unittest

from tests.kubernetes.game_day.checks import bounds, queue, records, truth
from tests.kubernetes.game_day.timeline import Timeline


class Check(unittest.TestCase):
    def expect(self, findings, *words):
        findings = list(findings)
        self.assertEqual(len(findings), len(words), findings)
        for finding, word in zip(findings, words, strict=True):
            self.assertIn(word, finding)


def log_of(*values):
    return {(0, offset): value for offset, value in enumerate(values)}


class Records(Check):
    def test_an_acknowledged_record_stays_at_its_offset(self):
        self.expect(records.unchanged(log_of("a", "b"), log_of("a", "b", "c")))
        for log in log_of("a"), log_of("a", "x"), log_of("b", "a"):
            self.expect(records.unchanged(log_of("a", "b"), log), "lost or changed")

    def test_a_writer_has_no_gap_no_duplicate_and_no_reordering(self):
        self.expect(records.consecutive(log_of("a 0", "b 0", "a 1")))
        for numbers in "1", "02", "011", "021":
            self.expect(records.consecutive(log_of(*(f"a {number}" for number in numbers))), "out of sequence")

    def test_an_output_has_each_input_once_and_nothing_else(self):
        self.expect(records.exactly_once("ab", "ba"))
        for found, word in ("a", "missing"), ("abb", "repeated"), ("abx", "unexpected"):
            self.expect(records.exactly_once("ab", found), word)

    def test_a_commit_is_neither_lost_nor_ahead_of_its_log(self):
        for stored, *words in ({0: 2},), ({0: 3},), ({0: 1}, "lost"), ({}, "lost"), ({0: 4}, "beyond"):
            self.expect(records.commits_kept({0: 2}, stored, log_of(*"abc")), *words)

    def test_one_fast_minute_breaks_a_quota(self):
        steady = [(second, 100) for second in range(600)]
        self.expect(records.within_quota([(0, 1000), *steady], 100))
        self.expect(records.within_quota([*steady, (599, 7000)], 100), "above the quota")


class Queue(Check):
    def judge(self, dead=(1,), **last):
        jobs = log_of(queue.Job([1, 2], 2, accepted=2, confirmed=3), queue.Job([4], 1, rejected=4),
                      dataclasses.replace(queue.Job([5], 1, accepted=5, confirmed=6), **last))
        return queue.judge(log_of(*"kkk"), jobs, {(0, offset) for offset in dead})

    def test_a_correct_history_passes(self):
        self.expect(self.judge())

    def test_a_job_is_never_delivered(self):
        self.expect(self.judge(**vars(queue.Job())), "neither accepted")

    def test_a_dead_letter_is_missing_or_undeserved(self):
        self.expect(self.judge(dead=()), "neither accepted")
        self.expect(self.judge(dead=(1, 2)), "have not failed")

    def test_a_confirmed_job_comes_back(self):
        self.expect(self.judge(deliveries=[5, 20]), "after their confirmation")

    def test_a_job_overtakes_another_with_its_key(self):
        self.expect(self.judge(deliveries=[3]), "before the previous one")


def samples(history, signal="east Down"):
    """Each character stands for ten seconds in which the signal is pending (p), firing (F) or clear."""
    return [truth.Sample(10 * index, {signal: ""} if state in "pF" else {}, frozenset([signal] if state == "F" else [])) for index, state in enumerate(history)]


class Truth(Check):
    FAULT = [truth.Span("a fault", "east Down", 10, 50)]

    def test_a_fault_explains_only_its_own_signals_while_it_lasts(self):
        self.expect(truth.false_alarms(samples(".pppFFp....pp."), self.FAULT))
        for history in samples(".ppppppppppp"), samples("F....."), samples(".pppp.", "west Down"), samples("p", "east Stalled"):
            self.expect(truth.false_alarms(history, self.FAULT), "without a cause")

    def test_an_alert_looks_back_no_longer_than_its_rule_says(self):
        crash = [truth.Span("a kill", ".*", 0, 0)]
        self.expect(truth.false_alarms(samples("F" * 90, "east MillraceBrokerCrashed"), crash))
        self.expect(truth.false_alarms(samples("F" * 95, "east MillraceBrokerCrashed"), crash), "without a cause")

    def test_a_signal_that_is_absent_or_flaps_is_silent(self):
        self.expect(truth.silences(samples(".ppppp."), self.FAULT, []))
        for history in ".......", ".pp.pp.":
            self.expect(truth.silences(samples(history), self.FAULT, []), "was silent")

    def test_an_excuse_covers_only_its_own_time(self):
        excuse = [truth.Span("a takeover", ".*", 30, 30)]
        self.expect(truth.silences(samples(".pp.pp."), self.FAULT, excuse))
        self.expect(truth.silences(samples(".pp..p."), self.FAULT, excuse), "was silent")

    def test_a_fault_without_samples_does_not_pass(self):
        self.expect(truth.silences(samples("p"), self.FAULT, []), "nobody has looked")


class Bounds(Check):
    def judge(self, value_at, minutes=60):
        return bounds.judge([(60 * minute, value_at(minute)) for minute in range(minutes)], bounds.Bound(100, 5))

    def test_warming_up_and_peaks_pass(self):
        self.expect(self.judge(lambda minute: min(minute, 25) + 50 * (minute % 7 == 0)))

    def test_a_leak_below_the_ceiling_is_found(self):
        self.expect(self.judge(lambda minute: minute / 2 + 50 * (minute % 7 == 0)), "keeps growing")

    def test_a_peak_above_the_ceiling_is_found(self):
        self.expect(self.judge(lambda minute: 101 * (minute == 3)), "above 100")

    def test_no_measurement_does_not_pass(self):
        self.expect(self.judge(float, 0), "never measured")


class Findings(Check):
    def test_an_exception_in_a_thread_is_a_finding_and_the_run_continues(self):
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()):
            timeline = Timeline(pathlib.Path(folder, "evidence"))
            timeline.together({"good": int, "bad": lambda: 1 / 0})
            timeline.report("later", ["a second one"])
            self.expect(timeline.findings, "bad: ZeroDivisionError", "a second one")
            self.assertIn("Traceback", (timeline.folder / "timeline.txt").read_text())


if __name__ == "__main__":
    unittest.main()
