// Numbers, times and JSON as text. An unknown value is a dash.

/** @typedef {number | null | undefined} Amount */

export const UNKNOWN = "–";

/** @param {number} value */
const rounded = value => String(value >= 100 ? Math.round(value) : Number(value.toPrecision(value < 1 ? 2 : 3)));

/** @param {Amount | string} value */
export const count = value =>
  value == null ? UNKNOWN : (typeof value === "string" ? BigInt(value) : Math.round(value)).toLocaleString("en");

/**
 * Offsets have no separators, because people copy them.
 * @param {string | null} value
 */
export const exact = value => value ?? UNKNOWN;

/** @type {(amount: number, noun: string) => string} */
export const plural = (amount, noun) => `${count(amount)} ${noun}${amount === 1 ? "" : "s"}`;

/** @param {Amount} value */
export function bytes(value) {
  if (value == null) return UNKNOWN;
  const power = Math.min(5, Math.floor(Math.log2(Math.max(value, 1)) / 10));
  return `${rounded(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}

/** @param {Amount} value */
export const byteRate = value => (value == null ? UNKNOWN : `${bytes(value)}/s`);

/** @param {Amount} value */
export const percent = value => (value == null ? UNKNOWN : `${Math.round(value)}%`);

/** @param {Amount} value */
export function seconds(value) {
  if (value == null) return UNKNOWN;
  if (value > 0 && value < 1) return `${rounded(value * 1000)} ms`;
  if (value < 120) return `${rounded(value)} s`;
  if (value < 7200) return `${Math.round(value / 60)} min`;
  return value < 172800 ? `${Math.round(value / 3600)} h` : `${count(value / 86400)} days`;
}

/**
 * The local time. A timestamp that is not a date stays a number.
 * @param {Amount | string} value
 */
export function time(value) {
  if (value == null || value === -1) return UNKNOWN;
  const date = new Date(value);
  return isNaN(date.getTime()) ? String(value) : date.toLocaleString("sv"); // This locale writes ISO 8601.
}

/** @param {Amount | string} value */
export const age = value =>
  value ? seconds(Math.max(0, Math.round((Date.now() - new Date(value).getTime()) / 1000))) : UNKNOWN;

/**
 * Makes a sentence of a message. Names of properties keep their spelling.
 * @param {string} text
 */
export const sentence = text =>
  text.replace(/^[a-z](?=[a-z]* )/, first => first.toUpperCase()) + (/[.?!]$|^$/.test(text) ? "" : ".");

/** @param {Place} at */
export const place = at => `${at.topic}-${at.partition}`;

/**
 * The sum of the known values, or null if there are none.
 * @param {(Amount | string)[]} values
 */
export const sum = values =>
  values.some(one => one != null) ? values.map(one => Number(one ?? 0)).reduce((a, b) => a + b) : null;

/** @param {Amount[]} values */
export const highest = values =>
  values.some(one => one != null) ? values.map(one => one ?? 0).reduce((a, b) => Math.max(a, b)) : null;

/**
 * Indents JSON without parsing it, so that its numbers stay exact. The text may be truncated.
 * @param {string} text
 */
export function indented(text) {
  const DEPTH_MAX = 20;
  let depth = 0;
  const line = () => `\n${"  ".repeat(Math.max(0, Math.min(depth, DEPTH_MAX)))}`;
  return text.replace(/"(?:[^"\\]+|\\.)*"?|\{\}|\[\]|[{}[\],:]|\s+/g, piece => {
    if (piece === "{" || piece === "[") depth++;
    if (piece === "}" || piece === "]") depth--;
    if (piece === "{" || piece === "[" || piece === ",") return piece + line();
    if (piece === "}" || piece === "]") return line() + piece;
    return piece === ":" ? ": " : piece.trim();
  });
}
