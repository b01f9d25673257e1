// Starts the page, and draws it again whenever the route or the state changes.

/** @import {Child} from "./dom.js" */
/** @import {Overview, View} from "./types.js" */

import { askOverview } from "./api.js";
import { byId, note, show } from "./dom.js";
import { followRoute, startFocus } from "./focus.js";
import { counts, notices, problem, tabs, title } from "./header.js";
import { resourceDetails } from "./inspector.js";
import { logTab, transactionDetails } from "./log.js";
import { pictureParts } from "./picture.js";
import { planDetails, plansTab } from "./plans.js";
import { filters, resourcesTab } from "./resources.js";
import { currentRoute, go, isExport, selecting } from "./route.js";
import { place, startViewport } from "./viewport.js";

/** The pause between two questions for the overview, in milliseconds. */
const POLL = 1000;

const search = /** @type {HTMLInputElement} */ (byId("search"));

/** @type {Overview | undefined} */
let overview;

/** Counts the drawings, so that a slow one does not replace a newer one. */
let drawings = 0;

/** Resolves once the newest drawing is on the page. */
let newestDrawing = Promise.resolve();

/** @param {unknown} error */
function message(error) {
  return error instanceof Error ? error.message : String(error);
}

/** @param {View} view */
async function list(view) {
  if (isExport) return planDetails(view, "file");
  if (view.route.tab === "plans") return plansTab(view);
  return view.route.tab === "log" ? logTab(view) : resourcesTab(view);
}

/**
 * @param {View} view
 * @returns {Promise<Child[]>}
 */
async function details(view) {
  const { resource, plan, txn } = view.route;
  if (resource) return resourceDetails(view, resource);
  if (plan) return isExport ? [] : planDetails(view, plan);
  return txn ? transactionDetails(view, txn) : [];
}

/** Draws the whole page. Resolves once this drawing is shown, or a newer drawing in its place. */
function redraw() {
  newestDrawing = draw();
  return newestDrawing;
}

/**
 * Asks for all parts of the page and shows them. A part that fails shows its error.
 * @returns {Promise<void>}
 */
async function draw() {
  if (!overview) return;
  const drawing = ++drawings;
  const view = { overview, route: currentRoute(), redraw };
  const failed = (/** @type {unknown} */ error) => [note(message(error))];
  const [listed, detailed, picture] = await Promise.all([
    list(view).catch(failed),
    details(view).catch(failed),
    pictureParts(view).catch((error) => ({ caption: [], canvas: failed(error), legend: [], key: "" })),
  ]);
  if (drawing !== drawings) return newestDrawing;
  show(byId("title"), title(view.overview));
  show(byId("counts"), counts(view.overview));
  show(byId("notices"), notices(view.overview));
  show(byId("tabs"), tabs(view));
  show(byId("list"), listed);
  show(byId("inspector"), detailed);
  byId("inspector").hidden = !detailed.length;
  const selected = view.route.resource && byId("inspector").querySelector("h2 code")?.textContent;
  document.title = [selected, overview.title, "pravo"].filter(Boolean).join(" · ");
  show(byId("caption"), picture.caption);
  show(byId("legend"), picture.legend);
  if (show(byId("canvas"), picture.canvas)) place(picture.key);
  followRoute(view.route);
}

async function poll() {
  // A page that nobody sees causes no requests to the state.
  if (!document.hidden || !overview) {
    try {
      const latest = await askOverview();
      // Version 0 stands in while the server is still reading the state.
      if (latest.version) overview = latest;
      await redraw();
    } catch (error) {
      show(byId("notices"), [problem({ summary: message(error), detail: "", isError: true })]);
    }
  }
  if (!isExport) setTimeout(poll, POLL);
}

function onRoute() {
  search.value = currentRoute().q ?? "";
  return redraw();
}

/** @param {KeyboardEvent} event */
async function onKey(event) {
  const route = currentRoute();
  if (event.target === search) {
    if (event.key !== "Enter" && event.key !== "ArrowDown") return;
    event.preventDefault();
    await redraw();
    const first = /** @type {HTMLElement | null} */ (byId("list").querySelector(".row"));
    first?.focus();
    if (event.key === "Enter") first?.click();
  } else if (event.key === "/") {
    event.preventDefault();
    search.focus();
    search.select();
  } else if (event.key === "Escape" && route.resource) {
    go({ ...selecting(route, ""), pane: "" });
  }
}

search.addEventListener("input", () => {
  const route = currentRoute();
  // One search is one step of the history, however many letters it has.
  const isSameSearch = Boolean(route.q && !route.resource);
  go({ ...(route.tab ? {} : filters(route)), q: search.value }, isSameSearch);
});
addEventListener("keydown", onKey);
addEventListener("hashchange", onRoute);
if (isExport) [document.body.className, byId("list").className] = ["export", "details"];
startViewport();
startFocus();
onRoute();
poll();
