// What people do with the viewer, in a real browser.

/** @import {Page} from "playwright-core" */
/** @import {Root} from "./harness.js" */

import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { SHOP, apply, declare, gate } from "./estates.js";
import { box, draws, isAccessible, shows } from "./harness.js";

/** @param {Root} root */
export async function search_leads_to_a_resource_and_its_neighbours(root) {
  apply(root, SHOP);
  const page = await root.open(await root.view());
  await draws(page, ["db", "dns", "net.subnet", "net.vpc", "web"]);
  await isAccessible(page);
  await page.fill("#search", "nothing like it");
  await shows(page, "#canvas", "None of the 5 resources matches.");
  await page.fill("#search", "POSTGRES");
  await shows(page, "#list a.row", "input: postgres");
  await page.click("#list a.row");
  await draws(page, ["db", "net.subnet", "web"]);
  await shows(page, "#inspector .attributes", '"postgres"');
  await isAccessible(page);
  await page.getByLabel("Dependencies").selectOption("all");
  await page.getByLabel("Dependents").selectOption("none");
  await draws(page, ["db", "net.subnet", "net.vpc"]);
}

/** @param {Root} root */
export async function overlapping_plans_have_discs_and_a_ring(root) {
  apply(root, SHOP);
  const dans = root.store("dan", "-replace", "db");
  const eves = root.store("eve", "-replace", "web", "-replace", "dns");
  const page = await root.open(`${await root.view()}#tab=plans`);
  await draws(page, ["db", "dns", "web"]);
  for (const [address, discs, rings] of [["db", ["D"], 0], ["dns", ["E"], 0], ["web", ["D", "E"], 1]]) {
    assert.deepEqual((await page.locator(`${box(address)} .disc text`).allTextContents()).sort(), discs);
    assert.equal(await page.locator(`${box(address)} .ring`).count(), rings);
  }
  await page.click(`#list [data-key="${dans}"]`);
  await shows(page, "#inspector", `${eves} also changes web.`);
  await isAccessible(page);
  await page.click(box("db"));
  await shows(page, "#inspector .diff", "will be replaced, as requested");
  await shows(page, "#inspector .reasons", "replace");
  await isAccessible(page);
}

/** @param {Root} root */
export async function a_plan_becomes_partly_stale(root) {
  apply(root, SHOP);
  const id = root.store("eve", "-replace", "web", "-replace", "dns");
  const page = await root.open(await root.view(id));
  await shows(page, "#inspector .pill", "pending");
  root.run("dan", "apply", "-auto-approve", "-replace", "dns");
  await shows(page, "#list .pill", "partly stale");
  await shows(page, "#inspector", /Changed since this plan was made:\s*dns\s*The rest/);
  await shows(page, box("dns"), "conflict");
  await isAccessible(page);
  const command = await page.textContent("#inspector .command code");
  assert.equal(command, `pravo apply ${id} --only web`);
  root.run("eve", ...command.split(" ").slice(1));
  await shows(page, box("web"), "applied");
}

/** @param {Root} root */
export async function approvals_are_counted_and_kept_in_the_history(root) {
  apply(root, `${SHOP}
    careful: pravo.#Policy & {rule: {summary: destroy: 0} | {summary: destroy: >0, approvals: min: 1}}`);
  const readers = [["ada", "admin"], ["dan", "writer"], ["eve", "writer"]].map(([name, role]) => {
    root.run(name, "id", "new", "-name", name);
    return `${JSON.parse(root.run(name, "id", "show", "-json")).line} role:${role}\n`;
  });
  root.write(".pravo/access/readers.txt", readers.join(""));
  root.run("ada", "protect", "init", "-encrypt", "-yes", "-allow-local");
  const id = root.store("dan", "-replace", "dns", "-reason", "Move the zone");
  const page = await root.open(await root.view(id));
  await shows(page, "#list .card", "needs 1 approval");
  await shows(page, "#inspector .command", `pravo plan approve ${id}`);
  await isAccessible(page);
  root.run("eve", "plan", "approve", id);
  await shows(page, "#inspector", "None is missing.");
  root.run("dan", "apply", id, "-reason", "Move the zone");
  await page.click(box("dns"));
  await page.getByRole("link", { name: "History" }).click();
  await shows(page, "#inspector .card", /replace.*Move the zone.*dan.*approved by eve/);
  await isAccessible(page);
}

