"""Measurements of the container image, for bench.py. Each part yields {figure: value}."""

import datetime
import gzip
import socket
import subprocess
import time

from tests.containers.engine import IMAGE, docker
from tests.support.harness import free_ports
from tests.support.messages import Closed, Connection, frame

ANSWER_SECONDS_MAX = 30
SLOW_SECONDS = 2
ALL_TOPICS = frame("Metadata", 4, Topics=None)
FAULTS = "container starts that failed or took over 2 s"
NETCAT = ["bash", "-c", "while echo | nc -N -l 9092; do :; done"]


def ask_broker(address):
    with Connection(address) as wire:
        wire.ask_raw(ALL_TOPICS)


def ask_netcat(address):
    host, port = address.split(":")
    with socket.create_connection((host, port), ANSWER_SECONDS_MAX) as connection:
        if not connection.recv(1):
            raise Closed


def first_answers(addresses, ask):
    """The time of the first answer at each address."""
    answered, deadline = {}, time.monotonic() + ANSWER_SECONDS_MAX
    while len(answered) < len(addresses):
        for address in addresses - answered.keys():
            try:
                ask(address)
                answered[address] = time.time()
            except (OSError, Closed) as error:
                if time.monotonic() > deadline:
                    raise AssertionError(f"no answer within {ANSWER_SECONDS_MAX} s: {error!r}") from error
        time.sleep(0.001)
    return answered


def began(container):
    """When the container's process started."""
    return datetime.datetime.fromisoformat(docker("inspect", "--format", "{{.State.StartedAt}}", container)).timestamp()


def size():
    archive = subprocess.run(["docker", "save", IMAGE], capture_output=True, check=True).stdout
    yield {"image, compressed MiB": len(gzip.compress(archive, 6)) / 2**20}


def answers(rounds):
    """Milliseconds from the start of a container's process to its first answer. Netcat in the same image shows the
    engine's share.

    The containers use the network of one that runs already. The engine opens the published port of a container with a
    network of its own before that network works. A request at that moment is lost, and TCP repeats it after a second.
    """
    [port] = free_ports(1)
    network = docker("run", "--detach", "--publish", f"127.0.0.1:{port}:9092", IMAGE, "sleep", "infinity")
    try:
        inside = docker("inspect", "--format", "{{.NetworkSettings.IPAddress}}", network)
        addresses = {f"{inside}:9092": "own network", f"127.0.0.1:{port}": "published port"}
        for _ in range(rounds):
            for server, ask, command in (("container", ask_broker, []), ("netcat", ask_netcat, NETCAT)):
                container = docker("create", "--network", f"container:{network}", IMAGE, *command)
                try:
                    starting = subprocess.Popen(["docker", "start", container], stdout=subprocess.DEVNULL)
                    answered = first_answers(addresses.keys(), ask)
                    starting.wait()
                    start = began(container)
                    yield {f"{server} start to answer, {where} ms": (answered[at] - start) * 1000 for at, where in addresses.items()}
                finally:
                    docker("rm", "--force", "--volumes", container)
    finally:
        docker("rm", "--force", "--volumes", network)


def starts(count):
    """Starts containers one after the other as users do, with `docker run -p`, and asks each for Metadata. Prints what
    is known of a start that fails or takes long."""
    [port] = free_ports(1)
    faults = 0
    for number in range(1, count + 1):
        container, fault, called = None, None, time.time()
        try:
            container = docker("create", "--publish", f"127.0.0.1:{port}:9092", IMAGE)
            docker("start", container)
            [answered] = first_answers({f"127.0.0.1:{port}"}, ask_broker).values()
            waited, of_engine = answered - called, began(container) - called
            yield {"docker run to first answer ms": waited * 1000, "of these, before the container starts ms": of_engine * 1000}
            if waited > SLOW_SECONDS:
                fault = f"{waited:.1f} s, {of_engine:.1f} of them before the container started"
        except (AssertionError, subprocess.TimeoutExpired) as error:
            fault = error
        if fault:
            faults += 1
            print(f"start {number} of {count}: {fault}\n{docker('logs', '--timestamps', container) if container else ''}", flush=True)
        if container:
            docker("rm", "--force", "--volumes", container)
    yield {FAULTS: faults}
