// The dialog that produces a record.
import { ApiError, get, post } from "../lib/api.js";
import { command, shellLine } from "../lib/command.js";
import { formDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { button } from "../lib/widgets.js";
import { arrayOf, base64OfHex, hexOf, isBinary } from "./bytes.js";
import { t } from "./texts.js";

/** @typedef {{text: string} | {base64: string} | null} BytesInput */

const PREVIEWED_KEY_CHARACTERS = 256;

/**
 * Edits a byte string as text or hex, or sets it to null. Typing into a null one makes it text.
 * @param {string} label @param {Api.Bytes | null} bytes @param {{rows: number, nullHint?: string}} options
 */
function bytesEditor(label, bytes, { rows, nullHint = "null" }) {
  // A textarea changes CR to LF, so such text is edited as hex.
  let encoding = !bytes ? "null" : bytes.size !== "0" && (isBinary(bytes) || bytes.text?.includes("\r")) ? "hex" : "text";
  const value = bytes && (encoding === "hex" ? hexOf(arrayOf(bytes)) : bytes.text);
  const validate = () => {
    select.value = encoding;
    area.placeholder = encoding === "null" ? nullHint : "";
    area.setCustomValidity(encoding === "hex" && base64OfHex(area.value) === null ? t("badHex") : "");
  };
  const onType = () => {
    if (encoding === "null") encoding = "text";
    validate();
  };
  const onSelect = () => {
    const base64 = base64OfHex(area.value);
    if (select.value === "null") area.value = "";
    else if (select.value === "hex") area.value = hexOf(new TextEncoder().encode(area.value));
    else if (encoding === "hex" && base64) area.value = new TextDecoder().decode(arrayOf({ base64, size: "", is_cut: false }));
    encoding = select.value;
    validate();
  };
  /** @type {HTMLTextAreaElement} */
  const area = h("textarea", { rows, value, "aria-label": label, spellcheck: "false", autocapitalize: "off", oninput: onType });
  /** @type {HTMLSelectElement} */
  const select = h("select", { "aria-label": t("encoding", { label }), oninput: onSelect },
    h("option", { value: "text" }, t("text")), h("option", { value: "hex" }, "Hex"), h("option", { value: "null" }, "null"));
  validate();
  /** @returns {BytesInput} */
  const read = () => (encoding === "null" ? null : encoding === "hex" ? { base64: base64OfHex(area.value) ?? "" } : { text: area.value });
  return { label, area, select, read };
}

/** @param {readonly Api.Header[]} initial */
function headersEditor(initial) {
  /** @type {Set<() => {name: string, name_base64?: string, value: BytesInput}>} */
  const readers = new Set();
  const list = h("div", { class: "editor-list" });
  const changed = () => list.dispatchEvent(new Event("input", { bubbles: true }));
  /** @param {Api.Header} header */
  const add = ({ name, name_base64, value }) => {
    const input = h("input", { value: name, "aria-label": t("headerName"), placeholder: t("headerName"), spellcheck: "false", class: "mono" });
    const shownName = input.value;
    const editor = bytesEditor(t("headerValue"), value, { rows: 1 });
    const read = () => ({ ...(input.value === shownName ? { name, ...(name_base64 && { name_base64 }) } : { name: input.value }), value: editor.read() });
    const remove = () => {
      readers.delete(read);
      row.remove();
      addButton.focus();
      changed();
    };
    /** @type {HTMLElement} */
    const row = h("div", { class: "header-row" }, input, editor.area, editor.select,
      button(t("removeHeader"), remove, { kind: "ghost", icon: "close", iconOnly: true }));
    readers.add(read);
    list.append(row);
    return input;
  };
  const addButton = button(t("addHeader"), () => {
    add({ name: "", value: { text: "", size: "0", is_cut: false } }).focus();
    changed();
  }, { icon: "plus", small: true });
  initial.forEach(add);
  const element = h("div", { class: "editor" }, h("div", { class: "row" }, t("headers"), addButton), list);
  return { element, read: () => [...readers].map((read) => read()) };
}

/**
 * @param {string} topic @param {number | undefined} partition
 * @param {{key: BytesInput, value: BytesInput, headers: {name: string, value: BytesInput}[]}} contents
 */
function produceCommand(topic, partition, { key, value, headers }) {
  const plain = (/** @type {BytesInput} */ bytes) => (bytes && "text" in bytes ? bytes.text : bytes);
  const line = JSON.stringify({
    ...(key && { key: plain(key) }),
    value: plain(value),
    ...(headers.length && { headers: headers.map((header) => ({ key: header.name, value: plain(header.value) })) }),
  });
  return `${shellLine("printf", "%s\\n", line)} | ${command("garam", "produce", topic, "--from-json", partition !== undefined && ["--partition", partition])}`;
}

/**
 * Undefined if it is not known in advance. A failure does not prevent producing.
 * @param {BytesInput} key @param {number | undefined} count @param {Api.ProduceRequest} target @param {AbortSignal} signal
 */
async function partitionOfKey(key, count, { partitioner }, signal) {
  if (!partitioner || !count || !key || !("text" in key) || key.text.length > PREVIEWED_KEY_CHARACTERS) return undefined;
  const response = await get("/key-partitions", { key: key.text, count: [count] }, signal).catch(() => null);
  return response?.results[0]?.[partitioner] ?? undefined;
}

/**
 * @param {import("../lib/page.js").Page} page @param {number | undefined} partitions
 * @param {Api.Record} [original] Its contents are the initial ones.
 */
export function produceDialog(page, partitions, original) {
  const topic = page.param("topic");
  const key = bytesEditor(t("key"), original?.key ?? null, { rows: 1, nullHint: t("nullKey") });
  const value = bytesEditor(t("value"), original ? original.value : { text: "", size: "0", is_cut: false }, { rows: 7, nullHint: t("nullValue") });
  const headers = headersEditor(original?.headers ?? []);
  const contents = () => ({ key: key.read(), value: value.read(), headers: headers.read() });
  /** @param {{partitioner: string, partition: string}} values @returns {Api.ProduceRequest} */
  const targetOf = ({ partitioner, partition }) =>
    (partitioner === "chosen" ? { partition: Number(partition) } : { partitioner: partitioner === "java" ? "java" : "librdkafka" });
  // The leader recognizes a record that is sent again with the same producer id.
  let attempt = { request: "", producer_id: "" };
  /** @type {number | undefined} */
  let keyPartition;
  formDialog(page, {
    title: t("produceTo", { topic }), submitLabel: t("produce"), wide: true,
    fields: {
      partitioner: { label: t("partitioner"), half: true, options: [["java", t("java")], ["librdkafka", t("librdkafka")], ["chosen", t("chosen")]] },
      partition: { label: t("partition"), type: "number", half: true, required: true, value: original?.partition ?? (page.param("partition") || 0), props: { min: 0 } },
    },
    visible: ({ partitioner }) => ({ partition: partitioner === "chosen" }),
    content: [[key, value].map(({ label, select, area }) => h("div", { class: "editor" }, h("div", { class: "row" }, label, select), area)), headers.element],
    preview: async (values, signal) => {
      const partition = await partitionOfKey(key.read(), partitions, targetOf(values), signal);
      if (!signal.aborted) keyPartition = partition;
      return partition !== undefined && h("div", { class: "hint" }, t("keyPartition", { partition: String(partition) }));
    },
    command: (values) => {
      // garam produce hashes keys as the Java client does.
      if (values.partitioner !== "librdkafka" || !key.read()) return produceCommand(topic, targetOf(values).partition, contents());
      return keyPartition === undefined ? "" : produceCommand(topic, keyPartition, contents());
    },
    submit: async (values) => {
      const input = { topic, ...targetOf(values), ...contents() };
      const request = JSON.stringify(input);
      if (attempt.request !== request) attempt = { request, ...(await post("/producer-ids", {})) };
      try {
        const { partition, offset } = await post("/topics/{topic}/records", { ...input, producer_id: attempt.producer_id });
        return t("produced", { partition: String(partition), offset });
      } catch (error) {
        if (error instanceof ApiError && (error.code === "OUTCOME_UNKNOWN" || error.status === 503)) error.hint = t("mayBeWritten");
        throw error;
      }
    },
  });
}
