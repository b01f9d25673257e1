// The Resources tab: the filters, and the tree of addresses or the results of a search.

/** @import {Child} from "./dom.js" */
/** @import {GroupRow, List, View} from "./types.js" */

import { ask, limit, moreButton } from "./api.js";
import { button, h } from "./dom.js";
import { counted, number } from "./format.js";
import { resourceLink, rowMarks } from "./marks.js";
import { currentRoute, go, href } from "./route.js";

const FLAGS = ["drifted", "gone", "tainted", "locked", "reserved"];

/** @type {[string, string][]} */
const AGES = [["3600", "Over an hour"], ["86400", "Over a day"], ["604800", "Over a week"]];

/** The groups that the user has opened or closed. Others are open if they hold the selection. */
const toggled = /** @type {Map<string, boolean>} */ (new Map());

/**
 * Returns the part of a route that narrows the resources.
 * @param {View["route"]} route
 */
export function filters({ q, under, type, provider, flag, age }) {
  return { q, under, type, provider, flag, age };
}

/**
 * Says why nothing is shown. If a search was narrowed, it offers to search all resources.
 * @param {View["route"]} route
 * @param {string} text
 */
export function noMatch(route, text) {
  const { q, ...others } = filters(route);
  const isNarrowed = Boolean(q) && Object.values(others).some(Boolean);
  return h("p", { class: "note" }, text,
    isNarrowed && [" ", h("a", { href: href({ q }), "data-key": "everywhere" }, "Search everywhere")]);
}

/**
 * @param {View} view
 * @param {"type" | "provider" | "flag" | "age"} name
 * @param {string} label
 * @param {[string, string][]} choices
 */
function select({ route }, name, label, choices) {
  const chosen = route[name] ?? "";
  const all = [["", label], ...choices];
  if (!all.some(([value]) => value === chosen)) all.push([chosen, chosen]);
  const element = h("select", { "aria-label": label, class: chosen && "set", "data-key": name },
    all.map(([value, text]) => {
      const option = h("option", { selected: value === chosen && "selected" }, text);
      option.value = value;
      return option;
    }));
  element.addEventListener("change", () => go({ ...filters(currentRoute()), [name]: element.value }));
  return element;
}

/**
 * @param {Record<string, number>} counts
 * @returns {[string, string][]}
 */
function choices(counts) {
  const short = (/** @type {string} */ name) => name.split("/").slice(-2).join("/");
  return Object.entries(counts).map(([name, count]) => [name, `${short(name)} (${number(count)})`]);
}

/**
 * @param {View} view
 * @param {string | undefined} under
 */
function level(view, under) {
  return ask("list", { ...filters(view.route), under, limit: limit(`list ${under}`) });
}

/**
 * @param {View} view
 * @param {GroupRow} row
 */
async function group(view, row) {
  const selected = view.route.resource ?? "";
  const holdsSelection = [".", "["].some((next) => selected.startsWith(row.under + next));
  // Terraform puts every module under this word, so that closed row would tell nothing.
  const isOpen = toggled.get(row.under) ?? (holdsSelection || row.under === "module");
  const toggle = () => {
    toggled.set(row.under, !isOpen);
    view.redraw();
  };
  const attributes = { class: "row group", "aria-expanded": `${isOpen}`, "data-key": row.under };
  return [
    button(attributes, toggle,
      h("span", { class: "names" }, h("code", {}, row.label)),
      rowMarks(view.overview, row.marks),
      h("span", { class: "count" }, number(row.marks.count))),
    ...(isOpen ? await rows(view, row.under, await level(view, row.under)) : []),
  ];
}

/**
 * @param {View} view
 * @param {string | undefined} under
 * @param {List} list
 * @returns {Promise<Child[]>}
 */
async function rows(view, under, list) {
  const items = list.rows.map(async (row) =>
    h("li", {}, "under" in row ? await group(view, row) : resourceLink(view, row)));
  return [h("ul", { class: "rows" }, await Promise.all(items)), moreButton(view, `list ${under}`, list)];
}

/** @param {View} view */
export async function resourcesTab(view) {
  const { overview, route } = view;
  const list = await level(view, route.under);
  const isNarrowed = Object.values(filters(route)).some(Boolean);
  const found = counted(list.matches, "resource") + (route.under ? ` in ${list.groupName}` : "");
  return [
    h("div", { class: "filters" },
      select(view, "type", "Type", choices(overview.types)),
      select(view, "provider", "Provider", choices(overview.providers)),
      select(view, "flag", "Status", FLAGS.map((flag) => [flag, flag])),
      select(view, "age", "Last read", AGES)),
    isNarrowed && h("p", { class: "found" },
      h("span", { role: "status" }, found), h("a", { href: href({}), "data-key": "clear" }, "Clear")),
    ...(list.empty ? [noMatch(route, list.empty)] : await rows(view, route.under, list)),
  ];
}
