// Finding one's way in a large estate, on a laptop and on a phone.

/** @import {Page} from "playwright-core" */
/** @import {Root} from "./harness.js" */

import assert from "node:assert/strict";
import { apply, applyFolder } from "./estates.js";
import { box, draws, shows } from "./harness.js";

const LAPTOP = { viewport: { width: 1280, height: 800 } };
const PHONE = { viewport: { width: 400, height: 800 } };

/**
 * Applies a module with some instances, each a chain of three resources.
 * @param {Root} root
 * @param {string[]} keys
 */
function applySites(root, keys) {
  applyFolder(root, {
    "main.tf": `module "site" {\n  source = "./site"\n  for_each = toset(${JSON.stringify(keys)})\n}`,
    "site/main.tf": `
resource "terraform_data" "port" {}
resource "terraform_data" "page" { input = terraform_data.port.id }
resource "terraform_data" "server" { input = terraform_data.page.id }`,
  });
}

/**
 * Fails unless an element is wholly in the window, and nothing covers or clips it.
 * @param {Page} page
 * @param {string} selector
 */
async function isInView(page, selector) {
  const isSeen = await page.locator(selector).first().evaluate((element) => {
    const { left, right, top, bottom } = element.getBoundingClientRect();
    const corners = [[left + 3, top + 3], [right - 3, bottom - 3]];
    return corners.every(([x, y]) => element.contains(document.elementFromPoint(x, y)));
  });
  assert.ok(isSeen, `${selector} is out of view`);
}

/** @param {Root} root */
export async function the_focus_goes_to_the_details_and_back(root) {
  const lines = JSON.stringify([...Array(80).keys()].map((n) => `line ${n}`));
  const nodes = `nodes: [for n in [${[...Array(60).keys()]}] {D & {input: {lines: ${lines}, from: db.id}}}]`;
  apply(root, `db: D\n${nodes}`);
  root.write("plan.html", root.run("dan", "plan", "-replace", "db", "-format", "html"));
  const id = root.store("dan", "-replace", "db");
  const url = await root.view();

  const lists = [
    [`${url}#under=nodes`, "#list"],
    [`${url}#tab=plans&plan=${id}`, "#inspector"],
    [`file://${root.dir}/plan.html`, "#list"],
  ];
  for (const [address, list] of lists) {
    for (const size of [LAPTOP, PHONE]) {
      const page = await root.open(address, size);
      for (const name of ["nodes[30]", "nodes[50]"]) {
        const row = `${list} [data-key="resource ${name}"]`;
        await page.press(row, "Enter");
        await shows(page, "#inspector:focus h2", name);
        await isInView(page, "#inspector h2 code");

        await page.locator("#inspector > :last-child").evaluate((last) => last.scrollIntoView(false));
        await page.keyboard.press("Escape");
        await page.waitForSelector(`${row}:focus`);
        await isInView(page, `${row} code`);
      }
      await page.close();
    }
  }

  // A click on another row starts its details at their top.
  const page = await root.open(lists[0][0], LAPTOP);
  for (const name of ["nodes[1]", "nodes[2]"]) {
    await page.click(`#list [data-key="resource ${name}"]`);
    await shows(page, "#inspector h2", name);
    await isInView(page, "#inspector h2 code");
    await page.locator("#inspector > :last-child").evaluate((last) => last.scrollIntoView(false));
  }
}

/** @param {Root} root */
export async function long_addresses_keep_both_ends(root) {
  applySites(root, ["blog", "shop", "a-shop-with-a-name-that-is-longer-than-the-list"]);
  const page = await root.open(`${await root.view()}#q=shop`, LAPTOP);
  await shows(page, "#list .found", "6 resources");

  const visibleText = (/** @type {Element} */ code) => [...code.children]
    .filter((part) => part.scrollWidth <= part.clientWidth + 1)
    .filter((part) => part.getBoundingClientRect().right <= code.getBoundingClientRect().right + 1)
    .map((part) => part.textContent).join("");
  const rows = await page.locator("#list a.row code").all();
  const texts = await Promise.all(rows.map((row) => row.evaluate(visibleText)));
  assert.equal(new Set(texts).size, 6, String(texts));
  assert.ok(texts.includes('module.site["shop"]..server'), String(texts));
}

/** @param {Root} root */
export async function a_box_of_neighbours_opens_on_those(root) {
  applyFolder(root, {
    "main.tf": `
resource "terraform_data" "hub" {}
resource "terraform_data" "reader" {
  count = 30
  input = terraform_data.hub.id
}
module "team" {
  source = "./team"
  hub    = terraform_data.hub.id
}`,
    "team/main.tf": `
variable "hub" {}
resource "terraform_data" "near" {
  count = 12
  input = var.hub
}
resource "terraform_data" "far" { count = 20 }`,
  });
  const page = await root.open(`${await root.view()}#resource=terraform_data.hub`, LAPTOP);
  await page.locator(".box.folded", { hasText: "12 resources" }).click();
  await draws(page, [...Array(12).keys()].map((n) => `module.team.terraform_data.near[${n}]`));
  await shows(page, "#caption", "Around terraform_data.hub");

  await page.click(box("module.team.terraform_data.near[3]"));
  await draws(page, ["module.team.terraform_data.near[3]", "terraform_data.hub"]);
}

/** @param {Root} root */
export async function twelve_instances_of_a_module_can_be_read(root) {
  applySites(root, [...Array(12).keys()].map((n) => `team-${n}`));
  const page = await root.open(await root.view(), LAPTOP);
  await shows(page, "#caption", "36 resources, folded into 12 boxes");

  const canvas = await page.locator("#canvas").boundingBox();
  const picture = await page.locator("#canvas > svg").boundingBox();
  assert.ok(picture.width <= canvas.width + 1 && picture.height <= canvas.height + 1);
  const scale = picture.width / Number(await page.getAttribute("#canvas > svg", "width"));
  assert.ok(13 * scale >= 10, `the type has ${13 * scale} px`);
}

/** @param {Root} root */
export async function a_link_may_spell_an_address_as_terraform_does(root) {
  applySites(root, ["shop"]);
  const name = 'module.site["shop"].terraform_data.page';
  const lines = JSON.stringify([...Array(80).keys()].map(String));
  root.write("site/page_override.tf", `resource "terraform_data" "page" { input = ${lines} }`);
  const id = root.store("dan");

  const page = await root.open(`${await root.view(id)}&resource=${encodeURIComponent(name)}`, LAPTOP);
  await shows(page, "#inspector h2", name);
  await page.waitForSelector(`${box("module.site.shop.terraform_data.page")}.selected`);

  // The reasons come before a long diff.
  await shows(page, "#inspector .diff", '"79"');
  await isInView(page, "#inspector .reasons");
}
