"""Draws the plots of docs/performance.md as SVG files."""

import pathlib
import statistics

import matplotlib
from matplotlib.figure import Figure
from matplotlib.ticker import EngFormatter, FormatStrFormatter, NullFormatter

from curves import Curve
from versus import Results

COLOURS = {"Millrace": "#0b6fa4", "Apache Kafka": "#c4560c"}
LINEAR = ("brokers", "partitions")  # their cost should be proportional to their number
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


def draw_ratios(results: Results, path: pathlib.Path) -> None:
    """The median and the range of each ratio of versus.py."""
    rows = {f"{work}: {name}": values["ratios"] for work, figures in results.items() for name, values in figures.items()}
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
