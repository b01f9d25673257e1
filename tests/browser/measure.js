// Measures the viewer of a root for `benches/view.rs`: `node measure.js PRAVO ROOT`.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { launch } from "./harness.js";

const [pravo, cwd] = process.argv.slice(2);
const browser = await launch();
const page = await browser.newPage();

let start = performance.now();
const server = spawn(pravo, ["view", "-no-open"], { cwd, stdio: ["ignore", "pipe", "ignore"] });
try {
  const url = String(await once(server.stdout, "data")).trim();
  await page.goto(url, { waitUntil: "commit" });
  await page.waitForFunction(() => document.querySelector(".box"));
  console.log(`first picture, from the start of the command: ${Math.round(performance.now() - start)} ms`);

  // A person needs a moment to begin typing, in which the server prepares the search.
  await page.waitForTimeout(2000);
  for (const words of ["vm-512-3", "10.1.", "subnet 77", "null", "nothing"]) {
    start = performance.now();
    const { matches } = await (await fetch(`${url}api/list?q=${words}`)).json();
    console.log(`search "${words}", ${matches} matches: ${Math.round(performance.now() - start)} ms`);
  }

  // During a reload the server holds two snapshots.
  await page.reload();
  await page.waitForTimeout(10_000);
  const peak = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, "utf8"));
  console.log(`peak memory of the server, after a reload: ${Math.round(peak[1] / 1024)} MB`);
} finally {
  server.kill();
  await browser.close();
}
