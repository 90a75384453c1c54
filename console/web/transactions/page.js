// The list of transactional IDs, and the choice among this area's views.
import { get } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { formatDuration, formatNumber } from "../lib/format.js";
import { link } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { card, emptyState, notice, progressBar, stat } from "../lib/widgets.js";
import { showDetail } from "./detail.js";
import { showHanging } from "./hanging.js";
import { stateBadge, terminateButton, topicLink } from "./parts.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

/** @param {Api.Transaction} transaction */
function ageOf({ is_open, age_ms }) {
  return is_open && age_ms !== undefined ? Number(age_ms) : -1;
}

/** @param {Api.Transaction} row */
function ageCell(row) {
  if (ageOf(row) < 0) return "–";
  const used = ageOf(row) / (row.timeout_ms ?? Infinity);
  return h("div", { class: "age" }, formatDuration(ageOf(row)), progressBar(used, t("timeUsed"), used > 0.8 ? "warn" : "info"));
}

/** @param {Api.Transaction} row */
function topicsCell({ topics = [], topic_count = 0 }) {
  if (!topics.length) return "–";
  return h("div", { class: "row" }, topics.map(topicLink),
    topic_count > topics.length && h("span", { class: "muted" }, t("more", { count: topic_count - topics.length })));
}

/** @param {Page} page @returns {Table<Api.Transaction>} */
function listTable(page) {
  return Table.withRemoteFilter({
    page, label: t("all"), key: (row) => row.ref, sort: "-age",
    empty: () => emptyState({ icon: "transactions", title: t("none"), text: t("noneHint") }),
    columns: [
      { id: "id", title: t("id"), sort: (row) => row.id,
        cell: (row) => h("a", { class: "name", href: link("transactions", { id: new Ref(row.ref) }) }, row.id) },
      { id: "state", title: t("state"), sort: (row) => row.state, cell: (row) => stateBadge(row.state) },
      { id: "age", title: t("age"), numeric: true, sort: ageOf, cell: ageCell },
      { id: "partitions", title: t("partitions"), numeric: true, wide: true, sort: (row) => row.partition_count ?? 0,
        cell: (row) => (row.partition_count ? formatNumber(row.partition_count) : "–") },
      { id: "topics", title: t("topics"), wide: true, cell: topicsCell },
      { id: "producer", title: t("producer"), numeric: true, wide: true, sort: (row) => BigInt(row.producer_id),
        cell: (row) => row.producer_id },
      { id: "epoch", title: t("epoch"), numeric: true, wide: true, cell: (row) => row.producer_epoch ?? "–" },
      { id: "coordinator", title: t("coordinator"), numeric: true, wide: true, sort: (row) => row.coordinator,
        cell: (row) => row.coordinator },
      canWrite() && { id: "actions", title: h("span", { class: "visually-hidden" }, t("actions")), numeric: true, wide: true,
        cell: (row) => terminateButton(page, row, true) },
    ],
  });
}

/** @param {Page} page */
function showList(page) {
  const stats = h("div", { class: "stats" });
  const notices = h("div", { class: "stack" });
  const table = listTable(page);
  page.root.append(stats, notices, card({ flush: true }, table.element));
  page.poll(async (signal) => {
    const list = await get("/transactions", { search: page.param("q") }, signal);
    const { transactions, matching_count: count, error } = list;
    const oldest = Math.max(-1, ...transactions.map(ageOf));
    update(stats,
      stat(t("open"), formatNumber(list.open_count)),
      stat(t("oldest"), oldest < 0 ? "–" : formatDuration(oldest)),
      stat(t("all"), formatNumber(list.count)));
    update(notices,
      error && notice("warn", t("incomplete", { reason: error.message })),
      count > transactions.length && notice("info", t("cut", { shown: transactions.length, count })));
    table.update(transactions);
  });
}

/** @param {Page} page */
export function show(page) {
  const id = page.ref("id");
  if (id) return showDetail(page, id);
  const isHanging = page.param("tab") === "hanging";
  page.setHeader({ title: t("transactions"), subtitle: t("subtitle") });
  page.setTabs([
    { label: t("all"), href: link("transactions"), current: !isHanging },
    { label: t("hanging"), href: link("transactions", { tab: "hanging" }), current: isHanging },
  ]);
  return isHanging ? showHanging(page) : showList(page);
}
