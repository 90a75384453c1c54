// The health of the cluster, and the figures above the board.
import { h } from "../lib/dom.js";
import { formatBytes, formatNumber } from "../lib/format.js";
import { badge, sparkline, stat } from "../lib/widgets.js";
import { t } from "./texts.js";

/** @param {Api.Cluster} cluster */
export function healthBadge({ counts, brokers, problem }) {
  if (counts.leaderless) return badge(t("unavailable"), "danger");
  const isDegraded = counts.under_replicated > 0 || (counts.moving ?? 0) > 0 || brokers.some(({ is_up }) => !is_up);
  return isDegraded || problem ? badge(t("degraded"), "warn") : badge(t("healthy"), "ok");
}

/** @param {Api.ClusterCounts} counts */
function replicationStat({ leaderless, read_only, under_replicated }) {
  if (leaderless) return stat(t("leaderless"), formatNumber(leaderless), { tone: "danger", detail: t("readOnlyCount", { count: read_only }) });
  if (!under_replicated) return stat(t("underReplicated"), "0", { detail: t("allInSync") });
  return stat(t("underReplicated"), formatNumber(under_replicated), { tone: "warn", detail: t("allWritable") });
}

/** @param {import("./board.js").Board} board */
export function stats({ cluster: { brokers, counts }, controller, history }) {
  const up = brokers.filter(({ is_up }) => is_up).length;
  const rates = history.rates();
  const rate = rates.at(-1);
  /** @param {"produced" | "fetched"} label @param {"bytesIn" | "bytesOut"} name @param {string} [title] */
  const throughput = (label, name, title) => stat(t(label), rate ? `${formatBytes(rate[name])}/s` : "–",
    { detail: rate && h("div", { class: "rate" }, title && h("span", null, title), sparkline(rates.map((each) => each[name]), t(label))) });
  return [
    stat(t("brokersUp"), `${up} / ${brokers.length}`, {
      tone: up === brokers.length ? "neutral" : controller < 0 ? "danger" : "warn",
      detail: controller < 0 ? t("noController") : t("controllerIs", { id: String(controller) }),
    }),
    stat(t("partitions"), formatNumber(counts.partitions), {
      detail: t(counts.internal_topics ? "inTopicsWithInternal" : "inTopics", { count: counts.topics, internal: counts.internal_topics }),
    }),
    replicationStat(counts),
    throughput("produced", "bytesIn", t("recordsPerSecond", { count: Math.round(rate?.recordsIn ?? 0) })),
    throughput("fetched", "bytesOut"),
  ];
}
