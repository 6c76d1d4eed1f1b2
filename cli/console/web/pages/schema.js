// The pages of a subject, and of a schema ID.

import { differences, highlighted } from "../lib/code.js";
import { h } from "../lib/dom.js";
import { UNKNOWN, count } from "../lib/format.js";
import { filters } from "../lib/forms.js";
import {
  badge,
  card,
  copyable,
  empty,
  facts,
  heading,
  link,
  loaded,
  notice,
  ownerProblem,
  tabs,
} from "../lib/parts.js";
import { use } from "../lib/store.js";
import { longTable } from "../lib/tables.js";
import { FORMATS, checkButton, deleteButton, levelButton, registerButton, schemaText } from "./schema_actions.js";

const INTERVAL_MS = 10000;

/** @param {{subject: string, version?: number}} one */
export const subjectLink = ({ subject, version }) =>
  link(subject, "schemas", { name: subject, version: String(version ?? "") });

/** @param {{topic?: string}} one */
export const topicLink = ({ topic }) => (topic ? link(topic, "topics", { name: topic, tab: "schemas" }) : UNKNOWN);

/** @type {(found: Schema, name: string) => Child} */
function definition(found, name) {
  const text = schemaText(found),
    context = /^:\.[^:]*:/.exec(name)?.[0] ?? "";
  return [
    h(
      "section.card.tall",
      {},
      copyable("Definition", text, highlighted(text)),
      found.guid && h("small.help", {}, `GUID ${found.guid}`),
    ),
    found.references.length > 0 &&
      card(
        "References",
        longTable(
          found.references,
          "",
          [
            ["Name", one => h("code", {}, one.name), "text"],
            [
              "Subject",
              one =>
                subjectLink({ ...one, subject: one.subject.startsWith(":.") ? one.subject : context + one.subject }),
              "text",
            ],
            ["Version", one => one.version, "number"],
          ],
          "references",
        ),
      ),
  ];
}

/** @param {Api["schema"]} found */
const usage = ({ uses, partial }) =>
  card(
    "",
    partial && notice("This list may be incomplete", "warn"),
    longTable(
      uses,
      "No live version was found for this schema.",
      [
        ["Topic", topicLink, "text"],
        ["Subject", subjectLink, "text"],
        ["Version", one => one.version],
        ["Relation", one => (one.references ? "References this schema" : "Has this schema")],
      ],
      "page",
      JSON.stringify,
    ),
    h("small.help", {}, "A topic appears if the subject is named after it."),
  );

/** @type {(found: Subject, view: Values) => Child} */
function changes({ version, liveVersions }, { name, from, lines }) {
  if (!liveVersions.includes(version)) return card("", empty("A deleted version cannot be compared."));
  const others = [...liveVersions.filter(one => one < version).reverse(), ...liveVersions.filter(one => one > version)];
  if (others.length === 0) return card("", empty("The subject has no other version."));
  const other = others.find(one => String(one) === from) ?? others[0];
  const [older, newer] = [Math.min(other, version), Math.max(other, version)].map(String);
  return h(
    "section.card.tall",
    {},
    filters([
      {
        name: "from",
        label: "Compare with",
        value: String(other),
        choices: others.map(one => [String(one), `Version ${one}`]),
      },
      {
        name: "lines",
        label: "Show",
        choices: [
          ["", "Changed lines"],
          ["all", "All lines"],
        ],
      },
    ]),
    h("h3", {}, `From version ${older} to version ${newer}`),
    loaded(use("actions/schema-diff", { name, from: older, to: newer }, INTERVAL_MS), ({ result }) =>
      result.equal ? empty("The schemas are equal.") : differences(result.lines, lines === "all"),
    ),
  );
}

/** @param {Subject} found */
function versionChoice({ version, versions, liveVersions }) {
  const live = new Set(liveVersions);
  const remark = (/** @type {number} */ one) =>
    one === liveVersions.at(-1) ? " (latest)" : live.has(one) ? "" : " (deleted)";
  return filters([
    {
      name: "version",
      label: "Version",
      value: String(version),
      choices: [...versions].reverse().map(one => [String(one), one + remark(one)]),
    },
  ]);
}

/** @type {(view: Values, session: Session) => Child} */
export function subject(view, session) {
  const { name, version } = view;
  const details = use("subject", { name, version }, INTERVAL_MS),
    level = use("actions/schema-level", { name }, INTERVAL_MS).data?.result,
    owner = session.operator ? use("schema-owners", { names: name }, INTERVAL_MS).data?.[0] : undefined;
  const known = details.data;
  return [
    heading(
      [link("Schemas", "schemas"), " / ", name],
      [known && badge(FORMATS[known.type] ?? known.type, "accent"), owner && ` Managed by ${owner.object}`],
      known && [
        deleteButton(name, known),
        levelButton(name, level),
        checkButton(name, known),
        registerButton(name, known),
      ],
    ),
    ownerProblem(owner),
    loaded(details, found => {
      const used = use("schema", { id: String(found.id), name, version: String(found.version) }, 3 * INTERVAL_MS);
      const topics = [...new Set(used.data?.uses.flatMap(one => one.topic ?? []))];
      return [
        !found.liveVersions.includes(found.version) &&
          notice("This version is deleted, but its records can still be decoded", "warn"),
        h(
          "div.card.summary",
          {},
          versionChoice(found),
          h(
            "dl",
            {},
            facts({
              ID: found.id,
              Compatibility: [level?.compatibility ?? UNKNOWN, " ", level?.inherited && badge("Default")],
              Topics: [topicLink({ topic: topics[0] }), topics.length > 1 && ` and ${count(topics.length - 1)} more`],
            }),
          ),
        ),
        tabs(
          {
            "Schema": () => definition(found, name),
            "Differences": () => changes(found, view),
            "Used by": () => loaded(used, usage),
          },
          { name, version },
        ),
      ];
    }),
  ];
}

/** @param {string} id */
export function schemaById(id) {
  const found = use("schema", { id }, 3 * INTERVAL_MS);
  return [
    heading(
      [link("Schemas", "schemas"), ` / ID ${id}`],
      found.data && badge(FORMATS[found.data.type] ?? found.data.type, "accent"),
    ),
    loaded(found, data => [usage(data), definition(data, "")]),
  ];
}
