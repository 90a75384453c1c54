// The list of topics.
import { get } from "../lib/api.js";
import { commandBox } from "../lib/command.js";
import { field } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { formatBytes, formatDuration, formatNumber } from "../lib/format.js";
import { link } from "../lib/page.js";
import { canReadRecords, canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { badge, button, card, emptyState, stat } from "../lib/widgets.js";
import { createTopic } from "./actions.js";
import { garam } from "./shared.js";
import { t } from "./texts.js";

const POLL_MS_PER_PARTITION = 3;

/** @param {Api.TopicSummary} topic */
export function healthBadges({ offline, read_only, under_replicated }) {
  return [
    offline + read_only > 0 && badge(t("offlineCount", { count: offline + read_only }), "danger"),
    read_only > 0 && badge(t("readOnlyCount", { count: read_only }), "danger"),
    under_replicated > 0 && badge(t("underReplicatedCount", { count: under_replicated }), "warn"),
    offline + read_only + under_replicated === 0 && badge(t("healthy"), "ok"),
  ];
}

/** @param {Api.TopicSummary[]} topics */
export function sizeStat(topics) {
  const isKnown = !topics.length || topics.some(({ bytes }) => bytes !== null);
  const sum = topics.reduce((all, { bytes }) => all + Number(bytes), 0);
  const reason = topics.every(({ offline, partitions }) => offline === partitions) ? "sizeOffline" : "sizeUnknown";
  const size = topics.some(({ is_tiered }) => is_tiered) ? "localSize" : "size";
  return stat(t(size), isKnown ? formatBytes(sum) : "–", { detail: t(isKnown ? `${size}Detail` : reason) });
}

/**
 * Sorts unavailable topics before under-replicated ones.
 * @param {Api.TopicSummary} topic
 */
function severity({ offline, read_only, under_replicated }) {
  return offline + read_only > 0 ? 2 : Math.sign(under_replicated);
}

/** @param {string} value Of retention.ms or retention.bytes. Both -1 and the largest long mean no limit. */
function isLimit(value) {
  return Number(value) >= 0 && Number(value) < 2 ** 63;
}

/** @param {Api.TopicRetention} retention */
function retentionText({ policy, ms, bytes }) {
  const limits = !policy.includes("delete") ? []
    : [isLimit(ms) && formatDuration(ms), isLimit(bytes) && t("perPartition", { size: formatBytes(bytes) })];
  return [policy.includes("compact") && t("compacted"), ...limits].filter(Boolean).join(" · ") || t("keptForever");
}

/** @param {string} name @param {Api.TopicContents | undefined} contents */
function recordsCell(name, contents) {
  const { offsets, retention } = contents ?? {};
  const text = offsets ? `${offsets !== "0" && retention?.policy.includes("compact") ? "≤ " : ""}${formatNumber(offsets)}` : "–";
  return canReadRecords() ? h("a", { href: link("records", { topic: name }), title: t("records") }, text) : text;
}

/**
 * @param {(name: string) => Api.TopicContents | undefined} contentsOf
 * @returns {(import("../lib/table.js").Column<Api.TopicSummary> | false)[]}
 */
function columns(contentsOf) {
  /** @param {Api.TopicSummary} topic */
  const retentionMs = ({ name }) => {
    const { policy = "", ms = "-1" } = contentsOf(name)?.retention ?? {};
    return policy.includes("delete") && isLimit(ms) ? Number(ms) : Infinity;
  };
  return [
    { id: "name", title: t("name"), sort: ({ name }) => name, cell: ({ name, is_internal, is_tiered }) => [
      h("a", { class: "name", href: link("topics", { topic: name }) }, name), is_internal && [" ", badge(t("internal"))],
      is_tiered && [" ", badge(t("tiered"), "info")]] },
    { id: "health", title: t("health"), sort: (topic) => -severity(topic),
      cell: (topic) => h("div", { class: "row" }, healthBadges(topic)) },
    { id: "partitions", title: t("partitions"), numeric: true, wide: true, sort: ({ partitions }) => partitions,
      cell: ({ partitions }) => formatNumber(partitions) },
    { id: "replicas", title: t("replicas"), numeric: true, wide: true, sort: ({ replicas }) => replicas,
      cell: ({ replicas }) => replicas },
    { id: "records", title: h("span", { title: t("recordCountHint") }, t("recordCount")), numeric: true,
      sort: ({ name }) => BigInt(contentsOf(name)?.offsets ?? -1), cell: ({ name }) => recordsCell(name, contentsOf(name)) },
    { id: "size", title: t("size"), numeric: true, wide: true, sort: ({ bytes }) => Number(bytes),
      cell: ({ bytes, is_tiered }) => (bytes === null ? "–" : is_tiered ? t("localBytes", { size: formatBytes(bytes) }) : formatBytes(bytes)) },
    { id: "retention", title: t("retention"), wide: true, sort: retentionMs, cell: ({ name }) => {
      const retention = contentsOf(name)?.retention;
      return retention ? retentionText(retention) : "–";
    } },
  ];
}

/** @param {import("../lib/page.js").Page} page */
export function showTopics(page) {
  /** @type {Api.TopicSummary[]} */
  let all = [];
  /** @type {Map<string, Api.TopicContents>} */
  let contents = new Map();
  const stats = h("div", { class: "stats" });
  const internal = field({
    label: t("showInternal"), type: "checkbox", value: page.param("internal") === "true",
    props: { onchange: () => {
      page.setParams({ internal: internal.read() });
      draw();
    } },
  });
  /** @type {Table<Api.TopicSummary>} */
  const table = new Table({
    page, label: t("topics"), columns: columns((name) => contents.get(name)), key: ({ name }) => name, filter: ({ name }) => name, sort: "name",
    toolbar: internal.element,
    empty: () => emptyState({ icon: "topics", title: t("noTopics"), text: t("noTopicsHint") },
      commandBox(garam("topic create", ["orders"], "--partitions", 3))),
  });
  const draw = () => {
    const topics = all.filter(({ is_internal }) => !is_internal || page.param("internal") === "true");
    const unhealthy = topics.filter(severity).length;
    update(stats,
      stat(t("topics"), formatNumber(topics.length)),
      stat(t("partitions"), formatNumber(topics.reduce((sum, { partitions }) => sum + partitions, 0))),
      sizeStat(topics),
      stat(t("unhealthy"), formatNumber(unhealthy), { tone: unhealthy ? "warn" : "neutral" }));
    table.update(topics);
  };
  page.setHeader({
    title: t("topics"),
    actions: canWrite() && button(t("create"), () => createTopic(page), { kind: "primary", icon: "plus" }),
  });
  page.root.append(stats, card({ flush: true }, table.element));
  const pollMs = () => all.reduce((sum, { partitions }) => sum + partitions, 0) * POLL_MS_PER_PARTITION;
  page.poll(async (signal) => {
    all = (await get("/topics", { sizes: true }, signal)).topics;
    draw();
    return pollMs();
  }, 3000);
  // It asks every leader, so the list does not wait for it.
  page.poll(async (signal) => {
    contents = new Map((await get("/topic-contents", {}, signal)).topics.map((topic) => [topic.name, topic]));
    draw();
    return pollMs();
  }, 5000, { inBackground: true });
}
