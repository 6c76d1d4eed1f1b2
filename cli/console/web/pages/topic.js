import { actionButton, previewTable } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { UNKNOWN, bytes, count, exact, highest, place, sum } from "../lib/format.js";
import { ratesOf, track } from "../lib/history.js";
import { badge, card, figures, heading, healthBadge, link, loaded, notice, ownerProblem, tabs } from "../lib/parts.js";
import { bar, legendEntry } from "../lib/plots.js";
import { positionFields, positionOf } from "../lib/positions.js";
import { href } from "../lib/route.js";
import { call, use } from "../lib/store.js";
import { longTable, numeric } from "../lib/tables.js";
import { topicConnectors } from "./connectors.js";
import { groupList } from "./group_list.js";
import { topicSchemas } from "./schemas.js";
import { settings } from "./settings.js";

/**
 * @type {(details: Resource<Api["topic-details"]>, name: string) =>
 *   {local: number | null, tiered: number | null, rates: Point[]}}
 */
export function measureTopic({ data, time }, name) {
  const partitions = data?.find(one => one.name === name)?.partitions ?? [];
  const ends = partitions.map(one => one.end);
  return {
    local: sum(partitions.map(one => one.bytes)),
    tiered: sum(partitions.map(one => one.tieredBytes)),
    rates: ratesOf(track(`topic ${name}`, time, ends.includes(null) ? null : sum(ends))),
  };
}

/** @param {Partition} partition */
const sizeOf = partition => (partition.bytes ?? 0) + (partition.tieredBytes ?? 0);

/** @type {(name: string, partitions: Partition[], largest: number) => Child} */
const partitionTable = (name, partitions, largest) =>
  card(
    "",
    longTable(partitions, "The topic has no partitions.", [
      ["Partition", one => link(one.partition, "records", { topic: name, partition: String(one.partition) })],
      [
        "Leader",
        one => (one.leader === null ? badge("None", "bad") : link(one.leader, "brokers", { id: String(one.leader) })),
      ],
      [
        "Replicas",
        one =>
          h(
            "div.row",
            {},
            one.replicas.map(id => (one.inSync.includes(id) ? badge(id) : badge(`${id} out of sync`, "warn"))),
          ),
      ],
      numeric("First offset", one => one.begin, exact),
      numeric("End offset", one => one.end, exact),
      numeric("Local size", one => one.bytes, bytes),
      numeric("Tiered size", one => one.tieredBytes, bytes),
      [
        "Relative size",
        one =>
          bar("Size relative to the largest partition", (one.bytes ?? 0) / largest, (one.tieredBytes ?? 0) / largest),
        "",
        sizeOf,
      ],
    ]),
    partitions.some(one => one.tieredBytes) &&
      h("div.row.end.legend", {}, legendEntry("On disk", 0), legendEntry("Only in the object store", 1)),
  );

/** @param {Arguments} given */
async function trimPreview(given) {
  const { result } = await call("actions/topic-trim-preview", given);
  return () =>
    previewTable(result, "", [
      ["Partition", place, "text"],
      ["New first offset", one => one.after, "number"],
      ["Deleted", one => count(String(BigInt(one.after) - BigInt(one.before))), "number"],
      ["Left", one => count(String(BigInt(one.end) - BigInt(one.after))), "number"],
    ]);
}

/** @type {(name: string, id: string) => Child} */
const trimButton = (name, id) =>
  actionButton("Trim", {
    name: "topic-trim",
    title: `Delete old records of ${name}`,
    warning: "You cannot undo this, and groups that have not read these records will miss them.",
    confirmation: `Trimmed the topic ${name}`,
    preview: trimPreview,
    fields: [
      ...positionFields("Delete", [
        ["age", "Records older than an age"],
        ["time", "Records before a date and time"],
        ["offset", "Records before an offset"],
        ["last", "All but the last records"],
        ["end", "All records"],
      ]),
      { name: "partition", label: "Only these partitions", hint: "All, or a list such as 0,2", wide: true },
    ],
    given: values => ({ name, id, before: positionOf(values), partition: values.partition.trim() }),
  });

/** @type {(found: Topic<Partition[]>, session: Session) => Child} */
const topicButtons = ({ name, id, partitions, replicas }, session) => [
  actionButton(
    "Delete",
    {
      name: "topic-delete",
      title: `Delete ${name}`,
      confirmation: `Deleted the topic ${name}`,
      given: () => ({ name, id }),
      done: () => location.assign(href("topics")),
      warning: `This deletes the topic and all of its records. ${session.millrace ? "You can undelete it only if the cluster has a trash." : "You cannot undo it."}`,
    },
    "bad",
  ),
  trimButton(name, id),
  actionButton("Resize", {
    name: "topic-alter",
    title: `Resize ${name}`,
    confirmation: `Resized the topic ${name}`,
    given: values => ({ ...values, name }),
    fields: [
      {
        name: "partitions",
        label: "Partitions (more of them change where keys go)",
        type: "number",
        hint: String(partitions.length),
      },
      { name: "replicas", label: "Replicas", type: "number", hint: String(replicas) },
    ],
  }),
  h("a.button.primary", { href: href("records", { topic: name }) }, "Browse records"),
];

/** @type {(name: string, session: Session) => Child} */
export function topic(name, session) {
  const details = use("topic-details", { names: name }),
    owner = session.operator ? use("topic-owners", { names: name }, 10000).data?.[0] : undefined;
  const known = details.data?.find(one => !one.message);
  return [
    heading(
      [link("Topics", "topics"), " / ", name],
      known && [healthBadge(known), owner && ` Managed by ${owner.object}`],
      known && topicButtons(known, session),
    ),
    ownerProblem(owner),
    loaded(details, ([{ message, partitions, replicas }]) => {
      if (message) return notice(message);
      const { local, tiered, rates } = measureTopic(details, name);
      const largest = highest(partitions.map(sizeOf)) ?? 0,
        total = sum(partitions.map(sizeOf));
      return [
        figures({
          "Partitions": count(partitions.length),
          "Replicas": replicas,
          "Local size": bytes(local),
          "Tiered size": bytes(tiered),
          "Records per second": count(rates.at(-1)?.[1]),
          "Skew (largest ÷ mean)": total ? `${((largest * partitions.length) / total).toFixed(1)}×` : UNKNOWN,
        }),
        tabs(
          {
            Partitions: () => partitionTable(name, partitions, largest),
            Consumers: () => groupList(name),
            Connectors: session.operator && (() => topicConnectors(name)),
            Schemas: () => topicSchemas(name),
            Configuration: () => settings("topic", name, { owner }),
          },
          { name },
        ),
      ];
    }),
  ];
}
