"""Draws the plots of docs/start/performance.md as SVG files."""

import pathlib
import statistics

import matplotlib
from matplotlib.figure import Figure
from matplotlib.ticker import EngFormatter, FormatStrFormatter, NullFormatter

from tests.bench.curves import Curve
from tests.bench.versus import OPEN_MESSAGING, SUSTAINED, Results, all_ratios, sustains

COLOURS = {"Millrace": "#0b6fa4", "Apache Kafka": "#c4560c", "other": "#666666"}
LINEAR = ("brokers", "partitions", "records/s")  # their cost should be proportional to their number
matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "millrace", "font.size": 9, "axes.spines.top": False, "axes.spines.right": False})


def save(figure: Figure, path: pathlib.Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    figure.savefig(path, metadata={"Date": None, "Creator": None})


def draw_curve(name: str, curve: Curve, path: pathlib.Path) -> None:
    """One panel for each figure."""
    figure = Figure(figsize=(max(7, 2.3 * len(curve)), 2.5), layout="constrained")
    for panel, (title, brokers) in zip(figure.subplots(1, len(curve)), curve.items()):
        for broker, points in brokers.items():
            panel.plot(list(points), list(points.values()), marker="o", label=broker, color=COLOURS[broker])
        panel.set(title=title, xlabel=name, xscale="linear" if name in LINEAR else "log", ylim=(0, None))
        panel.xaxis.set_major_formatter(EngFormatter())
        panel.grid(alpha=0.3)
    figure.axes[0].legend()
    save(figure, path)


def draw_latencies(results: Results, other: str, path: pathlib.Path) -> None:
    """The p99 latencies of the OpenMessaging works, at the rates that each broker sustains."""
    by_rate = {rate: results[work] for work, rate in OPEN_MESSAGING.items() if work in results}
    curve: Curve = {}
    for rate, figures in by_rate.items():
        for side, broker in (("Millrace", "Millrace"), ("other", other)):
            for kind in ("publish", "end-to-end") if sustains(figures[SUSTAINED][side]) else ():
                curve.setdefault(f"{kind} p99 ms", {}).setdefault(broker, {})[rate] = statistics.median(figures[f"{kind} p99 µs"][side]) / 1000
    if curve:
        draw_curve("records/s", curve, path)


def draw_ratios(results: Results, path: pathlib.Path) -> None:
    """The median and the range of each ratio of versus.py, except for the works that draw_latencies() shows."""
    rows = all_ratios({work: figures for work, figures in results.items() if work not in OPEN_MESSAGING})
    if not rows:
        return
    figure = Figure(figsize=(8, 0.8 + 0.17 * len(rows)), layout="constrained")
    panel = figure.subplots()
    for label, ratios in rows.items():
        middle = statistics.median(ratios)
        panel.errorbar(middle, label, xerr=[[middle - min(ratios)], [max(ratios) - middle]], marker="o", color=COLOURS["Millrace" if middle >= 1 else "Apache Kafka"])
    panel.axvline(1, color="black", linewidth=0.8)
    panel.set(xscale="log", xlabel="ratio; above 1, Millrace is better", ylim=(len(rows), -1))
    panel.set_xticks([0.5, 1, 2, 4, 8, 16])
    panel.xaxis.set(major_formatter=FormatStrFormatter("%g"), minor_formatter=NullFormatter())
    panel.grid(alpha=0.3)
    save(figure, path)
