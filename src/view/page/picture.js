// Draws the graph that the server has laid out, with its caption and legend.

/** @import {Route} from "./route.js" */
/** @import {Box, Picture, View} from "./types.js" */

import { ask } from "./api.js";
import { h, svg } from "./dom.js";
import { counted, number } from "./format.js";
import { SIGNS, discOf, flagsOf, sign, signsOf } from "./marks.js";
import { filters, noMatch } from "./resources.js";
import { currentRoute, go, href, query, selecting } from "./route.js";

/** The most discs on a box. */
const MOST_DISCS = 5;

/** The choices of how many steps are drawn around a resource. */
const DEPTHS = [["0", "none"], ["1", "1 step"], ["2", "2 steps"], ["3", "3 steps"], ["1000000", "all"]];

/**
 * Returns what the picture of a route is about, and its title.
 * @param {View} view
 * @returns {[Record<string, string | undefined>, string]}
 */
function subject({ overview, route }) {
  const { plan, txn, resource, under, type, up, down, near, nearType } = route;
  const name = overview.plans.find((row) => row.id === plan)?.name ?? plan;
  if (plan) return [{ plan, under, type }, `${name} and what it reaches`];
  if (txn) return [{ txn, under, type }, "Resources of the transaction"];
  if (route.tab === "plans") return [{ plan: "all", under, type }, "Who plans what"];
  if (resource) return [{ resource, up, down, under: near, type: nearType }, "Around"];
  const isFiltered = Object.values(filters(route)).some(Boolean);
  return [filters(route), isFiltered ? "Matching resources" : "All resources"];
}

/**
 * Returns the route that narrows the picture to a group, or leaves it if both parts are empty.
 * @param {View} view
 * @param {string} under
 * @param {string | undefined} type
 * @returns {Route}
 */
function inGroup(view, under, type) {
  const [about] = subject(view);
  return { ...view.route, ...(about.resource ? { near: under, nearType: type } : { under, type, resource: "" }) };
}

/**
 * Makes the discs and the label on the upper edge of a box.
 * @param {View} view
 * @param {Box} box
 */
function badges({ overview }, { marks, width }) {
  const discs = marks.plans.slice(0, MOST_DISCS).map((id, index, shown) => {
    const x = width + 5 - 19 * (shown.length - index);
    const { letter, title, class: name } = discOf(overview, id);
    const isLast = index === MOST_DISCS - 1 && marks.plans.length > MOST_DISCS;
    return svg("g", { class: name, transform: `translate(${x} -1)` },
      svg("title", {}, isLast ? marks.plans.slice(index).join(", ") : title),
      svg("circle", { r: 8.5 }), svg("text", {}, isLast ? "…" : letter));
  });
  const counts = signsOf(marks).map(([name, count]) => SIGNS[name][0] + number(count));
  const flags = flagsOf(marks);
  const text = [...(marks.count > 1 ? counts : []), ...flags].join(" ");
  const label = text && svg("g", { class: `label ${flags[0] ?? "plain"}`, transform: "translate(10 -8)" },
    svg("rect", { width: 12 + 6.1 * text.length, height: 15, rx: 7.5 }),
    svg("text", { x: 6, y: 11 }, text));
  return [...discs, label];
}

/**
 * Returns the words for everything that a box shows.
 * @param {Box} box
 */
function describe({ name, label, detail, marks }) {
  const signs = signsOf(marks).map(([name]) => SIGNS[name][1]);
  const plans = marks.plans.length > 0 && `changed by ${counted(marks.plans.length, "plan")}`;
  return [name ?? label, detail, ...signs, ...flagsOf(marks), plans].filter(Boolean).join(", ");
}

/**
 * @param {View} view
 * @param {Box} box
 */
