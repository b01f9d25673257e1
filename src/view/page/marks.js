// The signs on resources: actions, steps of an apply, flags, and the discs of stored plans.

/** @import {Marks, Overview, Page, Row, View} from "./types.js" */

import { moreButton } from "./api.js";
import { h } from "./dom.js";
import { number } from "./format.js";
import { href, selecting } from "./route.js";

/** The sign and the word of each step and action, the most important first. */
export const SIGNS = /** @type {Record<string, [string, string]>} */ ({
  failed: ["✕", "failed"],
  unknown: ["?", "result unknown"],
  running: ["▸", "running"],
  waiting: ["…", "waiting"],
  destroyed: ["−", "destroyed"],
  replaced: ["±", "replaced"],
  done: ["✓", "done"],
  delete: ["−", "destroy"],
  replace: ["±", "replace"],
  forget: ["·", "forget"],
  update: ["~", "update"],
  create: ["+", "create"],
  read: ["←", "read"],
  "no-op": ["=", "record only"],
});

/** The number of colours that `style.css` has for discs. */
const COLOURS = 6;

/**
 * Returns the steps of a running apply, or else the planned actions, each with its count.
 * @param {Pick<Marks, "steps" | "actions">} marks
 * @returns {[string, number][]}
 */
export function signsOf(marks) {
  const counts = Object.keys(marks.steps).length ? marks.steps : marks.actions;
  return Object.keys(SIGNS).filter((name) => counts[name]).map((name) => [name, counts[name]]);
}

/**
 * Returns the flags to show. A resource that is being applied is always locked.
 * @param {Marks} marks
 */
export function flagsOf(marks) {
  return marks.flags.filter((flag) => flag !== "locked" || !Object.keys(marks.steps).length);
}

/**
 * Returns the look of a stored plan's disc. Newer plans do not change the colour.
 * @param {Overview} overview
 * @param {string} id
 */
export function discOf(overview, id) {
  const position = overview.plans.findIndex((plan) => plan.id === id);
  const author = overview.plans[position]?.author || "?";
  return {
    class: `disc colour-${(overview.plans.length - 1 - position) % COLOURS}`,
    letter: [...author][0].toUpperCase(),
    title: `${id} by ${author}`,
  };
}

/**
 * @param {Overview} overview
 * @param {string} id
 */
export function disc(overview, id) {
  const { letter, title, class: name } = discOf(overview, id);
  return h("span", { class: name, title, role: "img", "aria-label": title }, letter);
}

/**
 * Makes the sign of an action or a step.
 * @param {string} name
 * @param {number} [count]
 */
export function sign(name, count) {
  const [glyph, word] = SIGNS[name];
  const label = count ? `${number(count)} ${word}` : word;
  const attributes = { class: `sign ${name}`, title: label, role: "img", "aria-label": label };
  return h("span", attributes, count ? `${glyph}${number(count)}` : glyph);
}

/**
 * Makes a small label.
 * @param {string} text
 * @param {string} [tone]
 */
export function pill(text, tone = text) {
  return h("span", { class: `pill ${tone}` }, text);
}

/**
 * Makes all marks of a row.
 * @param {Overview} overview
 * @param {Marks} marks
 */
export function rowMarks(overview, marks) {
  const discs = marks.plans.slice(0, 4).map((id) => disc(overview, id));
  if (marks.plans.length > 4) discs.push(h("span", {}, `+${marks.plans.length - 4}`));
  return h("span", { class: "marks" },
    flagsOf(marks).map((flag) => pill(flag)),
    discs.length > 0 && h("span", { class: marks.overlap ? "discs ringed" : "discs" }, discs),
    signsOf(marks).map(([name, count]) => sign(name, marks.count > 1 ? count : 0)));
}

/**
 * Makes an address that loses its type where space is short, and then wraps. Its two ends tell it
 * from others, and its row names the type anyway.
 * @param {string} name
 * @param {string} type
 */
function shortenable(name, type) {
  const start = `.${name}`.lastIndexOf(`.${type}.`);
  if (start < 0) return h("code", {}, name);

  const end = start + type.length;
  return h("code", { class: "shortenable" },
    h("span", {}, name.slice(0, start)), h("span", { class: "middle" }, type), h("span", {}, name.slice(end)));
}

/**
 * Makes the link that selects a resource.
 * @param {View} view
 * @param {Row} row
 */
export function resourceLink({ overview, route }, row) {
  const attributes = {
    class: "row",
    href: href(selecting(route, row.address)),
    title: row.name,
    "aria-current": row.address === route.resource && "true",
    "data-key": `resource ${row.address}`,
  };
  return h("a", attributes,
    h("span", { class: "names" },
      shortenable(row.label ?? row.name, row.type),
      h("small", {}, row.did ? `${row.type} · ${row.did}` : row.type),
      row.match && h("small", {}, row.match)),
    rowMarks(overview, row.marks));
}

/**
 * Makes a list of links to resources.
 * @param {View} view
 * @param {string} list The name by which more rows are asked for.
 * @param {Page<Row>} page
 */
export function resourceList(view, list, page) {
  const rows = page.rows.map((row) => h("li", {}, resourceLink(view, row)));
  return [h("ul", { class: "rows" }, rows), moreButton(view, list, page)];
}
