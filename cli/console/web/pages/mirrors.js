import { actionButton } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { UNKNOWN, byteRate, bytes, count, percent, plural, seconds, sum, time } from "../lib/format.js";
import { track } from "../lib/history.js";
import { badge, card, figures, heading, link, loaded, notice } from "../lib/parts.js";
import { bar, plot } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { longTable, numeric } from "../lib/tables.js";

const NAMES_SHOWN_MAX = 5;
/** @type {Values} */
const TONES = { Copying: "good", Promoted: "accent", Idle: "muted", Halted: "bad", Unreachable: "bad" };

/** @param {number | string} value */
const known = value => (Number(value) < 0 ? null : Number(value));

/** @param {number} ms */
const inSeconds = ms => (ms < 0 ? null : ms / 1000);

/** @param {MirrorLag} subject */
const stateBadge = ({ state }) => badge(state, TONES[state] ?? "warn");

/** @param {MirrorLag} subject */
const isOver = ({ state }) => state === "Promoted" || state === "Idle";

/** @param {Mirror} mirror */
const sourceOf = mirror => mirror.properties["bootstrap.servers"];

/** @param {Mirror} mirror */
const copiedBytes = ({ topics }) => sum(topics.filter(one => !isOver(one)).map(one => known(one.sizeBytes)));

/** @param {Mirror} mirror */
const timeLeft = mirror => (mirror.state === "Copying" ? seconds(inSeconds(mirror.timeLeftMs)) : UNKNOWN);

/** @param {(string | number)[]} names */
const listed = names =>
  (names.slice(0, NAMES_SHOWN_MAX).join(", ") || UNKNOWN) +
  (names.length > NAMES_SHOWN_MAX ? ` and ${count(names.length - NAMES_SHOWN_MAX)} more` : "");

/**
 * Rounds down, so that 100% means that nothing is left.
 * @type {(subject: MirrorLag, copied: number | null) => Child}
 */
function progress(subject, copied) {
  if (copied === null || subject.lagBytes < 0 || isOver(subject)) return UNKNOWN;
  const share = subject.lagBytes === 0 ? 1 : copied / (copied + subject.lagBytes);
  return h("div.row", {}, percent(Math.floor(share * 100)), bar("Progress", share));
}

/**
 * One row for each cause, with the partitions that it affects.
 * @param {MirroredTopic} topic
 */
function problemsOf({ name, state, problem, partitions }) {
  const causes = [...new Set(partitions.map(one => one.problem).filter(Boolean))];
  if (problem && !causes.some(cause => problem.endsWith(cause))) causes.unshift(problem);
  return causes.map(cause => {
    const affected = partitions.filter(one => one.problem === cause);
    const isHalted = affected.length > 0 ? affected.some(one => one.isHalted) : state === "Halted";
    return { name, cause, isHalted, indexes: affected.map(one => one.index) };
  });
}

/** @param {Mirror} mirror */
const mirrorButtons = ({ name, state }) => [
  state !== "Paused" &&
    actionButton("Pause", {
      name: "mirror-pause",
      title: `Pause ${name}`,
      confirmation: `Paused the mirror ${name}`,
      warning: "During a pause, the source's retention can delete records before they are copied.",
      given: () => ({ name }),
    }),
  (state === "Paused" || state === "Halted") &&
    actionButton("Resume", {
      name: "mirror-resume",
      title: `Resume ${name}`,
      confirmation: `Resumed the mirror ${name}`,
      given: () => ({ name }),
    }),
  actionButton(
    "Promote",
    {
      name: "mirror-promote",
      title: `Promote the topics of ${name}`,
      confirmation: "Promoted the topics",
      warning:
        "This ends the copy and makes the topics writable. Stop their producers first, because it is refused while the source grows.",
      fields: [
        { name: "topics", label: "Only these topics", hint: "All topics, or a regular expression", wide: true },
        {
          name: "keep-source",
          label: "If the source is Millrace",
          choices: [
            ["", "Make it the read-only standby"],
            ["true", "Leave it as it is"],
          ],
          wide: true,
        },
      ],
      given: values => ({ ...values, name }),
    },
    "primary",
  ),
];

/** @param {MirroredTopic[]} topics */
function problemsCard(topics) {
  const rows = topics.flatMap(problemsOf);
  return (
    rows.length > 0 &&
    card(
      "Problems",
      longTable(
        rows,
        "",
        [
          ["Topic", one => one.name, "text"],
          ["Partitions", one => listed(one.indexes)],
          ["Cause", one => [one.isHalted && badge("Halted", "bad"), ` ${one.cause}`], "text"],
        ],
        "problems",
        one => `${one.name} ${one.cause}`,
      ),
    )
  );
}

