#!/usr/bin/env python3
"""Checks that the simulator finds bugs. It adds known bugs (mutants) one by one, and expects cluster_sim to fail.

A mutant is a file NAME.mutant in this folder:

    the promise that the bug breaks
    with OPTIONS                      options of cluster_sim, if ordinary seeds do not find the bug (optional)
    === PATH                          then for each edit: the file,
    the text to find                  which must be in the file exactly once,
    ---
    the new text

Mutants of broker/raft/core first run in the quorum's own simulation, a unit test. In a second it reaches orders of
events that are rare in whole clusters. The script never edits the checkout. It copies the files to build/mutants, where
all mutants share one build directory.

With --histories, the mutants go into real brokers instead, and the checker of tests/histories must find them.
With --operator, the script takes the mutants of operator/, which the operator's simulation must find.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
COPY = ROOT / "build" / "mutants"
PROGRAMS = COPY / "build/release/tests"
CLUSTER_SIM, QUORUM_TEST = "cluster_sim", "broker_raft_core_test"
ALL_IS_WELL = "all is well"


@dataclass
class Edit:
    path: str
    find: str
    put: str


@dataclass
class Mutant:
    name: str
    promise: str
    options: tuple
    edits: list

    @property
    def is_in_operator(self) -> bool:
        """Whether the operator's own simulation must find it. One with options is for cluster_sim."""
        return not self.options and all(edit.path.startswith("operator/") for edit in self.edits)

    @property
    def programs(self):
        """The simulations to run, until one finds the bug."""
        return [QUORUM_TEST, CLUSTER_SIM] if all(edit.path.startswith("broker/raft/core/") for edit in self.edits) else [CLUSTER_SIM]


def read(file):
    promise, _, body = file.read_text().partition("\n")
    head, *parts = body.split("=== ")
    options = tuple(head.removeprefix("with ").split())
    edits = []
    for part in parts:
        path, _, text = part.partition("\n")
        find, separator, put = text.removesuffix("\n").partition("\n---\n")
        if not separator:
            sys.exit(f"{file}: no line '---' in the edit of {path}")
        edits.append(Edit(path, find, put))
    if not promise or not edits:
        sys.exit(f"{file}: needs a promise and an edit")
    return Mutant(file.stem, promise, options, edits)


def mutated(mutant):
    """The changed files by path, or a text that says what is wrong with the mutant."""
    files = {}
    for edit in mutant.edits:
        file = ROOT / edit.path
        text = files.get(edit.path) or (file.read_text() if file.is_file() else "")
        if text.count(edit.find) != 1:
            return None, f"{mutant.name}: {edit.path} has its text {text.count(edit.find)} times, not once"
        files[edit.path] = text.replace(edit.find, edit.put)
    return files, None


def write_if_other(path, content):
    if path.is_file() and path.read_bytes() == content:
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def copy_sources():
    """Copies all files that git tracks or would add. Equal files keep their times, so that little is built again."""
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT,
                            check=True, capture_output=True, text=True).stdout
    for name in filter(None, listed.split("\0")):
        file = ROOT / name
        if not file.is_file():
            continue
        write_if_other(COPY / name, file.read_bytes())
        (COPY / name).chmod(file.stat().st_mode & 0o777)


def build(jobs, programs):
    done = subprocess.run(["cmake", "--build", "--preset", "release", f"-j{jobs}", "--target", *programs], cwd=COPY,
                          capture_output=True, text=True)
    return None if done.returncode == 0 else done.stdout[-4000:] + done.stderr[-4000:]


def simulate(seconds, options, seeds=0, program=PROGRAMS / CLUSTER_SIM):
    """(whether the simulation found the bug, the seed, the broken promise)"""
    command = [str(program), "--seconds", str(seconds), "--seeds", str(seeds), *options]
    try:
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=seconds + 120)
    except subprocess.TimeoutExpired:
        return False, 0, "no end"
    seeds_run = re.findall(r"^seed (\d+) hash", done.stdout, re.M)
    failed = re.search(r"^seed (\d+) FAILED: (.*)$", done.stdout, re.M)
    if failed and done.returncode == 1:
        return True, int(failed[1]), failed[2]
    bug = re.search(r"millrace: bug: (.*)$", done.stderr, re.M)  # the program itself detected the bug
    if bug and done.returncode != 0:
        return True, int(seeds_run[-1]) + 1 if seeds_run else 1, bug[1]
    if done.returncode != 0:
        return False, 0, f"cluster_sim ended with {done.returncode}: {done.stderr[-300:]}"
    return False, 0, f"{len(seeds_run)} seeds, and {ALL_IS_WELL}"


