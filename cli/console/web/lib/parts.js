// The parts from which pages are built.

import { h } from "./dom.js";
import { count, plural, sentence } from "./format.js";
import { adjust, href, route } from "./route.js";

export const PAGE_ROWS = 25;
const COPIED_MS = 2000;

/** @type {(title: Child, subtitle: Child, ...actions: Child[]) => Element} */
export const heading = (title, subtitle, ...actions) =>
  h("header.row.apart", {}, h("div", {}, h("h1", {}, title), h("p.muted", {}, subtitle)), h("div.row", {}, actions));

/** @type {(title: string, ...content: Child[]) => Element} */
export const card = (title, ...content) => h("section.card", {}, title && h("h2", {}, title), content);

/** @type {(text: Child, tone?: string) => Element} */
export const badge = (text, tone = "muted") => h(`span.badge.${tone}`, {}, text);

/** @type {(text: string, tone?: string) => Element} */
export const notice = (text, tone = "bad") =>
  h(`p.notice.${tone}`, { role: tone === "bad" ? "alert" : "status" }, h("span", {}, sentence(text)));

/** @param {string} text */
export const empty = text => h("p.empty", {}, text);

/** @type {(text: string, onclick: () => unknown, style?: string, disabled?: boolean) => Element} */
export const button = (text, onclick, style = "", disabled = false) =>
  h(`button.${style}`, { type: "button", onclick, disabled }, text);

/** @type {(text: Child, page: string, view?: Values) => Element} */
export const link = (text, page, view) => h("a", { href: href(page, view) }, text);

/** @param {Record<string, Child>} entries */
export const facts = entries =>
  Object.entries(entries).map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value)));

/** @param {Record<string, Child>} entries */
export const figures = entries => h("dl.card.figures", {}, facts(entries));

/** @type {(text: string, pressed: Element) => Promise<unknown>} */
const copy = (text, pressed) =>
  navigator.clipboard.writeText(text).then(
    () => {
      pressed.textContent = "Copied";
      setTimeout(() => pressed.textContent === "Copied" && (pressed.textContent = "Copy"), COPIED_MS);
    },
    () => prompt("Copy this text:", text),
  );

/** @type {(title: string, text: string, shown?: Child) => Element} */
export const copyable = (title, text, shown = text) =>
  h(
    "div.stack",
    {},
    h(
      "div.row.apart",
      {},
      h("h3", {}, title),
      h(
        "button",
        { type: "button", onclick: event => copy(text, /** @type {Element} */ (event.currentTarget)) },
        "Copy",
      ),
    ),
    h("pre", { tabindex: 0 }, shown),
  );

/** @param {Health} health */
export function healthBadge({ withoutLeader, notInSync }) {
  if (withoutLeader) return badge(`${count(withoutLeader)} without a leader`, "bad");
  return notInSync ? badge(`${count(notInSync)} under-replicated`, "warn") : badge("Healthy", "good");
}

/** @param {Owner} [owner] */
export const ownerProblem = owner => owner && !owner.ready && owner.message && notice(owner.message, "warn");

/** @param {Problem[]} problems */
export const brokerProblems = problems =>
  problems.length > 0 &&
  notice(
    `${plural(problems.length, "broker")} did not report. Broker ${problems[0].id}: ${problems[0].message}`,
    "warn",
  );

/**
 * Shows data with its loading and error states. The last answer stays visible during an error.
 * @template T
 * @param {Resource<T>} resource
 * @param {(data: T) => Child} render
 * @returns {Child}
 */
export const loaded = ({ data, error, isRefused }, render) => [
  error &&
    notice(`${sentence(error)}${data ? " The figures below may be out of date." : ""}`, isRefused ? "warn" : "bad"),
  data ? render(data) : !error && h("p.empty.loading", { role: "status" }, "Loading…"),
];

/**
 * @template Row
 * @param {Row[]} rows
 * @param {string} whenEmpty
 * @param {Column<Row>[]} columns
 * @param {(row: Row) => string} [keyOf] identifies a row if the text of its first cell does not
 * @param {Header} [header] may replace the cell with a column's title
 */
export const table = (rows, whenEmpty, columns, keyOf, header) =>
  rows.length === 0
    ? empty(whenEmpty)
    : h(
        "div.scroll",
        {},
        h(
          "table",
          {},
          h(
            "thead",
            {},
            h(
              "tr",
              {},
              columns.map(
                ([title, , style = ""]) => header?.(title, style) ?? h(`th.${style}`, { scope: "col" }, title),
              ),
            ),
          ),
          h(
            "tbody",
            {},
            rows.map(row => {
              const cells = columns.map(([, cell, style = ""]) => h(`td.${style}`, {}, cell(row)));
              return h("tr", { "data-key": keyOf?.(row) ?? cells[0].firstChild?.textContent ?? "" }, cells);
            }),
          ),
        ),
      );

/** @type {(paged: Paged<unknown>, parameter?: string) => Child} */
export const pager = ({ total, page, rows }, parameter = "page") =>
  total > PAGE_ROWS &&
  h(
    "div.row.end",
    {},
    h("span.muted", {}, `${count(page * PAGE_ROWS + 1)}–${count(page * PAGE_ROWS + rows.length)} of ${count(total)}`),
    button("Previous", () => adjust({ [parameter]: String(page - 1) }), "", page === 0),
    button("Next", () => adjust({ [parameter]: String(page + 1) }), "", (page + 1) * PAGE_ROWS >= total),
  );

/**
 * @param {Record<string, false | (() => Child)>} contents by title; false leaves a tab out
 * @param {Values} kept the part of the view that all tabs share
 */
export function tabs(contents, kept = {}) {
  const { page, view } = route();
  const all = Object.entries(contents).flatMap(([title, render]) =>
    render ? [{ title, render, tab: title.toLowerCase().split(" ")[0] }] : [],
  );
  const current = all.find(one => one.tab === view.tab) ?? all[0];
  const links = all.map(one =>
    h("a", { "href": href(page, { ...kept, tab: one.tab }), "aria-current": one === current && "page" }, one.title),
  );
  return [h("nav.tabs", { "aria-label": "Sections" }, links), current.render()];
}
