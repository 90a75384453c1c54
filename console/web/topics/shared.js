// Parts that the pages of topics and of groups share.
import { command, shellLine } from "../lib/command.js";
import { h } from "../lib/dom.js";
import { Ref } from "../lib/query.js";
import { t } from "../lib/texts.js";
import { button } from "../lib/widgets.js";

/** @typedef {import("../lib/page.js").Page} Page */

// kPartitionsPerPage in ../../api/groups_json.h.
const PAGE_SIZE = 50;

/**
 * A garam command for `names`. A name that begins with a hyphen must follow "--".
 * @param {string} action Such as "topic create".
 * @param {(string | Ref)[]} names @param {...import("../lib/command.js").Word} options
 */
export function garam(action, names, ...options) {
  const start = ["garam", ...action.split(" ")];
  const isPlain = names.every((name) => !(name instanceof Ref ? name.text : name).startsWith("-"));
  return isPlain ? command(start, names, options) : `${command(start, options)} -- ${shellLine(names)}`;
}

/**
 * The position of the first partition on display.
 * @param {Page} page
 */
export function firstPartition(page) {
  return Math.min(Math.max(parseInt(page.param("first")) || 0, 0), 2 ** 31 - 1);
}

/**
 * Buttons for a list of partitions of which the API returns one page.
 * @param {Page} page @param {number} count
 */
export function partitionPager(page, count) {
  const first = Math.min(firstPartition(page), count);
  const last = Math.min(first + PAGE_SIZE, count);
  /** @param {number} position */
  const go = (position) => {
    page.setParams({ first: position > 0 ? position : null });
    page.refresh();
  };
  const options = { iconOnly: true, small: true };
  return (first > 0 || last < count) && h("div", { class: "pager", key: "pager" },
    t("range", { first: Math.min(first + 1, count), last, count }),
    button(t("previous"), () => go(first - PAGE_SIZE), { ...options, icon: "left", disabled: first === 0 }),
    button(t("next"), () => go(last), { ...options, icon: "right", disabled: last === count }));
}
