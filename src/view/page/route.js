// The route: everything that a link restores. It is kept in the fragment of the address.

const NAMES = /** @type {const} */ ([
  "tab", "plan", "txn", "resource", "pane", "up", "down", "near", "nearType",
  "q", "under", "type", "provider", "flag", "age",
]);

/**
 * `under` and `type` narrow the list and the picture to a group. `near` and `nearType` narrow only
 * the neighbours of the selected resource.
 * @typedef {Partial<Record<(typeof NAMES)[number], string>>} Route
 */

/** True in an exported file, which has one plan and no server. */
export const isExport = Boolean(document.getElementById("answers"));

/** @returns {Route} */
export function currentRoute() {
  const given = new URLSearchParams(location.hash.slice(1));
  const known = NAMES.filter((name) => given.get(name));
  const route = Object.fromEntries(known.map((name) => [name, given.get(name)]));
  return isExport ? { ...route, tab: "plans", plan: "file" } : route;
}

/**
 * Returns the query string of the parameters that are set.
 * @param {Record<string, string | number | undefined>} parameters
 */
export function query(parameters) {
  const set = Object.entries(parameters).filter(([, value]) => value);
  return new URLSearchParams(set.map(([name, value]) => [name, String(value)])).toString();
}

/**
 * Returns the link to a route.
 * @param {Route} route
 */
export function href(route) {
  return `#${query(Object.fromEntries(NAMES.map((name) => [name, route[name]])))}`;
}

/**
 * Returns the route that selects a resource, or none. It leaves a group of the last one's neighbours.
 * @param {Route} route
 * @param {string} resource
 * @returns {Route}
 */
export function selecting(route, resource) {
  return { ...route, resource, near: "", nearType: "" };
}

/**
 * Goes to a route.
 * @param {Route} route
 * @param {boolean} [replace] If true, the back button skips the current route.
 */
export function go(route, replace = false) {
  if (replace) location.replace(href(route));
  else location.assign(href(route));
}
