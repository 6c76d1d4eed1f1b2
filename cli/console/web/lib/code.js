// Schemas as highlighted text, and their differences.

import { h } from "./dom.js";
import { plural } from "./format.js";

const HIGHLIGHTED_CHARACTERS_MAX = 100_000,
  CONTEXT_LINES = 4;
const WORDS = "true|false|null|syntax|package|import|option|message|enum|oneof|map|repeated|optional|required|reserved";
const TOKENS = new RegExp(String.raw`("(?:[^"\\\n]|\\.)*"?:?|//.*|/\*[^]*?(?:\*/|$)|\b(?:\d[\d.]*|${WORDS})\b)`);

/** @param {string} token */
function toneOf(token) {
  if (token.startsWith('"')) return token.endsWith(":") ? "" : "accent";
  return token.startsWith("/") ? "muted" : "series-1";
}

/** @param {string} text JSON or Protobuf */
export const highlighted = text =>
  text.length > HIGHLIGHTED_CHARACTERS_MAX
    ? text
    : text.split(TOKENS).map((piece, index) => (index % 2 ? h(`span.${toneOf(piece)}`, {}, piece) : piece));

/** @type {(lines: ChangedLine[], showsAll: boolean) => Element} */
export function differences(lines, showsAll) {
  /** @type {{change: string, texts: string[]}[]} */
  const runs = [];
  for (const { change, text } of lines) {
    if (runs.at(-1)?.change !== change) runs.push({ change, texts: [] });
    runs[runs.length - 1].texts.push(`${change} ${text}\n`);
  }
  return h(
    "pre.differences",
    { tabindex: 0 },
    runs.map(({ change, texts }, index) => {
      if (change !== " ") return h(change === "+" ? "ins.good" : "del.bad", {}, texts.join(""));
      const head = index === 0 ? 0 : CONTEXT_LINES,
        tail = index === runs.length - 1 ? texts.length : texts.length - CONTEXT_LINES;
      if (showsAll || tail - head < 2) return texts.join("");
      return [
        texts.slice(0, head).join(""),
        h("span.muted", {}, `  … ${plural(tail - head, "unchanged line")}\n`),
        texts.slice(tail).join(""),
      ];
    }),
  );
}
