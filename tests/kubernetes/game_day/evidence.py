"""Saves the log of every container and the state of the resources, and reports crashes that no act explains."""

import subprocess
import time

from tests.kubernetes.kubectl import get, kubectl

from tests.kubernetes.game_day.sites import name_of
from tests.kubernetes.game_day.timeline import Timeline


class Evidence:
    def __init__(self, timeline: Timeline, namespaces: list[str]) -> None:
        self.timeline, self.namespaces = timeline, namespaces
        self.followers: dict[str, subprocess.Popen[bytes]] = {}
        self.ended: set[str] = set()
        self.expects_kills = False
        (timeline.folder / "logs").mkdir()

    def follow(self) -> None:
        for namespace in self.namespaces:
            for pod in get("pods", namespace=namespace):
                for container in pod["status"].get("containerStatuses", [])[:1]:
                    if "running" in container["state"] and container["containerID"] not in self.followers:
                        with (self.timeline.folder / f"logs/{namespace}.{name_of(pod)}.log").open("ab") as file:
                            self.followers[container["containerID"]] = subprocess.Popen(
                                ["setpriv", "--pdeathsig", "KILL", "kubectl", "-n", namespace, "logs", "--follow", name_of(pod), "-c", container["name"]],
                                stdout=file, stderr=file)
                    for state in container["state"], container["lastState"]:
                        if (end := state.get("terminated")) and end.get("containerID") not in self.ended:
                            self.ended.add(end.get("containerID"))
                            self.judge_exit(f"{namespace}/{name_of(pod)} has exited: {end}", end["exitCode"])

    def judge_exit(self, text: str, code: int) -> None:
        """Java exits with 143 after SIGTERM. The runtime reports 128 for a failed start, 137 for SIGKILL and 255 after a power cut."""
        if code in (0, 143) or (self.expects_kills and code in (128, 137, 255)):
            self.timeline.note(f"    {text[:120]}")
        else:
            self.timeline.report("crash", [text])

    def save_resources(self) -> None:
        texts = [kubectl("-n", namespace, "get", "millrace,pods,events", "-o", "yaml", check=False) for namespace in self.namespaces]
        (self.timeline.folder / f"resources-{time.strftime('%H%M%S', time.gmtime())}.yaml").write_text("---\n".join(texts))

    def close(self) -> None:
        for follower in self.followers.values():
            follower.kill()
            follower.wait()
