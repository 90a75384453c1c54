// One topic: its header, and the tabs with its partitions, configuration and keys.
import { get } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { formatNumber } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { link } from "../lib/page.js";
import { canReadRecords, canWrite } from "../lib/session.js";
import { badge, button, card, stat, tabs } from "../lib/widgets.js";
import { addPartitions, deleteRecords, deleteTopic } from "./actions.js";
import { configsTab } from "./configs.js";
import { keysTab } from "./keys.js";
import { healthBadges, sizeStat } from "./list.js";
import { firstPartition } from "./shared.js";
import { partitionStrips } from "./strips.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */
/** @typedef {{element: Element, draw?: (detail: Api.TopicDetail) => void}} Tab */

// Finding the groups of a topic reads the offsets of all groups.
const POLL_MS_PER_GROUP = 10;

/** @param {Page} page @param {Api.TopicSummary} topic */
function drawHeader(page, topic) {
  page.setHeader({
    title: topic.name, back: true,
    badges: [topic.is_internal && badge(t("internal")), topic.is_tiered && badge(t("tiered"), "info"), healthBadges(topic)],
    actions: [
      canReadRecords() &&
        h("a", { class: "button primary", href: link("records", { topic: topic.name }) }, icon("records"), t("records")),
      canWrite() && !topic.is_internal && [
        button(t("addPartitions"), () => addPartitions(page, topic), { icon: "plus" }),
        button(t("deleteRecords"), () => deleteRecords(page, topic), { kind: "danger" }),
        button(t("delete"), () => deleteTopic(page, topic.name), { kind: "danger", icon: "trash" }),
      ],
    ],
  });
}

/** @param {Page} page @returns {Tab} */
function partitionsTab(page) {
  const element = h("div");
  return { element, draw: (detail) => update(element, card({ flush: true }, partitionStrips(page, detail))) };
}

const TABS = { partitions: partitionsTab, configuration: configsTab, keys: keysTab };

/** @param {Page} page @param {string} name */
export function showTopic(page, name) {
  const ids = /** @type {(keyof TABS)[]} */ (Object.keys(TABS));
  const current = ids.find((id) => id === page.param("tab")) ?? "partitions";
  /** @type {Tab} */
  const tab = TABS[current](page, name);
  const stats = h("div", { class: "stats" });
  page.setHeader({ title: name, back: true });
  page.root.append(stats, tabs(ids.map((id) =>
    ({ label: t(id), href: link("topics", { topic: name, tab: id === "partitions" ? null : id }), current: id === current }))), tab.element);
  page.poll(async (signal) => {
    const detail = await get("/topics/{topic}", { topic: name, first: firstPartition(page) }, signal);
    const { topic, group_count } = detail;
    drawHeader(page, topic);
    update(stats,
      stat(t("partitions"), formatNumber(topic.partitions)),
      stat(t("replicationFactor"), topic.replicas),
      sizeStat([topic]),
      stat(t("groups"), h("a", { href: link("groups", { topic: name }) }, formatNumber(group_count))));
    tab.draw?.(detail);
    return detail.cluster_group_count * POLL_MS_PER_GROUP;
  });
}
