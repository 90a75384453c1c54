// The login form.
import { ApiError, setAuthorization } from "./api.js";
import { field } from "./dialog.js";
import { h, update } from "./dom.js";
import { icon } from "./icons.js";
import { t } from "./texts.js";
import { errorNotice, notice, segmented } from "./widgets.js";

/** @param {string} user @param {string} password */
function basic(user, password) {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  return `Basic ${btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""))}`;
}

/** @param {() => Promise<void>} start Loads the session with the new credentials. @param {boolean} hasExpired */
export function loginForm(start, hasExpired) {
  const user = field({ label: t("user"), required: true, props: { autocomplete: "username" } });
  const password = field({ label: t("password"), type: "password", required: true, props: { autocomplete: "current-password" } });
  // A header cannot hold other characters.
  const token = field({ label: t("token"), type: "password", required: true, props: { pattern: "\\s*[!-~]+\\s*" } });
  const methods = h("div");
  const fields = h("div", { class: "fields" });
  const message = h("div", null, hasExpired && notice("warn", t("loginExpired")));

  /** @param {"password" | "token"} method */
  function choose(method) {
    update(methods, segmented(t("loginMethod"), [["password", t("password")], ["token", t("token")]], method, choose));
    fields.replaceChildren(...(method === "token" ? [token.element] : [user.element, password.element]));
  }

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    const usesToken = token.element.isConnected;
    update(message);
    setAuthorization(usesToken ? `Bearer ${token.read().trim()}` : basic(user.read(), password.read()));
    try {
      await start();
    } catch (error) {
      setAuthorization(null);
      const isWrong = error instanceof ApiError && error.status === 401;
      update(message, isWrong ? notice("danger", t(usesToken ? "wrongToken" : "wrongPassword")) : errorNotice(error));
    }
  }

  choose("password");
  return h("form", { class: "login card stack", onsubmit },
    h("div", { class: "logo" }, icon("logo")), h("h1", null, t("console")), h("p", { class: "muted" }, t("loginIntro")),
    methods, fields, message, h("button", { type: "submit", class: "button primary" }, t("logIn")));
}
