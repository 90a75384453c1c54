import { showTopic } from "./detail.js";
import { showTopics } from "./list.js";

/** @param {import("../lib/page.js").Page} page */
export function show(page) {
  const topic = page.param("topic");
  return topic ? showTopic(page, topic) : showTopics(page);
}
