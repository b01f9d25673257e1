// The top of the page: the title, the counts, the tabs and the notices.

/** @import {Overview, View} from "./types.js" */

import { h } from "./dom.js";
import { counted, number } from "./format.js";
import { progress } from "./log.js";
import { pill } from "./marks.js";
import { href } from "./route.js";

/** @param {Overview} overview */
export function title(overview) {
  return [
    h("a", { href: href({}), class: "brand", "data-key": "home" }, "pravo"),
    h("span", { class: "root", title: overview.place }, overview.title),
    overview.workspace && pill(`workspace ${overview.workspace}`, "plain"),
    overview.sealed && pill("sealed", "plain"),
  ];
}

/** @param {Overview} overview */
export function counts({ counts }) {
  if (!counts) return [];
  const flags = ["drifted", "gone", "locked", "reserved"].filter((flag) => counts[flag]);
  const link = (/** @type {string} */ flag) => {
    const attributes = { href: href({ flag }), class: `pill ${flag}`, "data-key": flag };
    return h("a", attributes, `${number(counts[flag])} ${flag}`);
  };
  return [...flags.map(link), h("span", {}, counted(counts.resources, "resource"))];
}

/** @param {View} view */
export function tabs({ overview, route }) {
  const open = overview.plans.filter((plan) => plan.stored?.isOpen ?? true).length;
  /** @type {[string | undefined, string, number][]} */
  const all = [[undefined, "Resources", 0], ["plans", "Plans", open], ["log", "Log", 0]];
  return all.map(([tab, label, count]) => {
    const current = tab === route.tab && "page";
    return h("a", { href: href({ tab }), "aria-current": current, "data-key": label },
      label, count > 0 && h("span", { class: "count" }, number(count)));
  });
}

/** The number of problems that are shown before the rest is folded. */
const UNFOLDED = 2;

/** @param {Overview["problems"]["rows"][number]} problem */
export function problem({ summary, detail, isError }) {
  const attributes = { class: `notice ${isError ? "danger" : "warning"}`, role: "status" };
  return h("div", attributes,
    h("strong", {}, isError ? "Error: " : "Warning: "), summary, detail && h("pre", {}, detail));
}

/** @param {Overview} overview */
export function notices({ problems, running }) {
  const [all, left] = [problems.rows.map(problem), problems.total - problems.rows.length];
  const folded = all.length > UNFOLDED && h("details", { class: "notice warning" },
    h("summary", {}, counted(problems.total - UNFOLDED, "more problem")),
    all.slice(UNFOLDED),
    left > 0 && h("p", {}, `${number(left)} are not listed. Run “pravo state verify”.`));
  const applies = running.map((row) =>
    h("a", { class: "notice live", href: href({ tab: "log", txn: row.id }), "data-key": row.id },
      h("span", {}, h("strong", {}, row.who), ` is running ${row.kind}`, row.reason && `: ${row.reason}`),
      progress(row)));
  return [...all.slice(0, UNFOLDED), folded, ...applies];
}
