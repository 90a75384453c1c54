// The shell commands that are equivalent to the console's actions.
import { h } from "./dom.js";
import { Ref, encode } from "./query.js";
import { session } from "./session.js";
import { t } from "./texts.js";
import { copyButton } from "./widgets.js";

/** @typedef {string | number | bigint | Ref | null | undefined | false} Word */

/** @type {Record<string, string>} */
const ESCAPES = { "\n": "\\n", "\r": "\\r", "\t": "\\t", "\\": "\\\\", "'": "\\'" };

/** @param {string} character */
function escapeCharacter(character) {
  return ESCAPES[character] ?? encode(character).toLowerCase().replaceAll("%", "\\x");
}

/**
 * One argument of a shell command, quoted like ShellWord in common/escape.h.
 * @param {string | Ref} word
 */
export function shellWord(word) {
  const text = word instanceof Ref ? word.text : word;
  if (word instanceof Ref && text.includes("\ufffd")) return `$'${word.encoded.replaceAll("%", "\\x")}'`;
  if (/^[\w.,:/@+=-]+$/.test(text)) return text;
  if (!/\p{Cc}/u.test(text)) return `'${text.replaceAll("'", "'\\''")}'`;
  return `$'${text.replace(/[\p{Cc}\\']/gu, escapeCharacter)}'`;
}

/**
 * Quotes and joins words. False, null and undefined are left out.
 * @param {...(Word | readonly Word[])} words
 */
export function shellLine(...words) {
  return words.flat().flatMap((word) =>
    word == null || word === false ? [] : shellWord(word instanceof Ref ? word : String(word))).join(" ");
}

/**
 * Like shellLine, and appends the options that connect to this cluster.
 * @param {...(Word | readonly Word[])} words
 */
export function command(...words) {
  return shellLine(...words, words.flat()[0] === "garam" ? "--brokers" : "--bootstrap-server", session.bootstrap,
    session.is_secured && ["--command-config", "client.properties"]);
}

/** @param {string} text One or more lines. */
export function commandBox(text) {
  // Browsers would break a line at the hyphens of an option.
  const parts = text.split(/(?<= )(--[\w-]{1,32})/).map((part, index) => (index % 2 ? h("span", { class: "nowrap" }, part) : part));
  return h("div", { class: "command" },
    h("div", { class: "command-title" }, t("command"), copyButton(text)),
    h("pre", { tabindex: 0 }, h("code", null, parts)),
    session.host_bootstrap && h("p", { class: "hint" }, t("hostAddress", { address: session.host_bootstrap })));
}
