// The user's choices of language, theme and time zone, which the browser remembers.

/**
 * A browser may forbid storage. Values then last until the page is closed.
 * @param {"localStorage" | "sessionStorage"} storage @param {string} name
 */
export function readStored(storage, name) {
  try {
    return window[storage].getItem(`garam.${name}`);
  } catch {
    return null;
  }
}

/** @param {"localStorage" | "sessionStorage"} storage @param {string} name @param {string | null} value */
export function writeStored(storage, name, value) {
  try {
    if (value === null) window[storage].removeItem(`garam.${name}`);
    else window[storage].setItem(`garam.${name}`, value);
  } catch {
    // See readStored.
  }
}

/**
 * @template {string} V
 * @param {string} name @param {V[]} values @param {V} otherwise
 */
function choice(name, values, otherwise) {
  return values.find((value) => value === readStored("localStorage", name)) ?? otherwise;
}

export const settings = {
  language: choice("language", ["en", "ko"], navigator.language.startsWith("ko") ? "ko" : "en"),
  theme: choice("theme", ["light", "dark"], matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light"),
  zone: choice("zone", ["local", "utc"], "local"),
};

/**
 * @template {keyof typeof settings} K
 * @param {K} name @param {(typeof settings)[K]} value
 */
export function changeSetting(name, value) {
  settings[name] = value;
  writeStored("localStorage", name, value);
}
