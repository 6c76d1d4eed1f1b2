// Keeps 15 minutes of measurements in the browser. A longer history belongs in Prometheus.

import { highest, sum } from "./format.js";
import { use } from "./store.js";

const KEPT_MS = 15 * 60000,
  SERIES_MAX = 500,
  TRACKED_BROKERS_MAX = 24;

/** @type {Map<string, Point[]>} */
const series = new Map();

/** @param {string} name */
export const pointsOf = name => series.get(name) ?? [];

/**
 * Adds a point unless the series has it, and returns the series.
 * @type {(name: string, time: number, value: number | null) => Point[]}
 */
export function track(name, time, value) {
  const points = pointsOf(name).filter(([at]) => at > time - KEPT_MS);
  if (time > (points.at(-1)?.[0] ?? 0)) points.push([time, value]);
  series.delete(name); // The first entry is then the one that was used least recently.
  series.set(name, points);
  if (series.size > SERIES_MAX) series.delete([...series.keys()][0]);
  return points;
}

/**
 * The growth of a counter per second.
 * @type {(points: Point[]) => Point[]}
 */
export const ratesOf = points =>
  points.slice(1).map(([time, value], index) => {
    const [earlier, before] = points[index];
    return [
      time,
      value === null || before === null || value < before ? null : ((value - before) * 1000) / (time - earlier),
    ];
  });

/**
 * Interpolates within a bucket, as Prometheus does.
 * @type {(buckets: Sample["produceSeconds"], share: number) => number | null}
 */
function quantile(buckets, share) {
  const rank = share * (buckets.at(-1)?.[1] ?? 0);
  if (rank <= 0) return null;
  const index = buckets.findIndex(([, total]) => total >= rank);
  const [low, below] = buckets[index - 1] ?? [0, 0],
    [high, upTo] = buckets[index];
  return high === null ? low : Number(low) + ((high - Number(low)) * (rank - below)) / (upTo - below);
}

/** @type {(before: Metrics | undefined, now: Metrics) => Record<string, number | null>} */
function measure(before, { brokers, problems }) {
  // A broker that has restarted is left out once, because its counters begin at zero again.
  const pairs = brokers.flatMap(now =>
    (before?.brokers ?? [])
      .filter(
        old =>
          old.id === now.id &&
          old.timestamp < now.timestamp &&
          old.receivedBytes <= now.receivedBytes &&
          old.sentBytes <= now.sentBytes,
      )
      .map(old => ({ old, now })),
  );
  const rate = (/** @type {"receivedBytes" | "receivedRecords" | "sentBytes"} */ name) =>
    sum(pairs.map(({ old, now }) => ((now[name] - old[name]) * 1000) / (now.timestamp - old.timestamp)));
  const mean = (/** @type {(one: Sample) => number} */ value) => sum(brokers.map(one => value(one) / brokers.length));
  /** @type {Sample["produceSeconds"]} */
  const buckets = [];
  for (const { old, now } of pairs) {
    now.produceSeconds.forEach(([bound, total], i) => {
      buckets[i] = [bound, (buckets[i]?.[1] ?? 0) + total - (old.produceSeconds[i]?.[1] ?? 0)];
    });
  }
  return {
    received: rate("receivedBytes"),
    sent: rate("sentBytes"),
    records: rate("receivedRecords"),
    p50: quantile(buckets, 0.5),
    p99: quantile(buckets, 0.99),
    // A missing broker may have the slowest group.
    lagSeconds: problems.length ? null : highest(brokers.map(one => one.lagSeconds)),
    cpu: mean(one => one.cpuRatio * 100),
    busiestCpu: highest(brokers.map(one => one.cpuRatio * 100)),
    networkIn: mean(one => one.receivedBytesPerSecond),
    networkOut: mean(one => one.sentBytesPerSecond),
    disk: mean(one => (100 * one.logBytes) / Math.max(1, one.logBytes + one.freeBytes)),
    partitions: mean(one => one.partitions),
  };
}

/** @type {Metrics | undefined} */
let previous;

/** The brokers' latest samples, which join the history. In a large cluster, only `shownBroker` has its own series. */
export function useMetrics(shownBroker = "") {
  const metrics = use("metrics", {}, 2000),
    { data } = metrics;
  if (data && data.timestamp !== previous?.timestamp) {
    for (const [name, value] of Object.entries(measure(previous, data))) track(name, data.timestamp, value);
    for (const one of data.brokers) {
      if (data.brokers.length > TRACKED_BROKERS_MAX && String(one.id) !== shownBroker) continue;
      const own = measure(previous, { ...data, brokers: [one] });
      for (const name of ["received", "sent", "p50", "p99", "cpu"])
        track(`broker ${one.id} ${name}`, data.timestamp, own[name]);
    }
    previous = data;
  }
  return metrics;
}
