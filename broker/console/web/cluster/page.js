import { t } from "../lib/texts.js";
import { card, emptyState } from "../lib/widgets.js";

/** @param {import("../lib/page.js").Page} page */
export function show(page) {
  page.root.append(card({}, emptyState({ icon: page.area, title: t("noRows") })));
}
