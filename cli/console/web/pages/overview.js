import { h } from "../lib/dom.js";
import { age, byteRate, bytes, count, percent, plural, seconds, sentence, sum } from "../lib/format.js";
import { pointsOf, useMetrics } from "../lib/history.js";
import { badge, brokerProblems, card, facts, figures, heading, link, loaded, notice, table } from "../lib/parts.js";
import { bar, plot } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { laggingGroups } from "./group_list.js";

/** @type {(cluster: Overview, brokers: Broker[], operator?: Operator) => Element} */
function health({ withoutLeader, notInSync }, brokers, operator) {
  const down = brokers.filter(one => !one.up).map(one => one.id);
  const troubles = [
    down.length && (down.length === 1 ? `broker ${down} is down` : `brokers ${down.join(", ")} are down`),
    withoutLeader && `${plural(withoutLeader, "partition")} ${withoutLeader === 1 ? "has" : "have"} no leader`,
    notInSync && `${plural(notInSync, "partition")} ${notInSync === 1 ? "is" : "are"} under-replicated`,
  ].filter(Boolean);
  if (troubles.length) return notice(troubles.join(", and "), withoutLeader ? "large.bad" : "large.warn");
  if (operator?.blocked.length) return notice(operator.blocked[0].message, "large.warn");
  return notice(
    `The cluster is healthy: ${brokers.length === 1 ? "its broker is" : `all ${brokers.length} brokers are`} up, and all replicas are in sync`,
    "large.good",
  );
}

const CRASH_SHOWN_MS = 3_600_000,
  CRASHES_SHOWN_MAX = 3;

/**
 * A broker that has crashed is back within seconds, and the cluster then looks healthy.
 * @param {Operator} operator
 */
const crashes = operator =>
  (operator.cluster.status.brokers ?? [])
    .flatMap(({ id, lastCrash }) =>
      lastCrash && Date.now() - Date.parse(lastCrash.time) < CRASH_SHOWN_MS ? [{ id, ...lastCrash }] : [],
    )
    .sort((a, b) => b.time.localeCompare(a.time))
    .slice(0, CRASHES_SHOWN_MAX)
    .map(({ id, time, cause }) => notice(`Broker ${id} crashed ${age(time)} ago: ${cause}`, "warn"));

/**
 * Kafka's metadata lacks brokers that are down, and their racks. The operator knows both. Without a quorum the metadata
 * stops changing, so a broker that is not ready and does not answer counts as down, too.
 * @type {(cluster: Overview, operator?: Operator, metrics?: Metrics) => Broker[]}
 */
export function allBrokers(cluster, operator, metrics) {
  const isLost = (/** @type {number} */ id) =>
    metrics?.problems.some(one => one.id === id) &&
    operator?.cluster.status.brokers?.some(one => one.id === id && !one.ready);
  /** @type {Map<number, Broker>} */
  const brokers = new Map(
    operator?.cluster.status.brokers?.map(({ id, rack }) => [id, { id, rack, up: false, leaders: 0, partitions: 0 }]),
  );
  for (const one of cluster.brokers)
    brokers.set(one.id, { ...brokers.get(one.id), ...one, up: one.up && !isLost(one.id) });
  return [...brokers.values()].sort((a, b) => a.id - b.id);
}

/** @param {Broker} broker */
export const brokerLink = ({ id }) => link(`Broker ${id}`, "brokers", { id: String(id) });

/** @param {Broker} broker */
export const upBadge = ({ up }) => (up ? badge("Up", "good") : badge("Down", "bad"));

/** @param {Metrics} [metrics] */
function slowestGroup(metrics) {
  const name = [...(metrics?.brokers ?? [])].sort((a, b) => b.lagSeconds - a.lagSeconds)[0]?.slowestGroup;
  return name && !metrics?.problems.length && h("span.clip.muted", {}, "now ", link(name, "groups", { name }));
}

