// Converts the API's byte strings to and from text, JSON and hex. Pure.

const HEX_ROW_BYTES = 16;
// Deeper levels are not indented further, so that the output stays proportional to the input.
const INDENT_LEVELS_MAX = 20;
const JSON_TOKEN = /"(?:[^"\\]+|\\[^]?)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** @param {Api.Bytes} bytes */
export function arrayOf({ text, base64 = "" }) {
  if (text !== undefined) return new TextEncoder().encode(text);
  const binary = atob(base64);
  const array = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) array[i] = binary.charCodeAt(i);
  return array;
}

/**
 * Bytes that are not UTF-8 become U+FFFD.
 * @param {Api.Bytes} bytes
 */
export function textOf(bytes) {
  return bytes.text ?? new TextDecoder().decode(arrayOf(bytes));
}

/**
 * Whether the bytes are better shown as hex.
 * @param {Api.Bytes} bytes
 */
export function isBinary({ text }) {
  return text === undefined || /[^\P{Cc}\t\n\r]/u.test(text);
}

/**
 * Whether the bytes are a JSON object or array, or look like the beginning of one.
 * @param {Api.Bytes} bytes
 */
export function isJson({ text = "", is_cut }) {
  if (!/^\s*(\{\s*["}]|\[\s*[-\d"[\]{tfn])/.test(text)) return false;
  try {
    return is_cut || Boolean(JSON.parse(text));
  } catch {
    return false;
  }
}

/**
 * "de ad be ef".
 * @param {Uint8Array} array
 */
export function hexOf(array) {
  return Array.from(array, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

/**
 * Rows of an offset, 16 bytes and their ASCII characters.
 * @param {Uint8Array} array
 */
export function hexDump(array) {
  const rows = [];
  for (let at = 0; at < array.length; at += HEX_ROW_BYTES) {
    const row = array.subarray(at, at + HEX_ROW_BYTES);
    const ascii = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
    rows.push(`${at.toString(16).padStart(4, "0")}  ${hexOf(row).padEnd(3 * HEX_ROW_BYTES)} ${ascii}`);
  }
  return rows.join("\n");
}

/**
 * Null unless `hex` is pairs of hex digits, with any white space.
 * @param {string} hex
 */
export function base64OfHex(hex) {
  const digits = hex.replace(/\s/g, "");
  if (digits.length % 2 || /[^\da-f]/i.test(digits)) return null;
  return btoa(digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16))));
}

/**
 * Replaces the \uXXXX escapes of characters outside ASCII with those characters.
 * @param {string} json
 */
export function withoutUnicodeEscapes(json) {
  return json.replace(/\\u(?!00[0-9])([\da-f]{4})|\\./gi, (all, hex) => (hex ? String.fromCharCode(parseInt(hex, 16)) : all));
}

/**
 * Indents JSON, or the beginning of it. Numbers are copied and not parsed, so they stay exact.
 * @param {string} json @returns {{text: string, kind?: "name" | "string" | "literal"}[]}
 */
export function indentJson(json) {
  const tokens = json.match(JSON_TOKEN) ?? [];
  let level = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(Math.max(level, 0), INDENT_LEVELS_MAX))}`;
  return tokens.map((token, index) => {
    if (token === "{" || token === "[") level++;
    if (token === "}" || token === "]") level--;
    if (token === "{" || token === "[" || token === ",") return { text: token + newLine() };
    if (token === "}" || token === "]") return { text: newLine() + token };
    if (token === ":") return { text: ": " };
    if (/^[{[]/.test(token)) return { text: token.replace(/\s/g, "") };
    if (!token.startsWith('"')) return { text: token, kind: "literal" };
    return { text: withoutUnicodeEscapes(token), kind: tokens[index + 1] === ":" ? "name" : "string" };
  });
}
