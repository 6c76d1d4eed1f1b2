import { h } from "../lib/dom.js";
import { UNKNOWN, age, byteRate, bytes, count, percent, place, seconds, sum } from "../lib/format.js";
import { SEARCH, filters } from "../lib/forms.js";
import { pointsOf, useMetrics } from "../lib/history.js";
import { badge, brokerProblems, card, figures, heading, link, loaded, notice, tabs } from "../lib/parts.js";
import { bar, plot } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { listArguments, longTable, numeric, pagedTable } from "../lib/tables.js";
import { slowRequests } from "./diagnosis.js";
import { allBrokers, brokerLink, upBadge } from "./overview.js";
import { settings } from "./settings.js";

/** @type {Values} */
const ROLE_TONES = { "Leader": "accent", "Out of sync": "warn", "Offline": "bad" };

/** @param {Disk} disk */
const usedShare = ({ totalBytes, freeBytes }) => (totalBytes > 0 ? 1 - freeBytes / totalBytes : null);

/** @param {number | null} share */
const usageBar = share => (share === null ? UNKNOWN : h("div.row", {}, percent(share * 100), bar("Used", share)));

/** @param {Disk} disk */
const freeOf = ({ freeBytes }) => (freeBytes < 0 ? null : freeBytes);

/** @param {Api["broker"]} paged */
const replicas = paged =>
  pagedTable(paged, "No replicas were found.", { Partition: "name", Role: "role", Size: "size" }, [
    ["Partition", one => link(place(one), "topics", { name: one.topic }), "text"],
    ["Role", one => badge(one.role, ROLE_TONES[one.role])],
    ["Size", one => bytes(one.bytes), "number"],
  ]);

/** @param {Api["broker"]} found */
const disks = ({ disks, problem }) =>
  problem
    ? notice(problem, "warn")
    : longTable(disks, "The broker reports no log directory.", [
        ["Directory", one => [h("code", {}, one.path), one.problem && notice(one.problem)], "text"],
        numeric("Logs", one => one.logBytes, bytes),
        numeric("Free", freeOf, bytes),
        ["Volume used", one => usageBar(usedShare(one)), "", usedShare],
      ]);

/** @param {string} id */
function load(id) {
  const of = (/** @type {string} */ name) => pointsOf(`broker ${id} ${name}`);
  return h(
    "div.grid",
    {},
    plot("Throughput", byteRate, { Produced: of("received"), Consumed: of("sent") }),
    plot("Produce latency", seconds, { Median: of("p50"), p99: of("p99") }),
    plot("CPU", percent, { Usage: of("cpu") }),
  );
}

/** @type {(found: Broker, view: Values, session: Session, operator?: Operator) => Child} */
function broker(found, { id, tab = "overview" }, session, operator) {
  const details = use("broker", { broker: id, ...(tab === "overview" && listArguments()) }, 5000);
  const crash = operator?.cluster.status.brokers?.find(one => one.id === found.id)?.lastCrash;
  return [
    crash && notice(`This broker crashed ${age(crash.time)} ago: ${crash.cause}`, "warn"),
    figures({
      "Leaders": count(found.leaders),
      "Replicas": count(found.partitions),
      "Logs": bytes(sum(details.data?.disks.map(one => one.logBytes) ?? [])),
      "Free space": bytes(sum(details.data?.disks.map(freeOf) ?? [])),
    }),
    tabs(
      {
        "Overview": () => [
          session.operator && load(id),
          card("Replicas", filters([SEARCH]), loaded(details, replicas)),
        ],
        "Configuration": () => [
          session.operator && h("p.muted", {}, "To change these properties, edit spec.config of the KafkaCluster."),
          settings("broker", id, { isFixed: session.operator }),
        ],
        "Disks": () => card("", loaded(details, disks)),
        "Slow requests": session.operator && (() => slowRequests(found.id)),
      },
      { id },
    ),
  ];
}

/** @type {(all: Broker[], metrics?: Metrics) => Child} */
function listing(all, metrics) {
  const sample = (/** @type {Broker} */ { id }) => metrics?.brokers.find(one => one.id === id);
  /** @type {Column<Broker>[]} */
  const measured = [
    numeric(
      "CPU",
      one => sample(one)?.cpuRatio,
      ratio => percent(ratio && ratio * 100),
    ),
    numeric("In", one => sample(one)?.receivedBytesPerSecond, byteRate),
    numeric("Out", one => sample(one)?.sentBytesPerSecond, byteRate),
    numeric("Logs", one => sample(one)?.logBytes, bytes),
    numeric("Free", one => sample(one)?.freeBytes, bytes),
  ];
  return longTable(all, "There are no brokers.", [
    ["Broker", brokerLink],
    ["State", upBadge],
    ["Address", one => one.kafka ?? UNKNOWN, "text"],
    ["Rack", one => one.rack || UNKNOWN],
    numeric("Leaders", one => one.leaders),
    numeric("Replicas", one => one.partitions),
    ...(metrics ? measured : []),
  ]);
}

/** @type {(view: Values, session: Session) => Child} */
export function brokers(view, session) {
  const cluster = use("overview"),
    [operator, metrics] = session.operator ? [use("operator").data, useMetrics(view.id).data] : [];
  const all = cluster.data ? allBrokers(cluster.data, operator, metrics) : [];
  if (!view.id) {
    return [
      heading("Brokers", "How leaders, replicas and load are spread"),
      brokerProblems(metrics?.problems ?? []),
      card(
        "",
        loaded(cluster, () => listing(all, metrics)),
      ),
    ];
  }
  const found = all.find(one => String(one.id) === view.id);
  return [
    heading(
      [link("Brokers", "brokers"), " / ", view.id],
      found && [upBadge(found), " ", found.kafka, found.rack && ` · rack ${found.rack}`],
    ),
    loaded(cluster, () => (found ? broker(found, view, session, operator) : notice("There is no such broker."))),
  ];
}
