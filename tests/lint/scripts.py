"""Runs ruff, mypy and shellcheck on new scripts, and actionlint on the workflows."""

import re
from pathlib import Path, PurePosixPath

from changes import Changes
from tools import HERE, passes, python_tool, system_tool


def first_line(file: Path) -> bytes:
    with file.open("rb") as stream:
        return stream.readline(200)


def is_python(file: Path) -> bool:
    return file.suffix == ".py" if file.suffix else bool(re.match(rb"#!.*\bpython[\d.]*\b", first_line(file)))


def is_shell(file: Path) -> bool:
    return file.suffix in (".sh", ".bash") if file.suffix else bool(re.match(rb"#!.*\b(ba|da)?sh\b", first_line(file)))


def is_test(top: Path, name: str) -> bool:
    """Tells tests and their support modules from source.

    Under tests/, only tools are source: the files of tests/ itself and of tests/lint/, and programs, which begin with #!.
    """
    path = PurePosixPath(name)
    if path.stem.endswith(("_test", "_test_support")):
        return True
    return path.parts[0] == "tests" and str(path.parent) not in ("tests", "tests/lint") and not first_line(top / name).startswith(b"#!")


def ruff(changes: Changes) -> bool:
    tool = python_tool("ruff")
    names = [name for name in changes.new() if is_python(changes.top / name)]
    print(f"ruff: {len(names)} new files")
    return not names or passes(changes.top, tool, "check", "--quiet", "--no-cache", "--config", str(HERE / "ruff.toml"), "--", *names)


def shellcheck(changes: Changes) -> bool:
    tool = system_tool("shellcheck")
    names = [name for name in changes.new() if is_shell(changes.top / name)]
    print(f"shellcheck: {len(names)} new files")
    return not names or passes(changes.top, tool, "--norc", "--external-sources", "--source-path=SCRIPTDIR", "--", *names)


def actionlint(changes: Changes) -> bool:
    return passes(changes.top, system_tool("actionlint"))


def mypy(changes: Changes) -> bool:
    tool, top = python_tool("mypy"), changes.top
    python = [name for name in changes.repository.files() if is_python(top / name)]
    names = [name for name in python if name not in changes.old and not is_test(top, name)]
    print(f"mypy: {len(names)} new files")
    modules = {name: ".".join(Path(name).with_suffix("").parts) for name in python}
    command = [tool, "--config-file", str(HERE / "mypy.ini"), "--cache-dir", "build/mypy"]
    command += [f"--untyped-calls-exclude={module}" for name, module in modules.items() if name not in names and re.fullmatch(r"[\w.]+", module)]
    # The modules of the package `tests` are checked together. Each other folder has its own run, as its scripts import from it.
    folders = {name: str(Path(name).parent) for name in names}
    roots = {name: "." if name.startswith("tests/") and folder != "tests/lint" else folder for name, folder in folders.items()}
    passed = True
    for root in sorted(set(roots.values())):
        passed &= passes(top, "env", f"MYPYPATH={root}", *command, *(name for name in names if roots[name] == root))
    return passed