function drawBox(view, box) {
  const { route } = view;
  const { x, y, width, height, address, group, marks } = box;
  const [name] = signsOf(marks)[0] ?? [];
  const isSelected = Boolean(address) && address === route.resource;
  const narrowed = group && inGroup(view, group.under, group.type ?? subject(view)[0].type);
  const target = address ? selecting(route, address) : narrowed;
  const attributes = {
    class: ["box", name, !address && "folded", isSelected && "selected"].filter(Boolean).join(" "),
    transform: `translate(${x} ${y})`,
    href: target && href(target),
    "aria-current": isSelected && "true",
    "data-key": address ?? `${box.label} ${box.detail}`,
  };
  return svg(target ? "a" : "g", attributes,
    svg("title", {}, describe(box)),
    marks.overlap && svg("rect", { class: "ring", x: -3, y: -3, width: width + 6, height: height + 6, rx: 11 }),
    !address && svg("rect", { class: "frame", x: 4, y: 4, width, height, rx: 8 }),
    svg("rect", { class: "frame", width, height, rx: 8 }),
    svg("text", { x: 12, y: 21 }, box.label),
    svg("text", { class: "detail", x: 12, y: 36 }, box.detail),
    name && svg("g", { class: "glyph", transform: `translate(${width - 19} ${height / 2 + 1})` },
      svg("rect", { x: -10, y: -10, width: 20, height: 20, rx: 5 }), svg("text", {}, SIGNS[name][0])),
    badges(view, box));
}

/**
 * @param {View} view
 * @param {Picture} picture
 */
function draw(view, { boxes, edges, width, height }) {
  const selected = boxes.findIndex((box) => box.address && box.address === view.route.resource);
  const size = { markerUnits: "userSpaceOnUse", markerWidth: 7, markerHeight: 8, refX: 9, refY: 4 };
  const arrow = svg("marker", { id: "arrow", orient: "auto-start-reverse", ...size },
    svg("path", { d: "M0 0.5L7 4L0 7.5z" }));
  const paths = edges.map(({ from, to, count, path }) => {
    const isNear = from === selected || to === selected;
    const attributes = { class: `edge${isNear ? " near" : ""}${count > 1 ? " many" : ""}`, d: path };
    const times = count > 1 ? ` (${number(count)} times)` : "";
    return svg("path", attributes, svg("title", {}, `${boxes[from].label} depends on ${boxes[to].label}${times}`));
  });
  return svg("svg", { width, height }, arrow,
    svg("g", { "aria-hidden": "true" }, paths), boxes.map((box) => drawBox(view, box)));
}

/**
 * @param {View} view
 * @param {"up" | "down"} name
 * @param {string} label
 */
function depthSelect({ route }, name, label) {
  const select = h("select", { "data-key": name }, DEPTHS.map(([value, text]) =>
    h("option", { value, selected: value === (route[name] ?? "1") && "selected" }, text)));
  select.addEventListener("change", () => go({ ...currentRoute(), [name]: select.value }));
  return h("label", {}, label, select);
}

/** @param {Picture} picture */
function legend({ boxes, edges, count }) {
  const used = new Set(boxes.flatMap((box) => signsOf(box.marks).map(([name]) => name)));
  return [
    ...Object.keys(SIGNS).filter((name) => used.has(name)).map((name) => h("li", {}, sign(name), SIGNS[name][1])),
    boxes.some((box) => box.marks.overlap) && h("li", {}, h("span", { class: "discs ringed" }), "in two or more plans"),
    edges.length > 0 && h("li", {}, boxes.length < count ? "→ is needed by (shortcuts left out)" : "→ is needed by"),
  ];
}

/**
 * Returns the parts of the picture for a route. The key differs if it is about something else.
 * @param {View} view
 */
export async function pictureParts(view) {
  const { route } = view;
  const [about, title] = subject(view);
  const picture = await ask("picture", { ...about, resource: route.resource });
  const group = [picture.groupName, about.type].filter(Boolean).join(" · ");
  const outside = href(inGroup(view, "", ""));
  const isFolded = picture.boxes.length < picture.count;
  const caption = [
    h("h2", {}, about.resource ? `${title} ${picture.selectedName}` : title),
    group && h("a", { class: "pill plain", href: outside, title: "Leave the group" }, `${group} ×`),
    h("small", {}, counted(picture.count, "resource"), isFolded && `, folded into ${picture.boxes.length} boxes`),
    about.resource && h("div", { class: "depths" },
      depthSelect(view, "up", "Dependencies"), depthSelect(view, "down", "Dependents")),
  ];
  const canvas = [picture.empty ? noMatch(route, picture.empty) : draw(view, picture)];
  return { caption, canvas, legend: legend(picture), key: query(about) };
}