/** @type {(broker: Broker, sample?: Sample) => Element} */
const brokerTile = (broker, sample) =>
  h(
    "div.stack.broker",
    {},
    h("div.row.apart", {}, brokerLink(broker), upBadge(broker)),
    h("small.clip.muted", { title: broker.kafka }, broker.kafka),
    sample && h("div", {}, h("h3", {}, `CPU ${percent(sample.cpuRatio * 100)}`), bar("CPU usage", sample.cpuRatio)),
    h(
      "dl",
      {},
      facts({ Leaders: `${count(broker.leaders)} of ${count(broker.partitions)}` }),
      sample &&
        facts({
          In: byteRate(sample.receivedBytesPerSecond),
          Out: byteRate(sample.sentBytesPerSecond),
          Logs: bytes(sample.logBytes),
        }),
    ),
  );

/** @type {(brokers: Broker[], metrics?: Metrics) => Child} */
const racks = (brokers, metrics) =>
  [...new Set(brokers.map(one => one.rack ?? ""))].sort().map(rack => [
    rack && h("h3", {}, `Rack ${rack}`),
    h(
      "div.grid",
      {},
      brokers
        .filter(one => (one.rack ?? "") === rack)
        .map(one =>
          brokerTile(
            one,
            metrics?.brokers.find(({ id }) => id === one.id),
          ),
        ),
    ),
  ]);

/** @type {Column<ClusterEvent>[]} */
export const EVENT_COLUMNS = [
  ["Age", one => age(one.time), "", one => -Date.parse(one.time)],
  ["Event", one => badge(one.reason, one.type === "Warning" ? "warn" : "muted")],
  ["Message", one => sentence(one.message), "text"],
];

/** @param {Operator} operator */
function activity({
  blocked,
  warnings,
  events,
  balancing,
  cluster: {
    status: { rollout, restore },
  },
}) {
  const isRolling = rollout && rollout.done < rollout.total;
  return [
    isRolling && [
      h("p", {}, `${rollout.done} of ${plural(rollout.total, "broker")} are ready and up to date.`),
      bar("Progress", rollout.done / rollout.total),
    ],
    restore && h("p", {}, `Restore: ${restore.stage}, ${percent(restore.percent)}.`),
    balancing?.state === "Moving" && h("p", {}, sentence(balancing.message)),
    blocked.length === 0
      ? !isRolling && h("p", {}, "The cluster matches its manifest, and the operator is not waiting for anything.")
      : table(blocked, "", [
          ["Waiting for", one => one.object],
          ["Rule", one => badge(one.rule, "warn")],
          ["For", one => age(one.since)],
          ["Reason", one => sentence(one.message), "text"],
        ]),
    warnings.map(one => notice(one.message, "warn")),
    events.length > 0 && table(events.slice(0, 5), "", EVENT_COLUMNS),
  ];
}

/** @type {(view: Values, session: Session) => Child} */
export function overview(view, session) {
  const cluster = use("overview"),
    operator = session.operator ? use("operator") : null,
    metrics = operator && useMetrics();
  const brokers = cluster.data ? allBrokers(cluster.data, operator?.data, metrics?.data) : [];
  return [
    heading("Overview", cluster.data ? `Cluster ID ${cluster.data.clusterId}` : session.cluster),
    loaded(cluster, data => [
      !cluster.error && health(data, brokers, operator?.data),
      operator?.data && crashes(operator.data),
      figures({
        "Brokers up": `${brokers.filter(one => one.up).length} of ${brokers.length}`,
        "Topics": count(data.topics),
        "Partitions": count(data.partitions),
        ...(metrics && {
          "Records in per second": count(pointsOf("records").at(-1)?.[1]),
          "On disk": bytes(sum(metrics.data?.brokers.map(one => one.logBytes) ?? [])),
        }),
      }),
    ]),
    metrics && [
      metrics.error ? notice(metrics.error) : brokerProblems(metrics.data?.problems ?? []),
      h(
        "div.grid",
        {},
        plot("Throughput", byteRate, { Produced: pointsOf("received"), Consumed: pointsOf("sent") }),
        plot("Produce latency", seconds, { Median: pointsOf("p50"), p99: pointsOf("p99") }),
        plot(
          "Consumer lag",
          seconds,
          { "Slowest group": pointsOf("lagSeconds") },
          undefined,
          slowestGroup(metrics.data),
        ),
      ),
    ],
    brokers.length > 0 && card("Brokers", racks(brokers, metrics?.data)),
    operator ? card("Operator", loaded(operator, activity)) : cluster.data && laggingGroups(),
  ];
}
