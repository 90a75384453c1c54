// Finds hanging transactions, and aborts them.
import { get, post } from "../lib/api.js";
import { commandBox } from "../lib/command.js";
import { field, formDialog } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { formatNumber, formatTime } from "../lib/format.js";
import { canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { button, card, emptyState, errorNotice, facts, loading, notice, progressBar } from "../lib/widgets.js";
import { offsetLink, topicLink, transactionsCommand } from "./parts.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

const DEFAULT_MINUTES = "15";
const FOUND_MAX = 5000;

/** @param {Page} page @param {Api.HangingTransaction} row @param {() => void} onEnd */
function abortDialog(page, { topic, partition, producer_id, start_offset, last_write_ms }, onEnd) {
  formDialog(page, {
    title: t("abortTitle", { partition: `${topic}-${partition}` }), intro: t("abortIntro"), fields: {},
    content: facts([
      [t("producer"), producer_id], [t("startOffset"), formatNumber(start_offset)], [t("lastWrite"), formatTime(last_write_ms)],
    ]),
    danger: true, submitLabel: t("abort"),
    command: () => transactionsCommand("abort", "--topic", topic, "--partition", partition, "--start-offset", start_offset),
    submit: () => post("/hanging-transactions/abort", { topic, partition, producer_id, start_offset })
      .then(() => t("aborted")).finally(onEnd),
  });
}

/** @param {Page} page @param {() => void} onChange @returns {Table<Api.HangingTransaction>} */
function hangingTable(page, onChange) {
  return new Table({
    page, label: t("hanging"), key: (row) => `${row.topic} ${row.partition} ${row.producer_id}`,
    empty: () => emptyState({ icon: "check", title: t("noHanging") }),
    columns: [
      { id: "topic", title: t("topic"), cell: (row) => topicLink(row.topic) },
      { id: "partition", title: t("partition"), numeric: true, cell: (row) => row.partition },
      { id: "offset", title: t("startOffset"), numeric: true, cell: offsetLink },
      { id: "producer", title: t("producer"), numeric: true, wide: true, cell: (row) => row.producer_id },
      { id: "write", title: t("lastWrite"), numeric: true, wide: true, cell: (row) => formatTime(row.last_write_ms) },
      canWrite() && { id: "actions", title: h("span", { class: "visually-hidden" }, t("actions")), numeric: true,
        cell: (row) => button(t("abort"), () => abortDialog(page, row, onChange), { kind: "danger", small: true }) },
    ],
  });
}

/**
 * Yields the sum of the steps so far.
 * @param {string} topic @param {number} minutes @param {AbortSignal} signal
 * @returns {AsyncGenerator<Api.HangingTransactionSearch>}
 */
async function* searchSteps(topic, minutes, signal) {
  /** @type {Api.HangingTransactionSearch} */
  let sum = { hanging: [], brokers: [], partition_count: 1, searched_count: 0, failed_count: 0, error: null };
  while (sum.searched_count < sum.partition_count && sum.hanging.length < FOUND_MAX) {
    const input = { topic: topic || undefined, idle_minutes: minutes, first: sum.searched_count };
    const step = await get("/hanging-transactions", input, signal);
    const failed_count = sum.failed_count + step.failed_count;
    sum = { ...step, hanging: [...sum.hanging, ...step.hanging], failed_count, error: sum.error ?? step.error };
    yield sum;
  }
}

/**
 * find-hanging searches one topic or one broker.
 * @param {string} topic @param {number} minutes @param {number[]} brokers
 */
function searchCommands(topic, minutes, brokers) {
  const scopes = topic ? [["--topic", topic]] : brokers.map((broker) => ["--broker-id", broker]);
  return scopes.map((scope) => transactionsCommand("find-hanging", ...scope, "--max-transaction-timeout", minutes)).join("\n");
}

/** @param {Api.HangingTransactionSearch} search */
function progressOf({ searched_count: done, partition_count: count, failed_count: failed, error }) {
  const text = t("searched", { done: done - failed, count });
  return [
    h("div", { class: "muted", role: "status" }, text, done < count && progressBar(done / count, text)),
    error && notice("warn", t("notSearched", { count: failed, reason: error.message })),
  ];
}

/** @param {Page} page */
export function showHanging(page) {
  const topic = field({ label: t("topic"), value: page.param("topic"), props: { placeholder: t("allTopics") } });
  const minutes = field({
    label: t("idleMinutes"), type: "number", required: true, value: page.param("minutes") || DEFAULT_MINUTES, props: { min: 0 },
  });
  const status = h("div", { class: "stack" });
  const equivalent = h("div");
  const table = hangingTable(page, search);
  const results = card({ flush: true }, table.element);
  let searching = new AbortController();

  async function search() {
    searching.abort();
    const { signal } = (searching = new AbortController());
    const name = topic.read().trim();
    page.setParams({ topic: name, minutes: minutes.read() === DEFAULT_MINUTES ? null : minutes.read() });
    const idle = Number(minutes.read());
    update(equivalent);
    update(status, loading());
    results.hidden = true;
    try {
      for await (const sum of searchSteps(name, idle, signal)) {
        update(equivalent, commandBox(searchCommands(name, idle, sum.brokers)));
        update(status, progressOf(sum));
        table.update(sum.hanging);
        results.hidden = !sum.hanging.length && sum.searched_count < sum.partition_count;
      }
    } catch (error) {
      if (!signal.aborted) update(status, errorNotice(error));
    }
  }

  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    search();
  };
  page.signal.addEventListener("abort", () => searching.abort());
  page.root.append(
    card({}, h("div", { class: "stack" },
      h("p", { class: "muted" }, t("hangingIntro")),
      h("form", { class: "inline-form", onsubmit }, topic.element, minutes.element,
        h("button", { type: "submit", class: "button primary" }, t("search"))))),
    status, results, equivalent);
  search();
}
