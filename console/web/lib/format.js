// Formats numbers, sizes, durations and times. A string is a 64-bit integer from the API.
import { settings } from "./settings.js";

/** @typedef {number | bigint | string} Numeric */

// English and Korean group digits in the same way.
const NUMBER = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
const SECOND = { ms: 1000, en: " s", ko: "초" };
const TIME_UNITS = [
  { ms: 86_400_000, en: " d", ko: "일" },
  { ms: 3_600_000, en: " h", ko: "시간" },
  { ms: 60_000, en: " min", ko: "분" },
  SECOND,
];

/**
 * Exact for integers: "9,007,199,254,740,993".
 * @param {Numeric} value
 */
export function formatNumber(value) {
  return NUMBER.format(typeof value === "string" ? BigInt(value) : value);
}

/**
 * "1.5 MiB".
 * @param {Numeric} value
 */
export function formatBytes(value) {
  const bytes = Number(value);
  const power = Math.max(0, Math.min(Math.floor(Math.log2(Math.abs(bytes)) / 10), BYTE_UNITS.length - 1));
  return `${NUMBER.format(power ? bytes / 1024 ** power : Math.round(bytes))} ${BYTE_UNITS[power]}`;
}

/**
 * "250 ms", "1.5 s", "3 min 20 s".
 * @param {Numeric} milliseconds @returns {string}
 */
export function formatDuration(milliseconds) {
  const ms = Number(milliseconds);
  if (ms < 0) return `-${formatDuration(-ms)}`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  const index = TIME_UNITS.findIndex((unit) => ms >= unit.ms);
  const [large = SECOND, small] = TIME_UNITS.slice(index);
  if (!small) return NUMBER.format(Math.floor(ms / 100) / 10) + large[settings.language];
  const rest = Math.floor((ms % large.ms) / small.ms);
  const first = NUMBER.format(Math.floor(ms / large.ms)) + large[settings.language];
  return rest ? `${first} ${rest}${small[settings.language]}` : first;
}

/**
 * Minutes east of UTC in the chosen zone.
 * @param {number} ms
 */
function offsetAt(ms) {
  return settings.zone === "utc" ? 0 : -new Date(ms).getTimezoneOffset();
}

/**
 * "UTC" or "UTC+9", for the chosen zone at that time.
 * @param {Numeric} [epochMs]
 */
export function zoneName(epochMs = Date.now()) {
  const offset = Math.round(offsetAt(Number(epochMs)));
  if (!offset) return "UTC";
  const minutes = Math.abs(offset) % 60;
  const hours = Math.floor(Math.abs(offset) / 60);
  return `UTC${offset < 0 ? "-" : "+"}${hours}${minutes ? `:${String(minutes).padStart(2, "0")}` : ""}`;
}

/**
 * The date and the time of day, or nothing if Date cannot represent them.
 * @param {Numeric} epochMs
 */
function partsOf(epochMs) {
  const date = new Date(Number(epochMs) + offsetAt(Number(epochMs)) * 60_000);
  return Number.isNaN(date.getTime()) ? null : date.toISOString().slice(0, -1).split("T");
}

/**
 * "2026-03-01 14:05:09.123 UTC+9".
 * @param {Numeric} epochMs
 */
export function formatTime(epochMs) {
  const parts = partsOf(epochMs);
  return parts ? `${parts.join(" ")} ${zoneName(epochMs)}` : String(epochMs);
}

/**
 * "14:05:09.123". Name the zone nearby.
 * @param {Numeric} epochMs
 */
export function formatClock(epochMs) {
  return partsOf(epochMs)?.[1] ?? String(epochMs);
}

/**
 * The value for a datetime-local input, in the chosen zone.
 * @param {Numeric} epochMs
 */
export function timeToInput(epochMs) {
  return partsOf(epochMs)?.join("T") ?? "";
}

/**
 * The time of a datetime-local input, in the chosen zone; NaN if it is empty.
 * @param {string} value
 */
export function timeFromInput(value) {
  return value ? Date.parse(settings.zone === "utc" ? `${value}Z` : value) : NaN;
}
