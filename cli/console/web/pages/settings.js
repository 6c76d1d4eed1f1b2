// The configuration of a topic, a group or a broker.

import { actionButton } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { UNKNOWN } from "../lib/format.js";
import { SEARCH, filters, matchesSearch } from "../lib/forms.js";
import { badge, card, link, loaded } from "../lib/parts.js";
import { use } from "../lib/store.js";
import { longTable } from "../lib/tables.js";
import { inLargestUnit, inOwnUnit, inWords, unitsOf } from "../lib/units.js";

export const DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";

// By their numbers in Kafka's protocol, the most specific first.
const SOURCES = new Map([
  [1, "This topic"],
  [8, "This group"],
  [2, "Broker"],
  [3, "All brokers"],
  [4, "Broker's file"],
  [5, "Default"],
]);
const ALL_BROKERS = 3,
  OWN_SOURCES = { topic: [1], group: [8], broker: [2, ALL_BROKERS] };
const FREQUENT = /^(cleanup\.policy|retention\.(ms|bytes)|max\.message\.bytes|min\.insync\.replicas)$/;
const CHOICES = new Map([
  ["cleanup.policy", ["delete", "compact", "compact,delete"]],
  ["compression.type", ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"]],
  ["message.timestamp.type", ["CreateTime", "LogAppendTime"]],
  ["share.isolation.level", ["read_uncommitted", "read_committed"]],
]);

/**
 * Apache Kafka writes its documentation in HTML.
 * @param {Setting} setting
 */
const helpOf = ({ help }) =>
  help.replace(/<\/?(code|a|b|i|em)\b[^<>]*>|`/g, "").replace(/<\/?(p|br|ul|ol|li)\b[^<>]*>/g, " ");

/** @type {(setting: Setting) => Field[]} */
function valueFields({ key, value, boolean }) {
  const units = unitsOf(key),
    { amount, unit } = inLargestUnit(value ?? "", units);
  const known = boolean ? ["true", "false"] : CHOICES.get(key.replace(/^log\./, ""));
  // Someone who replaces -1 with 7 does not mean to keep 7 ms of records.
  const offered = key.includes("retention.") && !(Number(amount) > 0) ? (key.endsWith("bytes") ? "GiB" : "days") : unit;
  const field = { name: "value", label: "Value", value: amount };
  if (known) return [{ ...field, choices: [...new Set([amount, ...known])] }];
  return units.length === 0
    ? [field]
    : [field, { name: "unit", label: "Unit", value: offered, choices: units.map(([name]) => name) }];
}

/** @type {(kind: keyof typeof OWN_SOURCES, name: string, setting: Setting) => Child} */
function settingButtons(kind, name, setting) {
  const { key, source } = setting;
  /** @type {(isForAll: boolean) => Arguments} */
  const subject = isForAll => (isForAll ? { "all-brokers": "true" } : { [kind === "topic" ? "name" : kind]: name });
  /** @type {Field} */
  const scope = {
    name: "scope",
    label: "Applies to",
    wide: true,
    value: source === ALL_BROKERS ? "all" : "",
    when: () => kind === "broker",
    choices: [
      ["", "This broker"],
      ["all", "All brokers without a value of their own"],
    ],
  };
  return h(
    "div.row.end",
    {},
    OWN_SOURCES[kind].includes(source) &&
      actionButton("Reset", {
        name: kind === "topic" ? "topic-alter" : `${kind}-unset`,
        title: `Reset ${key} to its default${source === ALL_BROKERS ? " on all brokers" : ""}`,
        confirmation: `Reset ${key}`,
        given: () => ({ ...subject(source === ALL_BROKERS), unset: key }),
      }),
    actionButton("Edit", {
      name: kind === "topic" ? "topic-alter" : `${kind}-set`,
      title: `Edit ${key}`,
      help: helpOf(setting),
      confirmation: `Saved ${key}`,
      fields: [...valueFields(setting), scope],
      given: values => ({
        ...subject(values.scope === "all"),
        set: `${key}=${inOwnUnit(values.value.trim(), values.unit, unitsOf(key))}`,
      }),
    }),
  );
}

/** @param {Setting} setting */
function valueCell({ key, value, secret }) {
  if (secret) return badge("Secret");
  if (!value) return UNKNOWN;
  if (key === DEAD_LETTER_TOPIC) return link(value, "records", { topic: value });
  return [h("code", {}, value), h("small.help", {}, inWords(key, value))];
}

/**
 * @param {keyof typeof OWN_SOURCES} kind
 * @param {string} name
 * @param {{owner?: Owner, isFixed?: boolean, applies?: (key: string) => boolean}} options
 */
export function settings(kind, name, { owner, isFixed, applies = () => true }) {
  const owned = [...Object.keys(owner?.spec.config ?? {}), ...(owner?.status.configKeys ?? [])];
  const isOwn = (/** @type {Setting} */ one) => OWN_SOURCES[kind].includes(one.source);
  const rank = (/** @type {Setting} */ one) =>
    2 * [...SOURCES.keys()].indexOf(one.source) - Number(FREQUENT.test(one.key));
  return card(
    "",
    filters([{ ...SEARCH, hint: "Part of a name or a description" }]),
    loaded(use("settings", { [kind]: name }), all =>
      longTable(
        all
          .filter(one => (isOwn(one) || applies(one.key)) && matchesSearch(`${one.key} ${one.help}`))
          .sort(
            (a, b) =>
              Number(matchesSearch(b.key)) - Number(matchesSearch(a.key)) ||
              rank(a) - rank(b) ||
              a.key.localeCompare(b.key),
          ),
        "No property matches.",
        [
          ["Property", one => [h("code", {}, one.key), h("small.help", {}, helpOf(one))], "prose", one => one.key],
          ["Value", valueCell, "text", one => one.value],
          [
            "Source",
            one =>
              badge(
                owned.includes(one.key) ? "Manifest" : (SOURCES.get(one.source) ?? "Other"),
                isOwn(one) ? "accent" : "muted",
              ),
            "",
            rank,
          ],
          // The equivalent command would show a secret.
          ["", one => !one.readOnly && !one.secret && !isFixed && settingButtons(kind, name, one)],
        ],
      ),
    ),
  );
}
