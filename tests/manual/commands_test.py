"""Runs the commands and manifests of the README and the quick start as the pages have them.

tests/kubernetes/install_test.py runs those for Kubernetes, and cmake/check_tree.py checks the links.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest
import urllib.request

from tests.support.harness import BINARIES, TOP, WAIT_SECONDS_MAX, need, until

need("kcat", "kcat")


def blocks(page, heading, language="sh"):
    """The code blocks between a heading and the next one."""
    section = re.split(r"\n##+ ", f"\n{(TOP / page).read_text(encoding='utf-8')}".split(f"# {heading}\n", 1)[1])[0]
    return re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)


def is_ready(port):
    with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=5):
        return True
    return False


def has_ended(process):
    """Whether the process and all others of its group have ended."""
    process.poll()
    states = subprocess.run(["ps", "-o", "stat=", "--sid", str(process.pid)], capture_output=True, text=True, check=False).stdout
    return all(state.startswith("Z") for state in states.split())


class Commands(unittest.TestCase):
    def setUp(self):
        """Makes a checkout that is built already. Its `./dev run` is the last line of the real one, after the build."""
        self.checkout = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-manual-")))
        for build in ("build/dev", "build/release"):
            (self.checkout / build).mkdir(parents=True)
            (self.checkout / build / "bin").symlink_to(BINARIES.resolve())
        (self.checkout / "deploy").symlink_to(TOP / "deploy")
        last_line = re.search(r"^run\(\) \{.*?\n( *exec [^\n]*)\n\}", (TOP / "dev").read_text(), re.DOTALL | re.MULTILINE)[1]
        (self.checkout / "dev").write_text(f'#!/bin/bash\n[[ $1 = run ]] || exit 2\nshift\n{last_line}\n')
        (self.checkout / "dev").chmod(0o755)

    def shell(self, script):
        done = subprocess.run(["bash", "-e", "-c", script], cwd=self.checkout, capture_output=True, text=True, timeout=WAIT_SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def start(self, script, stop_with=signal.SIGINT):
        """Runs a script in a terminal of its own. Returns a function that reads its output."""
        log = self.checkout / "terminal.log"
        with log.open("w") as output:
            process = subprocess.Popen(["bash", "-e", "-c", script], cwd=self.checkout, stdin=subprocess.DEVNULL, stdout=output,
                                       stderr=output, start_new_session=True)
        self.addCleanup(self.stop, process, stop_with, log.read_text)
        return log.read_text

    def stop(self, process, stop_with, output):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, stop_with)
        until(lambda: has_ended(process), output)

    def start_cluster(self, script):
        output = self.start(script)
        until(lambda: "kcat" in output(), output)  # a ready cluster suggests this command

    def test_readme(self):
        two_commands, round_trip = blocks("README.md", "Millrace")
        run, test = two_commands.splitlines()
        self.assertRegex(test, r"^\./dev test +#")  # the command that runs this test
        self.start_cluster(run)
        self.assertEqual(self.shell(round_trip), "1 record written to payments\nhello\n")

    def test_the_manifests_of_the_readme_run_on_a_laptop(self):
        [manifests] = blocks("README.md", "Millrace", "yaml")
        (self.checkout / "orders.yaml").write_text(manifests)
        self.start_cluster("exec build/release/bin/millrace local up -f orders.yaml")
        self.assertEqual(self.shell(blocks("README.md", "Millrace")[1]), "1 record written to payments\nhello\n")

    def test_on_a_laptop(self):
        run, commands = blocks("docs/start/quickstart.md", "On a laptop")
        self.start_cluster(run)
        self.assertRegex(self.shell(commands), r"^1 record written to payments\nhello\n(?s:.*)payments")

    def test_one_broker(self):
        command, round_trip = blocks("docs/start/quickstart.md", "One broker")
        output = self.start(command)
        until(lambda: is_ready(9404), output)
        self.assertEqual(self.shell(round_trip), "topic payments created\n1 record written to payments\nhello\n")
        self.assertTrue((self.checkout / "millrace-data").is_dir())

    def test_three_brokers_without_manifests(self):
        [commands] = blocks("docs/start/quickstart.md", "Three brokers without manifests")
        output = self.start(f"{commands}wait", stop_with=signal.SIGKILL)
        until(lambda: all(map(is_ready, (9401, 9402, 9403))), output)
        round_trip = "echo hello | kcat -b 127.0.0.1:9092 -t payments -P && kcat -b 127.0.0.1:9092 -t payments -C -o beginning -e"
        self.assertEqual(self.shell(round_trip), "hello\n")
        self.assertIn("3 brokers", self.shell("kcat -b 127.0.0.1:9091 -L"))


if __name__ == "__main__":
    unittest.main()
