// The client of the console's API. Its types are generated from the OpenAPI description.
import { connection, findBroker, pause } from "./brokers.js";
import { Ref, encode, formatQuery } from "./query.js";
import { readStored, writeStored } from "./settings.js";
import { t } from "./texts.js";

const REQUEST_TIMEOUT_MS = 60_000;
// A broker that was replaced may only be slow, so a change in progress gets this long to finish.
const CHANGE_GRACE_MS = 3000;
const READ_ATTEMPTS = 4;

export class ApiError extends Error {
  /** @param {number} status 0 if no response has arrived. @param {Api.Error} error */
  constructor(status, { code, message, hint }) {
    super(message);
    this.status = status;
    this.code = code;
    this.hint = hint;
  }
}

export const login = {
  /** The value of the Authorization header. */
  authorization: readStored("sessionStorage", "authorization"),
  onRejected: () => {},
};

/** @param {string | null} authorization */
export function setAuthorization(authorization) {
  login.authorization = authorization;
  writeStored("sessionStorage", "authorization", authorization);
}

/**
 * Distributes the input over the path, the query and the body.
 * @param {string} method @param {string} template @param {object} input
 */
function layOut(method, template, input) {
  const rest = new Map(Object.entries(input));
  const path = template.replace(/\{(\w+)\}/g, (_, name) => {
    const value = rest.get(name);
    rest.delete(name);
    return encode(value);
  });
  const query = [...rest].filter(([, value]) => method === "GET" || value instanceof Ref);
  for (const [name] of query) rest.delete(name);
  return {
    method,
    target: `api/v1${path}${formatQuery(Object.fromEntries(query))}`,
    body: method === "GET" ? null : JSON.stringify(Object.fromEntries(rest)),
  };
}

/**
 * Sends a request to the current broker. Resolves to null if no complete response arrives.
 * @param {ReturnType<typeof layOut>} request @param {number} graceMs @param {AbortSignal} [signal]
 */
async function exchange({ method, target, body }, graceMs, signal) {
  const done = new AbortController();
  const abort = () => done.abort();
  const timer = setTimeout(abort, REQUEST_TIMEOUT_MS);
  signal?.addEventListener("abort", abort, { signal: done.signal });
  connection.replaced.addEventListener("abort", () => setTimeout(abort, graceMs), { signal: done.signal });
  const headers = new Headers(body === null ? {} : { "Content-Type": "application/json" });
  if (login.authorization) headers.set("Authorization", login.authorization);
  try {
    const options = { method, headers, body, signal: done.signal };
    const response = await fetch(connection.base + target, { ...options, cache: "no-store", credentials: "include" });
    return { status: response.status, text: await response.text() };
  } catch {
    return null;
  } finally {
    clearTimeout(timer);
    abort();
  }
}

/**
 * Returns the body, or an ApiError.
 * @param {{status: number, text: string}} response
 */
function parse({ status, text }) {
  try {
    const body = JSON.parse(text);
    return status === 200 ? body : new ApiError(status, body.error);
  } catch {
    return new ApiError(status, { code: "BAD_RESPONSE", message: t("badResponse", { status }) });
  }
}

/** @param {unknown} result @returns {any} */
function unwrap(result) {
  if (!(result instanceof ApiError)) return result;
  if (result.status === 401) login.onRejected();
  throw result;
}

/**
 * Repeats a request that changes nothing, after a failover or while the console is busy.
 * @param {ReturnType<typeof layOut>} request @param {AbortSignal} [signal]
 */
async function read(request, signal) {
  for (let attempt = 1; ; attempt++) {
    if (signal?.aborted) throw signal.reason;
    const { replaced } = connection;
    const response = await exchange(request, 0, signal);
    if (signal?.aborted) throw signal.reason;
    const result = response ? parse(response) : new ApiError(0, { code: "NO_RESPONSE", message: t("noResponse") });
    if (attempt === READ_ATTEMPTS || !(result instanceof ApiError)) return unwrap(result);
    if (result.code === "BUSY") {
      await pause(250 * 2 ** attempt * (0.5 + Math.random()));
    } else if (response && result.code !== "BAD_RESPONSE") {
      return unwrap(result);
    } else if (!replaced.aborted && !(await findBroker())) {
      throw new ApiError(0, { code: "UNREACHABLE", message: t("unreachable") });
    }
  }
}

/**
 * Sends a change once.
 * @param {ReturnType<typeof layOut>} request
 */
async function change(request) {
  if (!connection.isOnline && !(await findBroker())) {
    throw new ApiError(0, { code: "UNREACHABLE", message: t("unreachable") });
  }
  const response = await exchange(request, CHANGE_GRACE_MS);
  const result = response && parse(response);
  // A proxy reports a lost response with an error page of its own.
  if (!result || (result instanceof ApiError && result.code === "BAD_RESPONSE" && result.status >= 500)) {
    throw new ApiError(0, { code: "OUTCOME_UNKNOWN", message: t("outcomeUnknown"), hint: t("outcomeUnknownHint") });
  }
  return unwrap(result);
}

/**
 * @template {keyof Api.Get} P
 * @param {P} path @param {Api.Get[P]["input"]} input @param {AbortSignal} [signal]
 * @returns {Promise<Api.Get[P]["output"]>}
 */
export function get(path, input, signal) {
  return read(layOut("GET", path, input), signal);
}

/**
 * A POST that changes nothing, such as a preview or a search. It is repeated like a GET.
 * @template {keyof Api.Post} P
 * @param {P} path @param {Api.Post[P]["input"]} input @param {AbortSignal} [signal]
 * @returns {Promise<Api.Post[P]["output"]>}
 */
export function postQuery(path, input, signal) {
  return read(layOut("POST", path, input), signal);
}

/**
 * @template {keyof Api.Post} P
 * @param {P} path @param {Api.Post[P]["input"]} input @returns {Promise<Api.Post[P]["output"]>}
 */
export function post(path, input) {
  return change(layOut("POST", path, input));
}

/**
 * @template {keyof Api.Patch} P
 * @param {P} path @param {Api.Patch[P]["input"]} input @returns {Promise<Api.Patch[P]["output"]>}
 */
export function patch(path, input) {
  return change(layOut("PATCH", path, input));
}

/**
 * @template {keyof Api.Delete} P
 * @param {P} path @param {Api.Delete[P]["input"]} input @returns {Promise<Api.Delete[P]["output"]>}
 */
export function del(path, input) {
  return change(layOut("DELETE", path, input));
}
