// One group: its lag, assignment, rebalances and offsets.
import { get } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { formatDuration, formatNumber, zoneName } from "../lib/format.js";
import { link } from "../lib/page.js";
import { canReadRecords, canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { badge, button, card, emptyState, notice, sparkline, stat } from "../lib/widgets.js";
import { firstPartition, partitionPager } from "../topics/shared.js";
import { deleteGroup, resetOffsets } from "./actions.js";
import { MemberColors, assignment } from "./assignment.js";
import { hasPartitions, isRebalancing, isShare, lagLabel, offsetTitle, shortId, stateBadge, typeOf } from "./labels.js";
import { mergeRebalances, rebalanceList } from "./rebalances.js";
import { t } from "./texts.js";
import { deadLetterLink, windowList } from "./windows.js";

/** @typedef {import("../lib/page.js").Page} Page */
/** @typedef {import("../lib/query.js").Ref} Ref */
/** @typedef {{time: number, lag: string | null, lag_ms: string | null}} Sample */

const POLL_MS = 1000;
const HISTORY_MS = 300_000;

/** @param {string | null} ref */
function newHistory(ref) {
  return { ref, samples: /** @type {Sample[]} */ ([]), rebalances: /** @type {Api.GroupRebalance[]} */ ([]), colors: new MemberColors() };
}

// What the page has collected about the last group. It outlives a change of the language.
let history = newHistory(null);

/** @param {Page} page @param {Ref} id @param {Api.GroupDetail} detail */
function drawHeader(page, id, detail) {
  const { group, assignor } = detail;
  page.setHeader({
    title: group.id || '""', back: true, badges: [stateBadge(group), badge(typeOf(group))],
    subtitle: [t("coordinator", { broker: String(group.coordinator) }), assignor && ` · ${t("assignor", { name: assignor })}`],
    actions: canWrite() && [
      hasPartitions(group) && button(t("reset"), () => resetOffsets(page, id, group), { icon: "refresh" }),
      button(t("delete"), () => deleteGroup(page, id, group), { kind: "danger", icon: "trash" }),
    ],
  });
}

/** @param {Sample[]} samples @param {"lag" | "lag_ms"} name @param {(value: bigint) => string} format */
function chart(samples, name, format) {
  const known = samples.filter((sample) => sample[name] !== null);
  const seconds = Math.max(Math.round(((known.at(-1)?.time ?? 0) - (known[0]?.time ?? 0)) / 1000), 1);
  const values = known.map((sample) => BigInt(sample[name] ?? 0));
  const peak = format(values.reduce((a, b) => (a > b ? a : b), 0n));
  const label = t("history", { duration: formatDuration(1000 * seconds), peak });
  return values.length > 0 && h("div", { class: "history" }, sparkline(values.map(Number), label), label);
}

/** @param {Api.GroupDetail} detail @param {Sample[]} samples */
function statsOf({ group, lag_ms, idle_count, partition_count, unassigned_count }, samples) {
  const isIdle = idle_count > 0 && hasPartitions(group) && !isRebalancing(group);
  return [
    stat(t("members"), formatNumber(group.members), { detail: isIdle && t("idleCount", { count: idle_count }) }),
    hasPartitions(group) && [
      stat(t("partitions"), formatNumber(partition_count),
        { detail: unassigned_count > 0 && t("unassignedCount", { count: unassigned_count }) }),
      stat(t("lag"), lagLabel(group), { detail: [chart(samples, "lag", formatNumber), group.is_lag_partial && t("lagPartial")] }),
      stat(t("lagTime"), lag_ms === null ? "–" : formatDuration(lag_ms),
        { detail: lag_ms === null ? group.lag !== null && t("lagTimeUnknown") : chart(samples, "lag_ms", formatDuration) }),
    ],
  ];
}

/** @param {Api.GroupPartition} each */
function committedCell({ topic, partition, offset, end }) {
  if (offset === null) return h("span", { class: "muted" }, t("notCommitted"));
  if (end !== null && BigInt(offset) > BigInt(end)) return [formatNumber(offset), h("div", null, badge(t("afterEnd"), "warn"))];
  return canReadRecords() ? h("a", { href: link("records", { topic, partition, offset }) }, formatNumber(offset)) : formatNumber(offset);
}

/** @param {Api.GroupSummary} group @param {MemberColors} colors @returns {Table<Api.GroupPartition>} */
function offsetsTable(group, colors) {
  return new Table({
    label: t("offsets"), key: ({ topic, partition }) => `${topic} ${partition}`,
    empty: () => emptyState({ title: t("noOffsets") }),
    columns: [
      { id: "partition", title: t("partition"),
        cell: ({ topic, partition }) => h("a", { class: "name", href: link("topics", { topic }) }, `${topic}-${partition}`) },
      isShare(group) && { id: "members", title: t("members"), numeric: true, wide: true, cell: ({ members }) => formatNumber(members.length) },
      !isShare(group) && { id: "member", title: t("member"), wide: true, cell: ({ member }) => (member === null ? "–"
        : h("span", { title: member }, h("span", { class: "dot", style: { "--tone": colors.of(member) } }), " ", shortId(member))) },
      { id: "offset", title: offsetTitle(group), numeric: true, cell: committedCell },
      { id: "end", title: t("end"), numeric: true, wide: true, cell: ({ end }) => (end === null ? "–" : formatNumber(end)) },
      { id: "lag", title: t("lag"), numeric: true,
        cell: (each) => (each.error ? h("span", { class: "muted", title: each.error.message }, each.error.code) : lagLabel(each)) },
      { id: "time", title: h("span", { title: t("lagTimeHint") }, t("lagTime")), numeric: true,
        cell: ({ lag_ms }) => (lag_ms === null ? "–" : formatDuration(lag_ms)) },
    ],
  });
}

/** @param {Page} page @param {Ref} id */
export function showGroup(page, id) {
  const known = (history = history.ref === id.encoded ? history : newHistory(id.encoded));
  const [markers, windows, picture, rebalances, offsets] = [h("div"), h("div"), h("div"), h("div"), h("div")];
  const stats = h("div", { class: "stats" });
  /** @type {{type: string, table: Table<Api.GroupPartition>} | undefined} */
  let shown;
  page.setHeader({ title: id.text, back: true });
  page.root.append(stats, markers, windows, h("div", { class: "columns" },
    card({ title: t("assignment"), flush: true }, picture),
    card({ title: t("rebalances"), actions: h("span", { class: "hint" }, zoneName()), flush: true }, rebalances)), offsets);
  page.poll(async (signal) => {
    const detail = await get("/group", { id, first: firstPartition(page) }, signal);
    const { group, lag_ms, members, partitions, partition_count } = detail;
    const time = performance.now();
    known.samples = [...known.samples.filter((each) => each.time > time - HISTORY_MS), { time, lag: group.lag, lag_ms }];
    known.colors.update(members.filter((member) => member.partitions > 0));
    drawHeader(page, id, detail);
    update(stats, statsOf(detail, known.samples));
    update(markers, group.is_only_markers && notice("info", t("markerHint")));
    update(picture, assignment(detail, known.colors), partitionPager(page, partition_count));
    update(windows, isShare(group) && card({ title: t("windows"), actions: deadLetterLink(detail), flush: true },
      windowList(page, detail, known.colors), partitionPager(page, partition_count)));
    if (shown?.type !== group.type) shown = { type: group.type, table: offsetsTable(group, known.colors) };
    const { table } = shown;
    table.update(partitions);
    update(offsets, hasPartitions(group) && card({ title: t("offsets"), flush: true }, table.element, partitionPager(page, partition_count)));
  }, POLL_MS);
  page.poll(async (signal) => {
    const { rebalances: fresh, error } = await get("/group/rebalances", { id }, signal);
    known.rebalances = mergeRebalances(known.rebalances, fresh);
    update(rebalances, rebalanceList(known.rebalances),
      error && h("p", { class: "hint incomplete" }, t("rebalancesIncomplete", { reason: error.message })));
  }, POLL_MS, { inBackground: true });
}
