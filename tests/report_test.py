"""report.py with the real ctest, on tests that pass, fail and skip in each way."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

REPORT = pathlib.Path(__file__).with_name("report.py")
SKIPPED_CASE = """import unittest
class Cases(unittest.TestCase):
    def test_one(self):
        "A description moves the result to the next line."
        self.skipTest("no disk")
    def test_two(self):
        pass
unittest.main(verbosity=VERBOSITY)
"""


def report(*programs, expected="", ci="true", arguments=()):
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        lines = []
        for number, program in enumerate(programs):
            (folder / f"{number}.py").write_text(program)
            lines += [f'add_test(t{number} "{sys.executable}" {number}.py)', f"set_tests_properties(t{number} PROPERTIES SKIP_RETURN_CODE 77)"]
        (folder / "CTestTestfile.cmake").write_text("\n".join(lines))
        (folder / "expected").write_text(expected)
        environment = {**os.environ, "CI": ci, "MILLRACE_EXPECTED_SKIPS": str(folder / "expected")}
        done = subprocess.run([sys.executable, REPORT, folder, *arguments], env=environment, capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


class Report(unittest.TestCase):
    def test_a_run_names_the_ten_slowest_tests_and_ends_in_the_summary(self):
        status, output = report(*["pass"] * 11)
        self.assertEqual(status, 0, output)
        self.assertRegex(output, r"The slowest tests:\n( +\d+ s  t\d+\n){10}\n100% tests passed out of 11\n\nTotal Test time.*\n$")

    def test_a_failure_fails_the_run_and_shows_its_output(self):
        status, output = report("print('50% tests passed'); print('the cause'); exit(1)", "pass", ci="")
        self.assertNotEqual(status, 0)
        self.assertLess(output.index("the cause"), output.index("The slowest tests"))

    def test_each_kind_of_skip_fails_the_run_in_ci(self):
        for program, reason in (("print('SKIPPED: no disk'); exit(77)", "no disk"),
                                ("print('Ran 0 tests in 0.000s')", "it ran no case"),
                                ("print('[==========] 0 tests from 0 test suites ran.')", "it ran no case"),
                                ("print('  YOU HAVE 1 DISABLED TEST')", "a case is disabled"),
                                ("print('OK (expected failures=1)')", "a case is disabled or expected to fail"),
                                ("exit(77)", "it did not run completely"),
                                ("print('x' * 500_000); print('SKIPPED: no disk')", "no disk"),
                                ("import os; os.write(1, b'\\xff\\x1b\\x00\\nSKIPPED: no disk\\n')", "no disk"),
                                (SKIPPED_CASE.replace("VERBOSITY", "2"), "no disk"),
                                (SKIPPED_CASE.replace("VERBOSITY", "1"), "it did not run completely")):
            with self.subTest(program):
                status, output = report(program)
                self.assertEqual(status, 1, output)
                self.assertIn(f"Unexpected skips:\n  t0: {reason}", output)

    def test_no_argument_of_ctest_hides_a_skip_in_ci(self):
        for argument in ("--quiet", "--show-only"):
            with self.subTest(argument):
                self.assertEqual(report("print('SKIPPED: no disk'); exit(77)", arguments=[argument])[0], 1)

    def test_outside_ci_a_skip_is_only_listed(self):
        status, output = report("print('SKIPPED: no disk'); exit(77)", ci="")
        self.assertEqual(status, 0, output)
        self.assertIn("t0: no disk", output)

    def test_a_skip_is_expected_only_for_the_named_test_and_reason(self):
        for expected, wanted in (("\ufeff# a comment\r\n\r\n^t0: no disk \r\n", 0), ("^t1: no disk", 1), ("^t0: no network", 1), ("\n\n", 1)):
            with self.subTest(expected):
                self.assertEqual(report("print('SKIPPED: no disk')", expected=expected)[0], wanted)


if __name__ == "__main__":
    unittest.main()
