// The dialog that produces a record. The server encodes it with the topic's schemas.

import { actionButton, useSession } from "../lib/actions.js";
import { indented } from "../lib/format.js";
import { linesOf } from "../lib/forms.js";
import { use } from "../lib/store.js";
import { NUMBER_FORMATS } from "./record_parts.js";

const SCHEMA_RELOAD_MS = 15000;

/** @type {Values} */
const SCHEMA_TYPES = { "avro": "Avro", "protobuf": "Protobuf", "json-schema": "JSON Schema" };

/**
 * The members of a JSON record for its key or value.
 * @type {(part: string, values: Values) => object}
 */
function members(part, values) {
  const kind = values[`${part}Kind`],
    type = values[`${part}Type`],
    text = values[`${part}:${type ?? ""}`];
  if (kind === "null") return { [part]: null };
  if (part === "key" && !text) return {};
  if (kind === "base64") return { [`${part}Base64`]: text };
  return { [part]: text, [`${part}Format`]: kind || undefined, [`${part}Type`]: type };
}

/**
 * A record in the format of `millrace records produce -i json`.
 * @param {Values} values
 */
function recordText(values) {
  const pairs = linesOf(values.headers)
    .map(line => line.split(/=(.*)/))
    .map(([name, text]) => ({ name, value: text ?? null }));
  return JSON.stringify({
    ...members("key", values),
    ...members("value", values),
    partition: values.partition ? Number(values.partition) : undefined,
    headers: pairs.length ? pairs : undefined,
  });
}

/** @type {(part: string, schema?: Encoding | null) => [string, string][]} */
function kinds(part, schema) {
  /** @type {[string, string][]} */
  const all = [
    ["", schema ? `JSON for ${SCHEMA_TYPES[schema.format]}` : "Text or JSON"],
    ["base64", "Base64"],
    ["null", part === "key" ? "null" : "null (a tombstone)"],
    ...NUMBER_FORMATS,
  ];
  return schema === null ? all : [...all, ["text", "Text, ignoring the schema"]];
}

/** @type {(label: string, topic: string) => Field[]} */
function partFields(label, topic) {
  const part = label.toLowerCase();
  const schema = use("record/encoding", { topic, part }, SCHEMA_RELOAD_MS).data;
  const types = schema?.types ?? [];
  const hasChoice = (/** @type {Values} */ values) => types.length > 1 && !values[`${part}Kind`];
  /** @type {(name: string, example?: string) => Field} */
  const textField = (name, example = "") => ({
    name: `${part}:${name}`,
    label,
    when: values => values[`${part}Kind`] !== "null" && name === (hasChoice(values) ? values[`${part}Type`] : ""),
    help: schema ? `The topic's ${part}s have the schema ${schema.subject}, version ${schema.version}.` : undefined,
    ...(part === "key"
      ? { hint: example ? `null, or ${example}` : "null", wide: true }
      : { type: "lines", rows: schema ? 7 : 5, value: indented(example) }),
  });
  return [
    { name: `${part}Kind`, label: `The ${part} is`, choices: kinds(part, schema) },
    { name: `${part}Type`, label: `${label} type`, choices: types.map(one => one.name), when: hasChoice },
    textField("", types.length === 1 ? types[0].example : ""),
    ...(types.length > 1 ? types.map(one => textField(one.name, one.example)) : []),
  ];
}

/** @type {(name: string, done: () => unknown) => Child} */
export const produceButton = (name, done) =>
  !useSession().data?.readOnly &&
  actionButton(
    "Produce",
    {
      name: "records-produce",
      title: `Produce a record to ${name}`,
      confirmation: `The record was written to ${name}`,
      fields: [
        { name: "partition", label: "Partition", type: "number", hint: "Chosen by the key" },
        ...partFields("Key", name),
        ...partFields("Value", name),
        { name: "headers", label: "Headers, one on each line", type: "lines", rows: 2, hint: "name=value" },
      ],
      given: values => ({ name, record: recordText(values) }),
      done,
    },
    "primary",
  );
