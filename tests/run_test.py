"""The choice of tests, of packages and of cases for the words after `./dev test`."""

import contextlib
import io
import tempfile
import unittest
from pathlib import Path

from tests import run
from tests.selection import Refusal, Test, gtest_filter, select

TESTS = [Test(name, command.split(), labels.split(), []) for name, labels, command in (
    ("broker/io", "broker/io quick unit", ""),
    ("broker/io/sim", "broker/io/sim quick unit", ""),
    ("broker/storage", "broker/storage quick unit", ""),
    ("layering.broker/storage", "broker/storage quick", "python3 cmake/check_layering.py broker/storage broker/io"),
    ("replay.batch_fuzz", "broker/storage gate", ""),
    ("cli/app", "cli/app cli/topics quick unit", ""),
    ("tidy", "tests docs quick", ""),
    ("storage.crash", "tests/storage quick gate", "python3 -m tests.storage.crash_test -v"),
    ("storage.trash", "tests/storage gate", "python3 -m tests.storage.trash_test -v"),
    ("storage.week", "tests/storage long-storage", "python3 -m tests.storage.week_test -v"),
    ("years.all", "tests/years long-years", ""),
)]
FILES = {"broker/io/clock.h": "", "broker/storage/log/log.cc": "", "cli/topics/verbs.cc": "", "docs/guides/a.svg": "", "LICENSE": "",
         "tests/storage/week_test.py": "", "tests/storage/disks.py": "", "tests/support/harness.py": "",
         "broker/storage/log/log_test.cc": "TEST(Log, opens) {}\nTEST_P(\n    Codecs, a_batch_survives) {}\n"}


class Selection(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for name, text in FILES.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)

    def chosen(self, word):
        return select(TESTS, self.top, word)

    def assert_selects(self, words, *names):
        for word in words:
            self.assertEqual({test.name for test in self.chosen(word)}, set(names), word)

    def test_a_path_of_the_product_selects_the_quick_tests_of_its_folder(self):
        self.assert_selects(["broker/storage", "./broker/storage/", "broker/storage/log", "broker/storage/log/log.cc", str(self.top / "broker/storage")],
                            "broker/storage", "layering.broker/storage")
        self.assert_selects(["cli/topics/verbs.cc"], "cli/app")
        self.assert_selects(["docs/guides/a.svg"], "tidy")

    def test_a_folder_includes_its_subfolders_but_a_file_does_not(self):
        self.assert_selects(["broker/io"], "broker/io", "broker/io/sim")
        self.assert_selects(["broker/io/clock.h"], "broker/io")

    def test_a_feature_has_its_unit_tests_and_its_tests_of_the_gate(self):
        self.assert_selects(["storage"], "broker/storage", "layering.broker/storage", "storage.crash", "storage.trash")
        self.assert_selects(["tests/storage", "tests/storage/disks.py"], "storage.crash", "storage.trash")

    def test_a_test_of_the_long_lane_runs_by_its_name_or_file(self):
        self.assert_selects(["storage.week", "tests/storage/week_test.py"], "storage.week")

    def test_a_word_without_tests_is_refused(self):
        for word in ("storag", "broker/storag", "broker/storage/gone.cc", "", "/", ".."):
            self.assertRaisesRegex(Refusal, "the features are storage", self.chosen, word)
        self.assertRaisesRegex(Refusal, "only in the long lane; name one of them: years.all", self.chosen, "years")
        for word in ("LICENSE", "tests/support/harness.py"):
            self.assertRaisesRegex(Refusal, "no test belongs to", self.chosen, word)

    def test_only_files_of_unit_tests_select_cases(self):
        self.assertEqual(gtest_filter(self.top, ["broker/storage/log/log_test.cc"]), "*Log*.opens*:*Codecs*.a_batch_survives*")
        self.assertIsNone(gtest_filter(self.top, ["broker/storage/log/log_test.cc", "broker/storage/log/log.cc"]))
        self.assertIsNone(gtest_filter(self.top, []))

    def test_unit_tests_install_no_clients_and_smoke_tests_no_java(self):
        for word, sets in (("broker/storage", []), ("storage.crash", ["test"]), ("storage", ["test", "slow"]), ("storage.week", ["test", "slow", "long"])):
            self.assertEqual(run.packages_for(self.chosen(word)), sets, word)


class Arguments(unittest.TestCase):
    def test_wrong_arguments_are_refused_before_anything_is_built(self):
        for arguments, message in ((["test", "--all", "storage"], "cannot be combined"), (["test", "--asan", "--tsan"], "cannot be combined"),
                                   (["test", "-V", "broker/storage"], "must come before"), (["test", "storage", "-R", "x"], "cannot be combined"),
                                   (["test", "--all", "-R", "x"], "the whole gate"), (["test", "--all", "-LE", "x"], "the whole gate"),
                                   (["long", "release", "adress"], "no part adress")):
            with contextlib.redirect_stderr(io.StringIO()) as printed:
                self.assertEqual(run.main(*arguments), 2)
            self.assertIn(message, printed.getvalue())


if __name__ == "__main__":
    unittest.main()
