// Parts that several views of dead letters show.
import { h } from "../lib/dom.js";
import { formatTime } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { link } from "../lib/page.js";
import { Ref } from "../lib/query.js";
import { badge, notice } from "../lib/widgets.js";
import { t } from "./texts.js";

/** @param {Api.DeadLetterConvention} convention */
export function conventionName(convention) {
  return {
    none: t("byHand"),
    spring: "Spring Kafka",
    "spring-retryable-topic": "Spring @RetryableTopic",
    "spring-cloud-stream": "Spring Cloud Stream",
    connect: "Kafka Connect",
    streams: "Kafka Streams",
    "share-group": t("shareGroup"),
    smallrye: "SmallRye",
  }[convention];
}

/**
 * The exception's class without its package.
 * @param {{exception: string, message: string}} cause
 */
export function causeName({ exception, message }) {
  return exception.slice(exception.lastIndexOf(".") + 1) || exception || message || t("noCause");
}

/**
 * Whether the letter has been sent, where to, and which groups have consumed it.
 * @param {Api.DeadLetterSend | null} send @param {boolean} isKnown
 */
export function sendState(send, isKnown) {
  if (!send) return badge(t(isKnown ? "unsent" : "unknown"));
  const { topic, partition, offset, timestamp, groups } = send;
  if (offset === null) return badge(t("unconfirmed"), "warn", t("unconfirmedHint"));
  return h("div", { class: "send-state" },
    h("div", { class: "row" }, badge(t("sent"), "ok", formatTime(timestamp)),
      h("a", { class: "mono", href: link("records", { topic, partition, offset }) }, `${topic}-${partition} @ ${offset}`)),
    groups.map(({ group, ref, is_consumed }) =>
      h("a", { class: `hint toned ${is_consumed ? "ok" : "neutral"}`, href: link("groups", { group: new Ref(ref) }), title: t("consumedHint") },
        icon(is_consumed ? "check" : "clock"), " ", t(is_consumed ? "consumed" : "notConsumed", { group }))));
}

/** @param {Api.Error | null} error */
export function historyNotice(error) {
  return error && notice("warn", h("strong", null, t("noHistory")), h("div", null, error.message), h("div", { class: "hint" }, error.hint));
}

/** @param {readonly number[]} numbers */
export function shortList(numbers) {
  const SHOWN = 12;
  return numbers.slice(0, SHOWN).join(", ") + (numbers.length > SHOWN ? ", …" : "");
}

/** @param {readonly number[]} partitions */
export function unavailableNotice(partitions) {
  return partitions.length > 0 && notice("warn", t("unavailable", { count: partitions.length, partitions: shortList(partitions) }));
}

/**
 * When to repeat a scan that has just ended, so that scanning takes at most a tenth of the time.
 * @param {number} begin The scan's start, from performance.now().
 */
export function nextScanTime(begin) {
  return begin + 10 * (performance.now() - begin);
}

/** @param {readonly string[]} topics */
export function trustOptions(topics) {
  return topics.flatMap((topic) => ["--trust", topic]);
}
