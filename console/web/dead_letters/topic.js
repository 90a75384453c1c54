// The letters of one topic: their causes, and a list.
import { get } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { formatNumber, formatTime } from "../lib/format.js";
import { link } from "../lib/page.js";
import { canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { button, card, emptyState, notice, progressBar, stat } from "../lib/widgets.js";
import { LetterList } from "./letters.js";
import { causeName, historyNotice, nextScanTime, unavailableNotice } from "./parts.js";
import { sendDialog } from "./send.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */
/** @typedef {{causes: Map<string, Api.DeadLetterCause>, others: number}} Counts */

const CAUSES_MAX = 500;

/** @param {Counts} counts @param {Api.DeadLetterCauses} step */
function addStep(counts, step) {
  counts.others += step.others;
  for (const cause of step.causes) {
    const known = counts.causes.get(cause.id);
    if (known) {
      known.letters += cause.letters;
      known.sent += cause.sent;
      known.without_source += cause.without_source;
      if (BigInt(cause.last_timestamp) > BigInt(known.last_timestamp)) known.last_timestamp = cause.last_timestamp;
    } else if (counts.causes.size < CAUSES_MAX) {
      counts.causes.set(cause.id, cause);
    } else {
      counts.others += cause.letters;
    }
  }
}

class TopicView {
  #page;
  #topic;
  #notices = h("div", { class: "stack" });
  #stats = h("div", { class: "stats" });
  #progress = h("div");
  #others = h("div", { class: "hint" });
  #table;
  #list;
  #content;
  #empty = card({}, emptyState({ icon: "dead_letters", title: t("noLetters"), text: t("noLettersHint") }));
  /** @type {Api.DeadLetterTopicState | null} */
  #state = null;
  #countedVersion = "";
  #nextCount = 0;
  #lacksSource = false;

  /** @param {Page} page */
  constructor(page) {
    this.#page = page;
    this.#topic = page.param("topic");
    this.#table = this.#causeTable();
    this.#list = new LetterList(page, (letters) =>
      this.#send({ letters: letters.map(({ id }) => id) }, letters.some(({ source }) => source === null)));
    this.#content = h("div", { class: "stack" }, this.#stats, this.#progress,
      card({ title: t("causes"), flush: true }, this.#table.element), this.#others, this.#list.element);
    page.root.append(this.#notices, this.#empty, this.#content);
    this.#showHeader();
  }

  async start() {
    const isDescribed = new Promise((resolve) => {
      this.#page.poll((signal) => this.#describe(signal).then(resolve));
    });
    await isDescribed;
    this.#page.poll((signal) => this.#count(signal), 1000, { inBackground: true });
    this.#page.poll((signal) => this.#list.load(this.#state?.version ?? "", signal), 2000, { inBackground: true });
  }

  /** @param {{letters?: string[], cause?: string}} selection @param {boolean} lacksSource */
  #send(selection, lacksSource) {
    const onSent = () => {
      this.#nextCount = 0;
      this.#list.clearSelection();
    };
    sendDialog(this.#page, { selection, lacksSource, guess: this.#state?.guessed_target ?? null, onSent });
  }

  #showHeader() {
    const hasLetters = this.#state !== null && this.#state.offsets !== "0";
    this.#page.setHeader({
      title: this.#topic, back: true,
      actions: [
        h("a", { class: "button", href: link("records", { topic: this.#topic }) }, t("records")),
        canWrite() && hasLetters && button(t("sendAll"), () => this.#send({}, this.#lacksSource), { kind: "primary", icon: "send" }),
      ],
    });
  }

  /** @param {AbortSignal} signal */
  async #describe(signal) {
    const state = (this.#state = await get("/dead-letters/{topic}", { topic: this.#topic }, signal));
    update(this.#notices, state.is_retry && notice("warn", t("retryHint")), unavailableNotice(state.unavailable), historyNotice(state.history_error));
    this.#content.hidden = state.offsets === "0";
    this.#empty.hidden = !this.#content.hidden;
    this.#showHeader();
  }

  /** @param {AbortSignal} signal */
  async #count(signal) {
    const begin = performance.now();
    const state = this.#state;
    if (!state || state.version === this.#countedVersion || begin < this.#nextCount) return;
    /** @type {Counts} */
    const counts = { causes: new Map(), others: 0 };
    for (let cursor = /** @type {string | null} */ ("0:0"); cursor !== null;) {
      const step = await get("/dead-letters/{topic}/causes", { topic: this.#topic, cursor }, signal);
      addStep(counts, step);
      cursor = step.cursor;
      if (cursor === null || !this.#countedVersion) this.#showCounts(counts);
      update(this.#progress, cursor !== null && progressBar(1 - Number(step.remaining_offsets) / Number(state.offsets), t("counting")));
    }
    this.#countedVersion = state.version;
    this.#nextCount = nextScanTime(begin);
  }

  /** @param {Counts} counts */
  #showCounts(counts) {
    const causes = [...counts.causes.values()];
    const letters = causes.reduce((sum, cause) => sum + cause.letters, 0);
    const sent = causes.reduce((sum, cause) => sum + cause.sent, 0);
    const isKnown = !this.#state?.history_error;
    this.#lacksSource = causes.some((cause) => cause.without_source > 0);
    update(this.#stats,
      stat(t("letters"), formatNumber(letters + counts.others)),
      stat(t("causes"), formatNumber(causes.length) + (counts.others ? "+" : "")),
      isKnown && stat(t("unsent"), formatNumber(letters - sent) + (counts.others ? "+" : ""), { tone: letters > sent ? "warn" : "neutral" }),
      isKnown && stat(t("sent"), formatNumber(sent), { tone: sent ? "ok" : "neutral" }));
    update(this.#others, counts.others > 0 && t("otherCauses", { count: counts.others }));
    this.#table.update(causes);
  }

  /** @returns {Table<Api.DeadLetterCause>} */
  #causeTable() {
    const page = this.#page;
    /** @type {(import("../lib/table.js").Column<Api.DeadLetterCause> | false)[]} */
    const columns = [
      { id: "cause", title: t("cause"), sort: causeName,
        cell: (row) => [
          h("a", { class: "name", href: page.linkWith({ cause: row.id, from: null }), title: row.exception }, causeName(row)),
          row.exception && h("div", { class: "hint cause-message" }, row.message)] },
      { id: "letters", title: t("letters"), numeric: true, sort: (row) => row.letters, cell: (row) => formatNumber(row.letters) },
      { id: "sent", title: t("sent"), numeric: true, wide: true, sort: (row) => row.sent,
        cell: (row) => (this.#state?.history_error ? "–" : formatNumber(row.sent)) },
      { id: "last", title: t("last"), numeric: true, wide: true, sort: (row) => BigInt(row.last_timestamp), cell: (row) => formatTime(row.last_timestamp) },
      canWrite() && { id: "send", title: h("span", { class: "visually-hidden" }, t("send")), numeric: true,
        cell: (row) => button(t("sendAgain"), () => this.#send({ cause: row.id }, row.without_source > 0), { small: true, icon: "send", title: t("sendAgain") }) },
    ];
    return new Table({
      page, columns, label: t("causes"), key: (row) => row.id, sort: "-letters", pageSize: 8,
      rowClass: (row) => (row.id === page.param("cause") ? "selected" : ""),
    });
  }
}

/** @param {Page} page */
export function showTopic(page) {
  new TopicView(page).start();
}