/** @param {MirroredTopic[]} topics */
function notesCard(topics) {
  const rows = topics.flatMap(({ name, notes, leftOut }) =>
    [...notes, ...leftOut.map(setting => `Not copied: ${setting}`)].map(text => ({ name, text })),
  );
  return (
    rows.length > 0 &&
    card(
      "Notes",
      longTable(
        rows,
        "",
        [
          ["Topic", one => one.name, "text"],
          ["Note", one => one.text, "text"],
        ],
        "notes",
        one => `${one.name} ${one.text}`,
      ),
    )
  );
}

/** @type {(mirror: Mirror, at: number) => Child} */
function details(mirror, at) {
  const { name, topics, applications } = mirror;
  const forgotten = topics.filter(one => one.recordsAtSource > 0);
  return [
    mirror.problems.map(text => notice(text)),
    forgotten.length > 0 &&
      notice(
        `The source has ${plural(sum(forgotten.map(one => one.recordsAtSource)) ?? 0, "record")} that this cluster lacks, in ${listed(forgotten.map(one => one.name))}. A producer may still write there.`,
        "warn",
      ),
    !isOver(mirror) && [
      figures({
        "Progress": progress(mirror, copiedBytes(mirror)),
        "Lag": seconds(inSeconds(mirror.lagMs)),
        "Records behind": count(known(mirror.lagRecords)),
        "Time left": timeLeft(mirror),
        "Groups": count(mirror.groups),
      }),
      h(
        "div.grid",
        {},
        plot("Lag in time", seconds, { "Behind the source": track(`mirror lag ${name}`, at, inSeconds(mirror.lagMs)) }),
        plot("Throughput", byteRate, { Copied: track(`mirror rate ${name}`, at, known(mirror.bytesPerSecond)) }),
      ),
    ],
    problemsCard(topics.filter(one => one.recordsAtSource <= 0)),
    card(
      "Topics",
      longTable(topics, "The mirror has no topics.", [
        ["Topic", one => link(one.name, "topics", { name: one.name }), "text"],
        ["State", one => [stateBadge(one), one.promotedMs >= 0 && ` ${time(one.promotedMs)}`]],
        numeric("Partitions", one => one.partitionCount),
        numeric("Size", one => known(one.sizeBytes), bytes),
        ["Progress", one => progress(one, known(one.sizeBytes))],
        numeric("Lag", one => inSeconds(one.lagMs), seconds),
        numeric("Records behind", one => known(one.lagRecords)),
      ]),
    ),
    card(
      "Applications at the source",
      longTable(
        applications,
        "No application was seen at the source in the last minute. A consumer appears when it commits, and a producer when the copy has reached its records.",
        [
          ["Application", one => one.name, "text"],
          ["Kind", one => one.kind],
          ["Topics", one => listed(one.topics), "text"],
          ["Clients", one => listed(one.clients), "text"],
        ],
        "applications",
        one => `${one.kind} ${one.name}`,
      ),
    ),
    notesCard(topics),
  ];
}

/** @param {string} name */
function mirror(name) {
  const status = use("actions/mirror-status", { name }),
    found = status.data?.result;
  return [
    heading(
      [link("Mirrors", "mirrors"), " / ", name],
      found && [stateBadge(found), ` from ${sourceOf(found)}`, found.owner && ` · KafkaMirror ${found.owner}`],
      found && !isOver(found) && mirrorButtons(found),
    ),
    loaded(status, ({ result }) => details(result, status.time)),
  ];
}

/** @param {Values} view */
export function mirrors({ name }) {
  if (name) return mirror(name);
  return [
    heading("Mirrors", "Copies of other clusters' topics, with the same offsets"),
    card(
      "",
      loaded(use("actions/mirror-list"), ({ result }) =>
        longTable(result, "There are no mirrors. Create one with a KafkaMirror or with millrace mirror create.", [
          ["Mirror", one => link(one.name, "mirrors", { name: one.name }), "text"],
          ["Source", sourceOf, "text"],
          ["State", stateBadge],
          numeric("Topics", one => one.topics.length),
          ["Progress", one => progress(one, copiedBytes(one))],
          numeric("Lag", one => inSeconds(one.lagMs), seconds),
          ["Time left", timeLeft, "number", one => known(one.timeLeftMs)],
        ]),
      ),
    ),
  ];
}
