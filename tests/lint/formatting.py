"""Runs clang-format on all C++ files.

Versions of clang-format disagree about a few constructs. With a version that accepts the baseline, every finding fails.
With any other version, a finding fails unless the file already had it at the base. That is MILLRACE_BASE,
or else the last commit that the upstream branch has.
"""

import concurrent.futures
import difflib
import re
import subprocess
import tempfile
from pathlib import Path

from changes import Changes
from repository import LintError
from tools import JOBS, output_of, system_tool

# The lines that clang-format objects to, and the lines that it wants instead.
Edit = tuple[tuple[str, ...], tuple[str, ...]]


def rejected(tool: str, top: Path, names: list[str]) -> set[str]:
    if not names:
        return set()
    done = subprocess.run([tool, "--dry-run", "--Werror", *names], cwd=top, capture_output=True, text=True, errors="replace", check=False)
    found = set(re.findall(r"^(.+):\d+:\d+: error: code should be clang-formatted", done.stderr, re.MULTILINE))
    if done.returncode != 0 and not found:
        raise LintError(f"{done.stderr}clang-format failed.")
    return found


def edits(tool: str, top: Path, name: str) -> list[tuple[int, Edit]]:
    """Returns each edit that clang-format wants in a file, with the number of its first line."""
    have = (top / name).read_text(errors="replace").split("\n")
    want = output_of(top, tool, name).split("\n")
    steps = difflib.SequenceMatcher(None, have, want, autojunk=False).get_opcodes()
    return [(begin + 1, (tuple(have[begin:end]), tuple(want[first:last]))) for kind, begin, end, first, last in steps if kind != "equal"]


def edits_at(tool: str, changes: Changes, commit: str, names: list[str]) -> dict[str, list[Edit]]:
    """Returns the edits that clang-format wants in these files as a commit has them, with the style of that commit."""
    origins = changes.repository.origins(commit)
    known = {name: origins[name] for name in names if name in origins}
    with tempfile.TemporaryDirectory() as folder:
        top = Path(folder)
        for name, content in changes.repository.contents(commit, [".clang-format", *known.values()]).items():
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            (top / name).write_bytes(content)
        return {name: [edit for _, edit in edits(tool, top, origin)] for name, origin in known.items()}


def check(changes: Changes) -> bool:
    tool, top = system_tool("clang-format"), changes.top
    names = [name for name in changes.repository.files() if name.endswith((".h", ".cc"))]
    print(f"format: {len(names)} files, {output_of(top, tool, '--version').strip()}")
    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        suspects = sorted(name for part in pool.map(lambda job: rejected(tool, top, names[job::JOBS]), range(JOBS)) for name in part)
    excused: dict[str, list[Edit]] = {}
    if suspects and any(edits_at(tool, changes, changes.baseline, suspects).values()):
        print("format: This version formats old code differently, so only findings that the base does not have count.")
        excused = edits_at(tool, changes, changes.base(), suspects)
    passed = True
    for name in suspects:
        wanted = edits(tool, top, name)
        if not wanted:
            print(f"{name}:1: clang-format wants other line endings")
            passed = False
        for line, (have, want) in wanted:
            if (have, want) not in excused.get(name, []):
                print(f"{name}:{line}: clang-format wants this change:", *(f"-{text}" for text in have), *(f"+{text}" for text in want), sep="\n")
                passed = False
    return passed
