"""Says which files are new, and which have changed.

A file is new if the baseline commit did not have it under any name. The other files are exempt from later checks.
A file has changed if it differs from a later, fixed commit. The static analyzer only looks at new and changed files.
"""

import functools
import os
import re

from repository import LintError, Repository

BASELINE = "a1a19d0cc88ac488b3dce5db8ec597edbdf6acf8"
CHANGED_SINCE = "88025c42485ae18d2540c3c02de699736950227f"
INCLUDE = re.compile(rb"\s*#\s*include\b")


class Changes:
    def __init__(self, repository: Repository, baseline: str = BASELINE, changed_since: str = CHANGED_SINCE) -> None:
        if not repository.is_ancestor(baseline, "HEAD"):
            raise LintError(
                f"The history of {repository.top} lacks commit {baseline[:7]}, which tells new files from old ones. "
                "Use a full git clone instead of an export, or run `git fetch --unshallow` in a shallow clone."
            )
        self.repository = repository
        self.top = repository.top
        self.baseline, self.changed_since = baseline, changed_since

    @functools.cached_property
    def old(self) -> dict[str, str]:
        """Maps each file that is not new to its name in the baseline."""
        return self.repository.origins(self.baseline)

    def new(self) -> list[str]:
        return [name for name in self.repository.files() if name not in self.old]

    def changed(self) -> list[str]:
        """Returns the files that were added, or edited in more than their name, includes and blank lines."""
        origins = self.repository.origins(self.changed_since)
        before = self.repository.contents(self.changed_since, list(origins.values()))
        return [name for name in self.repository.files() if name not in origins or differs(before[origins[name]], (self.top / name).read_bytes())]

    def base(self) -> str:
        """Returns the commit on which the current work is based."""
        git = self.repository
        if given := os.environ.get("MILLRACE_BASE"):
            if not git.succeeds("rev-parse", "--verify", f"{given}^{{commit}}"):
                raise LintError(f"MILLRACE_BASE is {given}, which is not a commit of this repository.")
            return git.text("rev-parse", f"{given}^{{commit}}")
        return git.text("merge-base", "HEAD", "@{upstream}" if git.succeeds("merge-base", "HEAD", "@{upstream}") else "HEAD")


def differs(before: bytes, after: bytes) -> bool:
    return before != after and substance(before) != substance(after)


def substance(content: bytes) -> list[bytes]:
    # Blank lines are left out because clang-format adds and removes them when it regroups includes.
    return [line for line in content.splitlines() if line.strip() and not INCLUDE.match(line)]
