"""Compiles the broker of an earlier commit, once, in build/released."""

import os
import shutil

from tests.support.harness import TOP, need, run, skip

BUILD_SECONDS_MAX = 3600


def build(commit):
    """Returns the path of the program."""
    place = TOP / "build/released" / commit
    program, source = place / "millrace-broker", place / "source"
    if program.exists():
        return program
    need("git", "git")
    archive = run("git", "-C", TOP, "archive", commit, check=False)
    if archive.returncode != 0:
        skip(f"this checkout lacks the commit {commit}: get the whole history, for example with git fetch --unshallow")
    print(f"compiling the broker of {commit} (minutes)", flush=True)
    source.mkdir(parents=True, exist_ok=True)
    run("tar", "-x", "-C", source, input=archive.stdout)
    # The build type None does not optimise, which shortens the build.
    run("cmake", "-S", source, "-B", source / "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None")
    run("cmake", "--build", source / "build", "--target", program.name, "-j", len(os.sched_getaffinity(0)), timeout=BUILD_SECONDS_MAX)
    (source / "build/bin" / program.name).rename(program)
    shutil.rmtree(source)
    return program
