// Lists of subjects.

import { h } from "../lib/dom.js";
import { UNKNOWN } from "../lib/format.js";
import { SEARCH, filters } from "../lib/forms.js";
import { badge, card, empty, heading, link, loaded, table } from "../lib/parts.js";
import { use } from "../lib/store.js";
import { listArguments, pagedTable } from "../lib/tables.js";
import { schemaById, subject, subjectLink, topicLink } from "./schema.js";
import { FORMATS, levelButton, registerButton } from "./schema_actions.js";

const INTERVAL_MS = 15000;
const OFF =
  "The cluster runs no schema registry. Turn it on with spec.schemaRegistry or millrace.schemas.listener, or start the console with --schema-registry URL.";

/** @type {(paged: Api["subjects"], whenEmpty: string) => Child} */
const subjectTable = (paged, whenEmpty) =>
  paged.off
    ? empty(OFF)
    : pagedTable(paged, whenEmpty, { Subject: "name" }, [
        ["Subject", one => subjectLink({ subject: one.subject }), "text"],
        ["Format", one => (one.type ? badge(FORMATS[one.type] ?? one.type) : UNKNOWN)],
        ["Topic", topicLink, "text"],
        ["Compatibility", one => one.compatibility ?? UNKNOWN],
        ["Latest version", one => one.version ?? UNKNOWN, "number"],
        ["ID", one => one.id ?? UNKNOWN, "number"],
      ]);

/**
 * What producers really write, whatever the subjects are named.
 * @param {Api["records"]} newest
 */
function schemasInRecords({ records }) {
  const rows = /** @type {const} */ (["key", "value"]).flatMap(part => {
    const ids = records.flatMap(one => (one[part] ? [String(one[part]?.schemaId ?? "")] : []));
    return [...new Set(ids)].map(id => ({ part, id, amount: ids.filter(one => one === id).length }));
  });
  return table(
    rows,
    "No records were found.",
    [
      ["Part", one => (one.part === "key" ? "Key" : "Value")],
      ["Schema", ({ id }) => (id ? link(`ID ${id}`, "schemas", { id }) : "No schema ID"), "text"],
      ["Records", one => `${one.amount} of ${records.length}`, "number"],
    ],
    one => one.part + one.id,
  );
}

/** @param {string} topic */
export const topicSchemas = topic =>
  loaded(use("subjects", { ...listArguments(), topic }, INTERVAL_MS), paged => [
    card(
      "Subjects",
      subjectTable(paged, "No subject is named after this topic."),
      !paged.off && h("div.row.end", {}, registerButton(`${topic}-value`)),
    ),
    !paged.off && card("In the newest records", loaded(use("records", { topic }, INTERVAL_MS), schemasInRecords)),
  ]);

/** @type {(view: Values, session: Session) => Child} */
export function schemas(view, session) {
  if (view.name) return subject(view, session);
  if (view.id) return schemaById(view.id);
  const subjects = use("subjects", { ...listArguments(), deleted: view.deleted }, INTERVAL_MS);
  const isOff = subjects.data?.off,
    level = isOff ? undefined : use("actions/schema-level", {}, INTERVAL_MS).data?.result;
  const id = /^(\d+|[\da-f-]{36})$/.exec(view.search?.trim())?.[0];
  return [
    heading(
      "Schemas",
      ["Subjects and their versions", level && ` · default compatibility ${level.compatibility}`],
      !isOff && [levelButton("", level), registerButton("")],
    ),
    card(
      "",
      !isOff &&
        filters([
          { ...SEARCH, hint: "Part of a subject, or a schema ID" },
          {
            name: "deleted",
            label: "Show",
            choices: [
              ["", "Live subjects"],
              ["true", "Deleted subjects"],
            ],
          },
        ]),
      id && h("p", {}, link(`Show the schema with ID ${id}`, "schemas", { id })),
      loaded(subjects, paged =>
        subjectTable(paged, view.search || view.deleted ? "No subject matches." : "There are no schemas yet."),
      ),
    ),
  ];
}
