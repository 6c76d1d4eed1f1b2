// Shows the key or the value of a record.

import { highlighted } from "../lib/code.js";
import { h } from "../lib/dom.js";
import { bytes, indented } from "../lib/format.js";
import { badge, link, notice } from "../lib/parts.js";

const PREVIEW_CHARACTERS = 300;

/** @type {[string, string][]} */
export const NUMBER_FORMATS = [
  ["short", "Short (2 bytes)"],
  ["int", "Integer (4 bytes)"],
  ["long", "Long (8 bytes)"],
  ["float", "Float"],
  ["double", "Double"],
];
/** @type {[string, string][]} */
const FORMATS = [
  ["", "Automatic"],
  ["json", "JSON"],
  ["text", "Text"],
  ["hex", "Hex"],
  ["schema", "Schema registry"],
  ...NUMBER_FORMATS,
];
export const FORMAT_FIELDS = [
  { name: "keyFormat", label: "Key format", choices: FORMATS },
  { name: "valueFormat", label: "Value format", choices: FORMATS },
];

/** @param {Part} part */
const isJson = ({ format }) => format !== "text" && format !== "hex";

/** @type {(name: string, title: string) => Child} */
const typeBadge = (name, title) => h("span.badge.accent.record-type", { title }, name);

/** @type {(part: Part | null, whenNull?: string, showsType?: boolean) => Child} */
export function partPreview(part, whenNull = "null", showsType = false) {
  if (!part?.text) return badge(part ? "empty" : whenNull);
  const mark = part.problem
    ? badge("not decoded", "warn")
    : !["text", "json"].includes(part.format) && badge(part.format);
  const text = part.text.slice(0, PREVIEW_CHARACTERS);
  return h(
    "div.row",
    {},
    showsType && part.type && typeBadge(part.type.slice(part.type.lastIndexOf(".") + 1), part.type),
    mark,
    h("code.clip", {}, isJson(part) ? highlighted(text) : text),
  );
}

/** @param {Part} part */
function laidOut(part) {
  if (part.format === "hex") return part.text.replace(/.{1,32}/g, line => `${line.replace(/../g, "$& ")}\n`);
  return isJson(part) ? highlighted(indented(part.text)) : part.text;
}

/** @type {(title: string, part: Part | null, actions: Child) => Child} */
export const partDetails = (title, part, actions) =>
  h(
    "div.stack",
    {},
    h(
      "div.row.apart",
      {},
      h(
        "h3.row",
        {},
        title,
        part
          ? [
              badge(part.format),
              part.type && typeBadge(part.type, part.type),
              badge(bytes(part.bytes)),
              part.schemaId !== undefined && link(`schema ${part.schemaId}`, "schemas", { id: String(part.schemaId) }),
            ]
          : badge("null"),
      ),
      part && h("div.row", {}, actions),
    ),
    part?.problem && notice(part.problem, "warn"),
    part?.text && h("pre", { tabindex: 0 }, laidOut(part)),
    part?.truncated && h("p.muted", {}, "Only the beginning is shown. A copy or a download has all of it."),
  );
