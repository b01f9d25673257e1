// Moves the focus and the view to the details when they open, and back when they close.

/** @import {Route} from "./route.js" */

import { byId } from "./dom.js";
import { href } from "./route.js";

/**
 * A link, named so that it can be found again after the page was drawn anew.
 * @typedef {{part: string, key: string}} Place
 */

/** The route that is on the page. @type {Route | undefined} */
let shown;

/** The link that has led away from that route, if one has. @type {Place | undefined} */
let followed;

/** The link that has opened the selected resource. @type {Place | undefined} */
let opener;

/** @param {MouseEvent} event */
function onClick({ target }) {
  const link = target instanceof Element ? target.closest("a") : null;
  const part = link?.closest("#list, #canvas, #inspector")?.id ?? "";
  followed = link ? { part, key: link.getAttribute("data-key") ?? "" } : undefined;
}

/** @param {Place} place */
function returnTo({ part, key }) {
  const link = part ? byId(part).querySelector(`[data-key="${CSS.escape(key)}"]`) : null;
  const element = /** @type {HTMLElement} */ (link ?? byId("list"));
  element.focus({ preventScroll: true });
  element.scrollIntoView({ block: "nearest" });
}

/**
 * Follows a route that was just drawn. The focus stays in the search while the user types, and in
 * the picture while the user walks along its edges.
 * @param {Route} route
 */
export function followRoute(route) {
  if (shown && href(shown) === href(route)) return;
  const [last, link] = [shown, followed];
  [shown, followed] = [route, undefined];

  const hasSameOwner = last?.plan === route.plan && last?.txn === route.txn;
  if (hasSameOwner && last?.resource === route.resource) return;
  const inspector = byId("inspector");
  inspector.scrollTop = 0;
  if (document.activeElement === byId("search")) return;

  const isClosed = hasSameOwner && !route.resource && (!link || link.key === "close");
  if (isClosed) {
    returnTo(opener ?? { part: "list", key: `resource ${last?.resource}` });
    opener = undefined;
    return;
  }

  // The links in the details of a resource vanish with them.
  if (link && !(link.part === "inspector" && last?.resource)) opener = link;
  if (inspector.hidden || link?.part === "canvas") return;
  if (last) inspector.focus({ preventScroll: true });
  if (last || route.resource) inspector.scrollIntoView({ block: "start" });
}

/** Begins to note the links that the user follows. */
export function startFocus() {
  addEventListener("click", onClick);
}