def simulate_quorum(program=PROGRAMS / QUORUM_TEST):
    """The same result as simulate()."""
    done = subprocess.run([str(program), "--gtest_filter=Simulation.*"], capture_output=True, text=True, errors="replace", timeout=300)
    said = re.search(r"Failure\n(.*\n.*)", done.stdout) or re.search(r"millrace: bug: (.*)$", done.stderr, re.M)
    if said and done.returncode != 0:
        return True, 0, "in the quorum's simulation: " + " ".join(said[1].split())
    return False, 0, f"the quorum's simulation ended with {done.returncode}"


def copy_of(program, mutant):
    return PROGRAMS / f"{program}.{mutant.name}"


@contextlib.contextmanager
def planted(mutant):
    files, wrong = mutated(mutant)
    if wrong:
        sys.exit(wrong)
    originals = {path: (COPY / path).read_bytes() for path in files}
    try:
        for path, text in files.items():
            write_if_other(COPY / path, text.encode())
        yield
    finally:
        for path, content in originals.items():
            write_if_other(COPY / path, content)


def plant(mutant, jobs):
    """Builds the simulation with the mutant under its own name. Returns a text if that fails."""
    with planted(mutant):
        if complaint := build(jobs, mutant.programs):
            return "does not build: " + complaint
        for program in mutant.programs:
            shutil.copy(PROGRAMS / program, copy_of(program, mutant))
        return None


def hunt(mutant, seconds):
    begin = time.monotonic()
    try:
        for program in mutant.programs:
            copy = copy_of(program, mutant)
            caught, seed, what = simulate_quorum(copy) if program == QUORUM_TEST else simulate(seconds, mutant.options, program=copy)
            if caught:
                break
        return caught, seed if program == CLUSTER_SIM else 0, time.monotonic() - begin, what
    finally:
        for program in mutant.programs:
            copy_of(program, mutant).unlink()


def prove(mutants, arguments):
    """Yields each mutant with its result, in order. Builds the next mutant while earlier ones are simulated."""
    waiting = collections.deque()
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as hunts:
        for mutant in mutants:
            wrong = plant(mutant, arguments.jobs)
            waiting.append((mutant, hunts.submit(lambda wrong=wrong: (False, 0, 0.0, wrong)) if wrong
                            else hunts.submit(hunt, mutant, arguments.seconds)))
            while waiting and waiting[0][1].done():
                mutant, found = waiting.popleft()
                yield mutant, *found.result()
        for mutant, found in waiting:
            yield mutant, *found.result()


