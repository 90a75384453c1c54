// Asks the broker whether a user may perform an operation.
import { get } from "../lib/api.js";
import { command, commandBox } from "../lib/command.js";
import { field } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { canWrite } from "../lib/session.js";
import { button, card, errorNotice, notice } from "../lib/widgets.js";
import { CLUSTER_NAME, aclFacts, addAclDialog, deleteAclDialog, operationName, resourceType, typeOptions } from "./acl_dialogs.js";
import { t } from "./texts.js";
import { userWord } from "./users.js";

/** @typedef {import("../lib/page.js").Page} Page */

/**
 * The question in the link, if there is one.
 * @param {Page} page @param {Api.Security} security
 */
function questionOf(page, security) {
  const type = resourceType(security, page.param("type"));
  const operation = type.operations.find((each) => each === page.param("operation"));
  const name = type.name === "CLUSTER" ? CLUSTER_NAME : page.param("name");
  const user = page.param("user").replace(/^User:/, "");
  return operation && user && name ? { user, operation, type: type.name, name, host: page.param("host") || undefined } : null;
}

/** @param {Page} page @param {Api.Security} security @param {AbortSignal} signal */
async function decide(page, security, signal) {
  const question = questionOf(page, security);
  if (!question) return null;
  const { user, operation, type, name, host } = question;
  const decision = await get("/access", { user, operation, resource_type: type, resource_name: name, host }, signal);
  const { is_allowed: isAllowed, reason, acl } = decision;
  const resource = type === "CLUSTER" ? "cluster" : `${type.toLowerCase().replace("_", "-")}:${name}`;
  const remedy = acl
    ? button(t("deleteAcl"), () => deleteAclDialog(page, acl))
    : button(t("allowIt"), () => addAclDialog(page, security, question));
  return [
    notice(isAllowed ? "ok" : "danger", h("div", { class: "decision" },
      h("h2", { class: "toned" }, t(isAllowed ? "allowed" : "denied")),
      h("p", { class: "muted" }, `User:${user} · ${operationName(operation)} · ${resource} · ${decision.host}`),
      h("p", null, t(reason)), acl && aclFacts(acl), !isAllowed && canWrite() && h("div", null, remedy))),
    commandBox(command("garam", "acl", "check", userWord(user), operation.toLowerCase().replaceAll("_", "-"), resource,
      host !== undefined && ["--host", host])),
  ];
}

/** @param {Page} page @param {Api.Security} security */
function questionForm(page, security) {
  const fields = {
    user: field({ label: t("user"), required: true, value: page.param("user") || security.user }),
    operation: field({ label: t("operation"), options: [] }),
    type: field({ label: t("resourceType"), options: typeOptions(security), value: resourceType(security, page.param("type")).name }),
    name: field({ label: t("resourceName"), required: true, value: page.param("name") }),
    host: field({ label: t("host"), value: page.param("host"), props: { placeholder: security.host } }),
  };
  /** @param {string} wanted */
  const showOperations = (wanted) => {
    const { name, operations } = resourceType(security, fields.type.read());
    update(fields.operation.control, operations.map((value) => h("option", { key: value, value }, operationName(value))));
    fields.operation.control.value = operations.find((each) => each === wanted) ?? operations[0] ?? "";
    fields.name.control.disabled = name === "CLUSTER";
  };
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    page.setParams(Object.fromEntries(Object.entries(fields).map(([name, { read }]) => [name, read()])));
    page.refresh();
  };
  showOperations(page.param("operation"));
  return h("form", { class: "inline-form", onsubmit, onchange: () => showOperations(fields.operation.read()) },
    Object.values(fields).map(({ element }) => element), h("button", { type: "submit", class: "button primary" }, t("submitCheck")));
}

/** @param {Page} page @param {Api.Security} security */
export function showCheck(page, security) {
  const result = h("div", { class: "stack", "aria-live": "polite" });
  page.root.append(card({ title: t("question") }, questionForm(page, security)), result);
  page.poll(async (signal) => update(result, await decide(page, security, signal).catch(errorNotice)), 5000, { inBackground: true });
}
