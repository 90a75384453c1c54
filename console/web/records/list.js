// The table of records, whose rows open to show a whole record.
import { get } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { formatBytes, timeToInput, zoneName } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { link } from "../lib/page.js";
import { canWrite } from "../lib/session.js";
import { button, copyButton, errorNotice, notice } from "../lib/widgets.js";
import { isPartial } from "./decoded.js";
import { produceDialog } from "./produce.js";
import { readingOf } from "./selection.js";
import { t } from "./texts.js";
import { partPreview, recordBadge, recordView } from "./view.js";

/** @typedef {import("../lib/dom.js").Child} Child */

const COLUMNS = 6;
const OPEN_RECORDS_MAX = 10;
const LISTED_PARTITIONS_MAX = 20;
const OFFSET_CHARACTERS_MIN = 4;
// The headers in which the conventions of dead letters name the original topic.
const LETTER_HEADER = /^((kafka_dlt-|kafka_|x-)original-|__(connect|streams|dlq)\.errors\.|dead-letter-)topic$/;

/** @param {{partition: number | string, offset: string}} record */
export function idOf({ partition, offset }) {
  return `${partition} ${offset}`;
}

/** @param {readonly Api.PartitionFailure[]} failures */
export function failureNotices(failures) {
  return failures.map(({ partitions, error }) => {
    const list = partitions.slice(0, LISTED_PARTITIONS_MAX).join(", ") + (partitions.length > LISTED_PARTITIONS_MAX ? ", …" : "");
    return notice("warn", h("strong", null, t("failedPartitions", { count: partitions.length, list })), " ", error.message);
  });
}

/** @param {number} unexamined @param {number} undecoded */
export function doubtNotices(unexamined, undecoded) {
  return [
    unexamined > 0 && notice("warn", t("unexamined", { count: unexamined })),
    undecoded > 0 && notice("warn", t("undecoded", { count: undecoded })),
  ];
}

export class RecordTable {
  #page;
  #topic;
  /** @type {readonly Api.Record[]} */
  #records = [];
  /** @type {Map<string, bigint>} */
  #gaps = new Map();
  /** @type {Map<string, {whole?: Api.Record, error?: unknown}>} */
  #open = new Map();
  element = h("div");
  /** @type {number | undefined} The topic's partition count, once it is known. */
  partitions;

  /** @param {import("../lib/page.js").Page} page */
  constructor(page) {
    this.#page = page;
    this.#topic = page.param("topic");
  }

  get records() {
    return this.#records;
  }

  /**
   * With `previous`, no record is left out between the rows of a partition, so their gaps are shown. It has the offset of
   * each partition's row before these.
   * @param {readonly Api.Record[]} records @param {Child} empty @param {ReadonlyMap<number, bigint>} [previous]
   */
  update(records, empty, previous) {
    this.#records = records;
    this.#gaps.clear();
    const last = new Map(previous);
    for (const record of previous ? records : []) {
      const offset = BigInt(record.offset);
      const distance = offset - (last.get(record.partition) ?? offset);
      const missing = (distance < 0 ? -distance : distance) - 1n;
      if (missing > 0) this.#gaps.set(idOf(record), missing);
      last.set(record.partition, offset);
    }
    if (records.length) this.#draw();
    else update(this.element, empty);
  }

  /** @param {Api.Record} record */
  async open(record) {
    /** @type {{whole?: Api.Record, error?: unknown}} */
    const state = {};
    const [oldest = ""] = this.#open.keys();
    if (this.#open.size >= OPEN_RECORDS_MAX) this.#open.delete(oldest);
    this.#open.set(idOf(record), state);
    this.#draw();
    if (!isPartial(record) || record.is_too_large) return;
    const input = { topic: this.#topic, partition: record.partition, offset: record.offset, ...readingOf(this.#page) };
    try {
      state.whole = await get("/topics/{topic}/partitions/{partition}/records/{offset}", input, this.#page.signal);
    } catch (error) {
      state.error = error;
    }
    if (this.#records.length) this.#draw();
  }

  #draw() {
    const characters = Math.max(OFFSET_CHARACTERS_MIN, ...this.#records.map(({ offset }) => offset.length));
    const headings = [
      ["offset", t("offset")], ["partition", t("partition")], ["time wide", t("time", { zone: zoneName() })],
      ["key wide", t("key")], ["value", t("value")], ["size numeric wide", t("size")],
    ];
    update(this.element, h("table", { class: "records", "aria-label": t("records"), style: { "--offset-characters": characters } },
      h("thead", null, h("tr", null, headings.map(([classes, title]) => h("th", { scope: "col", class: classes }, title)))),
      h("tbody", null, this.#records.map((record) => this.#rows(record)))));
  }

  /** @param {Api.Record} record */
  #rows(record) {
    const id = idOf(record);
    const { offset, marker } = record;
    const partition = String(record.partition);
    const isOpen = this.#open.has(id);
    const gap = this.#gaps.get(id);
    const hasContents = !marker && !record.is_too_large;
    const onclick = () => (this.#open.delete(id) ? this.#draw() : this.open(record));
    const classes = ["summary", isOpen && "selected", record.transaction === "aborted" && "is-aborted"].filter(Boolean).join(" ");
    return [
      gap !== undefined && h("tr", { key: `gap ${id}`, class: "gap" }, h("td", { colspan: COLUMNS }, t("gap", { count: gap, partition }))),
      h("tr", { key: id, class: classes, onclick },
        h("td", null, h("button", { type: "button", class: "toggle", "aria-expanded": isOpen, "aria-label": t("details", { partition, offset }) },
          icon(isOpen ? "down" : "right"), offset)),
        h("td", null, partition),
        h("td", { class: "time wide muted" }, timeToInput(record.timestamp).replace("T", " ") || record.timestamp),
        h("td", { class: "key wide" }, hasContents && partPreview(record, "key")),
        h("td", { class: "value" }, h("div", null, recordBadge(record), hasContents && partPreview(record, "value"))),
        h("td", { class: "numeric wide muted" }, formatBytes(record.size))),
      isOpen && h("tr", { key: `detail ${id}`, class: "detail" }, h("td", { colspan: COLUMNS }, this.#detail(record, hasContents))),
    ];
  }

  /** @param {Api.Record} listed @param {boolean} hasContents */
  #detail(listed, hasContents) {
    const { whole: record = listed, error } = this.#open.get(idOf(listed)) ?? {};
    const formats = Object.entries(readingOf(this.#page)).filter(([, format]) => format !== "auto");
    const address = new URL(link("records", { topic: this.#topic, partition: record.partition, offset: record.offset, ...Object.fromEntries(formats) }), location.href);
    const letter = link("dead_letters", { topic: this.#topic, letter: `${record.partition}:${record.offset}` });
    return h("div", { class: "stack" },
      error !== undefined && errorNotice(error),
      recordView(this.#topic, record),
      h("div", { class: "row" },
        canWrite() && hasContents && button(t("produceCopy"), () => produceDialog(this.#page, this.partitions, record),
          { icon: "edit", small: true, disabled: record.is_cut, ...(record.is_cut && { title: t("tooLargeToEdit") }) }),
        record.headers.some(({ name }) => LETTER_HEADER.test(name)) && h("a", { class: "button small", href: letter }, icon("dead_letters"), t("asLetter")),
        copyButton(address.href, t("copyLink"))));
  }
}
