// Draws the members of a group, joined by lines to their partitions.
import { h, svg } from "../lib/dom.js";
import { formatNumber } from "../lib/format.js";
import { badge, emptyState, seriesColor } from "../lib/widgets.js";
import { hasPartitions, isRebalancing, isShare, memberName, shortId } from "./labels.js";
import { t } from "./texts.js";

const OWNERS_MAX = 50;

/** Gives each member a color, which it keeps while it is in the group. */
export class MemberColors {
  /** @type {Map<string, number>} */
  #indexes = new Map();

  /** @param {Api.GroupMember[]} members */
  update(members) {
    const ids = new Set(members.map(({ id }) => id));
    this.#indexes = new Map([...this.#indexes].filter(([id]) => ids.has(id)));
    const used = new Set(this.#indexes.values());
    let index = 0;
    for (const id of ids) {
      while (used.has(index)) index++;
      if (!this.#indexes.has(id)) this.#indexes.set(id, index++);
    }
  }

  /** @param {string} id */
  of(id) {
    return seriesColor(this.#indexes.get(id) ?? 0);
  }
}

/** @param {Api.GroupMember} member @param {string} color */
function memberNode({ id, instance_id, client_id, host, partitions }, color) {
  return h("li", { key: id }, h("div", { class: "node member", title: id, style: { "--tone": color } },
    h("span", { class: "name truncate" }, instance_id || client_id || shortId(id)),
    h("span", { class: "hint truncate" }, shortId(id),
      h("span", { class: "wide" }, ` · ${host}`, partitions > 0 && ` · ${t("partitionCount", { count: partitions })}`))));
}

/** @param {Api.GroupPartition} each @param {Api.GroupMember[]} owners @param {MemberColors} colors */
function partitionNode({ topic, partition, lag }, owners, colors) {
  const [owner] = owners;
  const tone = owner && owners.length === 1 ? colors.of(owner.id) : "var(--border-strong)";
  return h("li", { key: `${topic} ${partition}` },
    h("div", { class: owner ? "node partition" : "node partition unassigned", style: { "--tone": tone } },
      h("span", { class: "partition-name", title: `${topic}-${partition}` }, h("span", { class: "truncate" }, topic), h("b", null, `-${partition}`)),
      owner
        ? [h("span", { class: "visually-hidden" }, t("ownedBy", { member: owners.map(memberName).join(", ") })),
          lag !== null && h("span", { class: "hint nowrap" }, t("lagCount", { count: formatNumber(lag) }))]
        : badge(t("unassigned"), "warn")));
}

/** @param {Api.GroupSummary} group */
function noMembersHint(group) {
  return t(isShare(group) ? "noShareMembersHint" : "noMembersHint");
}

/**
 * Both columns have rows of equal height, so a row's center is a fixed share of the picture.
 * @param {Api.GroupDetail} detail @param {MemberColors} colors
 */
function picture({ group, members, partitions }, colors) {
  const byId = new Map(members.map((member) => [member.id, member]));
  /** @param {Api.GroupPartition} each */
  const ownersOf = (each) => each.members.flatMap((id) => byId.get(id) ?? []);
  // Members are in the order of their first partitions, so that few lines cross.
  const all = [...new Set(partitions.flatMap(ownersOf))];
  const owners = all.slice(0, OWNERS_MAX);
  /** @param {number} index @param {number} count */
  const center = (index, count) => ((100 * (index + 0.5)) / count).toFixed(2);
  const lines = partitions.map((each, index) => ownersOf(each).map((owner, position) => {
    const row = owners.indexOf(owner);
    const [from, to] = [center(row, owners.length), center(index, partitions.length)];
    return row >= 0 && svg("path", {
      key: `${each.topic} ${each.partition} ${position}`, d: `M0 ${from}C50 ${from} 50 ${to} 100 ${to}`, style: { stroke: colors.of(owner.id) },
    });
  }));
  return [
    h("div", { class: "picture", key: "picture" },
      h("ul", { class: "owners", "aria-label": t("members") },
        owners.map((member) => memberNode(member, colors.of(member.id))),
        !members.length && h("li", { class: "nobody" }, h("div", null, h("h3", null, t("noMembers")), h("p", { class: "hint" }, noMembersHint(group))))),
      h("div", { class: "lines" }, svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": true }, lines)),
      h("ul", { "aria-label": t("partitions") }, partitions.map((each) => partitionNode(each, ownersOf(each), colors)))),
    all.length > owners.length && h("p", { class: "muted" }, t("more", { count: all.length - owners.length })),
  ];
}

/** @param {Api.GroupDetail} detail */
function membersWithoutPartitions({ group, members, idle_count }) {
  const shown = members.filter(({ partitions }) => !partitions);
  const [title, hint] = !hasPartitions(group) ? [t("members"), t("otherProtocol", { protocol: group.protocol })]
    : isRebalancing(group) || isShare(group) ? [t("waiting"), ""] : [t("idle"), t("idleHint")];
  return shown.length > 0 && h("div", { class: "idle", key: "idle" },
    h("h3", null, title), h("p", { class: "hint" }, hint),
    h("ul", { "aria-label": title },
      shown.map((member) => memberNode(member, "var(--muted)")),
      idle_count > shown.length && h("li", { class: "muted" }, t("more", { count: idle_count - shown.length }))));
}

/** @param {Api.GroupDetail} detail @param {MemberColors} colors */
export function assignment(detail, colors) {
  if (!detail.partitions.length && !detail.members.length) {
    return emptyState({ icon: "groups", title: t("noMembers"), text: noMembersHint(detail.group) });
  }
  return h("div", { class: "stack assignment", key: "assignment" },
    detail.partitions.length > 0 && picture(detail, colors), membersWithoutPartitions(detail));
}
