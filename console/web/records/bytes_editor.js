// Edits one key, value or header value. While its text is unchanged, it keeps its bytes.
import { get, postQuery } from "../lib/api.js";
import { h, uniqueId, update } from "../lib/dom.js";
import { session } from "../lib/session.js";
import { button } from "../lib/widgets.js";
import { arrayOf, base64OfHex, hexOf, isBinary, isJson, textOf } from "./bytes.js";
import { PRIMITIVE_FORMATS, formatName, schemaLabel } from "./decoded.js";
import { formatJson, jsonProblem, withLayoutOf } from "./json.js";
import { t } from "./texts.js";

/**
 * @typedef {object} BytesEditorOptions
 * @property {number} rows
 * @property {string} [nullHint]
 * @property {Api.Decoded | undefined} [decoded]
 * @property {(json: string, signal: AbortSignal) => Promise<Api.Encoded>} [correct] Encodes an edited copy of `decoded`.
 * @property {{topic: string, subject: string} | undefined} [target] Offers numbers, and the registry's subjects, beginning with this one.
 */

// The broker converts the text in the other encodings.
const LOCAL_ENCODINGS = ["text", "json", "hex", "null"];
const JSON_ENCODINGS = ["json", "decoded", "subject"];
const ROWS_MAX = 14;

/** @param {Api.BytesInput} bytes */
function initialEncoding(bytes) {
  if (!bytes) return "null";
  if (isJson(bytes)) return "json";
  // A textarea changes CR to LF, so such text is edited as hex.
  return isBinary(bytes) || bytes.text?.includes("\r") ? "hex" : "text";
}

export class BytesEditor {
  #options;
  #original;
  #encoding = "";
  /** @type {{bytes: Api.BytesInput, text: string} | null} The bytes that the text stands for until it changes. */
  #shown = null;
  // The text cannot represent all of those bytes.
  #isLossy = false;
  // Brings back what the choice of null has removed.
  #undoNull = () => {};
  /** @type {{request: string, result: Api.Encoded} | null} */
  #encoded = null;
  #failure = { request: "", message: "" };
  #status = h("div", { class: "hint", "aria-live": "polite" });
  #subjects = h("datalist", { id: uniqueId() });
  #schema;
  #schemaRow;
  #formatButton = button(t("formatJson"), () => this.#format(), { small: true });

