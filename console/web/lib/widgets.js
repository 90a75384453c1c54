// Small parts of pages. All are stateless, so they can be passed to update().
import { ApiError } from "./api.js";
import { h, svg } from "./dom.js";
import { icon } from "./icons.js";
import { t } from "./texts.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./icons.js").IconName} IconName */
/** @typedef {"neutral" | "ok" | "warn" | "danger" | "info"} Tone */

const TOAST_MS = 6000;
const TOASTS_MAX = 4;
/** @type {Record<Tone, IconName>} */
const TONE_ICONS = { neutral: "info", ok: "check", warn: "alert", danger: "alert", info: "info" };

/**
 * With `iconOnly`, the label is the tooltip and the accessible name.
 * @param {string} label @param {(event: MouseEvent) => unknown} onclick
 * @param {{kind?: "primary" | "danger" | "ghost", icon?: IconName, iconOnly?: boolean, small?: boolean,
 *   disabled?: boolean, title?: string}} options
 */
export function button(label, onclick, { kind, icon: name, iconOnly, small, disabled, title } = {}) {
  const classes = ["button", kind, small && "small", iconOnly && "icon-only"].filter(Boolean).join(" ");
  const names = iconOnly ? { title: title ?? label, "aria-label": label } : { title };
  return h("button", { type: "button", class: classes, onclick, disabled, ...names }, name && icon(name), !iconOnly && label);
}

/** @param {Child} text @param {Tone} [tone] @param {string} [title] */
export function badge(text, tone = "neutral", title) {
  return h("span", { class: `badge ${tone}`, title }, text);
}

/**
 * `flush` removes the padding, for a table.
 * @param {{title?: Child, actions?: Child, flush?: boolean}} options @param {...Child} content
 */
export function card({ title, actions, flush }, ...content) {
  return h("section", { class: "card" },
    (title || actions) && h("header", null, h("h2", null, title), h("div", { class: "row" }, actions)),
    h("div", { class: flush ? "card-body flush" : "card-body" }, content));
}

/**
 * A tile for a div of class "stats".
 * @param {string} label @param {Child} value @param {{detail?: Child, tone?: Tone}} options
 */
export function stat(label, value, { detail, tone = "neutral" } = {}) {
  return h("div", { class: `stat ${tone}` },
    h("div", { class: "stat-label" }, label),
    h("div", { class: "stat-value" }, value),
    detail && h("div", { class: "stat-detail" }, detail));
}

/** @param {readonly (readonly [string, Child])[]} pairs */
export function facts(pairs) {
  return h("dl", { class: "facts" }, pairs.map(([name, value]) => [h("dt", null, name), h("dd", null, value)]));
}

/**
 * Tabs are links, so each has its own address.
 * @param {{label: Child, href: string, current: boolean}[]} items
 */
export function tabs(items) {
  return h("nav", { class: "tabs" }, items.map(({ label, href, current }) =>
    h("a", { href, "aria-current": current ? "page" : null }, label)));
}

/**
 * A row of buttons of which one is pressed.
 * @template {string} V
 * @param {string} label @param {readonly (readonly [V, string])[]} options @param {V} value @param {(value: V) => void} onChange
 */
export function segmented(label, options, value, onChange) {
  return h("div", { class: "segmented", role: "group", "aria-label": label }, options.map(([each, text]) =>
    h("button", { type: "button", "aria-pressed": each === value, onclick: () => onChange(each) }, text)));
}

/** @param {string} subject @param {string} value @param {(value: string) => void} onInput */
export function searchBox(subject, value, onInput) {
  return h("div", { class: "search" }, icon("search"), h("input", {
    type: "search", value, placeholder: t("filter"), "aria-label": `${t("filter")}: ${subject}`,
    oninput: ({ target }) => onInput(/** @type {HTMLInputElement} */ (target).value),
  }));
}

/** @param {Tone} tone @param {...Child} content */
export function notice(tone, ...content) {
  return h("div", { class: `notice ${tone}`, role: tone === "danger" ? "alert" : null },
    icon(TONE_ICONS[tone]), h("div", null, content));
}

