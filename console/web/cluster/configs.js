// The configuration of one broker.
import { get } from "../lib/api.js";
import { command, commandBox } from "../lib/command.js";
import { field } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { Table } from "../lib/table.js";
import { badge, card } from "../lib/widgets.js";
import { t } from "./texts.js";

/** @param {import("../lib/page.js").Page} page */
export function showConfigs(page) {
  const id = page.param("broker");
  /** @type {Api.BrokerConfig[]} */
  let configs = [];
  const render = () => table.update(configs.filter(({ source }) => page.param("defaults") || source !== "default"));
  const onchange = () => {
    page.setParams({ defaults: hideDefaults.read() ? null : 1 });
    render();
  };
  const hideDefaults = field({ label: t("onlyChanged"), type: "checkbox", value: !page.param("defaults"), props: { onchange } });
  /** @type {Table<Api.BrokerConfig>} */
  const table = new Table({
    page, label: t("configuration"), key: (row) => row.name, filter: (row) => `${row.name} ${row.value ?? ""}`, toolbar: hideDefaults.element,
    columns: [
      { id: "name", title: t("key"), cell: (row) => h("code", { class: "name" }, row.name) },
      { id: "value", title: t("value"), cell: (row) => (row.is_sensitive ? badge(t("hidden")) : h("code", { class: "config-value" }, row.value ?? "–")) },
      { id: "source", title: t("source"), wide: true, cell: (row) => badge(t(row.source), row.source === "default" ? "neutral" : "info") },
    ],
  });
  page.setHeader({ title: t("configurationOf", { id }), back: true });
  page.root.append(card({ flush: true }, table.element),
    commandBox(command("kafka-configs", "--describe", "--all", "--entity-type", "brokers", "--entity-name", id)));
  page.poll(async (signal) => {
    ({ configs } = await get("/cluster/brokers/{broker}/configs", { broker: Number(id) }, signal));
    render();
  }, 10_000);
}
