// What the page's link selects, and the form that changes it.
import { command, shellLine } from "../lib/command.js";
import { field } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { timeFromInput, timeToInput, zoneName } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { link } from "../lib/page.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

export const PAGE_RECORDS = 50;
const QUERY_CHARACTERS_MAX = 512;
/** @type {Record<string, string>} */
const JQ_OPERATORS = { equal: "==", not_equal: "!=", less: "<", greater: ">" };

/**
 * The link's parameter `name` if it is one of `choices`, and otherwise the first of them.
 * @template {string} V
 * @param {Page} page @param {string} name @param {[V, ...V[]]} choices
 */
function choiceOf(page, name, choices) {
  return choices.find((choice) => choice === page.param(name)) ?? choices[0];
}

/** @param {Page} page */
export function partitionOf(page) {
  const topic = page.param("topic");
  return page.param("partition") ? { topic, partition: Number(page.param("partition")) } : { topic };
}

/** @param {Page} page @returns {Api.RecordPageRequest & {topic: string}} */
export function positionOf(page) {
  if (page.param("offset")) return { ...partitionOf(page), start: "offset", offset: page.param("offset") };
  if (page.param("time")) return { ...partitionOf(page), start: "time", timestamp: page.param("time") };
  return { ...partitionOf(page), start: page.param("start") === "oldest" ? "oldest" : "newest" };
}

/** @param {Page} page */
export function searchOf(page) {
  return {
    kind: choiceOf(page, "kind", ["text", "regex", "field"]),
    query: page.param("q"),
    field: page.param("field"),
    comparison: choiceOf(page, "comparison", ["equal", "not_equal", "contains", "less", "greater", "exists"]),
    in: choiceOf(page, "in", ["all", "key", "value", "headers"]),
    is_case_sensitive: page.param("case") === "true",
  };
}

/** @param {Page} page */
export function isSearch(page) {
  const { kind, query, field: name } = searchOf(page);
  return Boolean(kind === "field" ? name : query);
}

/**
 * A jq expression that is true for the records of `garam consume --json` that match.
 * @param {ReturnType<typeof searchOf>} search
 */
function jqCondition({ kind, query, field: name, comparison, in: part, is_case_sensitive }) {
  const parts = { all: ".key, .value, .headers[][]", key: ".key", value: ".value", headers: ".headers[][]" }[part];
  const literal = JSON.stringify(query);
  if (kind !== "field") {
    const pattern = kind === "text" ? JSON.stringify(query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")) : literal;
    return `any(${parts} | strings | ., (fromjson? | tojson); test(${pattern}${is_case_sensitive ? "" : '; "i"'}))`;
  }
  const operand = /^-?(0|[1-9]\d*)(\.\d+)?$/.test(query) ? `(tonumber? // .) ${JQ_OPERATORS[comparison]} ${query}` : `tostring ${JQ_OPERATORS[comparison]} ${literal}`;
  const test = comparison === "exists" ? "true" : comparison === "contains" ? `tostring | contains(${literal})` : operand;
  return `any(${parts} | strings | fromjson? | paths as $p | select($p | map(strings) | join(".") == ${JSON.stringify(name)}) | getpath($p)${
    comparison === "exists" ? "" : " | scalars"}; ${test})`;
}

/**
 * The command that prints the selected records.
 * @param {Page} page
 */
export function consumeCommand(page) {
  const { topic, partition, start, offset, timestamp } = positionOf(page);
  const consume = ["garam", "consume", topic, ...(partition === undefined ? [] : ["--partition", partition])];
  if (page.param("tail")) return command(consume, "--from", "latest", "--verbose");
  const time = new Date(Number(timestamp)).toJSON();
  const from = start === "offset" ? ["--from", offset] : start === "time" ? ["--from", time] : [];
  if (isSearch(page)) return `${command(consume, from, "--end", "--json")} | ${shellLine("jq", "-c", `select(${jqCondition(searchOf(page))})`)}`;
  return command(consume, start === "newest" ? ["--last", PAGE_RECORDS] : [...from, "--count", PAGE_RECORDS], "--end", "--verbose");
}

/** @param {Page} page */
function selectionFields(page) {
  const position = positionOf(page);
  const search = searchOf(page);
  const digits = { inputmode: "numeric", pattern: "[0-9]{1,19}" };
  return {
    partition: field({ label: t("partition"), value: page.param("partition"), props: { ...digits, placeholder: t("all") } }),
    start: field({ label: t("start"), value: position.start ?? "newest",
      options: [["newest", t("newest")], ["oldest", t("oldest")], ["offset", t("anOffset")], ["time", t("aTime")]] }),
    offset: field({ label: t("offset"), value: position.offset ?? "0", required: true, props: digits }),
    time: field({ label: t("time", { zone: zoneName() }), type: "datetime-local", required: true, value: timeToInput(position.timestamp ?? Date.now()) }),
    kind: field({ label: t("kind"), value: search.kind, options: [["text", t("text")], ["regex", t("regex")], ["field", t("field")]] }),
    in: field({ label: t("within"), value: search.in, options: [["all", t("all")], ["key", t("key")], ["value", t("value")], ["headers", t("headers")]] }),
    field: field({ label: t("fieldName"), value: search.field, props: { placeholder: "customer.id" } }),
    comparison: field({ label: t("comparison"), value: search.comparison,
      options: [["equal", "="], ["not_equal", "≠"], ["less", "<"], ["greater", ">"], ["contains", t("contains")], ["exists", t("exists")]] }),
    q: field({ label: t("query"), value: search.query, props: { type: "search", maxlength: QUERY_CHARACTERS_MAX } }),
    case: field({ label: t("matchCase"), type: "checkbox", value: search.is_case_sensitive }),
  };
}

/**
 * Submitting the form shows the page again with another link.
 * @param {Page} page
 */
export function selectionForm(page) {
  const fields = selectionFields(page);
  const showFields = () => {
    const start = fields.start.read();
    const isField = fields.kind.read() === "field";
    /** @type {Record<string, boolean>} */
    const hidden = {
      offset: start !== "offset", time: start !== "time", field: !isField, comparison: !isField, case: isField,
      q: isField && fields.comparison.read() === "exists",
    };
    for (const [name, { element, control }] of Object.entries(fields)) element.hidden = control.disabled = hidden[name] ?? false;
  };
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const defaults = ["start newest", "start offset", "start time", "kind text", "in all", "comparison equal"];
    const query = Object.entries(fields)
      .filter(([name, { control, read }]) => !control.disabled && read() && !defaults.includes(`${name} ${read()}`))
      .map(([name, { read }]) => [name, name === "time" ? timeFromInput(read()) : read()]);
    const before = location.hash;
    location.hash = link("records", { topic: page.param("topic"), ...Object.fromEntries(query) });
    const focused = Object.entries(fields).find(([, { control }]) => control === document.activeElement)?.[0] ?? "q";
    // The page's own listener runs first, and replaces this form.
    addEventListener("hashchange", () => document.getElementsByName(focused)[0]?.focus(), { once: true });
    if (location.hash === before) dispatchEvent(new HashChangeEvent("hashchange"));
  };
  for (const [name, { control }] of Object.entries(fields)) control.name = name;
  showFields();
  const { partition, start, offset, time, kind, in: part, ...query } = fields;
  return h("form", { class: "controls", oninput: showFields, onsubmit },
    h("div", { class: "toolbar" }, [partition, start, offset, time, kind, part].map(({ element }) => element)),
    h("div", { class: "toolbar" }, Object.values(query).map(({ element }) => element),
      h("button", { type: "submit", class: "button primary" }, icon("search"), t("show"))));
}
