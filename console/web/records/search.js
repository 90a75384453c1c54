// A search, which the page drives one step at a time.
import { postQuery } from "../lib/api.js";
import { pause } from "../lib/brokers.js";
import { h, update } from "../lib/dom.js";
import { formatBytes } from "../lib/format.js";
import { button, emptyState, errorNotice, progressBar } from "../lib/widgets.js";
import { doubtNotices, failureNotices } from "./list.js";
import { PAGE_RECORDS, positionOf, readingOf, searchOf } from "./selection.js";
import { t } from "./texts.js";

const SHOWN_MATCHES_MAX = 500;
// A search whose remaining partitions cannot be read stops after this many steps.
const STALLED_STEPS_MAX = 10;
const STALL_PAUSE_MS = 500;

export class Search {
  #screen;
  #request;
  /** @type {string | null} Empty before the first step, and null after the last. */
  #cursor = "";
  /** @type {Api.Record[]} */
  #records = [];
  #totals = { matches: 0, read: 0n, left: 0n, bytes: 0n, unexamined: 0, undecoded: 0 };
  /** @type {Api.PartitionFailure[]} */
  #failures = [];
  /** @type {Api.PartitionFailure[]} The partitions that the search does not include. */
  #missing = [];
  /** @type {unknown} */
  #error;
  /** @type {AbortController | null} */
  #running = null;

  /** @param {import("./browse.js").Screen} screen */
  constructor(screen) {
    this.#screen = screen;
    this.#request = { ...positionOf(screen.page), ...readingOf(screen.page), ...searchOf(screen.page) };
    screen.page.signal.addEventListener("abort", () => this.#running?.abort());
  }

  /** Runs until it has another page of matches, reaches the end, or is stopped. */
  async run() {
    const { signal } = (this.#running = new AbortController());
    const goal = this.#totals.matches + PAGE_RECORDS;
    this.#error = undefined;
    try {
      for (let stalled = 0, slowLookups = 0; this.#cursor !== null && this.#totals.matches < goal && stalled < STALLED_STEPS_MAX;) {
        this.#showStatus();
        if (stalled) await pause(STALL_PAUSE_MS);
        const input = { ...this.#request, limit: goal - this.#totals.matches, ...(this.#cursor && { cursor: this.#cursor }) };
        const step = await postQuery("/topics/{topic}/records/search", input, signal);
        stalled = step.offsets_read === "0" ? stalled + 1 : 0;
        // The lookup of a remote time can outlast a request. The leader continues it, and keeps the downloads.
        const isLookupSlow = !this.#cursor && input.start === "time" && step.failures.some(({ error }) => error.code === "REQUEST_TIMED_OUT");
        if (!isLookupSlow || ++slowLookups === STALLED_STEPS_MAX) this.#add(step);
        else stalled = 0;
      }
    } catch (error) {
      if (signal.aborted) return;
      this.#error = error;
    }
    this.#stop();
  }

  #stop() {
    this.#running?.abort();
    this.#running = null;
    this.#showStatus();
  }

  /** @param {Api.RecordList} step */
  #add(step) {
    const totals = this.#totals;
    const isInCursor = (/** @type {number} */ partition) => step.cursor?.includes(`,${partition}:`);
    const only = (/** @type {boolean} */ wanted) => step.failures
      .map(({ partitions, error }) => ({ partitions: partitions.filter((each) => Boolean(isInCursor(each)) === wanted), error }))
      .filter(({ partitions }) => partitions.length);
    if (!this.#cursor) this.#missing = only(false);
    this.#failures = only(true);
    this.#cursor = step.cursor;
    totals.matches += step.records.length;
    totals.read += BigInt(step.offsets_read ?? 0);
    totals.left = BigInt(step.offsets_left);
    totals.bytes += BigInt(step.bytes_read);
    totals.unexamined += step.unexamined_records;
    totals.undecoded += step.undecoded_records;
    this.#screen.showHeader(step.partitions);
    if (!step.records.length) return;
    const direction = this.#request.start === "newest" ? -1 : 1;
    step.records.sort((a, b) => direction * (Number(a.timestamp) - Number(b.timestamp)));
    this.#records = [...this.#records, ...step.records].slice(-SHOWN_MATCHES_MAX);
    this.#screen.table.update(this.#records, null);
  }

  #showStatus() {
    const { page, table, status } = this.#screen;
    const { matches, read, left, bytes, unexamined, undecoded } = this.#totals;
    const isFinished = this.#cursor === null;
    const isComplete = isFinished && !this.#missing.length;
    const clear = page.linkWith({ q: null, field: null, kind: null, comparison: null, in: null, case: null });
    update(status,
      h("div", { class: "row" },
        h("strong", { role: "status" }, t(isComplete ? "finished" : isFinished ? "incomplete" : this.#running ? "running" : "stopped")),
        h("span", { class: "muted" }, t("searched", { matches, read, total: read + left, bytes: formatBytes(bytes) })),
        h("div", { class: "row push" },
          !isFinished && (this.#running
            ? button(t("stop"), () => this.#stop(), { icon: "stop", small: true })
            : button(t("continue"), () => this.run(), { icon: "play", small: true })),
          h("a", { class: "button ghost small", href: clear }, t("clear")))),
      progressBar(isFinished ? 1 : Number(read) / Number(read + left), t("progress"), isComplete ? "ok" : isFinished ? "warn" : "info"),
      matches > SHOWN_MATCHES_MAX && h("div", { class: "hint" }, t("lastMatches", { count: SHOWN_MATCHES_MAX })),
      doubtNotices(unexamined, undecoded),
      failureNotices([...this.#missing, ...this.#failures]),
      this.#error !== undefined && errorNotice(this.#error));
    if (matches) return;
    table.update([], this.#error === undefined && emptyState({ icon: "search", title: t(isComplete ? "noMatches" : "noMatchesYet") }));
  }
}
