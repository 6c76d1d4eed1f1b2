"""The packages work on a bare Debian system as a user installs them.

The test makes them with deploy/package/make, and MILLRACE_PACKAGES names a folder with others. They are installed in a
root file system of this machine's Debian release, which has neither compilers nor libraries. On other systems, or if
the user may not mount file systems, the exit code is 77 (skipped).
"""

import hashlib
import io
import json
import os
import pathlib
import re
import subprocess
import tarfile
import unittest

from tests.package import bare
from tests.support.harness import TOP, need, skip

if reason := bare.missing():
    skip(reason)
if subprocess.run(["unshare", "--mount", "--propagation", "private", "true"], capture_output=True).returncode != 0:
    skip("a bare Debian system needs root, and the test itself must not run in such a system")
need("patchelf", "patchelf")
need("file", "file")
need("mmdebstrap", "mmdebstrap")

READY = """(for _ in $(seq 100); do
  : </dev/tcp/127.0.0.1/9092 && exit
  sleep 0.1
done 2>/dev/null
tail /run/broker.log
exit 1)"""
PRODUCE = READY + " && seq {first} {last} | kcat -P -b 127.0.0.1:9092 -t payments"
CONSUME = READY + " && kcat -C -b 127.0.0.1:9092 -t payments -o beginning -e -q"


def setUpModule():
    global packages
    packages = pathlib.Path(os.environ.get("MILLRACE_PACKAGES", TOP / "build/packages"))
    if "MILLRACE_PACKAGES" not in os.environ:
        subprocess.run([TOP / "dev", "package"], check=True, stdout=subprocess.DEVNULL)


def the_file(pattern):
    (file,) = packages.glob(pattern)
    return file


class Machine:
    """A shell in a new, bare Debian root file system. Its files and processes are gone after close()."""

    def __init__(self, *files):
        self.root = bare.new_root()
        self.shell = subprocess.Popen(bare.shell_command(self.root.name), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.STDOUT)
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            for file in files:
                tar.add(file, file.name)
        content = archive.getvalue()
        self.write(f"mkdir /install; cd /install; head -c {len(content)} | tar -x\n".encode())
        self.write(content)
        self.run("ls")

    def write(self, content):
        self.shell.stdin.write(content)
        self.shell.stdin.flush()

    def run(self, command, status=0):
        """Runs a command and returns its output, including errors. Fails unless the command exits with `status`."""
        self.write(f"{{ {command}\n}} </dev/null; printf '\\nexit status %d\\n' $?\n".encode())
        output = []
        while not (end := re.fullmatch(r"exit status (\d+)\n", output[-1] if output else "")):
            output.append(self.shell.stdout.readline().decode())
            if not output[-1]:
                raise AssertionError(f"the shell ended in: {command}\n{''.join(output)}")
        text = "".join(output[:-1]).rstrip("\n")
        if int(end[1]) != status:
            raise AssertionError(f"{command}\nexited {end[1]}, expected {status}:\n{text}")
        return text

    def isolate(self):
        """Leaves the network, so that ports which other programs use are free."""
        self.write(b"exec unshare --net bash\n")
        self.run("ip link set lo up")

    def close(self):
        self.shell.stdin.close()
        self.shell.wait(60)
        self.shell.stdout.close()
        self.root.cleanup()


