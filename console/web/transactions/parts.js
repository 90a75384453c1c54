// What the list of transactions, a transaction's page and the search for hanging ones share.
import { post } from "../lib/api.js";
import { command, shellLine } from "../lib/command.js";
import { formDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { formatNumber } from "../lib/format.js";
import { link } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { canReadRecords, canWrite } from "../lib/session.js";
import { badge, button } from "../lib/widgets.js";
import { t } from "./texts.js";

const STATES = /** @type {const} */ ([
  ["Empty", "neutral"],
  ["Ongoing", "info"],
  ["PrepareCommit", "warn"],
  ["PrepareAbort", "warn"],
  ["CompleteCommit", "ok"],
  ["CompleteAbort", "neutral"],
]);

/** @param {string} state */
export function explainState(state) {
  const known = STATES.find(([name]) => name === state);
  return known && t(known[0]);
}

/** @param {string} state */
export function stateBadge(state) {
  return badge(state, STATES.find(([name]) => name === state)?.[1], explainState(state));
}

/** @param {string} topic */
export function topicLink(topic) {
  return h("a", { class: "name", href: link("topics", { topic }) }, topic);
}

/** @param {{topic: string, partition: number, start_offset?: string}} row */
export function offsetLink({ topic, partition, start_offset: offset }) {
  if (offset === undefined) return "–";
  if (!canReadRecords()) return formatNumber(offset);
  return h("a", { href: link("records", { topic, partition, offset }) }, formatNumber(offset));
}

/** @param {import("../lib/page.js").Page} page @param {Api.Transaction} transaction @param {boolean} small */
export function terminateButton(page, { id, ref, state, start_ms }, small) {
  if (!canWrite() || state !== "Ongoing" || start_ms === undefined) return null;
  return button(t("abort"), () => formDialog(page, {
    title: t("terminateTitle", { id }), intro: t("terminateIntro"), fields: {}, danger: true, submitLabel: t("abort"),
    command: () => transactionsCommand("forceTerminateTransaction", "--transactionalId", new Ref(ref)),
    submit: () => post("/transaction/terminate", { id: new Ref(ref), start_ms }).then(() => t("aborted")),
  }), { kind: "danger", small });
}

/**
 * The options that connect to the cluster precede the subcommand.
 * @param {...import("../lib/command.js").Word} words
 */
export function transactionsCommand(...words) {
  return `${command("kafka-transactions")} ${shellLine(...words)}`;
}
