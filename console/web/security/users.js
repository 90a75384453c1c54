// SCRAM users. A password goes only into the body of a request.
import { del, get, patch, post } from "../lib/api.js";
import { command } from "../lib/command.js";
import { formDialog } from "../lib/dialog.js";
import { h, update } from "../lib/dom.js";
import { link } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { canWrite } from "../lib/session.js";
import { Table } from "../lib/table.js";
import { badge, button, card, emptyState, notice } from "../lib/widgets.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

const MECHANISMS = /** @type {const} */ (["SCRAM-SHA-256", "SCRAM-SHA-512"]);

/**
 * A user as `garam` takes it. Without the type, some names would look like an option or lose their beginning.
 * @param {string} name
 */
export function userWord(name) {
  return /^(-|User:)/.test(name) ? `User:${name}` : name;
}

/** @param {string} label @returns {Record<"password" | "repeated", import("../lib/dialog.js").Field>} */
function passwordFields(label) {
  return {
    password: { label, type: "password", required: true, half: true, hint: t("passwordPrompt") },
    repeated: { label: t("repeatPassword"), type: "password", required: true, half: true },
  };
}

/** @param {{password: string, repeated: string}} values */
function confirmedPassword({ password, repeated }) {
  if (password !== repeated) throw new Error(t("passwordsDiffer"));
  return password;
}

/** @param {Page} page */
function createDialog(page) {
  formDialog(page, {
    title: t("createUser"), submitLabel: t("create"),
    fields: {
      name: { label: t("name"), required: true },
      ...passwordFields(t("password")),
      mechanism: { label: t("mechanism"), options: [["", t("bothMechanisms")], ...MECHANISMS] },
    },
    command: ({ name, mechanism }) =>
      command("garam", "user", "create", userWord(name) || "NAME", mechanism !== "" && ["--mechanism", mechanism]),
    submit: async (values) => {
      const mechanism = MECHANISMS.find((each) => each === values.mechanism);
      await post("/users", { name: values.name, password: confirmedPassword(values), mechanism });
      return t("userCreated", { name: values.name });
    },
  });
}

/** @param {Page} page @param {Api.ScramUser} user @param {boolean} isOwn */
function passwordDialog(page, { name, ref }, isOwn) {
  formDialog(page, {
    title: t("changePasswordOf", { name }), submitLabel: t("changePassword"), fields: passwordFields(t("newPassword")),
    content: isOwn && notice("warn", t("ownUser")),
    command: () => command("garam", "user", "password", userWord(name)),
    submit: async (values) => {
      await patch("/user", { name: new Ref(ref), password: confirmedPassword(values) });
      return t("passwordChanged", { name });
    },
  });
}

/** @param {Page} page @param {Api.ScramUser} user @param {boolean} isOwn */
function deleteDialog(page, { name, ref }, isOwn) {
  formDialog(page, {
    title: t("deleteUser", { name }), intro: t("deleteUserIntro"), fields: {}, danger: true, submitLabel: t("remove"),
    content: isOwn && notice("warn", t("ownUser")),
    command: () => command("garam", "user", "delete", userWord(name)),
    submit: () => del("/user", { name: new Ref(ref) }).then(() => t("userDeleted", { name })),
  });
}

/** @param {Page} page @param {Api.Security} security */
export function showUsers(page, security) {
  const notices = h("div");
  /** @param {Api.ScramUser} row */
  const actions = (row) => [
    button(t("changePassword"), () => passwordDialog(page, row, row.name === security.user),
      { kind: "ghost", icon: "edit", iconOnly: true, small: true }),
    button(t("remove"), () => deleteDialog(page, row, row.name === security.user),
      { kind: "ghost", icon: "trash", iconOnly: true, small: true }),
  ];
  /** @type {Table<Api.ScramUser>} */
  const table = Table.withRemoteFilter({
    page, label: t("users"), key: (row) => row.ref, sort: "name",
    toolbar: canWrite() && h("div", { class: "push" }, button(t("createUser"), () => createDialog(page), { kind: "primary", icon: "plus" })),
    empty: () => emptyState({ icon: "user", title: t("noUsers"), text: t("noUsersHint") }),
    columns: [
      { id: "name", title: t("name"), sort: (row) => row.name, cell: (row) => h("span", { class: "name" }, row.name) },
      { id: "mechanisms", title: t("mechanisms"), cell: (row) => h("div", { class: "row" }, row.credentials.map(
        ({ mechanism, iterations }) => badge(mechanism, "neutral", t("iterations", { count: iterations })))) },
      security.has_authorizer && { id: "acls", title: t("rights"),
        cell: (row) => h("a", { class: "nowrap", href: link("security", { tab: "acls", q: `User:${row.name}` }) }, t("acls")) },
      canWrite() && { id: "actions", title: h("span", { class: "visually-hidden" }, t("actions")), numeric: true, cell: actions },
    ],
  });
  page.root.append(notices, card({ flush: true }, table.element), h("p", { class: "hint" }, t("otherUsers")));
  page.poll(async (signal) => {
    const { users, matching_count: count } = await get("/users", { search: page.param("q") }, signal);
    update(notices, count > users.length && notice("info", t("cut", { shown: users.length, count })));
    table.update(users);
  }, 5000);
}
