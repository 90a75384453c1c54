// One transactional ID, with the partitions of its open transaction.
import { get } from "../lib/api.js";
import { commandBox } from "../lib/command.js";
import { h, update } from "../lib/dom.js";
import { formatDuration, formatTime } from "../lib/format.js";
import { Table } from "../lib/table.js";
import { badge, card, emptyState, notice, stat } from "../lib/widgets.js";
import { explainState, offsetLink, stateBadge, terminateButton, topicLink, transactionsCommand } from "./parts.js";
import { t } from "./texts.js";

/** @param {import("../lib/page.js").Page} page @param {import("../lib/query.js").Ref} id */
export function showDetail(page, id) {
  const stats = h("div", { class: "stats" });
  const notices = h("div");
  /** @type {Table<Api.TransactionPartition>} */
  const table = new Table({
    page, label: t("partitions"), key: (row) => `${row.topic} ${row.partition}`,
    empty: () => emptyState({ icon: "topics", title: t("noPartitions"), text: t("noPartitionsHint") }),
    columns: [
      { id: "topic", title: t("topic"), cell: (row) => topicLink(row.topic) },
      { id: "partition", title: t("partition"), numeric: true, cell: (row) => row.partition },
      { id: "offset", title: t("startOffset"), numeric: true,
        cell: (row) => (row.error ? badge(row.error.code, "warn", row.error.message) : offsetLink(row)) },
      { id: "write", title: t("lastWrite"), numeric: true, wide: true,
        cell: (row) => (row.last_write_ms ? formatTime(row.last_write_ms) : "–") },
    ],
  });
  page.setHeader({ title: id.text, back: true });
  page.root.append(stats, notices, card({ title: t("partitions"), flush: true }, table.element),
    commandBox(transactionsCommand("describe", "--transactional-id", id)));
  page.poll(async (signal) => {
    const { transaction, partitions } = await get("/transaction", { id }, signal);
    const { state, is_open, age_ms, start_ms, timeout_ms = 0, partition_count: count = 0 } = transaction;
    page.setHeader({
      title: transaction.id, back: true, badges: stateBadge(state), subtitle: explainState(state),
      actions: terminateButton(page, transaction, false),
    });
    update(stats,
      stat(t("age"), is_open && age_ms ? formatDuration(age_ms) : "–", { detail: is_open && start_ms && formatTime(start_ms) }),
      stat(t("timeout"), formatDuration(timeout_ms)),
      stat(t("producer"), transaction.producer_id, { detail: `${t("epoch")} ${transaction.producer_epoch}` }),
      stat(t("coordinator"), t("broker", { broker: String(transaction.coordinator) })));
    update(notices, count > partitions.length && notice("info", t("partitionsCut", { shown: partitions.length, count })));
    table.update(partitions);
  });
}