  /** @param {string} label @param {Api.Bytes | null} bytes @param {BytesEditorOptions} options */
  constructor(label, bytes, options) {
    const { rows, decoded, correct, target } = options;
    this.label = label;
    this.#options = options;
    this.#original = bytes && (bytes.text === undefined ? { base64: bytes.base64 ?? "" } : { text: bytes.text });
    const isDecoded = Boolean(correct && decoded?.json && !decoded.json.is_cut && decoded.format !== "internal");
    const choices = [["text", t("text")], ["json", "JSON"], ["hex", "Hex"], ["null", "null"]];
    if (decoded && isDecoded) choices.unshift(["decoded", schemaLabel(decoded)]);
    if (target && session.has_schema_registry) choices.push(["subject", t("withSubject")]);
    if (target) choices.push(...PRIMITIVE_FORMATS.filter((format) => !isDecoded || format !== decoded?.format).map((format) => [format, formatName(format)]));
    /** @type {HTMLTextAreaElement} */
    this.area = h("textarea", { rows, "aria-label": label, spellcheck: "false", autocapitalize: "off", oninput: () => this.#onType() });
    /** @type {HTMLSelectElement} */
    this.select = h("select", { "aria-label": t("encoding", { label }), oninput: () => this.#onSelect() },
      choices.map(([value, text]) => h("option", { value }, text)));
    /** @param {"subject" | "schemaVersion" | "protobufMessage"} name @param {import("../lib/dom.js").Props} props */
    const input = (name, props) => h("input", { "aria-label": `${label}: ${t(name)}`, placeholder: t(name), spellcheck: "false", ...props });
    this.#schema = {
      subject: input("subject", { value: target?.subject, list: this.#subjects.id, required: true }),
      version: input("schemaVersion", { type: "number", min: 1 }),
      message: input("protobufMessage", {}),
    };
    this.#schemaRow = h("div", { class: "schema-row" }, Object.values(this.#schema), this.#subjects);
    this.#show(isDecoded ? "decoded" : initialEncoding(this.#original), this.#original);
  }

  /** The editor with its label and hints. A header uses only `area` and `select`. */
  block() {
    return h("div", { class: "editor" }, h("div", { class: "row" }, this.label, h("div", { class: "row" }, this.#formatButton, this.select)),
      this.#schemaRow, this.area, this.#status);
  }

  get usesSubject() {
    return this.#encoding === "subject";
  }

  /**
   * Undefined if the text is invalid, or until resolve() has encoded it.
   * @returns {Api.BytesInput | undefined}
   */
  read() {
    const text = this.area.value;
    if (this.#encoding === "null") return null;
    if (this.#shown?.text === text) return this.#shown.bytes;
    if (this.#problem()) return undefined;
    if (this.#encoding === "hex") return { base64: base64OfHex(text) ?? "" };
    if (this.#encoding === "text") return { text };
    const before = this.#shown?.bytes?.text ?? "";
    if (this.#encoding === "json") return { text: jsonProblem(before) ? text : withLayoutOf(before, text) };
    return this.#encoded?.request === this.#request() ? { base64: this.#encoded.result.bytes.base64 ?? "" } : undefined;
  }

  /**
   * Lets the broker encode the text if necessary. Throws if it is invalid.
   * @param {AbortSignal} signal
   */
  async resolve(signal) {
    if (this.read() !== undefined) return;
    const request = this.#request();
    try {
      if (this.#problem()) throw new Error(this.#problem());
      const result = await this.#encode(this.area.value, signal);
      if (!signal.aborted) this.#encoded = { request, result };
    } catch (error) {
      if (signal.aborted || !(error instanceof Error)) throw error;
      this.#failure = { request, message: error.message };
      // The form's preview may be out of sight, so the reason is shown beside the text if there is room for it.
      throw new Error(this.#status.isConnected ? t("invalidPart", { label: this.label }) : `${this.label}: ${error.message}`);
    } finally {
      this.#validate();
    }
  }

  /** @param {string} json @param {AbortSignal} signal */
  #encode(json, signal) {
    const { correct, target } = this.#options;
    if (correct && this.#encoding === "decoded") return correct(json, signal);
    const { subject, version, message } = this.#schema;
    const format = PRIMITIVE_FORMATS.find((each) => each === this.#encoding);
    const choice = format ? { format } : { subject: subject.value, message: message.value, ...(version.value && { version: Number(version.value) }) };
    return postQuery("/topics/{topic}/records/encode", { topic: target?.topic ?? "", json, ...choice }, signal);
  }

  #request() {
    return JSON.stringify([this.#encoding, this.area.value, Object.values(this.#schema).map(({ value }) => value)]);
  }

  #problem() {
    const text = this.area.value;
    if (this.#shown?.text === text) return "";
    if (this.#encoding === "hex") return base64OfHex(text) === null ? t("badHex") : "";
    const problem = JSON_ENCODINGS.includes(this.#encoding) && jsonProblem(text);
    return problem ? t("badJson", { problem }) : "";
  }

  /** @param {string} encoding @param {Api.BytesInput | undefined} bytes Undefined keeps the text. */
  #show(encoding, bytes) {
    this.#encoding = encoding;
    this.#shown = null;
    this.#isLossy = false;
    if (bytes !== undefined) {
      const text = encoding === "decoded" ? this.#options.decoded?.json?.text ?? "" : bytes ? textOf(bytes) : "";
      const isValid = !jsonProblem(text);
      this.area.value = encoding === "hex" ? hexOf(arrayOf(bytes ?? {})) : JSON_ENCODINGS.includes(encoding) && isValid ? formatJson(text) : text;
      if (bytes && (encoding !== "json" || isValid)) this.#shown = { bytes, text: this.area.value };
      this.#isLossy = encoding === "text" && (text.includes("\r") || (bytes?.text === undefined && text.includes("\ufffd")));
    }
    this.#fitRows();
    this.#validate();
  }

  #fitRows() {
    this.area.rows = Math.max(this.#options.rows, Math.min(this.area.value.split("\n").length, ROWS_MAX));
  }

  #onType() {
    if (this.#encoding === "null") this.#encoding = "text";
    this.#validate();
  }

  #onSelect() {
    if (this.#encoding === "null") this.#undoNull();
    const [from, to, text, shown] = [this.#encoding, this.select.value, this.area.value, this.#shown];
    if (to === "null") this.#undoNull = () => void ([this.#encoding, this.area.value, this.#shown] = [from, text, shown]);
    if (to === "null" || to === "decoded") return this.#show(to, to === "null" ? null : this.#original);
    if (to === "subject") this.#loadSubjects();
    const keepsBytes = to === "hex" || (LOCAL_ENCODINGS.includes(from) && LOCAL_ENCODINGS.includes(to));
    const bytes = this.read();
    this.#show(to, !keepsBytes ? undefined : bytes === undefined ? { text } : bytes);
  }

  /** Without the suggestions, the user can still type a subject, and the preview reports the registry's error. */
  async #loadSubjects() {
    const list = await get("/topics/{topic}/subjects", { topic: this.#options.target?.topic ?? "" }).catch(() => null);
    update(this.#subjects, list?.subjects.map((value) => h("option", { value })));
  }

  #format() {
    this.area.value = formatJson(this.area.value);
    this.#fitRows();
    this.area.dispatchEvent(new Event("input", { bubbles: true }));
  }

  #validate() {
    const { area, select } = this;
    const isJsonLike = JSON_ENCODINGS.includes(this.#encoding) || (this.#encoding === "text" && /^\s*[{[]/.test(area.value));
    const problem = isJsonLike && jsonProblem(area.value);
    select.value = this.#encoding;
    area.placeholder = this.#encoding === "null" ? this.#options.nullHint ?? "null" : "";
    area.setCustomValidity(this.#problem());
    this.#schemaRow.hidden = !this.usesSubject;
    for (const input of Object.values(this.#schema)) input.disabled = !this.usesSubject;
    this.#formatButton.hidden = !isJsonLike;
    this.#formatButton.disabled = Boolean(problem);
    const encoded = this.#encoded?.request === this.#request() ? this.#encoded.result : undefined;
    const reason = this.#options.decoded?.reason;
    update(this.#status, [
      !encoded && this.#failure.request === this.#request() && h("span", { class: "toned danger" }, this.#failure.message),
      problem && !this.#problem() && t("notJson", { problem }),
      this.#isLossy && h("span", { class: "toned warn" }, t("lossyText")),
      reason !== undefined && t("notDecoded", { reason }),
      encoded?.format && [schemaLabel(encoded), encoded.schema_name].filter(Boolean).join(" · "),
      encoded?.is_validated === false && t("notValidated"),
    ].map((text) => text && h("div", null, text)));
  }
}
