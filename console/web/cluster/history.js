// What the page remembers of the brokers' reports: their events, which outlive a broker, and their throughput.

const EVENTS_PER_KIND_MAX = 400;
const RATES_MAX = 60;
// A rate is an average over this time, because clients send in bursts.
const RATE_WINDOW_MS = 2000;
// After a longer gap, as when the tab was hidden, the rates start again.
const RATE_GAP_MS = 15_000;

/** @typedef {{recordsIn: number, bytesIn: number, bytesOut: number}} Rate Per second. */
/** @typedef {Omit<Api.ClusterReport, "events">} Sample */

/** @type {Rate} */
const IDLE = { recordsIn: 0, bytesIn: 0, bytesOut: 0 };

/** @param {Sample} from @param {Sample} to @returns {Rate} */
function rateBetween(from, to) {
  /** @param {"records_in" | "bytes_in" | "bytes_out"} name */
  const rate = (name) => Math.max(Number(BigInt(to[name]) - BigInt(from[name])), 0) * 1000 / (to.now_ms - from.now_ms);
  return { recordsIn: rate("records_in"), bytesIn: rate("bytes_in"), bytesOut: rate("bytes_out") };
}

export class History {
  /** @type {Map<string, Api.ClusterEvent>} */
  #events = new Map();
  /** @type {Map<number, Sample[]>} */
  #samples = new Map();
  /** @type {Map<number, Rate>[]} By broker, the oldest first. */
  #rates = [];
  /** @type {number | undefined} -1 if no broker knows of one. */
  controller;
  /** @type {{id: number, error: Api.Error}[]} */
  failures = [];

  cursors() {
    return [...this.#samples.values()].flatMap((samples) => samples.at(-1)?.cursor ?? []);
  }

  events() {
    return [...this.#events.values()];
  }

  /** @param {number} [broker] Default: the sum of all brokers. @returns {Rate[]} */
  rates(broker) {
    return this.#rates.map((rates) => broker !== undefined ? rates.get(broker) ?? IDLE : [...rates.values()].reduce((a, b) =>
      ({ recordsIn: a.recordsIn + b.recordsIn, bytesIn: a.bytesIn + b.bytesIn, bytesOut: a.bytesOut + b.bytesOut }), IDLE));
  }

  /** @param {Api.ClusterEvents} response */
  add({ brokers }) {
    /** @type {Map<number, Rate>} */
    const rates = new Map();
    for (const { id, report } of brokers) {
      if (!report) continue;
      const { events, ...sample } = report;
      for (const event of events) this.#events.set(event.key, event);
      const rate = this.#addSample(id, sample);
      if (rate) rates.set(id, rate);
    }
    if (rates.size) this.#rates = [...this.#rates, rates].slice(-RATES_MAX);
    const controllers = brokers.flatMap(({ report }) => report?.controller ?? []);
    this.controller = controllers.find((id) => id >= 0) ?? controllers[0];
    this.failures = brokers.flatMap(({ id, error }) => (error ? { id, error } : []));
    this.#dropOldEvents();
  }

  /** @param {number} broker @param {Sample} sample */
  #addSample(broker, sample) {
    const earlier = (this.#samples.get(broker) ?? []).filter(({ started_ms, now_ms }) =>
      started_ms === sample.started_ms && now_ms < sample.now_ms && sample.now_ms - now_ms < RATE_GAP_MS);
    while (earlier[1] && sample.now_ms - earlier[1].now_ms >= RATE_WINDOW_MS) earlier.shift();
    this.#samples.set(broker, [...earlier, sample]);
    return earlier[0] && rateBetween(earlier[0], sample);
  }

  #dropOldEvents() {
    /** @type {Record<string, number>} */
    const counts = {};
    for (const { key, kind } of this.events().sort((a, b) => b.time_ms - a.time_ms)) {
      if ((counts[kind] = (counts[kind] ?? 0) + 1) > EVENTS_PER_KIND_MAX) this.#events.delete(key);
    }
  }
}
