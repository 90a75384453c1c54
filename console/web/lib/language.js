// Texts in English and Korean.
import { formatNumber } from "./format.js";
import { settings } from "./settings.js";

/**
 * Returns the function that looks a text up in the current language. In a text, {name} stands for
 * a value, and {name|record|records} for the word that fits the number `name`.
 * @template {string} K
 * @param {Record<K, [english: string, korean: string]>} table
 * @returns {(key: K, values?: Record<string, string | number | bigint>) => string}
 */
export function defineTexts(table) {
  return (key, values = {}) =>
    table[key][settings.language === "ko" ? 1 : 0].replace(/\{(\w+)(?:\|(.*?)\|(.*?))?\}/g, (all, name, one, many) => {
      const value = values[name];
      if (value === undefined) return all;
      if (one !== undefined) return String(value) === "1" ? one : many;
      return typeof value === "string" ? value : formatNumber(value);
    });
}
