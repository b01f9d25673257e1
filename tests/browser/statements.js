// What the viewer says about states, plans and the log has to be true.

/** @import {Root} from "./harness.js" */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { SHOP, apply, applyFolder, declare, gate } from "./estates.js";
import { box, draws, isAccessible, shows } from "./harness.js";

const SIZED = `
variable "size" { default = 1 }
resource "terraform_data" "db" { input = var.size }
resource "terraform_data" "dns" {}`;

/** @param {Root} root */
export async function a_locked_resource_is_listed_before_it_has_a_record(root) {
  apply(root, "_unused: D");
  declare(root, `first: D\n${gate("first.id")}\nlast: D & {input: gate.stdout}`);
  const exit = once(root.start("apply", "-auto-approve"), "exit");
  const page = await root.open(await root.view());
  await shows(page, "#counts", "1 resource");

  await page.click("#counts .locked");
  await shows(page, "#list a.row", "last");
  const locked = parseInt(await page.textContent("#counts .locked"));
  await shows(page, "#list .found", `${locked} resources`);
  await page.click(box("last"));
  await shows(page, "#inspector .callout", "Locked by ada");

  root.write("open", "");
  assert.deepEqual(await exit, [0, null]);
}

/** @param {Root} root */
export async function a_plan_with_other_variables_is_not_compared(root) {
  applyFolder(root, { "main.tf": SIZED });
  root.write("main.tf", SIZED.replace("default = 1", ""));
  const id = root.store("eve", "-var", "size=2");

  for (const flags of [[], ["-var", "size=3"]]) {
    const page = await root.open(await root.view(id, ...flags));
    await shows(page, "#inspector .callout", "not compared");
    await shows(page, "#inspector .command", `pravo apply ${id}`);
    assert.doesNotMatch(await page.textContent("#inspector"), /cannot apply/);
    assert.doesNotMatch(root.run("ada", "plan", "list", ...flags), /cannot apply/);
  }

  const page = await root.open(await root.view(id, "-var", "size=2"));
  await shows(page, "#inspector .command", `pravo apply ${id}`);
  assert.equal(await page.locator("#inspector .callout").count(), 0);
  root.run("ada", "apply", id);
  assert.match(root.run("ada", "view", "-help"), /-var\b/);
}

/** @param {Root} root */
export async function the_viewer_keeps_its_workspace(root) {
  applyFolder(root, { "main.tf": SIZED });
  const page = await root.open(await root.view());
  await shows(page, "#title", "workspace default");

  root.run("ada", "workspace", "new", "other");
  await page.reload();

  // Each warning about an edit comes with the snapshot that has opened the state anew.
  root.write("main.tf", `${SIZED}\nwrong {`);
  await page.reload();
  await shows(page, "#notices", "main.tf");
  await shows(page, "#title", "workspace default");
  await draws(page, ["terraform_data.db", "terraform_data.dns"]);

  root.write("main.tf", SIZED);
  const other = await root.open(await root.view());
  await shows(other, "#title", "workspace other");
  await shows(other, "#canvas", "The state has no resources yet.");

  const planned = await root.open(await root.view(root.store("eve")));
  await shows(planned, "#inspector .command", "pravo -workspace other apply");
  root.run("ada", "workspace", "select", "default");
  root.run("ada", ...(await planned.textContent("#inspector .command code")).split(" ").slice(1));
  await shows(planned, "#counts", "2 resources");
}

/** @param {Root} root */
export async function a_plan_file_becomes_stale_or_applied(root) {
  root.write("main.tf", SIZED);
  root.run("ada", "init");
  root.run("ada", "plan", "-out", "next.plan");
  const page = await root.open(await root.view("next.plan"));
  await shows(page, "#inspector .pill", "pending");
  root.run("ada", "apply", "next.plan");
  await shows(page, "#inspector .pill", "applied");
  assert.equal(await page.locator("#inspector .command").count(), 0);

  root.run("ada", "plan", "-var", "size=2", "-out", "next.plan");
  root.run("dan", "apply", "-auto-approve", "-replace", "terraform_data.dns");
  await page.reload();
  await shows(page, "#inspector .pill", "pending");
  await shows(page, "#inspector .command", "pravo apply next.plan");

  root.run("dan", "apply", "-auto-approve", "-var", "size=3");
  await shows(page, "#inspector .callout", /This plan is stale: .*terraform_data\.db.*Plan again/);
  assert.equal(await page.locator("#inspector .command").count(), 0);
  assert.throws(() => root.run("ada", "apply", "next.plan"), /saved plan is stale/);
  await isAccessible(page);
}

