"""A PostgreSQL server of Debian's package with a temporary data directory, on a free port of 127.0.0.1."""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from tests.support.harness import STOP_SECONDS_MAX, WAIT_SECONDS_MAX, free_ports, run, until

PROGRAMS = max((path.parent for path in pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=None)
ACCOUNT = "nobody" if os.getuid() == 0 else None  # the server does not run as root


class Postgres:
    user, database = "test", "postgres"

    def __init__(self):
        [self.port], self.directory = free_ports(1), tempfile.mkdtemp(prefix="millrace-postgres-")
        if ACCOUNT:
            shutil.chown(self.directory, ACCOUNT)
        options = {"cwd": self.directory, "user": ACCOUNT, "stdout": subprocess.DEVNULL}
        subprocess.run([PROGRAMS / "initdb", "-D", "data", "-U", self.user, "--auth=trust", "--no-sync", "--no-locale", "--encoding=UTF8"],
                       check=True, timeout=WAIT_SECONDS_MAX, **options)
        self.process = subprocess.Popen([PROGRAMS / "postgres", "-D", "data", "-h", "127.0.0.1", "-p", str(self.port), "-k", "", "--fsync=off",
                                         "--wal_level=logical", "--log_min_messages=panic"], **options)
        self.client = [PROGRAMS / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(self.port), self.database, self.user]

    def wait(self):
        until(lambda: run(*self.client, input=b"", check=False).returncode == 0, "PostgreSQL answers")

    def sql(self, statement):
        return run(*self.client, input=statement.encode()).stdout.decode().split()

    def remove(self):
        self.process.send_signal(signal.SIGQUIT)  # also ends its child processes
        self.process.wait(STOP_SECONDS_MAX)
        shutil.rmtree(self.directory, ignore_errors=True)
