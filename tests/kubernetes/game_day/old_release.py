#!/usr/bin/python3 -B
"""Builds the images and the charts of the releases that tests upgrade from, out of the git history.

It needs Debian 12 or 13, Clang, and buildah or docker. The results are cached for all checkouts, and an interrupted
build continues where it stopped. CMAKE_BUILD_PARALLEL_LEVEL limits the number of compilers.
"""

import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile

COMMIT = "88025c42"  # of the game day
LATEST = "88a507f7"
IMAGE = f"millrace:{COMMIT}"
TOP = pathlib.Path(__file__).resolve().parents[3]
CACHE = pathlib.Path.home() / ".cache/millrace/releases"
STEP_SECONDS_MAX = 3600


def run(*words: str | pathlib.Path, **variables: str) -> None:
    subprocess.run(words, check=True, timeout=STEP_SECONDS_MAX, stdout=sys.stderr, env=os.environ | variables)


def export(commit: str, folder: str, target: pathlib.Path) -> pathlib.Path:
    """Copies a folder of the commit to `target`, unless that exists."""
    if not target.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
            run("git", "-C", TOP, "archive", "--prefix=files/", "-o", f"{scratch}/files.tar", f"{commit}:{folder}")
            run("tar", "-xf", f"{scratch}/files.tar", "-C", scratch)
            pathlib.Path(scratch, "files").rename(target)
    return target


def chart(commit: str = COMMIT) -> pathlib.Path:
    return export(commit, "helm/millrace", CACHE / commit / "chart")


def compile_programs(source: pathlib.Path) -> None:
    # Not all of them have an unoptimized preset. With CCC_OVERRIDE_OPTIONS, Clang ignores its options for optimization.
    variables = {"CC": "clang", "CXX": "clang++", "CCC_OVERRIDE_OPTIONS": "#O0 +-w", "CCACHE_DISABLE": "1", "CI": ""}
    build = source / "build/release"
    if not (build / "build.ninja").exists():
        run("cmake", "-S", source, "-B", build, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None", "-DMILLRACE_BATCH=100", **variables)
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", str(len(os.sched_getaffinity(0))))
    run("cmake", "--build", build, "--target", "millrace", "millrace-broker", "-j", jobs, **variables)


def image_archive(commit: str = COMMIT) -> pathlib.Path:
    archive, image = CACHE / commit / "image.tar", f"millrace:{commit}"
    if archive.exists():
        return archive
    source = export(commit, "", CACHE / commit / "source")
    compile_programs(source)
    release, partial = platform.freedesktop_os_release()["VERSION_CODENAME"], source / "build/image.tar"
    partial.unlink(missing_ok=True)
    arguments = ["--quiet", "-t", image, "--build-arg", "BINARIES=built-here", "--build-arg", f"DEBIAN_RELEASE={release}", str(source)]
    if shutil.which("buildah"):
        run("buildah", "bud", "--layers", "--format", "docker", "--isolation", "chroot", "--network", "host", *arguments)
        run("buildah", "push", "--quiet", image, f"docker-archive:{partial}:library/{image}")
    else:
        run("docker", "build", *arguments)
        run("docker", "save", "-o", partial, image)
    partial.rename(archive)
    shutil.rmtree(source)
    return archive


if __name__ == "__main__":
    print(f"The chart is in {chart()}. Load {image_archive()} into the nodes, which then have {IMAGE}.")
