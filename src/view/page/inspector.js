// The inspector of one resource, with its panes: Change, Attributes, Graph and History.

/** @import {Child} from "./dom.js" */
/** @import {Resource, View} from "./types.js" */

import { ask, limit, moreButton } from "./api.js";
import { callout, facts, h, note } from "./dom.js";
import { counted, diff, when } from "./format.js";
import { lockText, olderNote, transactionCard } from "./log.js";
import { resourceList, rowMarks } from "./marks.js";
import { planCard } from "./plans.js";
import { currentRoute, go, href, isExport, selecting } from "./route.js";

/** @typedef {(view: View, resource: Resource) => Child[]} Pane */

/** @type {Pane} */
function changePane(view, { row, change }) {
  const others = view.overview.plans.filter(
    (plan) => row.marks.plans.includes(plan.id) && plan.id !== view.route.plan);
  const none = view.route.plan ? "This plan does not change it." : "No stored plan changes it.";
  return [
    ...(change ? [
      change.reasons.length > 0 && h("h3", {}, "Why"),
      h("ul", { class: "reasons" }, change.reasons.map((text) => h("li", {}, text))),
      ...change.warnings.map((text) => callout("warning", text)),
      diff(change.text),
    ] : [(view.route.plan || !others.length) && note(none)]),
    others.length > 0 && h("h3", {}, change ? "Also changed by" : "Changed by"),
    ...others.map((plan) => planCard(view, plan, row.address)),
  ];
}

/** @type {Pane} */
function attributesPane({ overview }, { record }) {
  if (!record) return [note("The state has no record of it.")];
  const attributes = record.attributes.flatMap(({ name, text }) => [
    h("dt", {}, name),
    h("dd", { class: text === null && "hidden" }, text ?? "(sensitive)"),
  ]);
  return [
    h("dl", { class: "attributes" }, attributes),
    h("h3", {}, "Record"),
    facts([
      ["Provider", record.provider],
      ["Revision", String(record.revision)],
      ["Applied", record.applied && when(overview, record.applied)],
      ["Last read", record.refreshed ? when(overview, record.refreshed) : "due at the next plan"],
      ["Lifecycle", record.isProtected && h("code", {}, "prevent_destroy")],
    ]),
  ];
}

/** @type {Pane} */
function graphPane(view, { row, change, record, dependencies, dependents }) {
  if (isExport && !change) return [note("This file has only the edges of changed resources.")];
  const reach = record?.reach ? `A change to it can reach ${counted(record.reach, "resource")}. ` : "";
  const isElsewhere = record && view.route.tab;
  return [
    h("h3", {}, "Depends on"),
    ...(dependencies.total ? resourceList(view, row.address, dependencies) : [note("Nothing.")]),
    h("h3", {}, "Needed by"),
    ...(dependents.total ? resourceList(view, row.address, dependents) : [note("Nothing.")]),
    h("p", { class: "note" }, reach,
      isElsewhere && h("a", { href: href({ resource: row.address, pane: "graph" }) }, "Draw its neighbours")),
  ];
}

/** @type {Pane} */
function historyPane(view, { row, history, older }) {
  const cards = history.rows.map(({ transaction, did, revision, isUnknown, movedFrom }) => {
    const result = isUnknown ? ", result unknown" : revision ? `, revision ${revision}` : "";
    return transactionCard(view, transaction, (movedFrom ? `moved from ${movedFrom}` : did) + result);
  });
  return [
    ...cards,
    !history.total && note("No transaction in the log wrote it."),
    moreButton(view, row.address, history) || olderNote(older),
  ];
}

/** @type {Record<string, [string, Pane]>} */
const PANES = {
  change: ["Change", changePane],
  attributes: ["Attributes", attributesPane],
  graph: ["Graph", graphPane],
  history: ["History", historyPane],
};

/**
 * @param {View} view
 * @param {string} address
 */
export async function resourceDetails(view, address) {
  const { overview, route } = view;
  const { plan, txn } = route;
  const resource = await ask("resource", { resource: address, plan, txn, limit: limit(address) });
  const { row, record, lock } = resource;
  // A link may spell the address as Terraform does, and the other parts compare it as text.
  if (row.address !== address && currentRoute().resource === address) go({ ...route, resource: row.address }, true);

  const usual = resource.change || route.tab === "plans" ? "change" : "attributes";
  const panes = isExport ? ["change", "graph"] : Object.keys(PANES);
  const pane = panes.find((name) => name === route.pane) ?? usual;
  const links = panes.map((name) => {
    const [label] = PANES[name];
    const current = name === pane && "page";
    return h("a", { href: href({ ...route, pane: name }), "aria-current": current, "data-key": name }, label);
  });
  const back = { href: href({ ...selecting(route, ""), pane: "" }), "data-key": "close" };
  return [
    h("a", { ...back, class: "close", "aria-label": "Close", title: "Close (Esc)" }, "×"),
    h("h2", {}, h("code", {}, row.name)),
    h("p", { class: "pills" }, h("code", {}, row.type), rowMarks(overview, row.marks)),
    lock && callout("warning", lockText(overview, lock)),
    record && record.driftedIn.length > 0 &&
      callout("warning", "Changed outside pravo: ", h("code", {}, record.driftedIn.join(", "))),
    h("nav", { class: "tabs", "aria-label": "Details of the resource" }, links),
    ...PANES[pane][1](view, resource),
  ];
}
