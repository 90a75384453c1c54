// Query strings of links and requests. Their values may hold any bytes.

/** A name that is already percent-encoded, such as the `ref` of a group. */
export class Ref {
  /** @param {string} encoded */
  constructor(encoded) {
    /** @readonly */
    this.encoded = encoded.replace(/[^\w.~%-]|%(?![0-9a-f]{2})/giu, encode);
  }

  get bytes() {
    const text = this.encoded.replace(/%(..)/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
    return Uint8Array.from(text, (character) => character.charCodeAt(0));
  }

  /** Bytes that are not UTF-8 become U+FFFD. */
  get text() {
    return new TextDecoder("utf-8", { ignoreBOM: true }).decode(this.bytes);
  }
}

/** @typedef {string | number | bigint | boolean | Ref} QueryValue */
/** @typedef {Record<string, QueryValue | readonly QueryValue[] | null | undefined>} Query */

/** @param {QueryValue} value @returns {string} */
export function encode(value) {
  // encodeURIComponent throws for an unpaired surrogate.
  return value instanceof Ref ? value.encoded : encodeURIComponent(String(value).replace(/\p{Cs}/gu, "\ufffd"));
}

/**
 * "?a=1&b=2", or "" without values. A list repeats its name.
 * @param {Query} query
 */
export function formatQuery(query) {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => `${name}=${encode(value)}`));
  return pairs.length ? `?${pairs.join("&")}` : "";
}

/** @param {string} text The part after "?". */
export function parseQuery(text) {
  /** @type {Record<string, Ref[]>} */
  const query = Object.create(null);
  for (const [, name = "", value = ""] of text.matchAll(/([^&=]+)=?([^&]*)/g)) (query[name] ??= []).push(new Ref(value));
  return query;
}
