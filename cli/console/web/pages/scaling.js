import { h } from "../lib/dom.js";
import {
  UNKNOWN,
  age,
  byteRate,
  bytes,
  count,
  highest,
  percent,
  place,
  plural,
  seconds,
  sentence,
} from "../lib/format.js";
import { filters } from "../lib/forms.js";
import { pointsOf } from "../lib/history.js";
import { badge, card, figures, heading, loaded, notice, table } from "../lib/parts.js";
import { bar, plot } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { longTable } from "../lib/tables.js";
import { EVENT_COLUMNS } from "./overview.js";

/**
 * Reads a Kubernetes quantity, such as 125M or 1Gi.
 * @param {string | number} text
 */
function quantity(text) {
  const [, prefix, binary] = /([kMGTP])(i?)$/i.exec(String(text)) ?? [];
  return parseFloat(String(text)) * (binary ? 1024 : 1000) ** (prefix ? "KMGTP".indexOf(prefix.toUpperCase()) + 1 : 0);
}

/** @param {Operator} operator */
function load({
  autoscaling: advice,
  cluster: {
    spec: { replicas, autoscaling },
    status,
  },
}) {
  const network = autoscaling?.networkCapacity
    ? (quantity(autoscaling.networkCapacity) * autoscaling.targetNetworkPercent) / 100
    : undefined;
  const without = autoscaling
    ? "The autoscaler has no recommendation at the moment"
    : "Autoscaling is off. To get targets and recommendations, add spec.autoscaling to the KafkaCluster";
  return [
    notice(
      advice ? `The autoscaler recommends ${plural(advice.replicas, "broker")}: ${advice.reason}` : without,
      "large.accent",
    ),
    figures({
      "Brokers ready": `${status.readyReplicas ?? 0} of ${replicas}`,
      "Mode": autoscaling?.mode ?? "Off",
      "Minimum": count(autoscaling?.minReplicas),
      "Maximum": count(autoscaling?.maxReplicas),
      "Age of the advice": age(advice?.since),
    }),
    h(
      "div.grid",
      {},
      plot(
        "CPU",
        percent,
        { "Average": pointsOf("cpu"), "Busiest broker": pointsOf("busiestCpu") },
        autoscaling?.targetCPUPercent,
      ),
      plot("Network per broker", byteRate, { In: pointsOf("networkIn"), Out: pointsOf("networkOut") }, network),
    ),
    h(
      "div.grid",
      {},
      plot("Disk", percent, { Average: pointsOf("disk") }, autoscaling?.targetDiskPercent),
      plot("Replicas per broker", count, { Average: pointsOf("partitions") }, autoscaling?.targetPartitionsPerBroker),
    ),
  ];
}

/** @param {Operator} operator */
function balancer({ balancing }) {
  const moving = use("actions/reassign-list").data?.result ?? [];
  if (!balancing) return h("p.muted", {}, "The operator has not reported on the balancer.");
  const { state, mode, message, movesLeft, bytesLeft, completedMoves } = balancing;
  return [
    h("p.row", {}, badge(state, state === "Balanced" ? "good" : "warn"), badge(`Mode ${mode}`), sentence(message)),
    h(
      "p.muted",
      {},
      `${plural(completedMoves, "move")} completed; ${plural(movesLeft, "move")} with ${bytes(bytesLeft)} left.`,
    ),
    moving.length > 0 &&
      longTable(
        moving,
        "",
        [
          ["Moving now", place, "text"],
          ["From brokers", one => one.removing.join(", ")],
          ["To brokers", one => one.adding.join(", ")],
        ],
        "moving",
      ),
  ];
}

/** @param {Plan} plan */
function preview(plan) {
  const top = highest(plan.brokers.flatMap(one => [one.before?.load, one.after?.load])) ?? 0;
  /** @type {(share: Share | null, absent: string) => Child} */
  const loadOf = (share, absent) =>
    share ? [h("small", {}, byteRate(share.load)), bar("Load", share.load / top)] : badge(absent);
  /** @type {(title: string, text: (share: Share) => string) => Column<Plan["brokers"][0]>} */
  const change = (title, text) => [
    title,
    one => [one.before, one.after].map(share => (share ? text(share) : UNKNOWN)).join(" → "),
    "number",
  ];
  return [
    h(
      "p",
      {},
      plan.moves.length === 0
        ? "The balancer would move nothing."
        : `${plural(plan.leaderMoves, "leader move")} and ${plural(plan.replicaMoves, "replica move")} ` +
            `would copy ${bytes(plan.bytes)} and take about ${seconds(plan.durationMs / 1000)}.`,
    ),
    [
      plan.stuck > 0 && `${plural(plan.stuck, "partition")} cannot leave the brokers that would be removed`,
      plan.obstacle,
      plan.doubt,
    ].map(text => text && notice(text, "warn")),
    table(plan.brokers, "There are no brokers.", [
      ["Broker", one => one.id],
      ["Load before", one => loadOf(one.before, "New")],
      ["Load after", one => loadOf(one.after, "Removed")],
      change("Leaders", share => count(share.leaders)),
      change("Replicas", share => count(share.replicas)),
      change("Logs", share => bytes(share.bytes)),
    ]),
    plan.moves.length > 0 &&
      longTable(plan.moves, "", [
        ["Partition", place, "text"],
        ["Move", one => badge(one.kind)],
        ["Before", one => one.before.join(", ")],
        ["After", one => one.after.join(", ")],
      ]),
  ];
}

/** @param {Values} view */
export function scaling({ replicas }) {
  const plan = use("plan", { replicas }, 10000);
  return [
    heading("Scaling", "Load against its targets, and what the autoscaler and the balancer do about it"),
    loaded(use("operator"), operator => [
      load(operator),
      card(
        "Decisions",
        longTable(
          operator.events.filter(one => /scal|balanc/i.test(one.reason)),
          "There are no recent decisions.",
          EVENT_COLUMNS,
          "decisions",
        ),
      ),
      card("Balancer", balancer(operator)),
      card(
        "Plan",
        filters([
          {
            name: "replicas",
            label: "Preview another number of brokers. This changes nothing.",
            type: "number",
            hint: String(operator.cluster.spec.replicas),
          },
        ]),
        loaded(plan, preview),
      ),
    ]),
  ];
}
