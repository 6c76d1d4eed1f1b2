// Reads the records of one view in bounded requests. The server keeps no state; each answer has a cursor.

import { call, isRefusal, messageOf, redraw } from "./store.js";

const PAGE_RECORDS = 50,
  RECORDS_MAX = 1000,
  NOTES_MAX = 5,
  TAIL_PAUSE_MS = 700,
  RETRY_MS = 2000;

/** @param {number} ms */
export const pause = ms => new Promise(resolve => setTimeout(resolve, ms));

export class Scan {
  /** @param {Values} query */
  constructor(query) {
    this.query = query;
    this.isTail = query.order === "tail";
    /** @type {KafkaRecord[]} */
    this.records = [];
    /** @type {string[]} */
    this.notes = [];
    /** @type {string | null} */
    this.cursor = "";
    /** @type {Api["records"]["keySearch"]} */
    this.keySearch = undefined;
    this.error = "";
    this.progress = 0;
    this.scannedRecords = 0;
    this.scannedBytes = 0;
    /** @type {object | null} */
    this.running = null;
  }

  stop() {
    this.running = null;
    redraw();
  }

  /** Reads until a page is full, or until stop(). Requests are repeated while the cluster is unavailable. */
  async resume() {
    const run = (this.running = {});
    redraw();
    for (let found = 0; this.running === run;) {
      try {
        const answer = await call("records", {
          ...this.query,
          cursor: this.cursor ?? "",
          limit: String(this.isTail ? 100 : PAGE_RECORDS - found),
        });
        if (this.running !== run) return;
        this.add(answer);
        found += answer.records.length;
        if (this.cursor === null || (!this.isTail && found >= PAGE_RECORDS)) this.stop();
        else if (this.isTail || answer.scannedBytes === 0) await pause(TAIL_PAUSE_MS);
      } catch (error) {
        this.error = messageOf(error);
        if (isRefusal(error) && !(this.isTail && this.cursor === "")) this.stop();
        redraw();
        await pause(RETRY_MS);
      }
    }
  }

  /** @param {Api["records"]} answer */
  add({ records, cursor, progress, notes, problem, scannedRecords, scannedBytes, keySearch }) {
    this.keySearch ??= keySearch;
    const all = this.isTail ? [...records].reverse().concat(this.records) : this.records.concat(records);
    this.records = this.isTail ? all.slice(0, RECORDS_MAX) : all.slice(-RECORDS_MAX);
    if (all.length > RECORDS_MAX) notes.push("The list keeps the 1,000 records that were read last.");
    this.notes = [...new Set([...this.notes, ...notes])].filter(note => note !== problem).slice(-NOTES_MAX);
    this.scannedRecords += scannedRecords;
    this.scannedBytes += scannedBytes;
    Object.assign(this, { cursor, progress, error: problem ?? "" });
    redraw();
  }
}
