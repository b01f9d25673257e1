// The Log tab with transactions and locks, and the details of one transaction.

/** @import {Child} from "./dom.js" */
/** @import {Lock, LogRow, Overview, View} from "./types.js" */

import { ask, limit, moreButton } from "./api.js";
import { callout, facts, h, note } from "./dom.js";
import { counted, number, when } from "./format.js";
import { SIGNS, pill, resourceList, signsOf } from "./marks.js";
import { href } from "./route.js";

/**
 * Makes the bar and the counts of a running transaction.
 * @param {LogRow} row
 */
export function progress({ steps }) {
  const counts = steps ? signsOf({ steps, actions: {} }) : [];
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  const text = counts.map(([name, count]) => `${number(count)} ${SIGNS[name][1]}`).join(", ");
  const done = ["done", "replaced", "destroyed"].reduce((sum, name) => sum + (steps?.[name] ?? 0), 0);
  const bar = h("progress", { max: total, value: done, "aria-label": "Changes done" });
  return total > 0 && h("span", { class: "progress" }, bar, text);
}

/**
 * Makes the card that selects a transaction.
 * @param {View} view
 * @param {LogRow} row
 * @param {Child} [heading] It stands in for the kind of the transaction.
 */
export function transactionCard({ overview, route }, row, heading) {
  const attributes = {
    class: "card",
    href: href({ tab: "log", txn: row.id }),
    "aria-current": row.id === route.txn && "true",
    "data-key": row.id,
  };
  return h("a", attributes,
    h("span", { class: "line" }, h("strong", {}, heading ?? row.kind), pill(row.status)),
    row.reason && h("span", { class: "reason" }, row.reason),
    h("small", {}, `${row.who} · `, when(overview, row.started)),
    !heading && row.summary && h("small", {}, row.summary),
    row.approvedBy.length > 0 &&
      h("span", { class: "pills" }, pill(`approved by ${row.approvedBy.join(", ")}`, "good")),
    progress(row));
}

/**
 * Says who holds a lock.
 * @param {Overview} overview
 * @param {Lock} lock
 * @returns {Child[]}
 */
export function lockText(overview, lock) {
  const end = lock.expires && [lock.isStale ? ", ended " : ", ends ", when(overview, lock.expires)];
  if (lock.isReservation) return [`Reserved by ${lock.who}`, ...(end || [])];
  const what = lock.isStale ? "Lock left behind" : "Locked";
  return [`${what} by ${lock.who} on ${lock.host}, `, when(overview, lock.since)];
}

/**
 * Says how much of the log the server has not read.
 * @param {number} older
 */
export function olderNote(older) {
  return older > 0 && note(`At least ${counted(older, "older transaction")} not read. “pravo state log” shows all.`);
}

/** @param {View} view */
export async function logTab(view) {
  const { transactions, locks, older } = await ask("log", { limit: limit("log") });
  const lockRow = (/** @type {Lock} */ lock) =>
    h("a", { class: "card", href: href({ resource: lock.address }), "data-key": lock.address },
      h("code", {}, lock.name), h("small", {}, lockText(view.overview, lock)));
  return [
    locks.total > 0 && h("h2", {}, "Locks and reservations"),
    ...locks.rows.map(lockRow),
    moreButton(view, "log", locks),
    locks.total > 0 && h("h2", {}, "Transactions"),
    ...transactions.rows.map((row) => transactionCard(view, row)),
    !transactions.total && note("The log is empty."),
    moreButton(view, "log", transactions) || olderNote(older),
  ];
}

/**
 * @param {View} view
 * @param {string} txn
 */
export async function transactionDetails(view, txn) {
  const { row, failure, changes } = await ask("transaction", { txn, limit: limit(txn) });
  return [
    h("h2", {}, `${row.kind} by ${row.who}`),
    h("p", { class: "pills" }, pill(row.status), row.summary),
    progress(row),
    facts([
      ["Reason", row.reason],
      ["Started", when(view.overview, row.started)],
      ["Signed by", row.signer],
      ["Approved by", row.approvedBy.join(", ")],
      ["Command", h("code", {}, row.command)],
      ["Plan", row.plan && h("code", {}, row.plan)],
      ["Commit", row.commit && h("code", {}, row.commit)],
      ["ID", h("code", {}, row.id)],
    ]),
    failure && callout("danger", h("pre", {}, failure)),
    h("h3", {}, counted(changes.total, "resource")),
    ...resourceList(view, txn, changes),
  ];
}
