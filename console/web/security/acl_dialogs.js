// Shows an ACL, and the dialogs that add and delete ACLs.
import { del, post } from "../lib/api.js";
import { command } from "../lib/command.js";
import { formDialog } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { Ref } from "../lib/query.js";
import { badge, button, facts, notice } from "../lib/widgets.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */
/** @typedef {Api.Post["/acls"]["input"]} NewAcls */

export const CLUSTER_NAME = "kafka-cluster";

/**
 * "DescribeConfigs" for DESCRIBE_CONFIGS, as in Kafka's documentation.
 * @param {Api.AclOperation} operation
 */
export function operationName(operation) {
  return operation.toLowerCase().replace(/(?:^|_)(.)/g, (_, letter) => letter.toUpperCase());
}

/** @param {Api.Acl} acl */
export function permissionBadge({ permission }) {
  return badge(t(permission), permission === "ALLOW" ? "ok" : "danger");
}

/** @param {Api.Acl} acl */
export function resourceOf({ resource_type: type, resource_name: name, pattern_type: pattern }) {
  return h("span", { class: "resource" }, h("span", { class: "muted" }, t(type)),
    type !== "CLUSTER" && h("span", { class: "name" }, name), pattern === "PREFIXED" && badge(t(pattern), "info"));
}

/** @param {Api.Acl} acl */
export function aclFacts(acl) {
  return facts([
    [t("principal"), acl.principal], [t("permission"), permissionBadge(acl)], [t("operation"), operationName(acl.operation)],
    [t("resource"), resourceOf(acl)], [t("host"), acl.host === "*" ? t("anyHost") : acl.host],
  ]);
}

/** @param {Api.Security} security @param {string} name */
export function resourceType({ resource_types: types }, name) {
  return /** @type {Api.Security["resource_types"][0]} */ (types.find((type) => type.name === name) ?? types[0]);
}

/**
 * @param {string[]} action
 * @param {Omit<NewAcls, keyof Api.Acl["refs"]> & Record<keyof Api.Acl["refs"], string | Ref>} acls
 */
function aclCommand(action, { principal, permission, host, operations, resource_type: type, resource_name, pattern_type }) {
  const verb = permission.toLowerCase();
  const option = type === "USER" ? "--user-principal" : `--${type.toLowerCase().replace("_", "-")}`;
  return command("kafka-acls", action, `--${verb}-principal`, principal,
    (host instanceof Ref ? host.text : host) !== "*" && [`--${verb}-host`, host],
    operations.flatMap((operation) => ["--operation", operationName(operation)]),
    option, type !== "CLUSTER" && resource_name, pattern_type === "PREFIXED" && ["--resource-pattern-type", "prefixed"]);
}

/** @param {Page} page @param {Api.Acl} acl */
export function deleteAclDialog(page, acl) {
  const { refs, ...values } = acl;
  const exact = { ...values, principal: new Ref(refs.principal), resource_name: new Ref(refs.resource_name), host: new Ref(refs.host) };
  formDialog(page, {
    title: t("deleteAcl"), fields: {}, danger: true, submitLabel: t("remove"),
    content: [aclFacts(acl), acl.permission === "DENY" && notice("warn", t("deleteDenial"))],
    command: () => aclCommand(["--remove", "--force"], { ...exact, operations: [acl.operation] }),
    submit: async () => t((await del("/acl", exact)).deleted_count ? "aclDeleted" : "aclGone"),
  });
}

/** The checkboxes for the operations of a resource type. */
class OperationChoice {
  element = h("fieldset", { class: "operations" });
  #chosen;

  /** @param {Api.AclOperation[]} chosen */
  constructor(chosen) {
    this.#chosen = new Set(chosen);
  }

  /** @param {ReturnType<typeof resourceType>} type @returns {Api.AclOperation[]} */
  #offered(type) {
    return [...type.operations, "ALL"];
  }

  /** @param {ReturnType<typeof resourceType>} type */
  read(type) {
    return this.#offered(type).filter((operation) => this.#chosen.has(operation));
  }

  /**
   * The presets include Describe, so denying them would deny more than producing or consuming.
   * @param {ReturnType<typeof resourceType>} type @param {boolean} hasPresets
   */
  draw(type, hasPresets) {
    /** @param {"producer" | "consumer"} role */
    const preset = (role) => hasPresets && type[role].length > 0 && button(t(role), () => {
      this.#chosen = new Set(type[role]);
      this.element.dispatchEvent(new Event("input", { bubbles: true }));
    }, { small: true });
    update(this.element,
      h("legend", null, t("operations")),
      h("div", { class: "choices" }, this.#offered(type).map((operation) => h("label", { key: operation },
        h("input", {
          type: "checkbox", checked: this.#chosen.has(operation),
          oninput: () => this.#chosen.delete(operation) || this.#chosen.add(operation),
        }), operationName(operation)))),
      h("div", { class: "row" }, preset("producer"), preset("consumer"),
        hasPresets && type.consumer.length > 0 && h("span", { class: "hint" }, t("consumerHint"))));
  }
}

/**
 * @param {Page} page @param {Api.Security} security
 * @param {{user?: string, type?: string, name?: string, operation?: Api.AclOperation}} initial
 */
export function addAclDialog(page, security, initial = {}) {
  const choice = new OperationChoice(initial.operation ? [initial.operation] : []);
  /** @param {Record<"user" | "permission" | "type" | "pattern" | "name" | "host", string>} values @returns {NewAcls} */
  const aclsOf = ({ user, permission, type, pattern, name, host }) => ({
    principal: user.startsWith("User:") ? user : `User:${user}`,
    permission: permission === "DENY" ? "DENY" : "ALLOW",
    resource_type: resourceType(security, type).name,
    resource_name: type === "CLUSTER" ? CLUSTER_NAME : name,
    pattern_type: pattern === "PREFIXED" && type !== "CLUSTER" ? "PREFIXED" : "LITERAL",
    host,
    operations: choice.read(resourceType(security, type)),
  });
  formDialog(page, {
    title: t("addAcl"), submitLabel: t("add"), content: choice.element,
    fields: {
      user: { label: t("user"), value: initial.user, required: true, half: true, hint: t("userHint") },
      host: { label: t("host"), value: "*", required: true, half: true, hint: t("hostHint") },
      permission: { label: t("permission"), half: true, options: [["ALLOW", t("ALLOW")], ["DENY", t("DENY")]] },
      type: { label: t("resourceType"), value: initial.type, half: true, options: typeOptions(security) },
      name: { label: t("resourceName"), value: initial.name, required: true, half: true, hint: t("resourceNameHint") },
      pattern: { label: t("pattern"), half: true, options: [["LITERAL", t("LITERAL")], ["PREFIXED", t("PREFIXED")]] },
    },
    visible: ({ type, permission }) => {
      choice.draw(resourceType(security, type), permission === "ALLOW");
      return { name: type !== "CLUSTER", pattern: type !== "CLUSTER" };
    },
    // Without an operation, kafka-acls would grant all of them.
    command: (values) => (aclsOf(values).operations.length ? aclCommand(["--add"], aclsOf(values)) : ""),
    submit: async (values) => {
      const acls = aclsOf(values);
      if (!acls.operations.length) throw new Error(t("chooseOperation"));
      await post("/acls", acls);
      return t("aclsAdded", { count: acls.operations.length });
    },
  });
}

/** @param {Api.Security} security @returns {[string, string][]} */
export function typeOptions(security) {
  return security.resource_types.map(({ name }) => [name, t(name)]);
}
