// The sidebar and the other parts that surround every page.
import { login } from "./api.js";
import { connection } from "./brokers.js";
import { h, update } from "./dom.js";
import { icon } from "./icons.js";
import { link } from "./page.js";
import { canReadRecords, canWrite, session } from "./session.js";
import { changeSetting, settings } from "./settings.js";
import { t } from "./texts.js";
import { badge, button, notice, segmented } from "./widgets.js";

/** @typedef {import("./page.js").Area} Area */
/**
 * @typedef {object} FrameState
 * @property {Area[]} areas Empty before the login.
 * @property {string} current
 * @property {() => void} onTextsChanged
 * @property {() => void} onLogOut
 */

const sidebar = h("aside", { class: "sidebar" });
const banner = h("div", { class: "banner", role: "status" });
export const content = h("div", { class: "content", tabindex: -1 });
let isMenuOpen = false;
document.body.prepend(sidebar, h("main", null, banner, content));

/** @param {FrameState} state */
function switches(state) {
  /**
   * @template {keyof typeof settings} K
   * @param {K} name @param {[(typeof settings)[K], string][]} options
   */
  const row = (name, options) => h("div", { class: "switch" }, h("span", null, t(name)),
    segmented(t(name), options, settings[name], (value) => {
      changeSetting(name, value);
      drawFrame(state);
      if (name !== "theme") state.onTextsChanged();
    }));
  return [
    row("language", [["en", "English"], ["ko", "한국어"]]),
    row("theme", [["light", t("light")], ["dark", t("dark")]]),
    row("zone", [["local", t("local")], ["utc", "UTC"]]),
  ];
}

/** The link leads to the same page on the serving broker, which a reload needs after a failover. */
function servingBroker() {
  const { isOnline, base } = connection;
  /** @param {Event} event */
  const addHash = ({ currentTarget }) => /** @type {Element} */ (currentTarget).setAttribute("href", base + location.hash);
  return h("a", { class: `serving ${isOnline ? "ok" : "danger"}`, href: base, title: base, onfocus: addHash, onpointerdown: addHash },
    h("span", { class: "dot" }), isOnline ? t("servedBy", { broker: String(session.broker) }) : t("offline"));
}

/** @param {FrameState} state */
function account({ onLogOut }) {
  if (!login.authorization && session.user.endsWith("ANONYMOUS")) return null;
  return h("div", { class: "account" }, icon("user"), h("span", { title: session.user }, session.user),
    login.authorization && button(t("logOut"), onLogOut, { kind: "ghost", icon: "logout", iconOnly: true, small: true }));
}

/** @param {FrameState} state */
export function drawFrame(state) {
  const hasSession = state.areas.length > 0;
  /** @param {boolean} isOpen */
  const setMenu = (isOpen) => {
    isMenuOpen = isOpen;
    drawFrame(state);
  };
  document.documentElement.lang = settings.language;
  document.documentElement.dataset["theme"] = settings.theme;
  update(banner, !connection.isOnline && notice("warn", h("strong", null, t("unreachable")), " ", t("unreachableHint")));
  update(sidebar,
    h("button", { type: "button", class: "skip button", onclick: () => content.focus() }, t("skip")),
    h("div", { class: "brand" },
      h("a", { href: link("cluster") }, h("span", { class: "logo" }, icon("logo")), "Garam"),
      hasSession && servingBroker(),
      h("button", {
        type: "button", class: "button ghost icon-only menu-button", "aria-label": t("menu"), "aria-expanded": isMenuOpen,
        onclick: () => setMenu(!isMenuOpen),
      }, icon(isMenuOpen ? "close" : "menu"))),
    h("div", { class: isMenuOpen ? "menu open" : "menu" },
      h("nav", { "aria-label": t("pages") }, state.areas.map((area) =>
        h("a", { href: link(area), "aria-current": area === state.current ? "page" : null, onclick: () => setMenu(false) },
          icon(area), t(area)))),
      h("div", { class: "sidebar-end" }, switches(state), hasSession && [
        account(state),
        h("div", { class: "version" }, `Garam ${session.version}`,
          !canWrite() && badge(t(canReadRecords() ? "readOnly" : "metadataOnly"), "warn", `garam.console.mode=${session.mode}`)),
      ])));
}
