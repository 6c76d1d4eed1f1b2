"""Says which files are new, and which have changed.

A file is new if the baseline commit did not have it under any name. The other files are exempt from later checks.
A file has changed if it differs from a recent commit, the base. The expensive checks only look at these files.
"""

import functools
import os
import re

from repository import LintError, Repository

BASELINE = "a1a19d0cc88ac488b3dce5db8ec597edbdf6acf8"
# CI gets a fresh clone and no base. This period is longer than the work that one submission holds.
RECENT_HOURS = 6
INCLUDE = re.compile(rb"\s*#\s*include\b")


class Changes:
    def __init__(self, repository: Repository, baseline: str = BASELINE) -> None:
        if not repository.is_ancestor(baseline, "HEAD"):
            raise LintError(
                f"The history of {repository.top} lacks commit {baseline[:7]}, which tells new files from old ones. "
                "Use a full git clone instead of an export, or run `git fetch --unshallow` in a shallow clone."
            )
        self.repository = repository
        self.top = repository.top
        self.baseline = baseline

    @functools.cached_property
    def old(self) -> dict[str, str]:
        """Maps each file that is not new to its name in the baseline."""
        return self.repository.origins(self.baseline)

    def new(self) -> list[str]:
        return [name for name in self.repository.files() if name not in self.old]

    @functools.cached_property
    def base(self) -> str:
        """The commit that changes are measured from. The first use prints it."""
        commit, reason = self.propose_base()
        if not commit or not self.repository.is_ancestor(self.baseline, commit):
            commit, reason = self.baseline, f"the baseline, which is the limit for {reason}"
        print(f"base: {commit[:10]} ({reason})", flush=True)
        return commit

    def propose_base(self) -> tuple[str, str]:
        git = self.repository
        if given := os.environ.get("MILLRACE_BASE"):
            if not git.succeeds("rev-parse", "--verify", f"{given}^{{commit}}"):
                raise LintError(f"MILLRACE_BASE is {given}, which is not a commit of this repository.")
            return git.text("rev-parse", f"{given}^{{commit}}"), "MILLRACE_BASE"
        if git.succeeds("merge-base", "HEAD", "@{upstream}") and not git.is_ancestor("HEAD", "@{upstream}"):
            return git.text("merge-base", "HEAD", "@{upstream}"), "the merge base with the upstream branch"
        limit = int(git.text("log", "-1", "--format=%ct")) - RECENT_HOURS * 3600 - 1
        commit = git.text("rev-list", "-1", "--first-parent", f"--min-age={limit}", "HEAD", "--")
        return commit, f"the newest ancestor that is more than {RECENT_HOURS} hours older than HEAD"

    def changed(self) -> list[str]:
        """Returns the files that the base lacks, or that differ from it in more than name, includes and blank lines."""
        origins = self.repository.origins(self.base)
        before = self.repository.contents(self.base, list(origins.values()))
        return [name for name in self.repository.files() if name not in origins or differs(before[origins[name]], (self.top / name).read_bytes())]


def differs(before: bytes, after: bytes) -> bool:
    return before != after and substance(before) != substance(after)


def substance(content: bytes) -> list[bytes]:
    # Blank lines are left out because clang-format adds and removes them when it regroups includes.
    return [line for line in content.splitlines() if line.strip() and not INCLUDE.match(line)]
