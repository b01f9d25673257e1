// The Plans tab, and the details of one plan.

/** @import {Plan, PlanRow, Stored, View} from "./types.js" */

import { ask, limit } from "./api.js";
import { button, callout, facts, h, note } from "./dom.js";
import { counted, diff, names, number, when } from "./format.js";
import { disc, pill, resourceList } from "./marks.js";
import { href } from "./route.js";

/** @param {PlanRow["counts"]} counts */
function tally({ add, change, destroy }) {
  const label = `${add} to add, ${change} to change, ${destroy} to destroy`;
  return h("span", { class: "tally", title: label, role: "img", "aria-label": label },
    h("span", { class: add > 0 && "create" }, `+${number(add)}`),
    h("span", { class: change > 0 && "update" }, `~${number(change)}`),
    h("span", { class: destroy > 0 && "delete" }, `−${number(destroy)}`));
}

/** @param {PlanRow} plan */
function status({ stored, file }) {
  const name = (stored ?? file)?.status;
  return name && pill(name.replace("-", " "), name);
}

/**
 * Makes the card that selects a plan.
 * @param {View} view
 * @param {PlanRow} plan
 * @param {string} [resource] The resource that stays selected.
 */
export function planCard({ overview, route }, plan, resource) {
  const { id, stored } = plan;
  const attributes = {
    class: "card",
    href: href({ tab: "plans", plan: id, resource }),
    "aria-current": id === route.plan && "true",
    "data-key": id,
  };
  const remarks = stored?.isOpen ? [
    stored.refusals.length > 0 && pill("refused by a policy", "danger"),
    stored.missing > 0 && pill(`needs ${counted(stored.missing, "approval")}`, "warning"),
    stored.approvedBy.length > 0 && pill(`approved by ${stored.approvedBy.join(", ")}`, "good"),
    stored.conflicts.total > 0 && pill(counted(stored.conflicts.total, "conflict"), "danger"),
    plan.overlaps.length > 0 && pill(`overlaps ${counted(plan.overlaps.length, "plan")}`, "overlap"),
  ] : [];
  return h("a", attributes,
    h("span", { class: "line" }, stored && disc(overview, id), h("code", {}, plan.name), tally(plan.counts)),
    plan.reason && h("span", { class: "reason" }, plan.reason),
    h("small", {}, plan.author && `${plan.author} · `, when(overview, plan.created)),
    h("span", { class: "pills" }, status(plan), remarks));
}

/** @param {View} view */
export function plansTab(view) {
  const { plans } = view.overview;
  if (!plans.length) return [note("No plan is stored. Run “pravo plan -store” to store one.")];
  const isOpen = (/** @type {PlanRow} */ plan) => plan.stored?.isOpen ?? true;
  const closed = plans.filter((plan) => !isOpen(plan));
  return [
    ...plans.filter(isOpen).map((plan) => planCard(view, plan)),
    closed.length > 0 && h("h2", {}, "Closed"),
    ...closed.map((plan) => planCard(view, plan)),
  ];
}

/** @param {string} reason */
function staleNotice(reason) {
  return callout("danger", `This plan is stale: ${reason}. Plan again.`);
}

/** @param {string} reason */
function notCompared(reason) {
  return callout("warning", `This plan was not compared with this checkout: ${reason}`);
}

/**
 * Makes the messages about everything that stands between a stored plan and its apply.
 * @param {Stored} stored
 */
function verdicts(stored) {
  if (stored.staleBecause) return [staleNotice(stored.staleBecause)];
  if (!stored.isOpen) return [];
  const { conflicts, demand, missing, approvedBy, differences, otherInputs } = stored;
  const approvals = `Policies ask for ${demand}. ` + (missing ? `It needs ${missing} more.` : "None is missing.");
  const [difference] = differences ?? [];
  return [
    ...stored.refusals.map((text) => callout("danger", text)),
    conflicts.total > 0 && callout("danger",
      "Changed since this plan was made: ", h("code", { class: "one-per-line" }, names(conflicts, "\n")),
      "The rest can still be applied."),
    demand && callout(missing ? "warning" : "good", approvals),
    approvedBy.length > 0 && callout("good", `Approved by ${approvedBy.join(", ")}.`),
    difference && !conflicts.total && callout("warning", `This checkout cannot apply it: ${difference}`),
    !differences && notCompared(otherInputs[0] ?? "it cannot be loaded as it is. The warning above says why."),
  ];
}

/** @param {Plan["commands"][number]} command */
function commandBox({ label, text }) {
  const code = h("code", {}, text);
  const copy = async (/** @type {HTMLButtonElement} */ pressed) => {
    // A page that is not on localhost has no clipboard, so the text is selected too.
    getSelection()?.selectAllChildren(code);
    const isCopied = await navigator.clipboard?.writeText(text).then(() => true, () => false);
    pressed.textContent = isCopied ? "Copied" : "Selected";
    setTimeout(() => (pressed.textContent = "Copy"), 2000);
  };
  return h("div", { class: "command" }, h("small", {}, label), code,
    button({ "aria-label": `Copy the command: ${label}`, "data-key": label }, copy, "Copy"));
}

/**
 * @param {View} view
 * @param {string} id
 */
export async function planDetails(view, id) {
  const { overview } = view;
  const plan = await ask("plan", { plan: id, limit: limit(id) });
  const { row, row: { stored, file } } = plan;
  return [
    h("h2", {}, stored && disc(overview, id), h("code", {}, row.name)),
    h("p", { class: "pills" }, status(row), tally(row.counts)),
    facts([
      ["Reason", row.reason],
      ["Author", row.author],
      ["Made", when(overview, row.created)],
      ["Expires", stored?.isOpen && when(overview, stored.expires)],
      ["Commit", plan.commit && h("code", {}, plan.commit)],
      ["Policies", plan.satisfied > 0 ? `${plan.satisfied} satisfied`
        : stored?.isOpen && stored.differences && !stored.refusals.length && "None refuses it"],
    ]),
    ...(stored ? verdicts(stored) : []),
    file?.staleBecause && staleNotice(file.staleBecause),
    file?.notCompared && notCompared(file.notCompared),
    ...plan.overlaps.map((other) => callout("overlap",
      h("a", { href: href({ tab: "plans", plan: other.id }), "data-key": other.id }, other.id),
      " also changes ", h("code", {}, names(other.addresses)), ".")),
    ...plan.warnings.map((text) => callout("warning", text)),
    ...plan.commands.map(commandBox),
    h("h3", {}, counted(plan.changes.total, "change")),
    ...resourceList(view, id, plan.changes),
    plan.otherChanges && diff(plan.otherChanges),
  ];
}