/** @param {Root} root */
export async function a_plan_file_is_not_stale_during_its_own_apply(root) {
  apply(root, SHOP);
  const edited = SHOP.replace("shop.example", "store.example");
  declare(root, `${edited}\n${gate("dns.output")}`);
  root.run("ada", "plan", "-out", "next.plan");
  const page = await root.open(await root.view("next.plan"));

  const exit = once(root.start("apply", "next.plan"), "exit");
  await page.waitForSelector(`${box("dns")}.done`);
  await shows(page, "#inspector .callout", "being applied");
  root.write("open", "");
  assert.deepEqual(await exit, [0, null]);
  await shows(page, "#inspector .pill", "applied");
}

/** @param {Root} root */
export async function plans_and_the_log_stay_while_terraforms_file_is_newer(root) {
  applyFolder(root, { "main.tf": SIZED });
  const id = root.store("eve", "-var", "size=2");
  const file = JSON.parse(readFileSync(`${root.dir}/terraform.tfstate`, "utf8"));
  file.serial += 1;
  file.resources.pop();
  root.write("terraform.tfstate", JSON.stringify(file));

  const page = await root.open(await root.view(id));
  await shows(page, "#counts", "1 resource");
  await shows(page, "#inspector h2", id);
  await page.click('#tabs [data-key="Log"]');
  await shows(page, "#list .card", "2 added");
  assert.doesNotMatch(await page.textContent("#list"), /import/);
}

/** @param {Root} root */
export async function a_search_in_a_group_offers_to_search_everywhere(root) {
  apply(root, `${SHOP}\nnodes: [for n in [${[...Array(45).keys()]}] {D}]`);
  const page = await root.open(await root.view());
  await page.click(".box.folded");
  await shows(page, "#list .found", "45 resources in nodes");

  await page.fill("#search", "postgres");
  await shows(page, "#list", "None of the 45 resources in nodes matches.");
  await isAccessible(page);
  await page.locator("#canvas").getByRole("link", { name: "Search everywhere" }).click();
  await draws(page, ["db"]);
}

/** @param {Root} root */
export async function a_plan_keeps_its_signs_during_another_apply(root) {
  apply(root, SHOP);
  const id = root.store("eve", "-replace", "dns", "-replace", "web");
  const edited = SHOP.replace("shop.example", "store.example");
  declare(root, `${edited}\nfirst: D & {input: dns.output}\n${gate("first.id")}`);
  const exit = once(root.start("apply", "-auto-approve"), "exit");

  const page = await root.open(await root.view(id));
  await shows(page, ".notice.live", "2 done");
  await shows(page, box("dns"), "locked");
  await page.waitForSelector(`${box("dns")}.replace`);
  assert.equal(await page.locator("#canvas .done, #inspector .done").count(), 0);

  root.write("open", "");
  assert.deepEqual(await exit, [0, null]);
}

/** @param {Root} root */
export async function the_log_shows_a_destroy_and_follows_moves(root) {
  const named = (/** @type {string} */ name, /** @type {number} */ size) =>
    `resource "terraform_data" "${name}" { input = ${size} }\n`;
  const moved = (/** @type {string} */ from, /** @type {string} */ to) =>
    `moved {\n  from = terraform_data.${from}\n  to = terraform_data.${to}\n}\n`;

  applyFolder(root, { "main.tf": named("a", 1) + named("b", 1) + named("old", 1) });
  applyFolder(root, { "main.tf": named("a", 2) + named("b", 1) + named("old", 1) });
  root.run("ada", "state", "mv", "terraform_data.a", "terraform_data.c");
  applyFolder(root, { "main.tf": named("y", 3) + named("z", 1) + moved("c", "y") + moved("b", "z") });

  const page = await root.open(`${await root.view()}#tab=log`);
  await page.click("#list .card");
  await page.waitForSelector(`${box("terraform_data.old")}.destroyed`);
  await page.waitForSelector('#inspector [data-key="resource terraform_data.old"] .sign.destroyed');
  await isAccessible(page);

  await page.click(box("terraform_data.y"));
  await page.getByRole("link", { name: "History" }).click();
  await shows(page, "#inspector .card", "create");
  const writes = await page.locator("#inspector .card strong").allTextContents();
  assert.deepEqual(writes.map((text) => text.split(",")[0]),
    ["update", "moved from terraform_data.c", "moved from terraform_data.a", "update", "create"]);
}
