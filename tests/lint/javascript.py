"""Runs Prettier, ESLint and TypeScript's checker on the console's JavaScript."""

import sys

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
    return passes(changes.top, node_tool("eslint"), "--no-eslintrc", "--config", str(HERE / "web/eslint.json"), "--max-warnings", "0", SOURCES)


def tsc(changes: Changes) -> bool:
    return passes(changes.top, node_tool("tsc"), "--project", SOURCES)
