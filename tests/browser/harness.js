// A root in a temporary directory, with pravo and Chromium to run on it.
// `PRAVO` names the binary, and `CHROMIUM` the browser if it is not on the path.

/** @import {ChildProcess} from "node:child_process" */
/** @import {Browser, BrowserContextOptions, Page} from "playwright-core" */

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import axe from "axe-core";
import { chromium } from "playwright-core";

const PRAVO = resolve(process.env.PRAVO ?? "target/debug/pravo");

/** Starts a headless Chromium that makes no requests of its own. */
export function launch() {
  const onPath = () => execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
  const args = ["--disable-gpu", "--disable-quic", "--disable-background-networking"];
  return chromium.launch({ executablePath: process.env.CHROMIUM ?? onPath(), args });
}

export class Root {
  home = mkdtempSync(join(tmpdir(), "pravo-browser-"));
  /** The errors of all pages, and their requests to other servers. @type {string[]} */
  errors = [];
  /** @type {ChildProcess[]} */
  children = [];

  /**
   * @param {Browser} browser
   * @param {string} name
   */
  constructor(browser, name) {
    this.browser = browser;
    this.dir = join(this.home, name);
  }

  /**
   * @param {string} path
   * @param {string} text
   */
  write(path, text) {
    mkdirSync(dirname(join(this.dir, path)), { recursive: true });
    writeFileSync(join(this.dir, path), text);
  }

  /** @param {string} user */
  options(user) {
    const env = { PATH: process.env.PATH, HOME: join(this.home, user), USER: user, PRAVO_OFFLINE: "1" };
    return { cwd: this.dir, env };
  }

  /**
   * Runs pravo as a user, and returns what it printed.
   * @param {string} user
   * @param {string[]} words
   */
  run(user, ...words) {
    return execFileSync(PRAVO, words, { ...this.options(user), encoding: "utf8", stdio: "pipe" });
  }

  /**
   * Stores a plan, and returns its ID.
   * @param {string} user
   * @param {string[]} flags
   * @returns {string}
   */
  store(user, ...flags) {
    return JSON.parse(this.run(user, "plan", "-store", "-json", ...flags)).id;
  }

  /**
   * Starts pravo without waiting for it.
   * @param {string[]} words
   */
  start(...words) {
    const child = spawn(PRAVO, words, { ...this.options("ada"), stdio: ["ignore", "pipe", "ignore"] });
    this.children.push(child);
    return child;
  }

  /**
   * Starts the viewer, and returns its address.
   * @param {string[]} words
   */
  async view(...words) {
    for await (const line of createInterface(this.start("view", "-no-open", ...words).stdout)) return line;
    throw new Error("the viewer printed no address");
  }

  /**
   * Opens an address in a browser profile of its own.
   * @param {string} url
   * @param {BrowserContextOptions} [options]
   */
  async open(url, options) {
    const page = await this.browser.newPage({ viewport: { width: 1440, height: 900 }, ...options });
    page.setDefaultTimeout(60_000);
    page.on("console", (message) => message.type() === "error" && this.errors.push(message.text()));
    page.on("pageerror", (error) => this.errors.push(String(error)));
    page.on("request", (request) => {
      if (new URL(request.url()).host !== new URL(url).host) this.errors.push(`asked for ${request.url()}`);
    });
    await page.goto(url);
    await page.locator("#title a").waitFor();
    return page;
  }

  /** Ends all that was started, and removes the directory. */
  async close() {
    await this.browser.close();
    for (const child of this.children) child.kill("SIGKILL");
    rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
  }
}

/**
 * Waits until an element contains a text.
 * @param {Page} page
 * @param {string} selector
 * @param {string | RegExp} text
 */
export function shows(page, selector, text) {
  return page.locator(selector).filter({ hasText: text }).first().waitFor();
}

/**
 * Returns the selector for the box of a resource.
 * @param {string} address
 */
export function box(address) {
  return `.box[data-key=${JSON.stringify(address)}]`;
}

/**
 * Waits until the picture has exactly these boxes.
 * @param {Page} page
 * @param {string[]} keys
 */
export async function draws(page, keys) {
  await page.locator(`#canvas > svg${keys.map((key) => `:has(${box(key)})`).join("")}`)
    .filter({ hasNot: page.locator(`.box:not(${keys.map(box).join(",")})`) }).waitFor();
}

/**
 * Fails if axe-core has a serious finding, in the light or the dark scheme.
 * @param {Page} page
 */
export async function isAccessible(page) {
  await page.evaluate(axe.source);
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    const findings = serious.map(({ id, nodes }) => `${id}: ${nodes[0].html}: ${nodes[0].failureSummary}`);
    assert.deepEqual(findings, [], colorScheme);
  }
}
