// Plots and bars, drawn as SVG.

import { h } from "./dom.js";
import { byteRate, highest, time } from "./format.js";
import { card } from "./parts.js";
import { redraw } from "./store.js";

const SPAN_MS_MIN = 60000,
  GAP_MS = 45000;

/**
 * The pointer's place on a plot, from 0 to 1. All plots show their values at that place.
 * @type {number | null}
 */
let pointer = null;

/** @param {Event} event */
function movePointer(event) {
  const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
  pointer =
    event instanceof PointerEvent && event.type === "pointermove" ? (event.clientX - box.left) / box.width : null;
  redraw();
}

/**
 * Scales points to a square of 100, in runs that end where measurements are missing.
 * @type {(points: Point[], begin: number, end: number, top: number) => number[][][]}
 */
function runsOf(points, begin, end, top) {
  /** @type {number[][][]} */
  const runs = [];
  points.forEach(([at, value], index) => {
    if (value === null) return;
    const before = points[index - 1];
    if (!before || before[1] === null || at - before[0] > GAP_MS) runs.push([]);
    runs[runs.length - 1].push([(100 * (at - begin)) / Math.max(1, end - begin), 100 - (100 * value) / top]);
  });
  return runs;
}

/** @param {number[][][]} runs */
const line = runs => h("path", { d: runs.map(run => `M${run.join("L")}h0`).join("") });

/** @param {number[][][]} runs */
const area = runs => h("path.area", { d: runs.map(run => `M${run[0][0]},100L${run.join("L")}V100`).join("") });

/**
 * The next value whose half is also a round number.
 * @type {(value: number, isBinary: boolean) => number}
 */
function roundedUp(value, isBinary) {
  if (value <= 0) return isBinary ? 1024 : 2;
  if (isBinary) return 2 ** Math.ceil(Math.log2(value));
  const unit = 10 ** Math.floor(Math.log10(value));
  return 2 * Math.ceil(value / unit / 2) * unit;
}

/** @type {(name: string, index: number, value?: string) => Element} */
export const legendEntry = (name, index, value) =>
  h(
    "span",
    {},
    h(`span.series-${index}`, { "aria-hidden": "true" }, "● "),
    h("span.muted", {}, `${name} `),
    h("strong", {}, value),
  );

/**
 * @param {string} title
 * @param {(value: number | null | undefined) => string} format
 * @param {Record<string, Point[]>} series
 * @param {number} [target]
 * @param {Child} [remark] follows the legend
 */
export function plot(title, format, series, target, remark) {
  const all = Object.values(series).flat();
  const end = highest(all.map(([at]) => at)) ?? Date.now(),
    begin = Math.min(end - SPAN_MS_MIN, all[0]?.[0] ?? end);
  const top = roundedUp(highest([...all.map(([, value]) => value), (target ?? 0) * 1.1]) ?? 0, format === byteRate);
  const shownTime = begin + (end - begin) * (pointer ?? 1);
  const curves = Object.values(series).map(points => runsOf(points, begin, end, top));
  return card(
    title,
    h(
      "div.row.legend",
      {},
      Object.entries(series).map(([name, points], index) =>
        legendEntry(name, index, format(points.filter(([at]) => at <= shownTime).at(-1)?.[1])),
      ),
      target && h("span.muted", {}, `┄ Target ${format(target)}`),
      remark,
    ),
    h(
      "figure.plot",
      {},
      h(
        "div.scale",
        {},
        [top, top / 2, 0].map(value => h("span", {}, format(value))),
      ),
      h(
        "svg",
        {
          "viewBox": "0 0 100 100",
          "preserveAspectRatio": "none",
          "role": "img",
          "aria-label": title,
          "onpointermove": movePointer,
          "onpointerleave": movePointer,
        },
        h("path.rule", { d: `M0,0H100M0,50H100M0,100H100${pointer === null ? "" : `M${pointer * 100},0V100`}` }),
        target && h("path.target", { d: `M0,${100 - (100 * target) / top}H100` }),
        curves.map((runs, index) => h(`g.series-${index}`, {}, area(runs), line(runs))),
      ),
      h(
        "div.row.apart",
        {},
        [begin, end].map(at => h("span", {}, time(at).slice(11))),
      ),
    ),
  );
}

/** @param {Point[]} points */
export const sparkline = points =>
  h(
    "svg.spark.series-0",
    { "viewBox": "0 0 100 100", "preserveAspectRatio": "none", "aria-hidden": "true" },
    points.length > 1 &&
      line(runsOf(points, points[0][0], points.at(-1)?.[0] ?? 0, highest(points.map(([, value]) => value)) || 1)),
  );

/**
 * A bar of adjoining parts, each a share of its length from 0 to 1.
 * @type {(label: string, ...shares: number[]) => Element}
 */
export function bar(label, ...shares) {
  let x = 0;
  return h(
    "svg.bar",
    { viewBox: "0 0 100 1", preserveAspectRatio: "none", role: "img" },
    h("title", {}, label),
    shares.map((share, index) => {
      const width = 100 * Math.max(0, Math.min(1, share || 0));
      x += width;
      return h(`rect.series-${index}`, { x: x - width, width, height: 1, fill: "currentColor" });
    }),
  );
}
