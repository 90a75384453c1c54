// The list of a group's rebalances.
import { h } from "../lib/dom.js";
import { formatClock, formatDuration, formatTime } from "../lib/format.js";
import { emptyState } from "../lib/widgets.js";
import { shortId } from "./labels.js";
import { t } from "./texts.js";

const REBALANCES_MAX = 100;
const CAUSES = /** @type {const} */ ([["join", "ok"], ["leave", "info"], ["timeout", "danger"], ["metadata", "warn"]]);

/** @param {Api.GroupRebalance} rebalance */
function keyOf({ coordinator, time_ms, epoch }) {
  return `${coordinator} ${time_ms} ${epoch}`;
}

/**
 * Newest first. It keeps the known rebalances of a broker that has stopped.
 * @param {Api.GroupRebalance[]} known @param {Api.GroupRebalance[]} fresh
 */
export function mergeRebalances(known, fresh) {
  return [...new Map([...known, ...fresh].map((each) => [keyOf(each), each])).values()]
    .sort((a, b) => Number(b.time_ms) - Number(a.time_ms) || Number(b.epoch) - Number(a.epoch))
    .slice(0, REBALANCES_MAX);
}

/** @param {Api.GroupRebalance} rebalance */
function item(rebalance) {
  const { time_ms, cause, duration_us, member_id, client_id, members, moved, epoch } = rebalance;
  const [text, tone = "neutral"] = CAUSES.find(([each]) => each === cause) ?? [];
  const ms = Number(duration_us) / 1000;
  const details = [
    t("took", { duration: ms < 10 ? `${ms.toFixed(1)} ms` : formatDuration(ms) }), t("memberCount", { count: members }),
    moved >= 0 && t("moved", { count: moved }), t("epoch", { epoch }),
  ];
  return h("li", { key: keyOf(rebalance), class: tone },
    h("span", { class: "dot" }),
    h("div", null,
      h("span", { class: "name" }, text ? t(text) : cause), " ",
      h("span", { class: "muted", title: member_id }, client_id, " ", shortId(member_id))),
    h("time", { class: "hint", title: formatTime(time_ms) }, formatClock(time_ms)),
    h("p", { class: "hint" }, details.filter(Boolean).join(" · ")));
}

/** @param {Api.GroupRebalance[]} rebalances */
export function rebalanceList(rebalances) {
  if (!rebalances.length) return emptyState({ icon: "clock", title: t("noRebalances"), text: t("noRebalancesHint") });
  return h("ol", { class: "rebalances", "aria-label": t("rebalances"), tabindex: 0 }, rebalances.map(item));
}
