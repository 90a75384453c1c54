// The list of groups.
import { get } from "../lib/api.js";
import { command, commandBox } from "../lib/command.js";
import { h, update } from "../lib/dom.js";
import { formatNumber } from "../lib/format.js";
import { link } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { Table } from "../lib/table.js";
import { badge, card, emptyState, notice, stat } from "../lib/widgets.js";
import { isRebalancing, lagLabel, stateBadge, typeOf } from "./labels.js";
import { t } from "./texts.js";

const POLL_MS_PER_GROUP = 30;

const TOPICS_SHOWN = 2;

/** @param {Api.GroupSummary} group */
function topicLinks({ topics, topic_count }) {
  return [
    topics.slice(0, TOPICS_SHOWN).map((topic, index) => [index > 0 && ", ", h("a", { href: link("topics", { topic }) }, topic)]),
    topic_count > TOPICS_SHOWN && h("span", { class: "muted nowrap" }, " ", t("more", { count: topic_count - TOPICS_SHOWN })),
  ];
}

/** @returns {import("../lib/table.js").Column<Api.GroupSummary>[]} */
function columns() {
  return [
    { id: "id", title: t("group"), sort: ({ id }) => id,
      cell: ({ id, ref }) => h("a", { class: "name", href: link("groups", { group: new Ref(ref) }) }, id || '""') },
    { id: "state", title: t("state"), sort: ({ state }) => state,
      cell: (group) => h("div", { class: "row" }, stateBadge(group), group.error && badge(group.error.code, "danger", group.error.message)) },
    { id: "type", title: t("type"), wide: true, sort: typeOf, cell: typeOf },
    { id: "topics", title: t("topics"), wide: true, cell: topicLinks },
    { id: "members", title: t("members"), numeric: true, sort: ({ members }) => members,
      cell: ({ members, error }) => (error && !members ? "–" : formatNumber(members)) },
    { id: "lag", title: t("lag"), numeric: true, sort: ({ lag }) => BigInt(lag ?? -1), cell: lagLabel },
  ];
}

/** @param {import("../lib/page.js").Page} page */
export function showGroups(page) {
  const topic = page.param("topic");
  const stats = h("div", { class: "stats" });
  const warning = h("div");
  /** @type {Table<Api.GroupSummary>} */
  const table = new Table({
    page, label: t("groups"), columns: columns(), key: ({ ref }) => ref, sort: "id",
    filter: (group) => [group.id, group.state, typeOf(group), ...group.topics].join(" "),
    empty: () => emptyState({ icon: "groups", title: t("noGroups"), text: t("noGroupsHint") },
      commandBox(command("kafka-console-consumer", "--topic", topic || "orders", "--group", "my-group"))),
  });
  if (topic) {
    page.setHeader({ title: t("groups"), subtitle: [t("ofTopic", { topic }), " · ", h("a", { href: link("groups") }, t("showAll"))] });
  }
  page.root.append(warning, stats, card({ flush: true }, table.element));
  page.poll(async (signal) => {
    const { groups, cluster_group_count, error } = await get("/groups", topic ? { topic } : {}, signal);
    const rebalancing = groups.filter(isRebalancing).length;
    update(warning, error && notice("warn", t("incomplete", { reason: error.message })));
    update(stats,
      stat(t("groups"), formatNumber(groups.length)),
      stat(t("active"), formatNumber(groups.filter(({ members }) => members > 0).length)),
      stat(t("rebalancing"), formatNumber(rebalancing), { tone: rebalancing ? "warn" : "neutral" }),
      stat(t("totalLag"), formatNumber(groups.reduce((sum, { lag }) => sum + BigInt(lag ?? 0), 0n))));
    table.update(groups);
    return cluster_group_count * POLL_MS_PER_GROUP;
  });
}
