// Pages of records, and the live tail.
import { ApiError, postQuery } from "../lib/api.js";
import { h, update } from "../lib/dom.js";
import { button, emptyState } from "../lib/widgets.js";
import { awaitsSchema, isUndecoded } from "./decoded.js";
import { doubtNotices, failureNotices, idOf } from "./list.js";
import { PAGE_RECORDS, isSearch, partitionOf, positionOf, readingOf, searchOf } from "./selection.js";
import { t } from "./texts.js";

/**
 * @typedef {object} Screen
 * @property {import("../lib/page.js").Page} page
 * @property {import("./list.js").RecordTable} table
 * @property {Element} status Above the table.
 * @property {Element} footer
 * @property {(partitions: number) => void} showHeader
 */

const RETRY_MS = 2000;
const TAIL_RECORDS = 200;
const TAIL_INTERVAL_MS = 1000;

/** @param {Api.RecordList} list @param {boolean} isWholeTopic */
function emptyPage({ cursor, failures }, isWholeTopic) {
  if (failures.length) return null;
  if (cursor) return emptyState({ icon: "records", title: t("noRecordsYet") });
  if (isWholeTopic) return emptyState({ icon: "records", title: t("noRecords"), text: t("noRecordsHint") });
  return emptyState({ icon: "records", title: t("noRecordsHere"), text: t("noRecordsHereHint") });
}

/** @param {Screen} screen */
export function showPages({ page, table, status, footer, showHeader }) {
  const position = positionOf(page);
  /** @typedef {{cursor?: string, previous: Map<number, bigint>, earlier?: Place}} Place */
  /** @type {Place} */
  let wanted = { previous: new Map() };
  let opensFirst = position.start === "offset" && position.partition !== undefined;
  /** @param {Place} place */
  const turnTo = (place) => {
    wanted = place;
    page.refresh();
  };
  /** @type {Api.PartitionFailure[]} Later cursors may not have these partitions. */
  let firstFailures = [];
  let retry = 0;
  page.poll(async (signal) => {
    const place = wanted;
    const { cursor, previous, earlier } = place;
    const list = await postQuery("/topics/{topic}/records/page", { ...position, ...readingOf(page), limit: PAGE_RECORDS, ...(cursor && { cursor }) }, signal);
    const { records, unmerged_partitions: unmerged } = list;
    if (!cursor) firstFailures = list.failures;
    clearTimeout(retry);
    if (list.failures.length || records.some(awaitsSchema)) retry = setTimeout(() => page.refresh(), RETRY_MS);
    showHeader(list.partitions);
    update(status, failureNotices(list.failures.length ? list.failures : firstFailures),
      unmerged > 0 && h("div", { class: "hint" }, t("unmerged", { count: unmerged })));
    table.update(records, emptyPage(list, !cursor && position.partition === undefined && !position.offset && !position.timestamp), previous);
    if (opensFirst && records[0] && records[0].offset === position.offset) table.open(records[0]);
    opensFirst = false;
    const next = { cursor: list.cursor ?? "", previous: new Map(previous), earlier: place };
    for (const { partition, offset } of records) next.previous.set(partition, BigInt(offset));
    const options = { iconOnly: true, small: true };
    update(footer, (records.length > 0 || list.cursor || earlier) && h("div", { class: "pager" },
      t("shown", { count: records.length }), list.cursor && ` · ${t("offsetsLeft", { count: BigInt(list.offsets_left) })}`,
      button(t("previous"), () => earlier && turnTo(earlier), { ...options, icon: "left", disabled: !earlier }),
      button(t("next"), () => turnTo(next), { ...options, icon: "right", disabled: !list.cursor })));
  }, Infinity);
}

/** @param {Screen} screen */
export function showTail({ page, table, status, showHeader }) {
  /** @type {Api.Record[]} */
  let records = [];
  /** @type {Api.PartitionFailure[]} */
  let failures = [];
  let cursor = "";
  let skipped = 0n;
  // While schemas are awaited, each request reads the offsets of the last one again, and so replaces its counts.
  let isRetry = false;
  let settled = { unexamined: 0, undecoded: 0 };
  let counts = settled;
  let isPaused = false;
  const isFiltered = isSearch(page);
  const toggle = () => {
    isPaused = !isPaused;
    showStatus();
    page.refresh();
  };
  const showStatus = () => update(status,
    h("div", { class: "row" },
      h("span", { class: `dot ${isPaused ? "neutral" : "ok"}` }), h("strong", null, t(isPaused ? "paused" : "live")),
      h("span", { class: "muted" }, t(isFiltered ? "tailSearchHint" : "tailHint", { count: TAIL_RECORDS }), skipped > 0 && ` ${t("skipped", { count: skipped })}`),
      h("div", { class: "push" }, button(t(isPaused ? "resume" : "pause"), toggle, { icon: isPaused ? "play" : "pause", small: true }))),
    doubtNotices(counts.unexamined, counts.undecoded), failureNotices(failures));
  page.poll(async (signal) => {
    if (isPaused) return;
    const input = { ...partitionOf(page), ...readingOf(page), limit: isRetry ? TAIL_RECORDS : PAGE_RECORDS, ...(cursor && { cursor }) };
    const request = isFiltered
      ? postQuery("/topics/{topic}/records/search-tail", { ...input, ...searchOf(page) }, signal)
      : postQuery("/topics/{topic}/records/tail", input, signal);
    const list = await request.catch((error) => {
      // The topic has been deleted and created again.
      if (error instanceof ApiError && error.status === 409) [cursor, records] = ["", []];
      throw error;
    });
    if (isPaused) return;
    if (cursor) skipped += BigInt(list.offsets_left);
    cursor = list.retry_cursor ?? list.cursor ?? "";
    isRetry = Boolean(list.retry_cursor);
    failures = list.failures;
    counts = {
      unexamined: settled.unexamined + list.unexamined_records,
      undecoded: settled.undecoded + (isFiltered ? list.undecoded_records : list.records.filter(isUndecoded).length),
    };
    if (!isRetry) settled = counts;
    showHeader(list.partitions);
    showStatus();
    const ids = new Set(list.records.map(idOf));
    const earlier = records.filter((record) => !awaitsSchema(record) && !ids.has(idOf(record)));
    if (records.length && !list.records.length && earlier.length === records.length) return;
    records = [...list.records, ...earlier].slice(0, TAIL_RECORDS);
    table.update(records, emptyState({ icon: "records", title: t("waiting") }));
  }, TAIL_INTERVAL_MS);
}
