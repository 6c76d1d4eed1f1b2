import { actionButton, previewButton, useSession } from "../lib/actions.js";
import { indented, plural, sentence } from "../lib/format.js";
import { linesOf } from "../lib/forms.js";
import { notice } from "../lib/parts.js";
import { href } from "../lib/route.js";
import { call } from "../lib/store.js";

/** @type {Values} */
export const FORMATS = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
const LEVELS = {
  BACKWARD: "a new version can read the latest one's data",
  BACKWARD_TRANSITIVE: "a new version can read all earlier data",
  FORWARD: "the latest version can read a new one's data",
  FORWARD_TRANSITIVE: "all earlier versions can read a new one's data",
  FULL: "both directions, with the latest version",
  FULL_TRANSITIVE: "both directions, with all earlier versions",
  NONE: "every change is accepted",
};

/** @param {Schema} found */
export const schemaText = ({ type, schema }) =>
  type === "PROTOBUF" ? schema.replaceAll("\r\n", "\n") : indented(schema);

/** @type {typeof actionButton} */
const schemaButton = (verb, action, style) => !useSession().data?.sharedRegistry && actionButton(verb, action, style);

/** @param {Arguments} given */
async function verdict(given) {
  const [{ compatible, version, messages }] = (await call("actions/schema-check", given)).result;
  if (!compatible) throw new Error(["The registry would refuse this schema:", ...messages.map(sentence)].join("\n"));
  return () => [
    version
      ? notice(`This schema is already version ${version}`, "accent")
      : notice("The schema is valid and compatible", "good"),
    messages.map(text => notice(text, "warn")),
  ];
}

/** @type {(subject: string, from?: Schema) => Field[]} */
const schemaFields = (subject, from) => [
  { name: "subject", label: "Subject", value: subject, hint: "TOPIC-value or TOPIC-key", required: true },
  { name: "type", label: "Format", value: from?.type, choices: Object.entries(FORMATS) },
  { name: "text", label: "Schema", type: "lines", rows: 13, required: true, value: from && schemaText(from) },
  {
    name: "reference",
    label: "References, one on each line",
    type: "lines",
    rows: 2,
    hint: "NAME=SUBJECT@VERSION",
    value: from?.references.map(one => `${one.name}=${one.subject}@${one.version}`).join("\n"),
  },
];

/** @param {Values} values */
const schemaArguments = ({ subject, type, text, reference }) => ({
  subject: subject.trim(),
  type: type.toLowerCase(),
  text,
  reference: linesOf(reference),
});

/** @type {(subject: string, from?: Schema) => Child} */
export const registerButton = (subject, from) =>
  schemaButton(
    from ? "Add version" : "Register schema",
    {
      name: "schema-register",
      title: from ? `Add a version to ${subject}` : "Register a schema",
      fields: schemaFields(subject, from),
      given: schemaArguments,
      preview: verdict,
      confirmation: (_, [made]) => `The schema is version ${made.version} of ${made.subject}, with ID ${made.id}`,
      done: (_, [made]) => location.assign(href("schemas", { name: made.subject, version: String(made.version) })),
    },
    "primary",
  );

/** @type {(subject: string, from: Schema) => Child} */
export const checkButton = (subject, from) =>
  previewButton("Check a change", {
    name: "schema-check",
    title: "Check a schema without registering it",
    fields: schemaFields(subject, from),
    given: schemaArguments,
    preview: verdict,
  });

/**
 * The subject "" stands for the default of all subjects.
 * @type {(name: string, level?: Level) => Child}
 */
export function levelButton(name, level) {
  /** @type {[string, string][]} */
  const choices = Object.entries(LEVELS).map(([key, meaning]) => [key, `${key}: ${meaning}`]);
  if (name && !level?.inherited) choices.push(["", "The default; this also removes the subject's other settings"]);
  return (
    level &&
    schemaButton("Set compatibility", {
      name: "schema-set-level",
      title: name ? `Set the compatibility level of ${name}` : "Set the default compatibility level",
      help: "The level applies to new versions. With BACKWARD you upgrade consumers first, and with FORWARD producers.",
      confirmation: (_, result) => `The compatibility level is now ${result.compatibility}`,
      fields: [{ name: "set", label: "Level", value: level.compatibility, choices, wide: true }],
      given: ({ set }) => ({ name, set, global: String(!name), unset: String(!set) }),
    })
  );
}

/** @type {(name: string, found: Subject) => Child} */
export function deleteButton(name, { version, versions, liveVersions }) {
  const isPermanent = !liveVersions.includes(version);
  /** @type {[string, string][]} */
  const choices = [[String(version), `Version ${version}`]];
  if (!isPermanent || liveVersions.length === 0) choices.push(["all", "All versions"]);
  return schemaButton(
    isPermanent ? "Delete permanently" : "Delete",
    {
      name: "schema-delete",
      title: `Delete from ${name}`,
      warning: isPermanent
        ? "You cannot undo this. Records with such a schema can no longer be decoded, unless another subject has it."
        : "Existing records stay readable, but producers that do not register their schemas can no longer use a deleted version.",
      fields: [{ name: "which", label: "Delete", choices }],
      given: ({ which }) => ({ name, version: which === "all" ? "" : which, permanent: String(isPermanent) }),
      confirmation: (_, result) => `Deleted ${plural(result.versions.length, "version")} of ${name}`,
      done: ({ which }) => location.assign(href("schemas", which === "all" || versions.length === 1 ? {} : { name })),
    },
    "bad",
  );
}
