// Saves many records in full, with one JSON object on each line.

import { openDialog } from "../lib/actions.js";
import { download, h } from "../lib/dom.js";
import { bytes, plural } from "../lib/format.js";
import { button, notice } from "../lib/parts.js";
import { bar } from "../lib/plots.js";
import { pause } from "../lib/scan.js";
import { call, messageOf } from "../lib/store.js";

/** @typedef {AsyncGenerator<{lines: string[], progress: number, notes?: string[]}>} Pieces */

const FILE_BYTES_MAX = 256 * 2 ** 20,
  IDLE_MS = 300;

/** @type {(record: KafkaRecord, query: Values, detail: string) => Promise<KafkaRecord>} */
const reread = ({ topic, partition, offset }, { keyFormat, valueFormat }, detail) =>
  call("record", { topic, partition: String(partition), offset, keyFormat, valueFormat, detail });

/** @param {KafkaRecord} record */
const isCut = ({ key, value, headers, omittedHeaders }) =>
  Boolean(omittedHeaders) || [key, value, ...headers.map(one => one.value)].some(part => part?.truncated);

/**
 * Shows the progress. A file that may lack something is saved only if the user asks for it.
 * @type {(name: string, pieces: Pieces) => Promise<void>}
 */
async function collect(name, pieces) {
  const { dialog, show, close } = openDialog(`Download ${name}`);
  /** @type {Blob[]} */
  const blobs = [];
  /** @type {Set<string>} */
  const problems = new Set();
  let records = 0,
    size = 0;
  const save = () => {
    download(new Blob(blobs), name);
    close();
  };
  const render = (/** @type {Child} */ state) =>
    show([
      h("p", {}, `Read so far: ${plural(records, "record")} (${bytes(size)})`),
      h("div.stack", {}, state),
      h("div.row.end", {}, button("Cancel", close), button("Save these records", save, "", records === 0)),
    ]);
  render(bar("Progress", 0));
  try {
    for await (const { lines, progress, notes = [] } of pieces) {
      if (!dialog.open) return;
      if (size > FILE_BYTES_MAX) throw new Error("a download ends at 256 MiB; use millrace records consume for more");
      const blob = new Blob(lines.map(line => `${line}\n`));
      blobs.push(blob);
      records += lines.length;
      size += blob.size;
      for (const note of notes) problems.add(note);
      render(bar("Progress", progress));
    }
  } catch (error) {
    problems.add(messageOf(error));
  }
  if (problems.size === 0) save();
  else render([...problems].slice(-10).map(text => notice(text, "warn")));
}

/** @type {(records: KafkaRecord[], query: Values) => Pieces} */
async function* completeRows(records, query) {
  for (const [index, listed] of records.entries()) {
    const row = isCut(listed) ? await reread(listed, query, "complete") : listed;
    const notes = isCut(row) ? ["Some records are too large for this list. Export all has their bytes."] : [];
    yield { lines: [JSON.stringify(row)], progress: index / records.length, notes };
  }
}

/** @type {(query: Values) => Pieces} */
async function* matchingLines(query) {
  for (let cursor = ""; ;) {
    const page = await call("records", { ...query, cursor, limit: "100", detail: "line" });
    const { progress, notes } = page;
    let lines = [];
    for (const record of page.records) {
      lines.push(record.line ?? (await reread(record, query, "line")).line ?? "");
      if (record.line) continue;
      yield { lines, progress };
      lines = [];
    }
    if (page.records.some(one => one.aborted)) notes.push("Some of the records belong to aborted transactions.");
    yield { lines, progress, notes };
    if (page.cursor === null) return;
    if (page.scannedBytes === 0) await pause(IDLE_MS);
    cursor = page.cursor;
  }
}

/** @param {import("../lib/scan.js").Scan} scan */
export const downloadList = ({ records, query }) => collect(`${query.topic}.jsonl`, completeRows(records, query));

/**
 * Saves all matches in the format of `millrace records consume -o json`. They begin with the oldest, so that producing
 * them again keeps their order, unless the query reads backwards from a start of its own.
 * @param {Values} query
 */
export const exportAll = query =>
  collect(
    `${query.topic}-export.jsonl`,
    matchingLines(query.offset || query.time ? query : { ...query, order: "oldest" }),
  );
