// The dialog that shows one record. The URL names it, as in #/records?topic=orders&record=2:17.

import { openDialog } from "../lib/actions.js";
import { download, h } from "../lib/dom.js";
import { time } from "../lib/format.js";
import { field, valuesOf } from "../lib/forms.js";
import { badge, button, loaded, notice, table } from "../lib/parts.js";
import { adjust, href, route } from "../lib/route.js";
import { call, messageOf, redraw, request, use } from "../lib/store.js";
import { FORMAT_FIELDS, partDetails, partPreview } from "./record_parts.js";

/** @typedef {import("../lib/scan.js").Scan} Scan */

const RELOAD_MS = 3600000,
  KEY_CHARACTERS_MAX = 1000,
  NEIGHBOR_CALLS_MAX = 10;

/** @param {KafkaRecord} record */
const idOf = record => `${record.partition}:${record.offset}`;

/** @type {(record: string, view: Values) => string} */
const hrefOf = (record, { topic, keyFormat, valueFormat }) =>
  href("records", { topic, record, keyFormat, valueFormat });

/**
 * A plain click keeps the list behind the dialog.
 * @type {(record: KafkaRecord, view: Values) => Child}
 */
export function recordLink(record, view) {
  const onclick = (/** @type {Event} */ event) => {
    if (event instanceof MouseEvent && (event.ctrlKey || event.metaKey || event.shiftKey)) return;
    event.preventDefault();
    adjust({ record: idOf(record) });
  };
  return h("a", { href: hrefOf(idOf(record), view), onclick }, record.offset);
}

/** @param {KafkaRecord} record */
const headerTable = ({ headers, omittedHeaders }) => [
  headers.length > 0 &&
    table(headers, "", [
      ["Header", one => h("code", {}, one.name), "text"],
      [
        "Value",
        one => (one.value?.bytes ? h("code", {}, one.value.text, one.value.truncated && "…") : partPreview(one.value)),
        "text",
      ],
    ]),
  Boolean(omittedHeaders) && h("p.muted", {}, `${omittedHeaders} further headers are not shown.`),
];

