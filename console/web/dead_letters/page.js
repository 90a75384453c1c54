// The dead letters: their topics, the letters of one topic, or one letter.
import { showLetter } from "./letter.js";
import { showTopic } from "./topic.js";
import { showTopics } from "./topics.js";

/** @param {import("../lib/page.js").Page} page */
export function show(page) {
  if (!page.param("topic")) showTopics(page);
  else if (page.param("letter")) showLetter(page);
  else showTopic(page);
}
