"""Tests the choice of files and units on temporary git repositories."""

import contextlib
import io
import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import scripts
import tools
import units
from changes import Changes
from repository import LintError, Repository


def lines(word):
    return "".join(f"int {word}_{number} = {number};\n" for number in range(20))


class InRepository(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "MILLRACE_"))}
        self.enterContext(mock.patch.dict(os.environ, environment, clear=True, GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1"))
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.top = self.scratch / "top"
        self.write(".gitignore", "/build/\n")
        self.git("init", "-b", "main")
        self.commit()
        self.write("old.py", lines("old"))
        for folder in ("io", "io/posix"):
            self.write(f"broker/{folder}/a.cc", '#include "a.h"\n' + lines(Path(folder).name))
        self.baseline = self.commit()

    def git(self, *arguments):
        command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments]
        return subprocess.run(command, cwd=self.top, check=True, capture_output=True, text=True).stdout.strip()

    def write(self, name, text):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)

    def commit(self):
        self.git("add", "-A")
        self.git("commit", "--allow-empty", "-m", "Change")
        return self.git("rev-parse", "HEAD")

    def changes(self):
        return Changes(Repository(self.top), self.baseline, self.baseline)

    def clone(self, *options):
        self.git("clone", *options, self.top.as_uri(), str(self.scratch / "clone"))
        self.top = self.scratch / "clone"


class NewFiles(InRepository):
    def test_tracked_and_untracked_files_are_new_but_ignored_and_deleted_ones_are_not(self):
        self.write("tracked.py", "1")
        self.write("deleted.py", "2")
        self.commit()
        (self.top / "deleted.py").unlink()
        self.write("un tracked.py", "3")
        self.write("build/ignored.py", "4")
        self.write("old.py", "5")
        self.assertEqual(self.changes().new(), ["tracked.py", "un tracked.py"])

    def test_a_file_stays_old_through_moves_and_rewrites(self):
        for before, after in (("old.py", "second.py"), ("second.py", "third.py")):
            self.git("mv", before, after)
            self.commit()
            self.write(after, lines(after * 3))
            self.commit()
        self.git("mv", "third.py", "fourth.py")
        self.write("fourth.py", "rewritten")
        self.assertEqual(self.changes().new(), [])
        self.assertEqual(self.changes().old["fourth.py"], "old.py")

    def test_a_move_that_git_was_not_told_about_leaves_the_file_old_and_the_index_alone(self):
        (self.top / "old.py").rename(self.top / "moved.py")
        before = self.git("status", "--short")
        self.assertEqual(self.changes().new(), [])
        self.assertEqual(self.git("status", "--short"), before)

    def test_a_move_on_a_merged_branch_counts(self):
        self.git("switch", "-c", "side")
        self.git("mv", "old.py", "moved.py")
        self.commit()
        self.write("moved.py", "rewritten")
        self.commit()
        self.git("switch", "main")
        self.commit()
        self.git("merge", "--no-edit", "side")
        self.assertEqual(self.changes().new(), [])

    def test_a_copy_and_a_later_file_at_a_vacated_path_are_new(self):
        self.git("mv", "old.py", "moved.py")
        self.commit()
        self.write("old.py", "other")
        self.write("copy.py", lines("old"))
        self.assertEqual(self.changes().new(), ["copy.py", "old.py"])

    def test_a_shallow_clone_and_an_export_fail(self):
        self.commit()
        self.clone("--depth=1")
        self.assertRaisesRegex(LintError, "unshallow", self.changes)
        shutil.rmtree(self.top / ".git")
        self.assertRaisesRegex(LintError, "export", self.changes)


