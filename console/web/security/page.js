// The choice among this area's views.
import { get } from "../lib/api.js";
import { link } from "../lib/page.js";
import { showAcls } from "./acls.js";
import { showCheck } from "./check.js";
import { t } from "./texts.js";
import { showUsers } from "./users.js";

/** @param {import("../lib/page.js").Page} page */
export function show(page) {
  const views = /** @type {const} */ ([["users", showUsers], ["acls", showAcls], ["check", showCheck]]);
  const [current, showView] = views.find(([name]) => name === page.param("tab")) ?? views[0];
  page.setHeader({ title: t("title"), subtitle: t("subtitle") });
  page.setTabs(views.map(([tab]) =>
    ({ label: t(tab), href: link("security", { tab: tab === "users" ? null : tab }), current: tab === current })));
  let isShown = false;
  page.poll(async (signal) => {
    if (isShown) return;
    showView(page, await get("/security", {}, signal));
    isShown = true;
  }, Infinity);
}
