// The dialogs that create, extend, truncate and delete a topic.
import { del, post } from "../lib/api.js";
import { command, shellWord } from "../lib/command.js";
import { formDialog } from "../lib/dialog.js";
import { navigate } from "../lib/page.js";
import { notice } from "../lib/widgets.js";
import { movedKeysPercent } from "./keys.js";
import { garam } from "./shared.js";
import { t } from "./texts.js";

/** @typedef {import("../lib/page.js").Page} Page */

/** @param {string} text */
function linesOf(text) {
  return text.split("\n").map((line) => line.trim().replace(/\s*=\s*/, "=")).filter(Boolean);
}

/** @param {string} line */
function parseSetting(line) {
  const [, name, value = ""] = /^([^=]+)=(.*)$/s.exec(line) ?? [];
  if (!name) throw new Error(t("badConfigLine", { line }));
  return { name, value };
}

/** @param {Page} page */
export function createTopic(page) {
  const props = { min: 1, placeholder: t("brokerDefault") };
  formDialog(page, {
    title: t("create"), submitLabel: t("createSubmit"),
    fields: {
      name: { label: t("name"), required: true, hint: t("nameHint"), props: { pattern: "[\\w.\\-]+", maxlength: 249 } },
      partitions: { label: t("partitions"), type: "number", half: true, props },
      replicas: { label: t("replicationFactor"), type: "number", half: true, props },
      configs: { label: t("configuration"), type: "textarea", hint: t("configsHint"),
        props: { rows: 3, placeholder: "cleanup.policy=compact\nretention.ms=86400000" } },
    },
    command: ({ name, partitions, replicas, configs }) => garam("topic create", [name || "TOPIC"],
      ...(partitions ? ["--partitions", Number(partitions)] : []), ...(replicas ? ["--replicas", Number(replicas)] : []),
      ...linesOf(configs).flatMap((line) => ["--config", line])),
    submit: async ({ name, partitions, replicas, configs }) => {
      await post("/topics", {
        name, partitions: Number(partitions || -1), replicas: Number(replicas || -1), configs: linesOf(configs).map(parseSetting),
      });
      navigate("topics", { topic: name });
      return t("created", { topic: name });
    },
  });
}

/** @param {Page} page @param {Api.TopicSummary} summary */
export function addPartitions(page, { name: topic, partitions }) {
  formDialog(page, {
    title: t("addPartitions"), submitLabel: t("addPartitions"), intro: t("addIntro", { count: partitions }),
    fields: { count: { label: t("newCount"), type: "number", required: true, value: partitions + 1, props: { min: partitions + 1 } } },
    preview: ({ count }) => notice("warn", t("keysMove", { percent: movedKeysPercent(partitions, Number(count)) })),
    command: ({ count }) => garam("topic alter", [topic], "--partitions", Number(count)),
    submit: async ({ count }) => {
      await post("/topics/{topic}/partitions", { topic, count: Number(count) });
      return t("added", { topic, count: Number(count) });
    },
  });
}

/** @param {Page} page @param {Api.TopicSummary} summary */
export function deleteRecords(page, { name: topic, partitions: count }) {
  /** @param {{partition: string, before: string}} values */
  const targets = ({ partition, before }) => (partition
    ? [{ partition: Number(partition), before: before.replace(/^0+(?=\d)/, "") || "-1" }]
    : Array.from({ length: count }, (_, index) => ({ partition: index, before: "-1" })));
  formDialog(page, {
    title: t("deleteRecords"), submitLabel: t("deleteRecords"), intro: t("deleteRecordsIntro"), danger: true, confirm: topic,
    fields: {
      partition: { label: t("partition"), type: "number", half: true, props: { min: 0, max: count - 1, placeholder: t("allPartitions") } },
      before: { label: t("before"), half: true, props: { pattern: "\\d+", inputmode: "numeric", placeholder: t("allRecords") } },
    },
    visible: ({ partition }) => ({ before: partition !== "" }),
    command: (values) => {
      const items = targets(values).map(({ partition, before }) => `{"topic":"${topic}","partition":${partition},"offset":${before}}`);
      return `echo ${shellWord(`{"version":1,"partitions":[${items}]}`)} > offsets.json\n${
        command("kafka-delete-records", "--offset-json-file", "offsets.json")}`;
    },
    submit: async (values) => {
      const { partitions } = await post("/topics/{topic}/delete-records", { topic, partitions: targets(values) });
      const failed = partitions.filter(({ error }) => error);
      if (!failed[0]?.error) return t("deletedRecords", { count: partitions.length });
      const { partition, error } = failed[0];
      const counts = { failed: failed.length, count: partitions.length };
      throw { code: error.code, message: t("deletionFailed", { ...counts, partition: String(partition), reason: error.message }) };
    },
  });
}

/** @param {Page} page @param {string} topic */
export function deleteTopic(page, topic) {
  formDialog(page, {
    title: t("delete"), submitLabel: t("delete"), intro: t("deleteIntro"), fields: {}, danger: true, confirm: topic,
    command: () => garam("topic delete", [topic]),
    submit: async () => {
      await del("/topics/{topic}", { topic });
      navigate("topics");
      return t("deleted", { topic });
    },
  });
}
