"""Finds and runs the programs that the checks need, and turns the result of a check into an exit status."""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from changes import Changes
from repository import LintError, Repository

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[1]
JOBS = int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or len(os.sched_getaffinity(0)))  # ./dev sets it by cores and memory
SKIPPED = 77


class MissingTool(Exception):
    """A check is skipped because its program is not installed."""


def system_tool(name: str) -> str:
    if found := shutil.which(name):
        return found
    raise MissingTool(f"{name} is not on PATH")


def python_tool(name: str) -> str:
    if found := shutil.which(name, path=TOP / "build/linters/bin"):
        return found
    raise MissingTool(f"{name} is not in build/linters, the virtual environment for tests/lint/requirements.txt")


def passes(top: Path, *command: str) -> bool:
    """Runs a command and shows its output."""
    sys.stdout.flush()
    return subprocess.run(command, cwd=top, check=False).returncode == 0


def output_of(top: Path, *command: str) -> str:
    """Runs a command that must succeed. Its output is shown only if it fails."""
    done = subprocess.run(command, cwd=top, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode != 0:
        raise LintError(f"{done.stdout}{done.stderr}{' '.join(command)} failed.")
    return done.stdout


def configure(top: Path, preset: str, *targets: str) -> Path:
    """Configures a build, and makes the targets one after the other. Returns its directory."""
    cmake = system_tool("cmake")
    output_of(top, cmake, "--preset", preset)
    for target in targets:
        output_of(top, cmake, "--build", "--preset", preset, "--target", target, "--", "--quiet", "-k", "0")
    return top / "build" / preset


def exit_status(name: str, check: Callable[[Changes], bool]) -> int:
    try:
        passed = check(Changes(Repository(TOP)))
    except MissingTool as reason:
        print(f"SKIPPED: {reason}")
        return SKIPPED
    except LintError as error:
        print(error)
        passed = False
    except KeyboardInterrupt:
        print("The run was interrupted.")
        passed = False
    print(f"{name}: {'passed' if passed else 'FAILED'}")
    return 0 if passed else 1
