// The list of dead-letter topics.
import { get } from "../lib/api.js";
import { command, commandBox } from "../lib/command.js";
import { formDialog } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { formatNumber } from "../lib/format.js";
import { link, navigate } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { Table } from "../lib/table.js";
import { t as shared } from "../lib/texts.js";
import { badge, button, card, emptyState } from "../lib/widgets.js";
import { conventionName } from "./parts.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

const GROUPS_SHOWN = 3;
const REFRESH_MS = 3000;
const REFRESH_MS_PER_STEP = 20_000;

/** @param {Page} page */
function openOther(page) {
  formDialog(page, {
    title: t("openOther"), submitLabel: t("open"),
    fields: { topic: { label: t("topic"), required: true, props: { pattern: "[\\w.\\-]+" } } },
    command: ({ topic }) => topic && command("garam", "dlq", "show", topic),
    submit: async ({ topic }) => {
      await get("/dead-letters/{topic}", { topic });
      navigate("dead_letters", { topic });
    },
  });
}

/** @param {Api.DeadLetterTopic} topic */
function writerCell({ convention, share_groups }) {
  return h("div", { class: "row" }, conventionName(convention),
    share_groups.slice(0, GROUPS_SHOWN).map(({ group, ref }) => h("a", { href: link("groups", { group: new Ref(ref) }) }, group)),
    share_groups.length > GROUPS_SHOWN && "…");
}

/** @param {Page} page @returns {Table<Api.DeadLetterTopic>} */
function topicTable(page) {
  /** @type {import("../lib/table.js").Column<Api.DeadLetterTopic>[]} */
  const columns = [
    { id: "name", title: t("topic"), sort: (row) => row.name,
      cell: (row) => h("div", { class: "row" }, h("a", { class: "name", href: link("dead_letters", { topic: row.name }) }, row.name),
        row.is_retry && badge(t("retry"), "info", t("retryHint"))) },
    { id: "convention", title: t("convention"), wide: true, sort: (row) => row.convention, cell: writerCell },
    { id: "source", title: t("source"), sort: (row) => row.source ?? "",
      cell: ({ source, is_source_guessed }) => (source === null ? "–" : h("div", { class: "row" },
        h("a", { class: "source", href: link("topics", { topic: source }) }, source),
        is_source_guessed && h("span", { class: "hint" }, t("guessed")))) },
    { id: "offsets", title: t("offsets"), numeric: true, sort: (row) => BigInt(row.offsets ?? -1),
      cell: ({ offsets, error }) => (offsets === null ? badge(t("unknown"), "warn", error?.message) : formatNumber(offsets)) },
  ];
  return new Table({
    page, columns, label: t("topics"), key: (row) => row.name, filter: (row) => `${row.name} ${row.source ?? ""}`, sort: "name",
    empty: () => emptyState({ icon: "dead_letters", title: t("noTopics"), text: t("noTopicsHint") }),
  });
}

/** @param {Page} page */
export function showTopics(page) {
  page.setHeader({
    title: shared("dead_letters"), subtitle: t("subtitle"),
    actions: button(t("openOther"), () => openOther(page), { icon: "search" }),
  });
  const table = topicTable(page);
  const status = h("div", { class: "row hint", role: "status" }, h("span", { class: "spinner" }), shared("loading"));
  page.root.append(card({ flush: true }, table.element), status, commandBox(command("garam", "dlq", "list")));
  let isFirst = true;
  page.poll(async (signal) => {
    let steps = 0;
    /** @type {Api.DeadLetterTopic[]} */
    const topics = [];
    for (let cursor = /** @type {string | null} */ (""); cursor !== null; steps++) {
      const step = await get("/dead-letters", { cursor }, signal);
      topics.push(...step.topics);
      cursor = step.cursor;
      if (cursor === null || (isFirst && topics.length > 0)) table.update([...topics]);
      if (isFirst) update(status, cursor !== null && [h("span", { class: "spinner" }), t("searching")]);
    }
    isFirst = false;
    return (steps - 1) * REFRESH_MS_PER_STEP;
  }, REFRESH_MS, { inBackground: true });
}