/** @param {{icon?: IconName, title: string, text?: Child}} options @param {...Child} actions */
export function emptyState({ icon: name = "info", title, text }, ...actions) {
  return h("div", { class: "empty" },
    h("div", { class: "empty-icon" }, icon(name)), h("h3", null, title), text && h("p", null, text), actions);
}

export function loading() {
  return h("div", { class: "loading", role: "status" }, h("span", { class: "spinner" }), t("loading"));
}

/**
 * Shows an exception, or the `error` of an item in a response.
 * @param {unknown} error
 */
export function errorNotice(error) {
  const { code, message = String(error), hint } = /** @type {Partial<Api.Error>} */ (Object(error));
  const isDenied = error instanceof ApiError && error.status === 403;
  return notice(code === "OUTCOME_UNKNOWN" ? "warn" : "danger",
    isDenied && h("strong", null, t("denied")),
    h("div", null, message, " ", typeof code === "string" && h("code", { class: "error-code" }, code)),
    hint && h("div", { class: "hint" }, hint));
}

/**
 * The error in place of a page's content.
 * @param {unknown} error
 */
export function errorState(error) {
  const { code, message = String(error), hint } = /** @type {Partial<Api.Error>} */ (Object(error));
  const isDenied = error instanceof ApiError && error.status === 403;
  return h("div", { class: "card", role: "alert" },
    emptyState({ icon: isDenied ? "lock" : "alert", title: t(isDenied ? "denied" : "failed"), text: message },
      hint && h("p", null, hint), typeof code === "string" && h("code", { class: "error-code" }, code)));
}

/** @param {number} fraction From 0 to 1. @param {string} label @param {Tone} [tone] */
export function progressBar(fraction, label, tone = "info") {
  const percent = Math.round(Math.min(Math.max(fraction || 0, 0), 1) * 1000) / 10;
  return h("div", { class: `progress ${tone}`, role: "progressbar", "aria-label": label, "aria-valuenow": percent },
    h("div", { style: { width: `${percent}%` } }));
}

/**
 * Its scale begins at zero. CSS sets its size and color.
 * @param {readonly number[]} values @param {string} label
 */
export function sparkline(values, label) {
  const top = Math.max(...values, 0) || 1;
  const shown = values.length === 1 ? [...values, ...values] : values;
  const points = shown.map((value, index) =>
    `${((100 * index) / (shown.length - 1)).toFixed(1)},${(29 - (27 * value) / top).toFixed(1)}`).join(" ");
  return svg("svg", { class: "sparkline", viewBox: "0 0 100 30", preserveAspectRatio: "none", role: "img", "aria-label": label },
    svg("polygon", { points: `0,30 ${points} 100,30` }), svg("polyline", { points }));
}

/**
 * One of eight colors that are distinct in both themes.
 * @param {number} index
 */
export function seriesColor(index) {
  return `var(--series-${(Math.abs(index) % 8) + 1})`;
}

/** @param {string} text @param {Tone} [tone] */
export function toast(text, tone = "ok") {
  const element = h("div", { class: `toast ${tone}` }, icon(TONE_ICONS[tone]), h("div", null, text));
  const list = document.getElementById("toasts");
  if (list?.childElementCount === TOASTS_MAX) list.firstElementChild?.remove();
  list?.append(element);
  setTimeout(() => element.remove(), TOAST_MS);
}

/**
 * navigator.clipboard exists only with HTTPS and on localhost.
 * @param {string} text
 */
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text).then(() => true, () => false);
  document.addEventListener("copy", (event) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  }, { once: true });
  return document.execCommand("copy");
}

/** @param {string} text @param {string} [label] */
export function copyButton(text, label = t("copy")) {
  return button(label, async ({ currentTarget }) => {
    if (!(await copy(text))) return toast(t("copyFailed"), "warn");
    toast(t("copied"));
    // A dialog covers the toast.
    if (currentTarget instanceof Element) currentTarget.animate({ color: "var(--ok)", scale: [1.3, 1] }, 600);
  }, { kind: "ghost", icon: "copy", iconOnly: true, small: true });
}
