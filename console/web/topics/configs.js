// The configuration of a topic, with its overrides first.
import { get, patch } from "../lib/api.js";
import { formDialog } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { formatBytes, formatDuration } from "../lib/format.js";
import { canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { badge, button, card } from "../lib/widgets.js";
import { garam } from "./shared.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

/**
 * "= 7 d" for retention.ms=604800000. Small and practically unlimited values get no such text.
 * @param {string} name @param {string | null} value
 */
function withUnit(name, value) {
  if (!/^\d{4,15}$/.test(value ?? "")) return "";
  if (name.endsWith(".ms")) return `= ${formatDuration(Number(value))}`;
  return name.endsWith(".bytes") ? `= ${formatBytes(Number(value))}` : "";
}

/** @param {Api.TopicConfig} config */
function defaultText(config) {
  return t("defaultIs", { value: config.default || "–" });
}

/** @param {Page} page @param {string} topic @param {Api.TopicConfig} config */
function edit(page, topic, config) {
  const { name } = config;
  formDialog(page, {
    title: t("edit", { name }), submitLabel: t("save"), intro: h("span", { lang: "en" }, config.documentation),
    fields: { value: { label: t("value"), value: config.value ?? "", hint: defaultText(config) } },
    preview: ({ value }) => withUnit(name, value) && h("div", { class: "muted" }, withUnit(name, value)),
    command: ({ value }) => garam("topic alter", [topic], "--set", `${name}=${value}`),
    submit: ({ value }) => patch("/topics/{topic}/configs", { topic, set: [{ name, value }] }).then(() => t("saved", { name })),
  });
}

/** @param {Page} page @param {string} topic @param {Api.TopicConfig} config */
function reset(page, topic, config) {
  const { name } = config;
  formDialog(page, {
    title: t("reset", { name }), submitLabel: t("resetSubmit"), intro: defaultText(config), fields: {},
    command: () => garam("topic alter", [topic], "--unset", name),
    submit: () => patch("/topics/{topic}/configs", { topic, reset: [name] }).then(() => t("saved", { name })),
  });
}

/** @param {Page} page @param {string} topic @returns {import("./detail.js").Tab} */
export function configsTab(page, topic) {
  const options = /** @type {const} */ ({ kind: "ghost", iconOnly: true, small: true });
  /** @type {Table<Api.TopicConfig>} */
  const table = new Table({
    page, label: t("configuration"), key: ({ name }) => name, filter: ({ name }) => name, pageSize: 100,
    columns: [
      { id: "name", title: t("name"), cell: ({ name, is_override, documentation }) => [
        h("span", { class: "name" }, name), is_override && [" ", badge(t("override"), "info")],
        h("div", { class: "hint wide", lang: "en" }, documentation)] },
      { id: "value", title: t("value"), cell: (config) => [
        h("code", null, config.value || "–"), " ",
        h("span", { class: "hint nowrap" }, withUnit(config.name, config.value)),
        config.is_override && h("div", { class: "hint" }, defaultText(config))] },
      canWrite() && { id: "actions", title: "", numeric: true, cell: (config) => [
        config.is_override && button(t("reset", { name: config.name }), () => reset(page, topic, config), { ...options, icon: "refresh" }),
        button(t("edit", { name: config.name }), () => edit(page, topic, config), { ...options, icon: "edit" })] },
    ],
  });
  const element = h("div", { class: "configs" });
  // A user may describe a topic but not its configuration, so an error leaves the rest of the page.
  page.poll(async (signal) => {
    const { configs } = await get("/topics/{topic}/configs", { topic }, signal);
    table.update(configs.sort((a, b) => Number(b.is_override) - Number(a.is_override)));
    update(element, card({ flush: true }, table.element));
  }, 5000, { inBackground: true });
  return { element };
}
