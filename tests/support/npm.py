"""Installs packages for Node.js."""

import shutil
import subprocess

from tests.support.harness import TOP, need, skip

INSTALL_SECONDS_MAX = 300


def install(folder):
    """Installs what the folder's package-lock.json names, unless that is there already. Returns the folder of node_modules."""
    need("node", "nodejs")
    need("npm", "npm")
    into = TOP / "build/npm" / folder.name
    lock, done = folder / "package-lock.json", into / "installed.json"
    if done.exists() and done.read_bytes() == lock.read_bytes():
        return into
    into.mkdir(parents=True, exist_ok=True)
    for file in (folder / "package.json", lock):
        shutil.copy(file, into)
    npm = subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--fetch-retries=1", "--fetch-timeout=20000"], cwd=into,
                         capture_output=True, text=True, timeout=INSTALL_SECONDS_MAX)
    if npm.returncode != 0:
        skip(f"clients for JavaScript could not be installed from npm's registry: {npm.stderr[-300:]}")
    shutil.copy(lock, done)
    return into
