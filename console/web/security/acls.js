// The list of ACLs.
import { get } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { button, card, emptyState, notice } from "../lib/widgets.js";
import { addAclDialog, deleteAclDialog, operationName, permissionBadge, resourceOf } from "./acl_dialogs.js";
import { t } from "./texts.js";

const AUTHORIZER_SETTINGS = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:admin";

/** @param {import("../lib/page.js").Page} page @param {Api.Security} security */
export function showAcls(page, security) {
  if (!security.has_authorizer) {
    page.root.append(card({}, emptyState({ icon: "security", title: t("noAuthorizer"), text: t("noAuthorizerHint") },
      h("pre", { class: "command settings" }, AUTHORIZER_SETTINGS))));
    return;
  }
  const notices = h("div");
  /** @type {Table<Api.Acl>} */
  const table = Table.withRemoteFilter({
    page, label: t("acls"), key: (row) => JSON.stringify(row), sort: "principal",
    toolbar: canWrite() && h("div", { class: "push" },
      button(t("addAcl"), () => addAclDialog(page, security), { kind: "primary", icon: "plus" })),
    empty: () => emptyState({ icon: "security", title: t("noAcls"), text: t("noAclsHint") }),
    columns: [
      { id: "principal", title: t("principal"), sort: (row) => row.principal,
        cell: (row) => [h("span", { class: "name" }, row.principal), row.host !== "*" && h("div", { class: "hint narrow" }, row.host)] },
      { id: "permission", title: t("permission"), wide: true, sort: (row) => row.permission, cell: permissionBadge },
      { id: "operation", title: t("operation"), sort: (row) => row.operation,
        cell: (row) => [h("div", { class: "narrow" }, permissionBadge(row)), operationName(row.operation)] },
      { id: "resource", title: t("resource"), sort: (row) => `${row.resource_type} ${row.resource_name}`, cell: resourceOf },
      { id: "host", title: t("host"), wide: true, sort: (row) => row.host,
        cell: (row) => (row.host === "*" ? h("span", { class: "muted" }, t("anyHost")) : row.host) },
      canWrite() && { id: "actions", title: h("span", { class: "visually-hidden" }, t("actions")), numeric: true,
        cell: (row) => button(t("remove"), () => deleteAclDialog(page, row), { kind: "ghost", icon: "trash", iconOnly: true, small: true }) },
    ],
  });
  page.root.append(notices, card({ flush: true }, table.element));
  page.poll(async (signal) => {
    const { acls, matching_count: count } = await get("/acls", { search: page.param("q") }, signal);
    update(notices, count > acls.length && notice("info", t("cut", { shown: acls.length, count })));
    table.update(acls);
  }, 5000);
}
