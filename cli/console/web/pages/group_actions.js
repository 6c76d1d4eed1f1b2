import { actionButton, previewTable, warningNotices } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { UNKNOWN, count, place, plural, sum } from "../lib/format.js";
import { table } from "../lib/parts.js";
import { positionFields, positionOf } from "../lib/positions.js";
import { href } from "../lib/route.js";
import { call } from "../lib/store.js";
import { DEAD_LETTER_TOPIC } from "./settings.js";

/** @param {Arguments} given */
async function resetPreview(given) {
  const { result, warnings } = await call("actions/group-reset-preview", given);
  return () => [
    warningNotices(warnings ?? []),
    previewTable(result, "There are no offsets to reset.", [
      ["Partition", place, "text"],
      ["Before", one => one.before ?? UNKNOWN, "number"],
      ["After", one => one.after, "number"],
      ["Change", one => count(one.before && String(BigInt(one.after) - BigInt(one.before))), "number"],
    ]),
  ];
}

/** @param {Arguments} given */
async function redrivePreview(given) {
  const { partitions, skipped, remaining } = (await call("actions/group-redrive-preview", given)).result;
  return () => [
    table(partitions, "Found no dead letters to send back.", [
      ["Partition", place, "text"],
      ["Records", one => count(one.records), "number"],
    ]),
    skipped > 0 && h("p.muted", {}, `This skips ${plural(skipped, "invalid dead letter")}.`),
    remaining > 0 &&
      h("p.muted", {}, `This leaves ${plural(remaining, "record")} of the dead-letter topic for the next redrive.`),
  ];
}

/** @param {GroupPartition[]} partitions */
const topicsIn = partitions => [...new Set(partitions.map(one => one.topic))];

/** @type {Field} */
const PARTITIONS = { name: "partitions", label: "Only these partitions", hint: "All, or a list such as 0,2" };
const OTHER_TOPIC = "*"; // No topic has this name.

/** @param {Values} values */
const topicChoice = ({ topic, other, partitions = "" }) =>
  (other ?? topic) + (partitions.trim() && `:${partitions.trim().split(/[\s,]+/)}`);

/** @param {Group} group */
export const groupButtons = ({ group: name, type, config, partitions }) => [
  actionButton(
    "Delete",
    {
      name: "group-delete",
      title: `Delete ${name}`,
      confirmation: `Deleted the group ${name}`,
      warning: "This deletes the group's offsets.",
      given: () => ({ name }),
      done: () => location.assign(href("groups")),
    },
    "bad",
  ),
  partitions.some(one => one.committed !== null) &&
    actionButton("Delete offsets", {
      name: "group-delete-offsets",
      title: `Delete offsets of ${name}`,
      warning:
        "The group forgets its position in this topic. If it reads the topic again, it may skip or repeat records.",
      confirmation: values => `Deleted the offsets in ${topicChoice(values)}`,
      fields: [
        { name: "topic", label: "Topic", choices: topicsIn(partitions) },
        { ...PARTITIONS, when: () => type !== "share" },
      ],
      given: values => ({ name, topic: topicChoice(values) }),
    }),
  Boolean(config?.[DEAD_LETTER_TOPIC]) &&
    actionButton("Redrive", {
      name: "group-redrive",
      title: `Redrive the dead letters of ${name}`,
      confirmation: (_, /** @type {Api["actions/group-redrive-preview"]["result"]} */ { partitions }) =>
        `Sent ${plural(sum(partitions.map(one => one.records)) ?? 0, "dead letter")} back`,
      preview: redrivePreview,
      warning:
        "This appends the records to their source topics. Every group that consumes those topics will receive them again.",
      fields: [
        {
          name: "skip-invalid",
          label: "If a dead letter cannot be sent back",
          choices: [
            ["", "Stop"],
            ["true", "Skip it"],
          ],
          wide: true,
        },
      ],
      given: values => ({ ...values, name }),
    }),
  actionButton(
    "Reset offsets",
    {
      name: "group-reset",
      title: `Reset the offsets of ${name}`,
      confirmation: (_, result) => `Reset the offsets of ${plural(result.length, "partition")}`,
      preview: resetPreview,
      fields: [
        ...positionFields("Reset to", [
          ["beginning", "The beginning"],
          ["end", "The end"],
          ["time", "A date and time"],
          ["age", "Some time ago"],
          ["offset", "An offset"],
          ["last", "The last records"],
          ["shift", "A distance from the current offsets"],
        ]),
        {
          name: "topic",
          label: "Topic",
          choices: [["", "All of the group's topics"], ...topicsIn(partitions), [OTHER_TOPIC, "Another topic"]],
        },
        { name: "other", label: "Name of the topic", required: true, when: ({ topic }) => topic === OTHER_TOPIC },
        { ...PARTITIONS, when: ({ topic }) => Boolean(topic) },
      ],
      given: values => ({
        name,
        topic: topicChoice(values),
        shift: values.shift && String(Number(values.shift)),
        to: values.kind === "shift" ? "" : positionOf(values),
      }),
    },
    "primary",
  ),
];
