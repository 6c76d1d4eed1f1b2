"""Reads the files and the history of a git checkout."""

import dataclasses
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

RENAMES = ("--find-renames", "-l0", "--diff-filter=R", "--name-status", "-z")


class LintError(Exception):
    """A check cannot be carried out. The message says why."""


@dataclasses.dataclass(frozen=True)
class Repository:
    """A checkout. All names of files are paths from its top."""

    top: Path

    def run(self, *arguments: str, stdin: bytes = b"", index: Path | None = None) -> bytes:
        environment = {**os.environ, "GIT_OPTIONAL_LOCKS": "0", **({"GIT_INDEX_FILE": str(index)} if index else {})}
        done = subprocess.run(["git", "--literal-pathspecs", *arguments], cwd=self.top, env=environment, input=stdin, capture_output=True, check=False)
        if done.returncode != 0:
            raise LintError(f"git {' '.join(arguments)} failed: {done.stderr.decode(errors='replace').strip()}")
        return done.stdout

    def text(self, *arguments: str) -> str:
        return os.fsdecode(self.run(*arguments)).strip()

    def succeeds(self, *arguments: str) -> bool:
        try:
            self.run(*arguments)
        except LintError:
            return False
        return True

    def is_ancestor(self, older: str, newer: str) -> bool:
        return self.succeeds("merge-base", "--is-ancestor", older, newer)

    def files(self) -> list[str]:
        """Returns the regular files of the work tree that are tracked, or untracked and not ignored."""
        listed = fields(self.run("ls-files", "-z", "--cached", "--others", "--exclude-standard"))
        return sorted({name for name in listed if (self.top / name).is_file() and not (self.top / name).is_symlink()})

    def contents(self, commit: str, names: list[str]) -> dict[str, bytes]:
        """Returns the contents that these files have in a commit."""
        output = self.run("cat-file", "--batch", stdin=os.fsencode("".join(f"{commit}:{name}\n" for name in names)))
        found, position = {}, 0
        for name in names:
            begin = output.index(b"\n", position) + 1
            end = begin + int(output[position:begin].split()[-1])
            found[name], position = output[begin:end], end + 1
        return found

    def origins(self, commit: str) -> dict[str, str]:
        """Maps each file of the work tree that `commit` already had to the name that it had there."""
        origin = {name: name for name in fields(self.run("ls-tree", "-r", "-z", "--name-only", commit))}
        for before, after in self.renames_since(commit):
            if before in origin:
                origin[after] = origin.pop(before)
        return {name: origin[name] for name in self.files() if name in origin}

    def renames_since(self, commit: str) -> Iterator[tuple[str, str]]:
        """Yields the renames of each later commit, then those of the index, then those of the work tree.

        One comparison with `commit` would lose a file that was moved first and rewritten later.
        """
        yield from pairs(self.run("log", "--reverse", "--topo-order", "--format=", *RENAMES, f"{commit}..HEAD", "--"))
        yield from pairs(self.run("diff", "--cached", *RENAMES, "HEAD", "--"))
        untracked = self.run("ls-files", "-z", "--others", "--exclude-standard")
        if untracked and self.run("ls-files", "--deleted"):
            # Git only finds renames to files that an index names, so a copy of the index gets the untracked files.
            with tempfile.TemporaryDirectory() as folder:
                index = Path(shutil.copy(self.top / self.text("rev-parse", "--git-path", "index"), folder))
                self.run("add", "--intent-to-add", "--pathspec-from-file=-", "--pathspec-file-nul", stdin=untracked, index=index)
                yield from pairs(self.run("diff", *RENAMES, index=index))


def fields(output: bytes) -> list[str]:
    return [os.fsdecode(field) for field in output.split(b"\0") if field.strip()]


def pairs(output: bytes) -> Iterator[tuple[str, str]]:
    """Parses git's list of renames, which has a status, the old name and the new name for each."""
    listed = fields(output)
    return zip(listed[1::3], listed[2::3], strict=True)
