// Draws the members of a group, joined by lines to their partitions.
import { h, svg } from "../lib/dom.js";
import { formatNumber } from "../lib/format.js";
import { badge, emptyState, seriesColor } from "../lib/widgets.js";
import { hasPartitions, isRebalancing, memberName, shortId } from "./labels.js";
import { t } from "./texts.js";

/** Gives each member a color, which it keeps while it is in the group. */
export class MemberColors {
  /** @type {Map<string, number>} */
  #indexes = new Map();

  /** @param {Api.GroupMember[]} members */
  update(members) {
    const ids = new Set(members.map(({ id }) => id));
    this.#indexes = new Map([...this.#indexes].filter(([id]) => ids.has(id)));
    for (const id of ids) {
      const used = new Set(this.#indexes.values());
      let index = 0;
      while (used.has(index)) index++;
      if (!this.#indexes.has(id)) this.#indexes.set(id, index);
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

/** @param {Api.GroupPartition} each @param {Api.GroupMember | undefined} owner @param {MemberColors} colors */
function partitionNode({ topic, partition, lag }, owner, colors) {
  return h("li", { key: `${topic} ${partition}` },
    h("div", { class: owner ? "node partition" : "node partition unassigned", style: owner ? { "--tone": colors.of(owner.id) } : {} },
      h("span", { class: "partition-name", title: `${topic}-${partition}` }, h("span", { class: "truncate" }, topic), h("b", null, `-${partition}`)),
      owner
        ? [h("span", { class: "visually-hidden" }, t("ownedBy", { member: memberName(owner) })),
          lag !== null && h("span", { class: "hint nowrap" }, t("lagCount", { count: formatNumber(lag) }))]
        : badge(t("unassigned"), "warn")));
}

/**
 * Both columns have rows of equal height, so a row's center is a fixed share of the picture.
 * @param {Api.GroupDetail} detail @param {MemberColors} colors
 */
function picture({ members, partitions }, colors) {
  const byId = new Map(members.map((member) => [member.id, member]));
  // Members are in the order of their first partitions, so that few lines cross.
  const owners = [...new Set(partitions.flatMap(({ member }) => (member !== null && byId.get(member)) || []))];
  /** @param {number} index @param {number} count */
  const center = (index, count) => ((100 * (index + 0.5)) / count).toFixed(2);
  const lines = partitions.map(({ topic, partition, member }, index) => {
    const from = center(owners.findIndex(({ id }) => id === member), owners.length);
    const to = center(index, partitions.length);
    return member !== null &&
      svg("path", { key: `${topic} ${partition}`, d: `M0 ${from}C50 ${from} 50 ${to} 100 ${to}`, style: { stroke: colors.of(member) } });
  });
  return h("div", { class: "picture", key: "picture" },
    h("ul", { class: "owners", "aria-label": t("members") },
      owners.map((member) => memberNode(member, colors.of(member.id))),
      !members.length && h("li", { class: "nobody" }, h("div", null, h("h3", null, t("noMembers")), h("p", { class: "hint" }, t("noMembersHint"))))),
    h("div", { class: "lines" }, svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": true }, lines)),
    h("ul", { "aria-label": t("partitions") },
      partitions.map((each) => partitionNode(each, each.member === null ? undefined : byId.get(each.member), colors))));
}

/** @param {Api.GroupDetail} detail */
function membersWithoutPartitions({ group, members, idle_count }) {
  const shown = members.filter(({ partitions }) => !partitions);
  const [title, hint] = !hasPartitions(group) ? [t("members"), t("otherProtocol", { protocol: group.protocol })]
    : isRebalancing(group) ? [t("waiting"), ""] : [t("idle"), t("idleHint")];
  return shown.length > 0 && h("div", { class: "idle", key: "idle" },
    h("h3", null, title), h("p", { class: "hint" }, hint),
    h("ul", { "aria-label": title },
      shown.map((member) => memberNode(member, "var(--muted)")),
      idle_count > shown.length && h("li", { class: "muted" }, t("more", { count: idle_count - shown.length }))));
}

/** @param {Api.GroupDetail} detail @param {MemberColors} colors */
export function assignment(detail, colors) {
  if (!detail.partitions.length && !detail.members.length) {
    return emptyState({ icon: "groups", title: t("noMembers"), text: t("noMembersHint") });
  }
  return h("div", { class: "stack assignment", key: "assignment" },
    detail.partitions.length > 0 && picture(detail, colors), membersWithoutPartitions(detail));
}
