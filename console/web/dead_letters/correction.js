// The form fields that correct a record. Whatever the user leaves unchanged keeps its bytes. Pure.
import { arrayOf, base64OfHex, hexOf, isBinary } from "../records/bytes.js";
import { t } from "./texts.js";

/** @typedef {Record<"key" | "keyFormat" | "value" | "valueFormat" | "headers", string>} Values */
/** @typedef {Pick<Api.Record, "key" | "value" | "headers">} Contents */
/** @typedef {{text: string} | {base64: string} | null} BytesInput */
/** @typedef {{key: BytesInput, value: BytesInput, headers: {name: string, name_base64?: string, value: BytesInput}[]}} Correction */

/**
 * Browsers change CR to LF in a text field, so such text is edited as hex.
 * @param {Api.Bytes | null} bytes @returns {[format: string, text: string]}
 */
function editable(bytes) {
  if (!bytes) return ["null", ""];
  return isBinary(bytes) || bytes.text?.includes("\r") ? ["hex", hexOf(arrayOf(bytes))] : ["text", bytes.text ?? ""];
}

/** @param {Api.Header} header */
function lineOf({ name, value }) {
  const shownName = name.replace(/\p{Cc}/gu, "\ufffd");
  if (!value) return shownName || "\ufffd";
  const isOneLine = !isBinary(value) && !/[\r\n]/.test(value.text ?? "");
  return `${shownName}=${isOneLine ? value.text : `<${hexOf(arrayOf(value))}>`}`;
}

/** @param {Contents} contents @returns {Values} */
export function valuesOf(contents) {
  const [keyFormat, key] = editable(contents.key);
  const [valueFormat, value] = editable(contents.value);
  return { key, keyFormat, value, valueFormat, headers: contents.headers.map(lineOf).join("\n") };
}

/** @param {string} label @param {string} format @param {string} text @returns {BytesInput} */
function parseBytes(label, format, text) {
  if (format !== "hex") return format === "null" ? null : { text };
  const base64 = base64OfHex(text);
  if (base64 === null) throw new Error(t("badHex", { label }));
  return { base64 };
}

/** @param {Api.Bytes | null} bytes @returns {BytesInput} */
function inputOf(bytes) {
  return bytes && (bytes.text === undefined ? { base64: bytes.base64 ?? "" } : { text: bytes.text });
}

/** @param {string} text @param {readonly Api.Header[]} headers @returns {Correction["headers"]} */
function parseHeaders(text, headers) {
  const unused = headers.map((header) => ({ header, line: lineOf(header) }));
  return text.split("\n").filter(Boolean).map((line) => {
    const index = unused.findIndex((each) => each.line === line);
    const kept = index >= 0 && unused.splice(index, 1)[0]?.header;
    if (kept) return { name: kept.name, ...(kept.name_base64 && { name_base64: kept.name_base64 }), value: inputOf(kept.value) };
    const equals = line.indexOf("=");
    return equals < 0 ? { name: line, value: null } : { name: line.slice(0, equals), value: { text: line.slice(equals + 1) } };
  });
}

/**
 * Throws for invalid hex.
 * @param {Values} values @param {Contents} contents @returns {Correction}
 */
export function correctionOf(values, contents) {
  return {
    key: parseBytes(t("key"), values.keyFormat, values.key),
    value: parseBytes(t("value"), values.valueFormat, values.value),
    headers: parseHeaders(values.headers, contents.headers),
  };
}

/**
 * The options of `garam dlq redrive` that make the same correction.
 * @param {Correction} correction @param {Correction | null} unchanged
 */
export function correctionOptions(correction, unchanged) {
  const plain = (/** @type {BytesInput} */ bytes) => (bytes && "text" in bytes ? bytes.text : bytes);
  const parts = /** @type {const} */ (["key", "value", "headers"]);
  const changed = parts.filter((part) => JSON.stringify(correction[part]) !== JSON.stringify(unchanged?.[part]));
  const texts = changed.map((part) => (part === "headers" ? null : plain(correction[part])));
  if (texts.every((text) => typeof text === "string")) return changed.map((part, index) => `--${part}=${texts[index]}`);
  const headers = correction.headers.map(({ name, name_base64, value }) =>
    ({ key: name_base64 ? { base64: name_base64 } : name, value: plain(value) }));
  return ["--record", JSON.stringify({ key: plain(correction.key), value: plain(correction.value), headers })];
}
