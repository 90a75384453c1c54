// Shows the partition of a key, now and with another number of partitions.
import { get } from "../lib/api.js";
import { field } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { badge, card, emptyState, errorNotice, notice } from "../lib/widgets.js";
import { t } from "./texts.js";

/** @param {number} a @param {number} b @returns {number} */
function greatestCommonDivisor(a, b) {
  return b ? greatestCommonDivisor(b, a % b) : a;
}

/**
 * A hash has the same remainder for both counts in gcd(before, after) of max(before, after) cases.
 * @param {number} before @param {number} after
 */
export function movedKeysPercent(before, after) {
  return Math.round(100 * (1 - greatestCommonDivisor(before, after) / Math.max(before, after)));
}

/** @param {Api.KeyPartitions} response */
function resultsOf({ results: [now, other] }) {
  if (!now || !other) return null;
  /** @param {"java" | "librdkafka"} kind @param {string} name */
  const row = (kind, name) => h("tr", null,
    h("td", null, h("div", { class: "name" }, name), h("div", { class: "hint" }, t(`${kind}Clients`))),
    h("td", null, h("span", { class: "key-partition" }, now[kind])),
    h("td", null, h("div", { class: "row" }, h("span", { class: "key-partition" }, other[kind]),
      now[kind] === other[kind] ? badge(t("stays"), "ok") : badge(t("moves"), "warn"))));
  return [
    h("table", { "aria-label": t("keyTitle") },
      h("thead", null, h("tr", null, [t("producer"), t("now", { count: now.count }), t("withCount", { count: other.count })]
        .map((title) => h("th", { scope: "col" }, title)))),
      h("tbody", null, row("java", "Java"), row("librdkafka", "librdkafka"))),
    now.java !== now.librdkafka && notice("info", t("partitionersDiffer")),
    other.count > now.count && notice("neutral", t("keysMove", { percent: movedKeysPercent(now.count, other.count) })),
  ];
}

/** @param {import("../lib/page.js").Page} page @returns {import("./detail.js").Tab} */
export function keysTab(page) {
  let partitions = 0;
  let latest = 0;
  const key = field({ label: t("key"), hint: t("keyHint"), half: true, value: page.param("key"), props: { maxlength: 500 } });
  const count = field({ label: t("compareWith"), type: "number", half: true, value: page.param("count"), props: { min: 1, max: 1e6 } });
  const results = h("div", { class: "stack", "aria-live": "polite" });
  const compute = async () => {
    const request = ++latest;
    page.setParams({ key: key.read(), count: count.read() });
    const other = (count.control.validity.valid && Number(count.read())) || 2 * partitions;
    const content = key.read()
      ? await get("/key-partitions", { key: key.read(), count: [partitions, other] }, page.signal).then(resultsOf, errorNotice)
      : emptyState({ icon: "search", title: t("typeKey"), text: t("typeKeyHint") });
    if (request === latest) update(results, content);
  };
  return {
    element: card({ title: t("keyTitle") },
      h("div", { class: "stack keys" }, h("div", { class: "fields", oninput: compute }, key.element, count.element), results)),
    draw: ({ topic }) => {
      if (topic.partitions === partitions) return;
      partitions = topic.partitions;
      count.control.setAttribute("placeholder", String(2 * partitions));
      compute();
    },
  };
}