class RecordDialog {
  /**
   * @param {Values} view
   * @param {Scan} scan
   */
  constructor({ topic, record, keyFormat, valueFormat }, scan) {
    this.frame = openDialog(`Record of ${topic}`);
    this.scan = scan;
    this.id = record;
    /** @type {Values} */
    this.reading = { topic, keyFormat, valueFormat };
    this.status = this.error = "";
    const { dialog } = this.frame;
    dialog.classList.add("record");
    dialog.addEventListener("keydown", event => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (step && !event.altKey && !event.shiftKey && !(event.target instanceof HTMLSelectElement))
        this.run(this.move(step));
    });
    dialog.addEventListener("cancel", () => adjust({ record: "" }));
    // A browser may close a dialog without that event. A change of the URL also closes it, but must keep its record.
    let hasLeft = false;
    const leave = () => (hasLeft = true);
    addEventListener("hashchange", leave);
    dialog.addEventListener("close", () => {
      removeEventListener("hashchange", leave);
      if (!hasLeft && shown === this) adjust({ record: "" });
    });
  }

  /** @returns {Values} */
  get address() {
    const [partition, offset] = this.id.split(":");
    return { ...this.reading, partition, offset };
  }

  /** @param {Promise<string | void>} work may give a status */
  async run(work) {
    [this.status, this.error] = await work.then(
      status => [status ?? "", ""],
      error => ["", messageOf(error)],
    );
    redraw();
  }

  /**
   * Moves within the list, or within the partition if the list lacks this record.
   * @param {number} step
   */
  async move(step) {
    const { scan, id } = this;
    const index = () => scan.records.findIndex(one => idOf(one) === id);
    const isListed = index() >= 0,
      direction = scan.query.order === "oldest" ? step : -step;
    if (isListed && index() + step === scan.records.length && scan.cursor && !scan.isTail) {
      this.status = "Reading…";
      await scan.resume();
    }
    const next = isListed ? scan.records[index() + step] : await this.neighbor(direction);
    if (!next) return `The ${isListed ? "list" : "partition"} has no ${direction > 0 ? "newer" : "older"} record.`;
    if (route().view.record === id) adjust({ record: idOf(next) });
    return "";
  }

  /** @param {number} step */
  async neighbor(step) {
    const offset = BigInt(this.address.offset) + BigInt(step);
    const query = { ...this.address, offset: String(offset), order: step > 0 ? "oldest" : "newest", limit: "1" };
    if (offset < 0) return undefined;
    for (let calls = 0, cursor = ""; calls < NEIGHBOR_CALLS_MAX; calls++) {
      const page = await call("records", { ...query, cursor });
      if (page.records.length || page.cursor === null) return page.records.at(0);
      cursor = page.cursor;
    }
    throw new Error("there is no other record near this offset");
  }

  /** @type {(what: string, read: () => string | Promise<string>) => Child} */
  copyButton(what, read) {
    const copy = async () => {
      await navigator.clipboard.writeText(await read());
      return `The ${what} was copied.`;
    };
    return button(`Copy ${what}`, () => this.run(copy()));
  }

  /** @type {(what: string, extension: string, read: () => Promise<Blob | string>) => Child} */
  downloadButton(what, extension, read) {
    const { topic, partition, offset } = this.address;
    const save = async () => download(new Blob([await read()]), `${topic}-${partition}-${offset}.${extension}`);
    return button(`Download ${what}`, () => this.run(save()));
  }

  /** @type {(record: KafkaRecord, part: "key" | "value") => Child} */
  partActions(record, part) {
    const text = async () => {
      const whole = record[part]?.truncated ? await call("record", { ...this.address, detail: "complete" }) : record;
      if (whole[part]?.truncated) throw new Error(`the ${part} is too large to be copied; download it instead`);
      return whole[part]?.text ?? "";
    };
    return [
      this.copyButton(part, text),
      this.downloadButton(part, part, async () => (await request("record/raw", { ...this.address, part })).blob()),
    ];
  }

  /** @param {KafkaRecord} record */
  sameKeyLink({ key }) {
    if (!key?.text || key.truncated || key.text.length > KEY_CHARACTERS_MAX) return null;
    const keyFormat = key.format === "hex" ? "hex" : this.reading.keyFormat;
    return h(
      "a",
      { href: href("records", { ...this.reading, keyFormat, filter: "exact", match: key.text }) },
      "Records with this key",
    );
  }

  /** @param {KafkaRecord} record */
  details(record) {
    const listed = this.scan.records.find(one => idOf(one) === this.id);
    return [
      h(
        "p.row.muted",
        {},
        `${time(record.timestamp)} (timestamp ${record.timestamp})`,
        record.aborted && badge("Its transaction was aborted", "warn"),
      ),
      listed &&
        listed.timestamp !== record.timestamp &&
        notice("Another record has this offset now. The topic may have been created again.", "warn"),
      partDetails("Key", record.key, [this.sameKeyLink(record), this.partActions(record, "key")]),
      partDetails("Value", record.value, this.partActions(record, "value")),
      headerTable(record),
    ];
  }

  render() {
    const { address } = this;
    const line = async () => `${(await call("record", { ...address, detail: "line" })).line}\n`;
    const onchange = (/** @type {Event} */ event) => {
      Object.assign(this.reading, valuesOf(event.currentTarget));
      redraw();
    };
    this.frame.show([
      h(
        "div.row.apart",
        {},
        h("strong", {}, `Partition ${address.partition}, offset ${address.offset ?? ""}`),
        h(
          "div.row",
          {},
          h("span.muted", { role: "status" }, this.status),
          button("Previous", () => this.run(this.move(-1))),
          button("Next", () => this.run(this.move(1))),
        ),
      ),
      this.error && notice(this.error),
      h(
        "form.fields",
        { onchange },
        FORMAT_FIELDS.map(one => field({ ...one, value: this.reading[one.name] })),
      ),
      h(
        "div.stack",
        {},
        loaded(use("record", address, RELOAD_MS), record => this.details(record)),
      ),
      h(
        "div.row.apart",
        {},
        h(
          "div.row",
          {},
          this.copyButton("link", () => new URL(hrefOf(this.id, this.reading), location.href).href),
          this.copyButton("record", line),
          this.downloadButton("record", "json", line),
        ),
        button("Close", () => adjust({ record: "" })),
      ),
    ]);
  }
}

/** @type {RecordDialog | null} */
let shown = null;

/**
 * Opens, updates or closes the dialog, as the view says. The page calls it while it renders.
 * @type {(view: Values, scan: Scan) => void}
 */
export function showRecord(view, scan) {
  if (!view.record || !shown?.frame.dialog.open) {
    shown?.frame.close();
    shown = view.record ? new RecordDialog(view, scan) : null;
  }
  if (shown) Object.assign(shown, { id: view.record, scan }).render();
}
