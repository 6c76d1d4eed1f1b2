"""Runs Prettier, ESLint and TypeScript's checker on the console's JavaScript."""

import shutil
import sys
from pathlib import Path

from changes import Changes
from tools import HERE, TOP, passes

SOURCES = "cli/console/web"


def node_tool(name: str) -> str:
    sys.path.append(str(TOP))
    from tests.support import npm

    return str(npm.install(HERE / "web") / "node_modules/.bin" / name)


def prettier(changes: Changes) -> bool:
    return passes(changes.top, node_tool("prettier"), "--check", f"{SOURCES}/**/*.{{js,ts}}")


def eslint(changes: Changes) -> bool:
    tool = node_tool("eslint")
    config = shutil.copy(HERE / "web/eslint.config.mjs", Path(tool).parents[2])  # beside the modules that it imports
    return passes(changes.top, tool, "--config", str(config), "--max-warnings", "0", SOURCES)


def tsc(changes: Changes) -> bool:
    return passes(changes.top, node_tool("tsc"), "--project", SOURCES)
