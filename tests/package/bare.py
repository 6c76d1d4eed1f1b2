"""Makes bare root file systems of this machine's Debian release, and runs a shell in them. It needs root."""

import pathlib
import platform
import re
import shutil
import tempfile

from tests.support.harness import TOP, run

CACHE = TOP / "build/bare"
RELEASE = platform.freedesktop_os_release()
BOOTSTRAP_SECONDS_MAX = 600
# With these files, apt reaches the same mirror from inside as from this machine.
NETWORK_FILES = ["etc/resolv.conf", "etc/hosts", "etc/ssl/certs/ca-certificates.crt", "etc/apt/mirrors/*"]
ENTER = """mount -t proc proc "$1/proc" && mount --rbind /sys "$1/sys" && mount --rbind /dev "$1/dev" &&
exec chroot "$1" env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive bash"""


def missing() -> str | None:
    """Returns the reason why this machine cannot make such a system, or None."""
    if RELEASE["ID"] != "debian":
        return f"the packages are made and tested on Debian, and this is {RELEASE['PRETTY_NAME']}"
    return None


def sources(codename: str) -> list[str]:
    """Returns the lines of a sources.list for the release and its updates, from this machine's mirror."""
    targets = run("apt-get", "indextargets", "--format", "$(CODENAME) deb $(REPO_URI) $(RELEASE) main",
                  "Created-By: Packages", "Origin: Debian", "Component: main").stdout.decode()
    suites = (codename, f"{codename}-updates", f"{codename}-security")
    lines = sorted({line for suite, line in (target.split(" ", 1) for target in targets.splitlines()) if suite in suites})
    if not lines:
        raise AssertionError(f"apt knows no archive of Debian {codename}: run apt-get update")
    return lines


def download_settings() -> list[str]:
    """Returns this machine's settings for apt's downloads, such as a proxy."""
    return re.findall(r'^Acquire::(?:https?::\S+|Retries) ".+";$', run("apt-config", "dump").stdout.decode(), re.MULTILINE | re.IGNORECASE)


def base_archive() -> pathlib.Path:
    """Returns the archive of a minimal system. The first call in a checkout makes it."""
    codename = RELEASE["VERSION_CODENAME"]
    archive = CACHE / f"{codename}.tar"
    if archive.exists():
        return archive
    CACHE.mkdir(parents=True, exist_ok=True)
    # Without the hook, Debian 12 would install Perl only to merge /usr.
    merged_usr = ["--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr", "--include=usr-is-merged"] if codename == "bookworm" else []
    with tempfile.TemporaryDirectory(dir=CACHE) as work:
        made = pathlib.Path(work, archive.name)
        run("mmdebstrap", "--variant=minbase", "--mode=root", "--include=ca-certificates", *merged_usr,
            "--dpkgopt=path-exclude=/usr/share/man/*", "--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=force-unsafe-io",
            '--aptopt=Acquire::Languages "none"',
            *(f"--aptopt={setting}" for setting in download_settings()), codename, made, *sources(codename), timeout=BOOTSTRAP_SECONDS_MAX)
        made.rename(archive)
    return archive


def new_root() -> tempfile.TemporaryDirectory[str]:
    archive = base_archive()
    root = tempfile.TemporaryDirectory(prefix="millrace-bare-")
    run("tar", "-xf", archive, "-C", root.name)
    for pattern in NETWORK_FILES:
        for file in pathlib.Path("/").glob(pattern):
            copy = pathlib.Path(root.name, file.relative_to("/"))
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.unlink(missing_ok=True)  # It may be a link that points out of the new system.
            shutil.copy(file, copy)
    return root


def shell_command(root: str) -> list[str]:
    """Returns the command for a shell in `root`. Its mounts are private, and its processes end with it."""
    return ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--propagation", "private", "sh", "-c", ENTER, "sh", root]
