#!/usr/bin/python3 -B
"""Builds the images of the Kafka Connect tests from Debian's and Maven's packages, as build/connect-images/*.tar.

It needs buildah or docker. An archive is built again only if its inputs have changed.
"""

import hashlib
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile

from tests.support.java import class_path
from tests.connect.kafka_home import kafka_home

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[2]
ARCHIVES = TOP / "build/connect-images"
RELEASE = "bookworm" if platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm" else "trixie"
STEP_SECONDS_MAX = 1800


def run(*words: str | pathlib.Path) -> None:
    subprocess.run(words, check=True, timeout=STEP_SECONDS_MAX)


def build_image(image: str, dockerfile: str, files: dict[str, pathlib.Path], archive: pathlib.Path) -> None:
    """`files` has the build context, by relative path."""
    archive.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory(prefix="millrace-image-") as directory:
        context = pathlib.Path(directory)
        (context / "Dockerfile").write_text(dockerfile)
        for path, source in files.items():
            (context / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, context / path)
        arguments = ["--quiet", "-t", image, *(["--build-arg", f"DEBIAN_RELEASE={RELEASE}"] if "DEBIAN_RELEASE" in dockerfile else []), directory]
        if shutil.which("buildah"):
            run("buildah", "bud", "--layers", "--format", "docker", "--isolation", "chroot", "--network", "host", *arguments)
            run("buildah", "push", "--quiet", image, f"docker-archive:{archive}:{image if '/' in image else 'library/' + image}")
        else:
            run("docker", "build", *arguments)
            run("docker", "save", "-o", archive, image)


def build(name: str, dockerfile: str, files: dict[str, pathlib.Path]) -> None:
    archive, stamp = ARCHIVES / f"{name}.tar", ARCHIVES / f"{name}.inputs"
    inputs = hashlib.sha256((RELEASE + dockerfile).encode())
    for path, source in sorted(files.items()):
        inputs.update(path.encode() + source.read_bytes())
    if archive.exists() and stamp.exists() and stamp.read_text() == inputs.hexdigest():
        return
    stamp.unlink(missing_ok=True)
    build_image(f"millrace-test/{name}:1", dockerfile, files, archive)
    stamp.write_text(inputs.hexdigest())


def main() -> None:
    if not shutil.which("buildah") and not shutil.which("docker"):
        sys.exit("the images need docker or buildah (Debian: apt-get install buildah)")
    ARCHIVES.mkdir(parents=True, exist_ok=True)
    libs, downloads = kafka_home() / "libs", ARCHIVES / "downloads"
    class_path(HERE, downloads)
    of_guide = (TOP / "docs/guides/connectors.md").read_text().split("```dockerfile\n")[1].split("```")[0]
    build("debezium", of_guide, {archive.name: archive for archive in downloads.glob("*.tar.gz")})
    build("file", "FROM scratch\nCOPY *.jar /\n", {jar.name: jar for jar in libs.glob("connect-file-*.jar")})
    build("postgres", (HERE / "postgres.Dockerfile").read_text(), {})
    build("worker", (HERE / "worker.Dockerfile").read_text(), {f"kafka/libs/{jar.name}": jar for jar in libs.glob("*.jar")})


if __name__ == "__main__":
    main()
