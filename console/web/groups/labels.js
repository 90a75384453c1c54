// The short descriptions of groups and members.
import { formatNumber } from "../lib/format.js";
import { badge } from "../lib/widgets.js";
import { t } from "./texts.js";

const REBALANCING = /** @type {const} */ (["PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"]);
const STATES = /** @type {const} */ (["Stable", "Empty", "NotReady", ...REBALANCING]);

/** @param {Api.GroupSummary} group */
export function isRebalancing({ state }) {
  return REBALANCING.some((each) => each === state);
}

/** @param {Api.GroupSummary} group */
export function hasPartitions({ protocol }) {
  return ["", "consumer", "share", "streams"].includes(protocol);
}

/** @param {Api.GroupSummary} group */
export function isShare({ type }) {
  return type === "share";
}

/**
 * What the group's position in a partition is called.
 * @param {Api.GroupSummary} group
 */
export function offsetTitle(group) {
  return t(isShare(group) ? "startOffset" : "committed");
}

/** @param {Api.GroupSummary} group */
export function stateBadge({ state }) {
  const known = STATES.find((each) => each === state);
  return badge(known ? t(known) : state, state === "Stable" ? "ok" : state === "Empty" ? "neutral" : "warn", state);
}

/**
 * The group protocol, or the name of a program such as Kafka Connect.
 * @param {Api.GroupSummary} group
 */
export function typeOf(group) {
  return hasPartitions(group) ? group.type : group.protocol;
}

/** @param {{lag: string | null, is_only_markers: boolean, is_lag_partial?: boolean}} progress */
export function lagLabel({ lag, is_only_markers, is_lag_partial }) {
  if (lag === null) return "–";
  return [is_only_markers && [badge(t("marker"), "info", t("markerHint")), " "], is_lag_partial && "≥ ", formatNumber(lag)];
}

/**
 * Members often have the same client id, but the end of a member id is random.
 * @param {string} id
 */
export function shortId(id) {
  return id && `#${id.slice(-6)}`;
}

/** @param {Api.GroupMember} member */
export function memberName({ id, instance_id, client_id }) {
  return `${instance_id || client_id} ${shortId(id)}`;
}
