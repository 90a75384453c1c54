// The dialogs that reset a group's offsets and delete a group.
import { del, get, post } from "../lib/api.js";
import { formDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { formatNumber, timeFromInput, timeToInput, zoneName } from "../lib/format.js";
import { navigate } from "../lib/page.js";
import { badge, button, notice } from "../lib/widgets.js";
import { garam } from "../topics/shared.js";
import { isShare, memberName, offsetTitle } from "./labels.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */
/** @typedef {import("../lib/query.js").Ref} Ref */
/** @typedef {Record<"to" | "time" | "offset" | "shift" | "topic" | "partition", string>} ResetValues */

const TARGETS = /** @type {const} */ (["earliest", "latest", "time", "offset", "shift"]);
const PREVIEW_ROWS_MAX = 100;
const HOUR_MS = 3_600_000;

/** @param {ResetValues} values */
function resetQuery({ to: name, time, offset, shift, topic, partition }) {
  const to = TARGETS.find((each) => each === name) ?? "earliest";
  const number = { earliest: "", latest: "", time: String(timeFromInput(time)), offset, shift }[to];
  return { to, ...(number ? { number } : {}), ...(topic ? { topic } : {}), ...(topic && partition ? { partition: Number(partition) } : {}) };
}

/** @param {Ref} id @param {ResetValues} values */
function resetCommand(id, values) {
  const { to, number = "", topic, partition } = resetQuery(values);
  const names = topic ? [id, partition === undefined ? topic : `${topic}:${partition}`] : [id];
  if (to === "shift") return garam("group reset", names, `--shift=${number}`);
  const time = new Date(Number(number)).toJSON() ?? "";
  return garam("group reset", names, "--to", { earliest: to, latest: to, time, offset: number }[to]);
}

/** @param {Api.GroupSummary} group @param {Api.GroupResetPartition[]} partitions */
function previewTable(group, partitions) {
  const titles = [offsetTitle(group), t("newOffset"), t("newLag")];
  return [
    h("div", { class: "table-scroll reset-preview", key: "rows", tabindex: 0 }, h("table", { "aria-label": t("reset") },
      h("thead", null, h("tr", null, h("th", { scope: "col" }, t("partition")),
        titles.map((title) => h("th", { scope: "col", class: "numeric" }, title)))),
      h("tbody", null, partitions.slice(0, PREVIEW_ROWS_MAX).map(({ topic, partition, from, to, end, note }) => h("tr", null,
        h("td", null, h("span", { class: "name" }, `${topic}-${partition}`), note && [" ", badge(t(note), "warn")]),
        h("td", { class: "numeric muted" }, from === null ? t("notCommitted") : formatNumber(from)),
        h("td", { class: "numeric name" }, to === null ? "–" : formatNumber(to)),
        h("td", { class: "numeric" }, to === null ? "–" : formatNumber(BigInt(end) - BigInt(to)))))))),
    partitions.length > PREVIEW_ROWS_MAX && h("p", { class: "hint" }, t("morePartitions", { count: partitions.length - PREVIEW_ROWS_MAX })),
  ];
}

/**
 * Why the previewed reset cannot be applied, or "".
 * @param {Api.GroupResetPreview} preview
 */
function obstacleOf({ partitions }) {
  if (!partitions.length) return t("nameTopic");
  return partitions.some(({ to }) => to === null) ? t("cannotShift") : "";
}

/** @param {Api.GroupResetPreview} preview @param {() => unknown} checkAgain */
function blockingMembers({ members, member_count }, checkAgain) {
  return member_count > 0 && notice("warn", t("blocked", { count: member_count }),
    h("ul", { class: "blocking" },
      members.map((member) => h("li", { title: member.id }, memberName(member), h("span", { class: "muted" }, ` · ${member.host}`))),
      member_count > members.length && h("li", null, t("more", { count: member_count - members.length }))),
    button(t("checkAgain"), checkAgain, { small: true, icon: "refresh" }));
}

/** @param {Page} page @param {Ref} id @param {Api.GroupSummary} group */
export function resetOffsets(page, id, group) {
  /** @type {Api.GroupResetPreview} */
  let shown = { partitions: [], members: [], member_count: 0 };
  const half = { half: true, required: true };
  /** @type {{refresh: () => unknown}} */
  const form = formDialog(page, {
    title: t("reset"), submitLabel: t("reset"), wide: true,
    content: isShare(group) && notice("info", t("shareResetHint")),
    fields: {
      topic: { label: t("topic"), half: true, suggestions: group.topics, props: { placeholder: t("allTopics") } },
      partition: { label: t("partition"), type: "number", half: true, props: { min: 0, placeholder: t("allPartitions") } },
      to: { label: t("resetTo"), half: true, options: TARGETS.map((to) => /** @type {const} */ ([to, t(to)])) },
      time: { label: t("timeField", { zone: zoneName() }), type: "datetime-local", ...half, value: timeToInput(Date.now() - HOUR_MS) },
      offset: { label: t("offsetField"), ...half, props: { pattern: "\\d+", inputmode: "numeric" } },
      shift: { label: t("shiftField"), hint: t("shiftHint"), ...half, props: { pattern: "-?\\d+" } },
    },
    visible: ({ to, topic }) => ({ partition: topic !== "", time: to === "time", offset: to === "offset", shift: to === "shift" }),
    preview: async (values, signal) => {
      shown = await get("/group/reset", { id, ...resetQuery(values) }, signal);
      return [
        blockingMembers(shown, () => form.refresh()),
        obstacleOf(shown) && notice("warn", obstacleOf(shown)),
        shown.partitions.length > 0 && previewTable(group, shown.partitions),
      ];
    },
    command: (values) => resetCommand(id, values),
    submit: async () => {
      if (obstacleOf(shown)) throw new Error(obstacleOf(shown));
      const offsets = shown.partitions.map(({ topic, partition, to }) => ({ topic, partition, offset: to ?? "" }));
      await post("/group/offsets", { id, offsets });
      return t("wasReset", { count: offsets.length });
    },
  });
}

/** @param {Page} page @param {Ref} id @param {Api.GroupSummary} group */
export function deleteGroup(page, id, group) {
  formDialog(page, {
    title: `${t("delete")}: ${group.id}`, submitLabel: t("delete"), fields: {}, danger: true,
    intro: t(isShare(group) ? "shareDeleteIntro" : "deleteIntro"),
    content: group.members > 0 && notice("warn", t("deleteBlocked", { count: group.members })),
    command: () => garam("group delete", [id]),
    submit: async () => {
      await del("/group", { id });
      navigate("groups");
      return t("deleted", { group: group.id });
    },
  });
}
