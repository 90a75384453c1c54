// Groups the events of all brokers by their probable cause, such as the failure of one broker. Pure.

// Reports of one failure or return lie within this time.
const SAME_CHANGE_MS = 15_000;
// Later events are not attributed to a failure or return.
const CONSEQUENCE_MS = 60_000;
// A broker that shuts down hands over its partitions before the others see it go.
const HAND_OVER_MS = 3000;
const SAME_STEP_MS = 1000;
const SAME_STORY_MS = 3000;

/** @typedef {Api.ClusterEvent} Event */
/** @typedef {[Event, ...Event[]]} Step Events that one sentence describes. */
/**
 * @typedef {object} Story
 * @property {"down" | "up" | "created" | "leaders" | "replicas" | "rebalance"} type
 * @property {number | string} subject A broker or a group; "" for the other types.
 * @property {Event} first The event that began the story.
 * @property {Event[]} events
 */

/** @param {Event} a @param {Event} b */
function byTime(a, b) {
  return a.time_ms - b.time_ms || a.key.localeCompare(b.key, "en", { numeric: true });
}

/**
 * How a running broker says that it is degraded, or no longer is. Undefined for other events.
 * @param {Event} event
 */
export function degradationOf({ cause }) {
  return /** @type {const} */ (["hung_disk", "slow_disk", "network", "recovered"]).find((each) => each === cause);
}

/**
 * One story for each time that a broker went down or came up, the newest first.
 * @param {Event[]} events
 */
function brokerStories(events) {
  /** @type {Story[]} */
  const stories = [];
  /** @type {Map<number | undefined, Story>} */
  const latest = new Map();
  for (const event of events) {
    const { kind, reporter, broker = reporter } = event;
    const type = kind === "started" || kind === "broker_up" ? "up" : "down";
    /** @param {Story | undefined} story */
    const continues = (story) => story?.type === type && degradationOf(story.first) === degradationOf(event) &&
      event.time_ms - story.first.time_ms < SAME_CHANGE_MS;
    const [story, own] = [latest.get(broker), latest.get(reporter)];
    // A broker that has just started connects to the others, which is no news about them unless it has seen them fail.
    const hasSeenFailure = story?.type === "down" &&
      story.events.some((each) => each.reporter === reporter && each.time_ms >= (own?.first.time_ms ?? 0));
    const isNewcomer = own?.first.kind === "started" && continues(own) && !hasSeenFailure;
    if (kind === "broker_up" && isNewcomer && !(story && continues(story) && own.first.time_ms - story.first.time_ms < SAME_STORY_MS)) continue;
    if (story && continues(story) && !(kind === "started" && story.events.some((each) => each.kind === kind))) {
      story.events.push(event);
    } else {
      stories.unshift({ type, subject: broker, first: event, events: [event] });
      latest.set(broker, /** @type {Story} */ (stories[0]));
    }
  }
  return stories;
}

/**
 * A broker that has restarted also knows of no previous leader, but its term is later.
 * @param {Event} event
 */
export function isFirstElection({ cause, epoch }) {
  return cause === "start" && epoch === "1";
}

/**
 * The failure or return that explains an event of partitions or of the controller.
 * @param {Event} event @param {Story[]} stories The newest first.
 */
function causeOf(event, stories) {
  const { kind, cause, broker, reporter, time_ms } = event;
  if (kind === "rebalance" || isFirstElection(event) || cause === "reassigned") return undefined;
  const recent = stories.filter(({ first }) => first.time_ms <= time_ms && time_ms - first.time_ms < CONSEQUENCE_MS);
  /** @param {number | undefined} id @param {"down" | "up"} type */
  const latest = (id, type) => [recent.find(({ subject }) => subject === id)].find((story) => story?.type === type);
  const anyReturn = recent.find(({ type }) => type === "up");
  if (kind === "read_only") return recent.find(({ type }) => type === "down");
  if (kind === "writable") return anyReturn;
  if (kind === "joined_isr") return latest(broker, "up");
  const shutdown = stories.find(({ type, subject, first }) =>
    type === "down" && subject === broker && first.time_ms > time_ms && first.time_ms - time_ms < HAND_OVER_MS);
  const failure = latest(broker, "down");
  if (kind === "left_isr") return failure ?? shutdown;
  if (cause === "transfer") return failure ?? shutdown ?? latest(reporter, "up");
  // After the majority was lost, it is a broker's return that allows an election.
  return recent[0]?.type === "up" ? shutdown ?? anyReturn : failure ?? shutdown;
}

/** @param {Event} event @returns {Story["type"]} */
function typeOf(event) {
  const { kind } = event;
  if (kind === "rebalance") return kind;
  if (kind !== "leader_elected" && kind !== "controller_elected") return "replicas";
  return isFirstElection(event) ? "created" : "leaders";
}

/**
 * The newest first.
 * @param {Event[]} events
 */
export function storiesOf(events) {
  const sorted = [...events].sort(byTime);
  /** @param {Event} event */
  const isOfBroker = ({ kind }) => ["started", "stopping", "broker_down", "broker_up"].includes(kind);
  const ofBrokers = brokerStories(sorted.filter(isOfBroker));
  const stories = [...ofBrokers];
  /** @type {Map<string, Story>} */
  const open = new Map();
  for (const event of sorted.filter((each) => !isOfBroker(each))) {
    const [type, subject] = [typeOf(event), event.group ?? ""];
    const similar = open.get(`${type} ${subject}`);
    const isRecent = event.time_ms - (similar?.events.at(-1)?.time_ms ?? -Infinity) < SAME_STORY_MS;
    let story = causeOf(event, ofBrokers) ?? (isRecent ? similar : undefined);
    if (!story) {
      stories.push((story = { type, subject, first: event, events: [] }));
      open.set(`${type} ${subject}`, story);
    }
    story.events.push(event);
  }
  for (const story of ofBrokers) story.events.sort(byTime);
  return stories.sort((a, b) => byTime(b.first, a.first));
}

/** @param {Story} story */
export function stepsOf({ events }) {
  /** @type {Step[]} */
  const steps = [];
  /** @type {Map<string, Step>} */
  const open = new Map();
  for (const event of events) {
    const { kind, cause, broker, reporter } = event;
    const hasManyReporters = ["broker_down", "broker_up", "left_isr", "joined_isr"].includes(kind) || isFirstElection(event);
    const key = kind === "rebalance" ? event.key : [kind, kind !== "broker_up" && cause, broker, hasManyReporters || reporter].join();
    let step = open.get(key);
    if (step && event.time_ms - (step.at(-1)?.time_ms ?? 0) < SAME_STEP_MS) {
      step.push(event);
    } else {
      steps.push((step = [event]));
      open.set(key, step);
    }
  }
  return steps;
}
