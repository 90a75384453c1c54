// Draws each partition as a strip from its log start offset to its end, beside its replicas.
import { h } from "../lib/dom.js";
import { formatBytes, formatNumber } from "../lib/format.js";
import { link } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { canReadRecords } from "../lib/session.js";
import { badge, seriesColor } from "../lib/widgets.js";
import { partitionPager } from "./shared.js";
import { t } from "./texts.js";

/** @typedef {{group: Api.TopicGroup, color: string, offset: bigint}} Commit */
/** @typedef {{tier: "remoteOnly" | "bothTiers" | "localOnly", from: bigint, to: bigint}} Part */

/**
 * The position of `offset` on a strip, as a CSS percentage.
 * @param {bigint} offset @param {bigint} start @param {bigint} end
 */
function positionOf(offset, start, end) {
  if (offset >= end) return "100%";
  return offset <= start ? "0%" : `${Number(((offset - start) * 1000n) / (end - start)) / 10}%`;
}

/** @param {Api.TopicPartitionDetail} partition */
function replicaTiles({ leader, replicas, isr, is_read_only }) {
  return h("div", { class: "replicas" },
    replicas.map((broker) => {
      const role = broker === leader ? "leader" : isr.includes(broker) ? "inSync" : "outOfSync";
      const title = t(`${role}Is`, { broker: String(broker) });
      return h("span", { class: `replica ${role}`, title, role: "img", "aria-label": title }, broker);
    }),
    leader < 0 && badge(t("noLeader"), "danger"),
    is_read_only && badge(t("readOnly"), "danger"));
}

/** @param {Commit} commit @param {bigint} start @param {bigint} end */
function commitLabel({ group, color, offset }, start, end) {
  const note = offset > end ? t("afterEnd") : offset < start ? t("beforeStart") : t("lag", { count: end - offset });
  return h("span", { class: "commit", key: group.ref },
    h("span", { class: "dot", style: { "--tone": color } }),
    h("a", { class: "truncate", href: link("groups", { group: new Ref(group.ref) }), title: group.id }, group.id),
    formatNumber(offset), h("span", { class: "muted" }, `(${note})`));
}

/**
 * The parts of a tiered partition that have offsets.
 * @param {Api.PartitionTiers} tiers @param {bigint} start @param {bigint} end
 */
function partsOf({ local_start, uploaded_end }, start, end) {
  /** @param {string} offset */
  const within = (offset) => (BigInt(offset) < end ? BigInt(offset) : end);
  const [localStart, uploadedEnd] = [within(local_start), within(uploaded_end)];
  /** @type {Part[]} */
  const parts = [
    { tier: "remoteOnly", from: start, to: localStart },
    { tier: "bothTiers", from: localStart, to: uploadedEnd },
    { tier: "localOnly", from: uploadedEnd, to: end },
  ];
  return parts.filter(({ from, to }) => from < to);
}

/** @param {Part} part */
function partLabel({ tier, from, to }) {
  return h("span", { class: "commit", key: tier }, h("span", { class: `tier ${tier}` }), t(tier),
    h("span", { class: "muted" }, `${formatNumber(from)}–${formatNumber(to - 1n)}`));
}

/** @param {Api.TopicPartitionDetail} partition @param {Commit[]} commits */
function strip(partition, commits) {
  if (partition.start === null || partition.end === null) {
    const reason = partition.leader < 0 ? t("offsetsUnknown") : partition.error?.message;
    return h("div", { class: "offsets muted" }, h("div", { class: "strip blank" }), reason);
  }
  const [start, end, stable] = [BigInt(partition.start), BigInt(partition.end), BigInt(partition.stable ?? partition.end)];
  const parts = partition.tiers ? partsOf(partition.tiers, start, end) : [];
  const hasUnknownParts = partition.tiers === null;
  return h("div", { class: "offsets" },
    h("div", { class: "scale" },
      h("span", null, t("start", { offset: start })),
      h("span", { class: "muted" }, t("offsetCount", { count: end - start })),
      h("span", null, t("end", { offset: end }))),
    h("div", { class: end > start && !hasUnknownParts ? "strip" : "strip blank", "aria-hidden": true },
      parts.length > 0 && h("div", { class: "tiers", key: "tiers" }, parts.map(({ tier, from, to }) =>
        h("div", { class: `tier ${tier}`, key: tier, style: { width: positionOf(to, from, from + end - start) } }))),
      stable < end && h("div", { class: "unstable", key: "unstable", style: { left: positionOf(stable, start, end) } }),
      commits.map(({ group, color, offset }) => h("div", {
        class: "pin", key: `pin ${group.ref}`, title: `${group.id}: ${formatNumber(offset)}`,
        style: { left: positionOf(offset, start, end), "--tone": color },
      }))),
    h("div", { class: "commits parts" },
      parts.map(partLabel),
      hasUnknownParts && h("span", { class: "muted", key: "unknown" }, t("tiersUnknown"))),
    h("div", { class: "commits" },
      commits.map((commit) => commitLabel(commit, start, end)),
      stable < end && badge(t("stable", { offset: stable }), "warn")));
}

/** @param {Api.TopicDetail} detail */
function legend({ topic, groups, group_count, groups_error }) {
  return h("div", { class: "legend hint", key: "legend" },
    h("div", { class: "commits" },
      ["leader", "inSync", "outOfSync"].map((role) =>
        h("span", { class: "commit" }, h("span", { class: `replica ${role}` }), t(/** @type {"leader"} */ (role)))),
      h("span", { class: "commit" }, h("span", { class: "dot", style: { "--tone": seriesColor(0) } }), t("groupOffset")),
      h("span", { class: "commit" }, h("span", { class: "unstable" }), t("openTransaction"))),
    h("p", null, t("offsetsHint"), " ", topic.is_tiered && t("tiersHint"), " ",
      group_count > groups.length && t("moreGroups", { shown: groups.length, count: group_count }), " ",
      groups_error && t("groupsIncomplete", { reason: groups_error.message })));
}

/** @param {import("../lib/page.js").Page} page @param {Api.TopicDetail} detail */
export function partitionStrips(page, detail) {
  const { topic, partitions, groups } = detail;
  /** @param {number} number @returns {Commit[]} */
  const commitsOf = (number) => groups.flatMap((group, index) => group.offsets
    .filter(({ partition }) => partition === number)
    .map(({ offset }) => ({ group, color: seriesColor(index), offset: BigInt(offset) })));
  return [
    h("div", { class: "partition heading wide", key: "heading" },
      [t("partition"), t("leaderAndIsr"), t("offsets")].map((title) => h("div", null, title)), h("div", { class: "numeric" }, t(topic.is_tiered ? "localSize" : "size"))),
    h("ul", { "aria-label": t("partitions") }, partitions.map((each) => h("li", { class: "partition", key: each.partition },
      h(canReadRecords() ? "a" : "span", {
        class: "name", href: canReadRecords() && link("records", { topic: topic.name, partition: each.partition }),
      }, h("span", { class: "prefix" }, t("partition"), " "), each.partition),
      replicaTiles(each),
      strip(each, commitsOf(each.partition)),
      h("div", { class: "numeric muted" }, each.bytes === null ? "–" : formatBytes(each.bytes))))),
    partitionPager(page, topic.partitions),
    legend(detail),
  ];
}