class Packages(unittest.TestCase):
    def machine(self, *files):
        machine = Machine(*files)
        self.addCleanup(machine.close)
        return machine

    def numbers(self, first, last):
        return "\n".join(map(str, range(first, last + 1)))

    def test_the_debian_package_runs_a_broker_and_keeps_its_data(self):
        machine = self.machine(the_file("*.deb"), pathlib.Path(__file__).with_name("systemctl"))
        machine.run("new=$(ls *.deb) old=old.deb && dpkg-deb -R $new old")
        machine.run("sed -i 's/^Version: .*/Version: 0.0.1/' old/DEBIAN/control && dpkg-deb -Znone -b old $old")
        machine.run("apt-get update && apt-get install -y --no-install-recommends ./$old kcat iproute2 systemd")
        self.assertEqual(machine.run("systemd-analyze verify millrace.service"), "")
        self.assertEqual(machine.run("stat -c '%U %a' /var/lib/millrace"), "millrace 750")

        machine.isolate()
        machine.run("cd /install && dpkg --purge millrace")
        machine.run("mkdir /run/systemd/system && cp systemctl /usr/local/bin && dpkg -i old.deb")
        machine.run(PRODUCE.format(first=1, last=100))
        machine.run("echo 'num.partitions: 7' >>/etc/millrace/broker.yaml")
        machine.run("dpkg -i millrace_*.deb")
        machine.run(PRODUCE.format(first=101, last=200))
        self.assertEqual(machine.run(CONSUME), self.numbers(1, 200))
        machine.run("echo x | kcat -P -b 127.0.0.1:9092 -t new")
        self.assertIn("with 7 partitions", machine.run("kcat -L -b 127.0.0.1:9092 -t new"))

        machine.run("dpkg -r millrace")
        machine.run("test -e /usr/bin/millrace-broker || systemctl is-active millrace", status=1)
        self.assertEqual(machine.run("cat /run/actions"), "start\nrestart\nstop")
        self.assertEqual(machine.run("grep -c 'stopped$' /run/broker.log"), "2")
        machine.run("grep 'num.partitions: 7' /etc/millrace/broker.yaml")
        self.assertIn("data stays in /var/lib/millrace", machine.run("dpkg --purge millrace"))
        machine.run("ls /etc/millrace", status=2)
        machine.run("dpkg -i millrace_*.deb")
        self.assertEqual(machine.run(CONSUME), self.numbers(1, 200))

    def test_the_archive_needs_no_libraries(self):
        archive = the_file("*.tar.gz")
        machine = self.machine(archive)
        machine.run("tar -xf *.tar.gz && mv millrace-*/ '/opt/any where' && cd '/opt/any where'")
        self.assertIn("millrace-operator", machine.run("bin/millrace-operator --version"))
        self.assertIn("kubectl millrace", machine.run("bin/kubectl-millrace --help"))
        foreign = machine.run("ldd bin/millrace bin/millrace-broker | grep '=>' | grep -v '=> /opt/any where/'")
        self.assertEqual({line.split()[0] for line in foreign.splitlines()} - {"libdl.so.2"}, {"libc.so.6", "libm.so.6"})
        machine.run("apt-get update && apt-get install -y --no-install-recommends kcat iproute2")
        machine.isolate()
        machine.run("bin/millrace local up -f share/millrace/deploy/local --data-dir /tmp/local --detach")
        machine.run(PRODUCE.format(first=1, last=100))
        self.assertEqual(machine.run(CONSUME), self.numbers(1, 100))
        machine.run("bin/millrace local down --data-dir /tmp/local")

    def test_the_bills_of_materials_have_each_program_and_library(self):
        for archive in (the_file("*.deb"), the_file("*.tar.gz")):
            with self.subTest(archive=archive.name):
                bill = json.loads(pathlib.Path(f"{archive}.cdx.json").read_text())
                self.assertEqual((bill["bomFormat"], bill["specVersion"]), ("CycloneDX", "1.5"))
                listed = {}
                for component in bill["components"]:
                    self.assertTrue(component["type"] == "file" or component["licenses"][0]["expression"])
                    for part in (component, *component.get("components", ())):
                        if part["type"] == "file":
                            listed[part["name"]] = part["hashes"][0]["content"]
                self.assertEqual(listed, self.programs_in(archive))
                self.assertLessEqual({"nlohmann-json3-dev", "libgrpc-dev", "libabsl-dev"}, {component["name"] for component in bill["components"]})

    def programs_in(self, archive):
        """{name: SHA-256} of all ELF files."""
        unpack = ["dpkg-deb", "--fsys-tarfile"] if archive.suffix == ".deb" else ["gzip", "-dc"]
        content = subprocess.run([*unpack, archive], stdout=subprocess.PIPE, check=True).stdout
        with tarfile.open(fileobj=io.BytesIO(content)) as tar:
            files = {one.name.removeprefix("./"): tar.extractfile(one).read() for one in tar if one.isfile()}
        return {name: hashlib.sha256(file).hexdigest() for name, file in files.items() if file.startswith(b"\x7fELF")}

    def test_the_checksums_are_right(self):
        subprocess.run(["sha256sum", "--check", "--strict", "--quiet", "SHA256SUMS"], cwd=packages, check=True)
        listed = {line.split("  ")[1] for line in (packages / "SHA256SUMS").read_text().splitlines()}
        self.assertEqual(listed, {file.name for file in packages.iterdir()} - {"SHA256SUMS"})


if __name__ == "__main__":
    unittest.main()
