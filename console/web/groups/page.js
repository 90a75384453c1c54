import { showGroup } from "./detail.js";
import { showGroups } from "./list.js";

/** @param {import("../lib/page.js").Page} page */
export function show(page) {
  const group = page.ref("group");
  return group ? showGroup(page, group) : showGroups(page);
}