class Base(InRepository):
    def test_a_branch_that_is_ahead_uses_the_merge_base(self):
        pushed = self.commit()
        self.assertEqual(self.changes().base(), pushed)
        self.clone()
        self.commit()
        self.assertEqual(self.changes().base(), pushed)

    def test_the_variable_wins_and_must_name_a_commit(self):
        self.commit()
        os.environ["MILLRACE_BASE"] = "HEAD^"
        self.assertEqual(self.changes().base(), self.baseline)
        os.environ["MILLRACE_BASE"] = "nothing"
        self.assertRaisesRegex(LintError, "MILLRACE_BASE", self.changes().base)


class ChangedFiles(InRepository):
    def test_moves_and_includes_are_not_changes(self):
        self.git("mv", "broker", "source")
        self.write("source/io/a.cc", '#include <map>\n\n#include "source/io/a.h"\n' + lines("io"))
        self.commit()
        self.assertEqual(self.changes().changed(), [])
        self.write("source/io/a.cc", lines("io") + "int more;\n")
        self.write("source/io/b.h", "#include <map>\n")
        self.assertEqual(self.changes().changed(), ["source/io/a.cc", "source/io/b.h"])


class Scripts(InRepository):
    def test_the_first_line_gives_the_language_of_a_file_without_a_suffix(self):
        for name, text, python, shell in (
            ("a", "#!/usr/bin/env python3\n", True, False), ("b", "#!/usr/bin/env bash\n", False, True), ("c", "#!/bin/sh -e\n", False, True),
            ("d", "bash and python\n", False, False), ("e.py", "", True, False), ("f.sh", "", False, True), ("g.md", "#!/bin/sh\n", False, False),
        ):
            self.write(name, text)
            self.assertEqual((scripts.is_python(self.top / name), scripts.is_shell(self.top / name)), (python, shell), name)

    def test_tools_are_source_and_support_modules_are_tests(self):
        for name, text, test in (
            ("cmake/a.py", "", False), ("tests/run.py", "", False), ("tests/lint/a.py", "", False), ("tests/x/fetch", "#!/usr/bin/python3", False),
            ("tests/x/harness.py", "", True), ("tests/lint/a_test.py", "#!/usr/bin/python3", True), ("cmake/a_test.py", "", True),
        ):
            self.write(name, text)
            self.assertEqual(scripts.is_test(self.top, name), test, name)

    def test_a_missing_tool_skips(self):
        with mock.patch("tools.Changes"), mock.patch.dict(os.environ, PATH=str(self.scratch)):
            self.assertEqual(tools.exit_status("shellcheck", scripts.shellcheck), 77)
        self.assertIn("SKIPPED: shellcheck", self.printed.getvalue())


class Units(InRepository):
    def test_units_have_only_the_chosen_files_with_the_flags_of_their_folder(self):
        self.write("build/batches/x.cc", '#include "x/a.cc"\n#include "x/b.cc"\n#include "x/c.cc"\n#include "generated.cc"\n')
        self.write("build/alone/a.h.cc", '#include "x/a.h"\n#include "x/a.h"\n')
        flags = {"build/batches/x.cc": "-DBATCH", "build/alone/a.h.cc": "-DALONE", "y/main.cc": "-DMAIN", "build/generated.cc": ""}
        database = [{"file": str(self.top / file), "command": f"clang++ {flag} -o x.o -c {file}"} for file, flag in flags.items()]
        self.write("build/compile_commands.json", json.dumps(database))
        read = units.read_units(self.top, self.top / "build", {"x/a.cc", "x/b.cc", "x/c.cc", "x/a.h", "y/main.cc"})
        made = units.source_units(read, {"x/a.cc", "x/c.cc", "y/main.cc"}) + units.header_units(read, {"x/a.h", "y/z/b.h"})
        self.assertEqual([(unit.files, *unit.flags, unit.included) for unit in made], [
            (("x/a.cc", "x/c.cc"), "-DBATCH", True), (("y/main.cc",), "-DMAIN", False), (("x/a.h",), "-DALONE", True), (("y/z/b.h",), "-DMAIN", True),
        ])
        self.assertRaises(LintError, units.header_units, read, {"elsewhere/a.h"})


if __name__ == "__main__":
    unittest.main()
