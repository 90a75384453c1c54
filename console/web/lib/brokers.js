// Chooses the broker that receives the page's requests, and replaces it when it stops responding.

// A frozen broker is replaced after at most PING_INTERVAL_MS + PING_LATE_MS and one round trip.
const PING_INTERVAL_MS = 400;
const PING_LATE_MS = 800;
const SEARCH_TIMEOUT_MS = 3000;

const home = new URL(".", location.href).href;
let candidates = [home];
/** @type {Promise<boolean> | null} */
let search = null;
let replacement = new AbortController();

export const connection = {
  /** The URL of the console on the current broker. */
  base: home,
  isOnline: true,
  /** Aborted when another broker becomes the current one. */
  replaced: replacement.signal,
  onChange: () => {},
};

/** @param {number} ms @returns {Promise<void>} */
export function pause(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** @param {number} ms */
function timeout(ms) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), ms);
  return controller.signal;
}

/** @returns {Promise<void>} */
export async function untilVisible() {
  while (document.hidden) {
    await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
  }
}

/**
 * Resolves to `base` if that broker responds.
 * @param {string} base @param {AbortSignal} signal
 */
async function ping(base, signal) {
  const response = await fetch(`${base}ping`, { signal, cache: "no-store", credentials: "include" });
  await response.text();
  if (!response.ok) throw new Error(`status ${response.status}`);
  return base;
}

async function searchOnce() {
  const done = new AbortController();
  const timer = setTimeout(() => done.abort(), SEARCH_TIMEOUT_MS);
  // The current broker gets a head start, so that one failed request does not replace it.
  const base = await Promise.any(candidates.map(async (each) => {
    if (each !== connection.base) await pause(100);
    return ping(each, done.signal);
  })).catch(() => null);
  clearTimeout(timer);
  done.abort();
  const isOther = base !== null && base !== connection.base;
  if (isOther) {
    const old = replacement;
    replacement = new AbortController();
    Object.assign(connection, { base, replaced: replacement.signal });
    old.abort();
  }
  if (isOther || connection.isOnline !== (base !== null)) {
    connection.isOnline = base !== null;
    connection.onChange();
  }
  return connection.isOnline;
}

/** Makes the first broker that responds the current one. Resolves to false if none does. */
export function findBroker() {
  return (search ??= searchOnce().finally(() => (search = null)));
}

async function loadCandidates() {
  const response = await fetch(`${home}brokers.json`, { signal: timeout(SEARCH_TIMEOUT_MS) });
  const { urls } = /** @type {{urls: string[]}} */ (await response.json());
  candidates = [...new Set([home, ...urls.map((url) => new URL(`${url.replace(/\/$/, "")}/console/`).href)])];
  return true;
}

/** Runs for as long as the page is open. */
export async function watchBrokers() {
  let hasCandidates = false;
  for (;;) {
    if (!hasCandidates) hasCandidates = await loadCandidates().catch(() => false);
    await pause(PING_INTERVAL_MS);
    await untilVisible();
    const isAlive = connection.isOnline && (await ping(connection.base, timeout(PING_LATE_MS)).catch(() => false));
    if (!isAlive) await findBroker();
  }
}
