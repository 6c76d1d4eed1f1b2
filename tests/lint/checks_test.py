"""Plants faults in a small project, which has the real checks, presets and compiler options, and sees each check fail."""

import argparse
import os
import shutil
import time
import unittest
from pathlib import Path
from unittest import mock

import checks
import lint
import programs
import schedule
import tidy
from lint_test import InRepository
from results import Results
from runner import Failed, Runner
from tools import TOP

COPIED = (*tidy.RULES, "CMakePresets.json", "cmake/MillraceChecks.cmake", "cmake/MillraceCompiler.cmake", *programs.RULES)
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(CMAKE_CXX_STANDARD 20)
enable_testing()
add_custom_target(generated)
add_custom_target(precompiled)
include(cmake/MillraceChecks.cmake)
include(cmake/MillraceCompiler.cmake)
include_directories(${CMAKE_SOURCE_DIR})
add_subdirectory(a)
add_subdirectory(b)
"""
FOLDER = r"""file(GENERATE OUTPUT batches/all.cc CONTENT "#include \"@/one.cc\"\n#include \"@/main_test.cc\"\n")
add_executable(@ ${CMAKE_CURRENT_BINARY_DIR}/batches/all.cc)
add_test(NAME @ COMMAND @)
millrace_check(unit @ @)
"""
FUZZER = """add_executable(parser parser.cc)
set_target_properties(parser PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
target_link_options(parser PRIVATE -fsanitize=fuzzer)
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/corpus/parser)
millrace_check(fuzz parser parser)
"""
SIMULATION = """add_executable(world main_test.cc one.cc)
set_target_properties(world PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
millrace_check(simulation world world)
"""
NULL_DEREFERENCE = "int one(int count) { int* none = nullptr; if (count > 0) return *none; return 0; }\n"


@unittest.skipUnless(shutil.which("clang-tidy") and shutil.which("clang++"), "clang-tidy or clang++ is not on PATH")
class InProject(InRepository):
    def setUp(self):
        super().setUp()
        os.environ.update(XDG_CACHE_HOME=str(self.scratch / "cache"), CCACHE_DISABLE="1")
        for name in COPIED:
            self.write(name, "")
            shutil.copy(TOP / name, self.top / name)
        shutil.rmtree(self.top / "broker")
        self.write("CMakeLists.txt", PROJECT)
        self.write("shared.h", "#pragma once\nint one(int count);\n")
        for name in "ab":
            self.write(f"{name}/CMakeLists.txt", FOLDER.replace("@", name))
            self.write(f"{name}/one.h", '#pragma once\n#include "shared.h"\n')
            self.write(f"{name}/one.cc", f'#include "{name}/one.h"\nint one(int count) {{ return count - 1; }}\n')
            self.write(f"{name}/main_test.cc", f'#include "{name}/one.h"\nint main(int count, char**) {{ return one(count); }}\n')
        self.commit()

    def append(self, name, text):
        self.write(name, (self.top / name).read_text() + text)

    def pending(self, *kinds):
        return [str(check) for check in schedule.in_order(checks.pending(self.changes(), Results(), list(kinds)))]

    def passes(self, *kinds, deadline=float("inf")):
        return schedule.run_all(checks.pending(self.changes(), Results(), list(kinds)), Runner(self.top, deadline), Results())

    def assert_finds(self, kind, finding):
        self.assertFalse(self.passes(kind), self.printed.getvalue())
        self.assertIn(finding, self.printed.getvalue())


class PlantedFaults(InProject):
    def test_the_analyzer_follows_paths_in_the_sources_of_a_batch(self):
        self.write("a/one.cc", NULL_DEREFERENCE)
        self.assert_finds("analyzer", "clang-analyzer-core.NullDereference")
        self.assertEqual(self.pending("analyzer"), ["analyzer a/one.cc and 1 more"])

    def test_an_old_source_is_linted_last_and_analyzed_once_it_changes(self):
        self.write("a/one.cc", NULL_DEREFERENCE + "int two(int count) { return count - count; }\n")
        self.baseline = self.commit()
        self.assertTrue(lint.clang_tidy(self.changes()) and self.passes("analyzer"))
        self.assert_finds("clang-tidy", "misc-redundant-expression")
        self.append("a/one.cc", "int three;\n")
        self.assertFalse(lint.clang_tidy(self.changes()))
        self.assert_finds("analyzer", "clang-analyzer-core.NullDereference")

    def test_the_linter_sees_new_headers_and_thread_annotations(self):
        self.append("a/one.h", "inline int two(int count) { return count - count; }\n")
        self.write("b/unused.h", 'struct [[clang::capability("mutex")]] Mutex {};\nextern Mutex mutex;\n'
                   "extern int value __attribute__((guarded_by(mutex)));\ninline int get() { return value; }\n")
        self.assertFalse(lint.clang_tidy(self.changes()))
        self.assertRegex(self.printed.getvalue(), r"a/one.h:.*misc-redundant-expression")
        self.assertRegex(self.printed.getvalue(), r"b/unused.h:.*requires holding mutex")

    def lint_two_folders(self, first, second):
        self.baseline = self.commit()
        self.write("a/one.cc", f"namespace a {{\n}}\n{first}\n")
        self.write("b/one.cc", f"namespace b {{\n}}\n{second}\n")
        return lint.clang_tidy(self.changes())

    def test_the_linter_merges_folders_with_their_definitions(self):
        self.append("b/CMakeLists.txt", "target_compile_definitions(b PRIVATE VALUE=2)\n")
        self.assertTrue(self.lint_two_folders("int two;", "int three = VALUE;"))
        self.assertIn("a/one.cc and 1 more: passed", self.printed.getvalue())
        self.assertNotIn("separately", self.printed.getvalue())

    def test_the_linter_finds_a_fault_in_a_merged_folder(self):
        self.assertFalse(self.lint_two_folders("", "int two(int count) { return count - count; }"))
        self.assertRegex(self.printed.getvalue(), r"b/one.cc:.*misc-redundant-expression")

    def test_names_that_collide_only_in_merged_folders_are_no_finding(self):
        self.assertTrue(self.lint_two_folders("int two;", "int two;"))
        self.assertRegex(self.printed.getvalue(), "separately.*redefinition of 'two'")

    def test_the_sanitizers_find_a_use_after_free_and_an_overflow(self):
        self.write("a/one.cc", "int* volatile kept;\nint one(int count) { kept = new int(count); delete kept; return *kept - 1; }\n")
        self.write("b/one.cc", "int volatile kept;\nint one(int count) { kept = 2147483647 + count; return 0; }\n")
        self.assert_finds("address", "heap-use-after-free")
        self.assertIn("signed integer overflow", self.printed.getvalue())

    def test_the_thread_sanitizer_finds_a_race(self):
        self.write("a/one.cc", "#include <atomic>\n#include <thread>\nint volatile kept;\nstd::atomic<bool> done;\n"
                   "int one(int) { std::thread other([] { kept = 1; done.store(true, std::memory_order_relaxed); });\n"
                   "  while (!done.load(std::memory_order_relaxed)) {}\n  kept = 2; other.join(); return 0; }\n")
        self.assert_finds("thread", "data race")

    def test_a_fuzzer_finds_a_read_past_the_end(self):
        self.append("a/CMakeLists.txt", FUZZER)
        self.write("a/parser.cc", 'extern "C" int LLVMFuzzerTestOneInput(const char* data, unsigned long size) {\n'
                   "  if (size > 0 && data[0] == 'x') { volatile char past = data[size]; (void)past; }\n  return 0;\n}\n")
        self.assert_finds("fuzz", "heap-buffer-overflow")

    def test_a_failed_simulation_fails(self):
        self.append("a/CMakeLists.txt", SIMULATION)
        self.assert_finds("simulation", "world ended with status 4")

    def test_no_variable_of_the_caller_weakens_a_check(self):
        os.environ["TSAN_OPTIONS"] = "report_bugs=0"
        self.test_the_thread_sanitizer_finds_a_race()

    def test_a_warning_fails(self):
        self.append("a/one.cc", "void two() { int unused; }\n")
        self.assert_finds("thread", "unused-variable")


class RememberedResults(InProject):
    def test_a_check_runs_again_only_if_one_of_its_inputs_changes(self):
        self.append("b/main_test.cc", '// reads source_dir() + "/data/"\n')
        self.write("data/sample", "1")
        self.commit()
        self.assertTrue(self.passes("thread", "analyzer"), self.printed.getvalue())
        self.clone()
        self.write("README", "Nothing reads this.")
        self.assertEqual(self.pending("thread", "analyzer"), [])
        for name, text, wanted in (
            ("a/one.cc", "int more;\n", {"thread a", "analyzer a/one.cc"}),
            ("b/one.h", "// more\n", {"thread b", "analyzer b/one.cc and 1 more"}),
            ("shared.h", "// more\n", {"thread a", "thread b", "analyzer a/one.cc and 1 more", "analyzer b/one.cc and 1 more"}),
            ("a/CMakeLists.txt", "target_compile_definitions(a PRIVATE MORE)\n", {"thread a", "analyzer a/one.cc and 1 more"}),
            ("data/sample", "2", {"thread b"}),
            ("cmake/tsan.supp", "# more\n", {"thread a", "thread b"}),
            (".clang-tidy", "# more\n", {"analyzer a/one.cc and 1 more", "analyzer b/one.cc and 1 more"}),
        ):
            with self.subTest(name):
                self.append(name, text)
                self.assertEqual(set(self.pending("thread", "analyzer")), wanted)
                self.git("checkout", name)

    def test_a_test_that_computes_a_path_depends_on_all_files(self):
        self.assertEqual(programs.read_at_run_time([b'path(source_dir()) / "tests/data"', b"source_dir() + name"]), ["tests/data", ""])

    def test_a_result_is_not_remembered_if_a_file_changes_meanwhile(self):
        found = checks.pending(self.changes(), Results(), ["thread", "analyzer"])
        self.append("a/one.cc", "int more;\n")
        self.assertTrue(schedule.run_all(found, Runner(self.top), Results()), self.printed.getvalue())
        self.git("checkout", "a/one.cc")
        self.assertEqual(self.pending("thread", "analyzer"), ["thread a", "analyzer a/one.cc and 1 more"])

    def test_the_development_build_is_checked_first_and_again_after_an_edit(self):
        self.write("dev", "#!/bin/sh\n! grep -r broken broker\n")
        (self.top / "dev").chmod(0o755)
        self.write("broker/main.cc", "broken\n")
        self.assertEqual(self.pending("thread", "development")[0], "development build")
        self.assert_finds("development", "broker/main.cc:broken")
        self.write("broker/main.cc", "int fixed;\n")
        self.assertTrue(self.passes("development"), self.printed.getvalue())
        self.assertEqual(self.pending("development"), [])
        self.append("broker/main.cc", "int more;\n")
        self.assertEqual(self.pending("development"), ["development build"])


class Deadlines(InProject):
    def test_the_most_recent_code_is_first_and_kinds_take_turns(self):
        self.assertEqual([check.split()[0] for check in self.pending("address", "thread")], ["address", "thread"] * 2)
        self.append("b/one.cc", "int more;\n")
        self.commit()
        self.assertEqual(self.pending("address", "thread"), ["address b", "thread b", "address a", "thread a"])

    def test_checks_after_the_deadline_are_listed_and_not_remembered(self):
        self.write("a/one.cc", NULL_DEREFERENCE)
        self.assertTrue(self.passes("thread", deadline=time.time()))
        self.assertIn("POSTPONED: thread a\nPOSTPONED: thread b\n", self.printed.getvalue())
        self.assertEqual(self.pending("thread"), ["thread a", "thread b"])

    def test_a_run_that_begins_after_the_deadline_lists_the_kinds(self):
        self.assertTrue(checks.run(argparse.Namespace(kinds=[], list=False), time.time(), self.changes()))
        self.assertEqual([line.split()[:2] for line in self.printed.getvalue().splitlines()], [["POSTPONED:", kind] for kind in checks.NAMES])

    def test_a_unit_that_has_failed_before_the_deadline_fails_the_run(self):
        runner, started = Runner(self.top), self.scratch / "started"
        runner.check_time = lambda: Runner(self.top, 0).check_time() if started.exists() else None
        self.assertRaisesRegex(Failed, "FAILED: unit.o", runner.run, "sh", "-c", f"echo FAILED: unit.o; touch {started}; sleep 600")

    def test_the_deadline_ends_a_running_check_and_its_children(self):
        pid = self.scratch / "pid"
        (self.top / "build").mkdir()

        def run(runner):
            runner.check_time = lambda: Runner(self.top, 0).check_time() if pid.exists() and pid.read_text() else None
            runner.run("sh", "-c", f"trap '' TERM; sleep 600 & echo $! >{pid}; wait")
            return ["key"]

        self.enterContext(mock.patch("runner.STOP_SECONDS_MAX", 0.5))
        self.assertTrue(schedule.run_all([schedule.Check("slow", "sleep", 0, run)], Runner(self.top), Results()))
        self.assertIn("POSTPONED: slow sleep", self.printed.getvalue())
        self.assertFalse(Results().has_passed("key"))
        status, deadline = Path(f"/proc/{int(pid.read_text())}/cmdline"), time.monotonic() + 60
        while status.exists() and status.read_bytes():
            self.assertLess(time.monotonic(), deadline, "the child still runs")


if __name__ == "__main__":
    unittest.main()