/** @param {Root} root */
export async function an_apply_moves_on_the_page(root) {
  apply(root, "_unused: D");
  const page = await root.open(await root.view());
  await shows(page, "#canvas", "The state has no resources yet.");
  declare(root, `
    first: D & {input: "x"}
    ${gate("first.id")}
    last: D & {input: gate.stdout}
    wrong: $local.#Resource.local_file & {filename: "main.cue/file", content: "x"}`);
  const exit = once(root.start("apply", "-auto-approve", "-reason", "Open the shop"), "exit");
  await shows(page, ".notice.live", "ada is running apply: Open the shop");
  await page.click(".notice.live");
  for (const [address, step] of [["first", "done"], ["gate", "running"], ["last", "waiting"], ["wrong", "failed"]]) {
    await page.waitForSelector(`${box(address)}.${step}`);
  }
  await isAccessible(page);
  root.write("open", "");
  assert.deepEqual(await exit, [1, null]);
  await page.waitForSelector(".notice.live", { state: "detached" });
  await page.waitForSelector(`${box("last")}.done`);
  await page.waitForSelector(`${box("wrong")}.failed`);
  await shows(page, "#inspector .callout", "wrong");
}

/** @param {Root} root */
export async function a_link_opens_anew_and_the_back_button_works(root) {
  apply(root, SHOP);
  root.run("ada", "plan", "-replace", "db", "-out", "next.plan");
  const page = await root.open(await root.view("next.plan"));
  await shows(page, "#inspector .command", "pravo apply next.plan");
  await page.click(box("web"));
  await page.getByRole("link", { name: "Graph" }).click();
  await shows(page, "#inspector", "Depends on");
  const other = await root.open(page.url(), { viewport: { width: 390, height: 844 } });
  await draws(other, ["db", "web"]);
  await other.waitForSelector(`${box("web")}.selected`);
  await shows(other, "#inspector", "Depends on");
  assert.equal(await other.evaluate(() => document.documentElement.scrollWidth), 390);
  await isAccessible(other);
  await page.goBack();
  await shows(page, "#inspector .diff", "will be updated in place");
  await page.goto(page.url().replace("plan=file", "plan=plan-00000000"));
  await shows(page, "#canvas", "There is no plan plan-00000000");
}

/**
 * Presses Tab until an element has the focus, then Enter.
 * @param {Page} page
 * @param {string} selector
 */
