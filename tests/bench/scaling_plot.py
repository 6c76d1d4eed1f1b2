"""Draws load, brokers and latency over time: scaling_plot.py TIMELINE.json PLOT.svg"""

import json
import pathlib
import sys

import matplotlib
from matplotlib.figure import Figure

COLOUR = "#0b6fa4"
matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "millrace", "font.size": 9, "axes.spines.top": False, "axes.spines.right": False})


def draw(source: pathlib.Path, target: pathlib.Path) -> None:
    timeline = json.loads(source.read_text())
    intervals = [one for one in timeline["intervals"] if one["latencyMs"]]
    seconds = [one["seconds"] for one in intervals]
    figure = Figure(figsize=(8, 4.5), layout="constrained")
    load, brokers, latency = figure.subplots(3, 1, sharex=True)
    load.plot(seconds, [one["bytesPerSecond"] / 1e6 for one in intervals], color=COLOUR)
    load.set(ylabel="written MB/s", ylim=(0, None))
    brokers.step([one["seconds"] for one in timeline["samples"]], [one["brokers"] for one in timeline["samples"]], where="post", color=COLOUR)
    brokers.set(ylabel="brokers", ylim=(0, 7), yticks=[0, 3, 6])
    for name, colour in (("p99", "#c4560c"), ("p50", COLOUR)):
        latency.plot(seconds, [one["latencyMs"][name] for one in intervals], color=colour, label=name)
    latency.set(ylabel="latency in ms", xlabel="seconds since the load began", yscale="log")
    latency.legend()
    for panel in (load, brokers, latency):
        panel.grid(alpha=0.3)
    target.parent.mkdir(parents=True, exist_ok=True)
    figure.savefig(target, metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    draw(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
