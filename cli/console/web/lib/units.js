// The units of properties, which follow from their names.

import { bytes, count, seconds } from "./format.js";

/** @typedef {[name: string, factor: bigint][]} Units the largest first; the last is that of the property */

/** @type {Units} */
const TIMES = [
  ["days", 86_400_000n],
  ["hours", 3_600_000n],
  ["minutes", 60_000n],
  ["seconds", 1000n],
  ["ms", 1n],
];
/** @type {Units} */
const SIZES = [
  ["TiB", 1n << 40n],
  ["GiB", 1n << 30n],
  ["MiB", 1n << 20n],
  ["KiB", 1n << 10n],
  ["bytes", 1n],
];
const LONG_MAX = "9223372036854775807";

/** @type {(key: string) => Units} */
export function unitsOf(key) {
  if (/\.(bytes|buffer\.size)$/.test(key)) return SIZES;
  if (/(throttled\.rate|bytes\.per\.second|_byte_rate)$/.test(key))
    return SIZES.map(([name, size]) => [`${name}/s`, size]);
  const own = TIMES.findIndex(([name]) => key.endsWith(`.${name}`));
  return TIMES.slice(0, own + 1).map(([name, factor]) => [name, factor / TIMES[own][1]]);
}

/**
 * The value in the largest unit that divides it.
 * @type {(value: string, units: Units) => {amount: string, unit: string}}
 */
export function inLargestUnit(value, units) {
  const fit = /^[1-9]\d*$/.test(value) && units.find(([, factor]) => BigInt(value) % factor === 0n);
  return fit
    ? { amount: String(BigInt(value) / fit[1]), unit: fit[0] }
    : { amount: value, unit: units.at(-1)?.[0] ?? "" };
}

/**
 * The exact value for the broker. Negative numbers have special meanings, and no unit.
 * @type {(amount: string, unit: string, units: Units) => string}
 */
export function inOwnUnit(amount, unit, units) {
  const factor = units.find(([name]) => name === unit)?.[1];
  if (!factor || /^-\d+$|^$/.test(amount)) return amount;
  const [, whole, fraction = ""] = /^(\d+)(?:\.(\d+))?$/.exec(amount) ?? [];
  if (!whole) throw new Error("enter a number such as 12 or 1.5, and choose its unit");
  const scale = 10n ** BigInt(fraction.length);
  return String((BigInt(whole + fraction) * factor + scale - 1n) / scale);
}

/**
 * A value as people would say it, or "" if that adds nothing.
 * @type {(key: string, value: string) => string}
 */
export function inWords(key, value) {
  if (value === LONG_MAX || (value === "-1" && /^(log\.)?(local\.)?retention\./.test(key))) return "no limit";
  const units = unitsOf(key);
  if (units.length === 0 || !/^[1-9]\d*$/.test(value)) return "";
  const { amount, unit } = inLargestUnit(value, units);
  if (amount.length <= 3) return `${amount} ${amount === "1" ? unit.replace(/(?<=\w{3})s$/, "") : unit}`;
  if (units === SIZES) return `about ${bytes(Number(value))}`;
  return key.endsWith(".ms") ? `about ${seconds(Number(value) / 1000)}` : `${count(amount)} ${unit}`;
}