async function tabTo(page, selector) {
  await page.waitForSelector(selector);
  for (let presses = 0; !(await page.locator(`${selector}:focus`).count()); presses++) {
    assert.ok(presses < 80, `Tab never reaches ${selector}`);
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
}

/** @param {Root} root */
export async function the_keyboard_is_enough(root) {
  apply(root, SHOP);
  const id = root.store("dan", "-replace", "db");
  const page = await root.open(await root.view());
  await tabTo(page, "#list .group");
  await shows(page, "#list .rows .rows", "subnet");
  await page.waitForSelector("#list .group:focus");
  await page.keyboard.type("/web\n");
  await draws(page, ["db", "web"]);
  await tabTo(page, box("db"));
  await draws(page, ["db", "net.subnet", "web"]);
  const position = () => page.locator(box("db")).boundingBox();
  const before = await position();
  await page.keyboard.press("ArrowLeft");
  assert.ok((await position()).x > before.x);
  await page.keyboard.press("+");
  assert.ok((await position()).width > before.width);
  await tabTo(page, '#inspector [data-key="history"]');
  await shows(page, "#inspector .card", "create, revision 1");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#inspector", { state: "hidden" });
  await tabTo(page, '#tabs [data-key="Plans"]');
  await tabTo(page, `#list [data-key="${id}"]`);
  await tabTo(page, "#inspector .command button");
  assert.equal(await page.evaluate(() => String(getSelection())), `pravo apply ${id}`);
}

/** @param {Root} root */
export async function enter_waits_for_the_results_of_a_search(root) {
  apply(root, SHOP);
  const page = await root.open(await root.view());
  await shows(page, "#list", "dns");

  // The first answer comes once the state has changed and the page has asked again, but before the second.
  const results = /api\/list\?q=web/;
  let nextRequest;
  await page.route(results, async (route) => {
    if (nextRequest) await setTimeout(500);
    else await (nextRequest = page.waitForRequest(results));
    await route.continue();
  });

  await Promise.all([page.waitForRequest(results), page.fill("#search", "web")]);
  await page.keyboard.press("Enter");
  root.store("dan", "-replace", "db");
  await shows(page, "#inspector h2", "web");
}

/** @param {Root} root */
export async function markup_stays_text(root) {
  const evil = `<img src=x onerror=alert(1)></script>"]-->B`;
  const address = JSON.stringify(evil);
  apply(root, `${address}: D & {input: ${JSON.stringify(`${evil}\u202e`)}}`);
  const id = root.store("dan", "-replace", address, "-actor", evil, "-reason", evil);
  const page = await root.open(await root.view(id));
  await shows(page, "#inspector .facts", `Reason${evil}Author${evil}`);
  await page.click(".box");
  await shows(page, "#inspector h2", address);
  await page.getByRole("link", { name: "Attributes" }).click();
  await shows(page, "#inspector .attributes", `${address.slice(0, -1)}\\u202e"`);
  assert.equal(await page.locator("img").count(), 0);
}

/** @param {Root} root */
export async function an_exported_plan_needs_no_server(root) {
  const evil = "</script><img src=x onerror=alert(1)><!--<title>";
  apply(root, `${SHOP}\nnodes: [for n in [${[...Array(45).keys()]}] {D & {input: [n, db.id]}}]`);
  root.write("plan.html", root.run("dan", "plan", "-replace", "db", "-reason", evil, "-format", "html"));
  const page = await root.open(`file://${root.dir}/plan.html`);
  await shows(page, "#list .facts", evil);
  await shows(page, "#list", "47 changes");
  await page.click(box("db"));
  await shows(page, "#inspector .diff", "will be replaced, as requested");
  await isAccessible(page);
  await page.click(".box.folded");
  await page.click(box("nodes[3]"));
  await shows(page, "#inspector .diff", "(known after apply)");
  assert.equal(await page.locator("img").count(), 0);
}

/** @param {Root} root */
export async function problems_are_named_and_the_rest_still_shows(root) {
  apply(root, SHOP);
  root.write("pravo.state/resources/dns.json", "{");
  declare(root, `${SHOP}\nwrong: 1 & 2`);
  const page = await root.open(await root.view());
  await shows(page, "#notices", "resources/dns.json");
  await shows(page, "#notices", /The specification has errors.*conflicting values/s);
  await draws(page, ["db", "net.subnet", "net.vpc", "web"]);
  await isAccessible(page);
}

/** @param {Root} root */
export async function a_folder_is_shown_as_terraform_writes_it(root) {
  root.write("site/main.tf", `
variable "title" {}
resource "terraform_data" "port" {
  for_each = toset(["80", "443"])
  input    = { title = var.title }
}`);
  const declare = (/** @type {string} */ blog) => root.write("main.tf", `
module "site" {
  source   = "./site"
  for_each = { blog = "${blog}", shop = "Shop" }
  title    = each.value
}
resource "terraform_data" "dns" { depends_on = [module.site] }`);
  declare("Blog");
  root.run("ada", "init");
  root.run("ada", "apply", "-auto-approve");
  declare("News");
  const id = root.store("eve");

  const name = 'module.site["blog"].terraform_data.port["80"]';
  const page = await root.open(await root.view());
  await page.click('#list [data-key="module.site"]');
  await shows(page, "#list .row.group code", '["blog"]');
  await page.fill("#search", name);
  await shows(page, "#list .found", "1 resource");
  await page.click("#list a.row");
  await shows(page, "#inspector h2", name);
  await shows(page, "#inspector .attributes", '"title" = "Blog"');
  await shows(page, "#caption", `Around ${name}`);
  await shows(page, "#canvas .box", 'module.site["blog"]…port["80"]');
  await shows(page, "#canvas .box", "terraform_data.dns");

  await page.click('#tabs [data-key="Plans"]');
  await page.click(`#list [data-key="${id}"]`);
  await shows(page, "#inspector h2", id);
  await page.click(box('module.site.blog.terraform_data.port."80"'));
  await shows(page, "#inspector .diff", 'resource "terraform_data" "port" {');
  await shows(page, "#inspector .diff", 'title = "Blog" -> "News"');
  await shows(page, "#inspector .reasons", "the configuration changed");
  assert.doesNotMatch(await page.locator("body").innerText(), /site\.blog|\."80"/);
  await isAccessible(page);
}
