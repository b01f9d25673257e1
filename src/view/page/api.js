// Asks the server, and remembers its answers until it has a new snapshot.

/** @import {Answers, Overview, Page, View} from "./types.js" */

import { button } from "./dom.js";
import { number } from "./format.js";
import { isExport, query } from "./route.js";

/** The number of rows that a list starts with, and grows by. */
const PAGE = 200;

/** @type {Map<string, Promise<unknown>>} */
const answers = new Map();
let version = -1;

/** The number of rows of each list that the user has asked more of. */
const limits = /** @type {Map<string, number>} */ (new Map());

/** The answers that an exported file holds. @type {Record<string, unknown>} */
const builtIn = JSON.parse(document.getElementById("answers")?.textContent ?? "{}");

/**
 * Looks up an answer in an exported file, by the key that `../export.rs` gave it.
 * @param {string} path
 */
function lookUp(path) {
  const [name, parameters] = path.split("?");
  const { resource, type = "", under = "" } = Object.fromEntries(new URLSearchParams(parameters));
  const key = { resource: `resource ${resource}`, picture: `picture ${type} ${under}` }[name] ?? name;
  if (key in builtIn) return builtIn[key];
  throw new Error("This file does not include that. “pravo view” shows everything.");
}

/**
 * @param {string} path
 * @returns {Promise<unknown>}
 */
async function request(path) {
  if (isExport) return lookUp(path);
  const response = await fetch(`api/${path}`).catch(() => {
    throw new Error("The viewer cannot be reached. Is “pravo view” still running?");
  });
  if (!response.ok) throw new Error((await response.text()) || response.statusText);
  const answer = await response.json();
  if (answer.error) throw new Error(answer.error);
  return answer;
}

/** Fetches the overview, which is never remembered. */
export async function askOverview() {
  const overview = /** @type {Overview} */ (await request("overview"));
  if (overview.version !== version) answers.clear();
  version = overview.version;
  return overview;
}

/**
 * @template {keyof Answers} N
 * @param {N} name
 * @param {Record<string, string | number | undefined>} parameters
 */
export function ask(name, parameters) {
  const path = `${name}?${query(parameters)}`;
  let answer = answers.get(path);
  if (!answer) {
    answer = request(path);
    answers.set(path, answer);
    answer.catch(() => answers.delete(path));
  }
  return /** @type {Promise<Answers[N]>} */ (answer);
}

/**
 * Returns the number of rows to ask for in a list.
 * @param {string} list
 */
export function limit(list) {
  return limits.get(list);
}

/**
 * Makes the button that loads more rows of a list, if it has more.
 * @param {View} view
 * @param {string} list
 * @param {Page<unknown>} page
 */
export function moreButton(view, list, page) {
  const left = page.total - page.rows.length;
  const load = () => {
    limits.set(list, page.rows.length + PAGE);
    view.redraw();
  };
  const attributes = { class: "more", "data-key": `more ${list}` };
  return left > 0 && button(attributes, load, `Show more (${number(left)} left)`);
}
