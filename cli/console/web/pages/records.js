import { h } from "../lib/dom.js";
import { bytes, count, percent, plural, time } from "../lib/format.js";
import { SEARCH, filters } from "../lib/forms.js";
import { badge, button, card, heading, link, loaded, notice, pager, table } from "../lib/parts.js";
import { bar } from "../lib/plots.js";
import { adjust } from "../lib/route.js";
import { Scan } from "../lib/scan.js";
import { redraw, use } from "../lib/store.js";
import { recordLink, showRecord } from "./record.js";
import { downloadList, exportAll } from "./record_downloads.js";
import { FORMAT_FIELDS, partPreview } from "./record_parts.js";
import { produceButton } from "./record_produce.js";

/** @type {Values} */
const HINTS = {
  text: "Part of a key, value or header",
  key: "Part of a key",
  exact: 'The whole key, such as order-7, 42 or {"id": 7}',
  header: "name or name=value",
  regex: "^order-\\d+$",
  field: "order.items[0].price > 100",
};

/** @type {Scan | null} */
let current = null;

function discardScan() {
  current?.stop();
  current = null;
  redraw();
}
addEventListener("hashchange", discardScan);

/** @param {Values} view */
function scanOf({ topic, order, partition, offset, time: localTime, filter, match, scope, keyFormat, valueFormat }) {
  const start = order === "tail" ? null : { offset, time: localTime && String(new Date(localTime).getTime()) };
  const query = {
    topic,
    order,
    partition,
    keyFormat,
    valueFormat,
    ...start,
    filter: match && (filter ?? "text"),
    match,
    scope,
  };
  if (!current || JSON.stringify(query) !== JSON.stringify(current.query)) {
    current?.stop();
    current = new Scan(query);
    current.resume();
  }
  return current;
}

/**
 * Asks again for the first record that lacks its schema, so that the list recovers when the registry does.
 * @param {Scan} scan
 */
function retryDecoding({ records: rows, query: { topic, keyFormat, valueFormat } }) {
  const lacksSchema = (/** @type {KafkaRecord} */ one) =>
    [one.key, one.value].some(part => part?.problem && part.schemaId !== undefined);
  const row = rows.find(lacksSchema);
  const fresh =
    row &&
    use("record", { topic, keyFormat, valueFormat, partition: String(row.partition), offset: row.offset }, 5000).data;
  if (!fresh || lacksSchema(fresh)) return;
  Object.assign(row, fresh);
  redraw();
}

/** @param {Values} view */
const controls = view =>
  card(
    "",
    filters([
      {
        name: "order",
        label: "Order",
        choices: [
          ["", "Newest first"],
          ["oldest", "Oldest first"],
          ["tail", "Live tail"],
        ],
      },
      {
        name: "filter",
        label: "Filter by",
        choices: [
          ["", "Text"],
          ["key", "Key"],
          ["exact", "Exact key"],
          ["header", "Header"],
          ["regex", "Regular expression (RE2)"],
          ["field", "JSON field"],
        ],
      },
      { name: "match", label: "Match", type: "search", hint: HINTS[view.filter ?? "text"], wide: true },
    ]),
    filters([
      { name: "partition", label: "Partitions", hint: "All, or 0,2" },
      ...FORMAT_FIELDS,
      ...(view.order === "tail"
        ? []
        : [
            { name: "offset", label: "From offset" },
            { name: "time", label: "From time", type: "datetime-local", wide: true },
          ]),
    ]),
  );

/** @param {Scan} scan */
function progress(scan) {
  const { running, isTail, cursor } = scan;
  const state =
    cursor === null
      ? "Complete"
      : isTail
        ? running
          ? "Live"
          : "Paused"
        : `${percent(Math.floor(scan.progress * 100))} read`;
  return [
    h(
      "div.row.apart",
      {},
      h(
        "p.row.muted",
        {},
        badge(state, running ? "accent" : "muted"),
        `${plural(scan.records.length, "record")} shown, ${count(scan.scannedRecords)} scanned (${bytes(scan.scannedBytes)})`,
      ),
      h(
        "div.row",
        {},
        cursor !== null && (running ? button("Stop", () => scan.stop()) : button("Continue", () => scan.resume())),
        button("Reload", discardScan),
        button("Download list", () => downloadList(scan), "", !scan.records.length),
        !isTail && button("Export all", () => exportAll(scan.query), "", !scan.records.length),
      ),
    ),
    running && !isTail && bar("Progress", scan.progress),
    scan.keySearch &&
      h(
        "div.row.apart",
        {},
        h("p.muted", {}, scan.keySearch.note),
        scan.keySearch.narrowed && button("Search all partitions", () => adjust({ scope: "all" })),
      ),
  ];
}

/** @param {Values} view */
const chooser = ({ search, page }) => [
  heading("Records", "Choose a topic. Reading joins no group and commits no offsets."),
  card(
    "",
    filters([SEARCH]),
    loaded(use("topics", { search, page }), paged => [
      table(paged.rows, "No topic matches.", [
        ["Topic", one => link(one.name, "records", { topic: one.name }), "text"],
        ["Partitions", one => count(one.partitions), "number"],
      ]),
      pager(paged),
    ]),
  ),
];

/** @param {Values} view */
export function records(view) {
  if (!view.topic) return chooser(view);
  const scan = scanOf(view);
  retryDecoding(scan);
  showRecord(view, scan);
  const whenEmpty = scan.running
    ? scan.isTail && scan.cursor
      ? "Waiting for new records…"
      : "Reading…"
    : "No records were found.";
  return [
    heading(
      [link("Records", "records"), " / ", view.topic],
      link("Partitions and configuration", "topics", { name: view.topic }),
      produceButton(view.topic, () => current?.isTail || discardScan()),
    ),
    controls(view),
    card(
      "",
      progress(scan),
      scan.error && notice(scan.error),
      scan.notes.length > 0 && notice(scan.notes.join(" "), "warn"),
      table(
        scan.records,
        scan.error ? "" : whenEmpty,
        [
          ["Time", one => time(one.timestamp)],
          ["Partition", one => one.partition, "number"],
          ["Offset", one => [one.aborted && badge("aborted", "warn"), " ", recordLink(one, view)], "number"],
          ["Key", one => partPreview(one.key), "key"],
          ["Value", one => partPreview(one.value, "tombstone", true), "fill"],
          ["Size", one => bytes(one.value?.bytes), "number"],
          ["", one => button("Open", () => adjust({ record: `${one.partition}:${one.offset}` }))],
        ],
        one => `${one.partition} ${one.offset}`,
      ),
      !scan.isTail && scan.cursor && button("Load more", () => scan.running || scan.resume()),
    ),
  ];
}