def main():
    parser = argparse.ArgumentParser(description="adds known bugs to a copy of the source; cluster_sim must find each of them")
    parser.add_argument("names", nargs="*", help="names of mutants; default: all")
    parser.add_argument("--check", action="store_true", help="only check that the text of each mutant is in its file exactly once")
    parser.add_argument("--histories", action="store_true", help="judge real brokers by the histories of real clients; needs root")
    parser.add_argument("--operator", action="store_true", help="try the operator's mutants instead of the broker's")
    parser.add_argument("--seconds", type=float, default=600, help="longest simulation for each mutant (default 600)")
    parser.add_argument("--share", metavar="N/COUNT", default="1/1", help="only the N-th of COUNT equal shares of the mutants")
    parser.add_argument("-j", "--jobs", type=int, default=int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", 1)))
    arguments = parser.parse_args()
    mutants = [read(file) for file in sorted(HERE.glob("*.mutant"))]
    if unknown := set(arguments.names) - {mutant.name for mutant in mutants}:
        sys.exit("no mutant " + ", ".join(sorted(unknown)))
    mutants = [mutant for mutant in mutants if not arguments.names or mutant.name in arguments.names]
    mutants = [mutant for mutant in mutants if arguments.check or mutant.is_in_operator == arguments.operator]
    share, count = map(int, arguments.share.split("/"))
    mutants = mutants[share - 1::count]
    if not 1 <= share <= count or not mutants:
        sys.exit(f"the share {arguments.share} has no mutants")
    if arguments.check:
        wrong = [complaint for mutant in mutants if (complaint := mutated(mutant)[1])]
        print("\n".join(wrong) or f"{len(mutants)} mutants apply")
        return bool(wrong)
    copy_sources()
    subprocess.run([COPY / "cmake/configure", "release"], cwd=COPY, check=True, stdout=subprocess.DEVNULL)
    if arguments.operator:
        return not prove_in_operator(mutants, arguments)
    if arguments.histories:
        return not prove_with_histories(mutants, arguments)
    survivors, seeds = 0, collections.Counter()
    print("| mutant | caught by seed | after | what was seen |\n|---|---|---|---|", flush=True)
    for mutant, caught, seed, seconds, what in prove(mutants, arguments):
        survivors += not caught
        seeds[mutant.options] = max(seeds[mutant.options], seed)
        print(f"| {mutant.name} | {(seed or '-') if caught else 'NOT CAUGHT'} | {seconds:.0f} s | {what} |", flush=True)
    print(f"{len(mutants) - survivors} of {len(mutants)} caught")
    return survivors != 0 or not sound(seeds, arguments)


def prove_in_operator(mutants: list[Mutant], arguments: argparse.Namespace) -> bool:
    """True if a seed fails for each mutant. The test sim.operator_seeds runs the same seeds without mutants."""
    survivors = 0
    for mutant in mutants:
        with planted(mutant):
            if complaint := build(arguments.jobs, ["operator_app_test"]):
                sys.exit(complaint)
        done = subprocess.run([PROGRAMS / "operator_app_test", "--gtest_random_seed=1", "--gtest_filter=Seeds/*", "--gtest_fail_fast"],
                              capture_output=True, text=True, errors="replace", timeout=arguments.seconds)
        said = re.search(r"Failure\n(?:.*\n)*?(?!  )(?!Expected|Value of)(.+)", done.stdout) or re.search(r"millrace: bug: (.*)", done.stderr)
        survivors += not said
        print(f"{mutant.name}: " + (said[1][:200] if said else "NOT CAUGHT"), flush=True)
    return survivors == 0


def prove_with_histories(mutants, arguments):
    """True if the checker finds an anomaly for each mutant. The long lane's part histories is the run without mutants."""
    if complaint := build(arguments.jobs, ["millrace", "machine_faults"]):
        sys.exit(complaint)
    survivors = 0
    for mutant in mutants:
        with planted(mutant), tempfile.TemporaryDirectory(prefix="millrace-mutant-") as folder:
            if complaint := build(arguments.jobs, ["millrace-broker"]):
                sys.exit(complaint)
            environment = dict(os.environ, TMPDIR=folder, MILLRACE_BIN=str(PROGRAMS.with_name("bin")), MILLRACE_HISTORY_SECONDS=str(arguments.seconds),
                               MILLRACE_FAULTS_LIBRARY=str(next(PROGRAMS.rglob("libmachine_faults.so"))))
            done = subprocess.run([sys.executable, "-B", "-m", "tests.histories.histories_test", "Histories.test_all_faults"], cwd=ROOT, env=environment,
                                  capture_output=True, text=True, errors="replace", timeout=arguments.seconds + 2700)
        anomalies = re.search(r"^AssertionError: Counter\((\{.+?\})\)", done.stderr, re.M)
        survivors += not anomalies
        print(f"{mutant.name}: {anomalies[1] if anomalies else 'NOT CAUGHT: ' + done.stderr[:1500]}", flush=True)
    return survivors == 0


def sound(seeds, arguments):
    """True if the program without mutants passes the seeds that found the bugs. Otherwise these seeds prove nothing."""
    if not any(seeds.values()):
        return True
    if complaint := build(arguments.jobs, [CLUSTER_SIM]):
        print("without a mutant: " + complaint)
        return False
    all_pass = True
    for options, count in seeds.items():
        if count == 0:
            continue
        failed, seed, what = simulate(arguments.seconds, options, count)
        print(" ".join(["without a mutant", *options]) + (f": seed {seed} fails: {what}" if failed else f": {what}"))
        all_pass = all_pass and what.endswith(ALL_IS_WELL)  # A crash finds no bug either.
    return all_pass


if __name__ == "__main__":
    sys.exit(main())
