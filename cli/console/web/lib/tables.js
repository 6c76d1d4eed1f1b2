// Tables that can be sorted and paged. The URL holds the order, as in sort=-lag for descending lag.

import { h } from "./dom.js";
import { count } from "./format.js";
import { PAGE_ROWS, pager, table } from "./parts.js";
import { adjust, route } from "./route.js";

const collator = new Intl.Collator("en", { numeric: true });

/**
 * A column that is sorted by its number, whatever unit it shows.
 * @type {<Row, Value extends SortKey>(title: string, value: (row: Row) => Value, format?: (value: Value) => Child) =>
 *   Column<Row>}
 */
export const numeric = (title, value, format = count) => [title, row => format(value(row)), "number", value];

/**
 * @param {string} page the name of the page's number in the URL
 * @param {(title: string) => string | undefined} nameOf the name in the URL of a column that can be sorted
 */
function sorting(page, nameOf) {
  const parameter = page === "page" ? "sort" : `${page}-sort`,
    order = route().view[parameter] ?? "";
  const descends = order.startsWith("-"),
    chosen = order.slice(descends ? 1 : 0);
  /** @type {Header} */
  function header(title, style) {
    const name = nameOf(title);
    if (!name) return null;
    const willDescend = name === chosen ? !descends : style === "number";
    const onclick = () => adjust({ [parameter]: willDescend ? `-${name}` : name, [page]: "" });
    return h(
      `th.${style}`,
      { "scope": "col", "aria-sort": name === chosen && (descends ? "descending" : "ascending") },
      h("button", { type: "button", onclick }, title),
    );
  }
  return { chosen, descends, header };
}

/**
 * Unknown values come last in both directions.
 * @type {<Row>(rows: Row[], column: Column<Row>, descends: boolean) => Row[]}
 */
const sorted = (rows, [, cell, , keyOf], descends) =>
  rows
    .map(row => ({ row, key: keyOf ? keyOf(row) : h("td", {}, cell(row)).textContent }))
    .sort(({ key: a }, { key: b }) => {
      if (a == null || b == null) return Number(a == null) - Number(b == null);
      const order = typeof a === "number" && typeof b === "number" ? a - b : collator.compare(String(a), String(b));
      return descends ? -order : order;
    })
    .map(({ row }) => row);

/**
 * Sorts all rows, and shows one page of them. `parameter` is the name of the page's number in the URL.
 * @template Row
 * @param {Row[]} all
 * @param {string} whenEmpty
 * @param {Column<Row>[]} columns
 * @param {(row: Row) => string} [keyOf]
 */
export function longTable(all, whenEmpty, columns, parameter = "page", keyOf = undefined) {
  const nameOf = (/** @type {string} */ title) => title.toLowerCase().replace(/\W+/g, "-");
  const { chosen, descends, header } = sorting(parameter, nameOf);
  const column = chosen && columns.find(([title]) => nameOf(title) === chosen);
  const page = Math.max(0, Math.min(parseInt(route().view[parameter]) || 0, Math.ceil(all.length / PAGE_ROWS) - 1));
  const rows = (column ? sorted(all, column, descends) : all).slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS);
  return [table(rows, whenEmpty, columns, keyOf, header), pager({ total: all.length, page, rows }, parameter)];
}

/** The arguments with which the server searches, sorts and pages a list. */
export function listArguments() {
  const { search, sort, page } = route().view;
  return { search, sort, page };
}

/**
 * Shows a page that the server has sorted. `sortable` has the server's name for each column's title.
 * @type {<Row>(paged: Paged<Row>, whenEmpty: string, sortable: Values, columns: Column<Row>[]) => Child}
 */
export const pagedTable = (paged, whenEmpty, sortable, columns) => [
  table(paged.rows, whenEmpty, columns, undefined, sorting("page", title => sortable[title]).header),
  pager(paged),
];
