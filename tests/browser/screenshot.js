// Makes `docs/guides/viewer.png` from the example `docs/examples/web`. Run it in the project's root.

import { readFileSync } from "node:fs";
import { Root, launch, shows } from "./harness.js";

const root = new Root(await launch(), "web");
try {
  root.write("web.cue", readFileSync("docs/examples/web/web.cue", "utf8"));
  root.run("ada", "init");
  root.run("ada", "apply", "-auto-approve", "-reason", "Serve three sites");
  root.store("eve", "-replace", "configs.blog", "-reason", "Write the blog's configuration again");
  const id = root.store("dan", "-replace", "ports.shop", "-reason", "Give the shop another port");
  const url = `${await root.view(id)}&resource=ports.shop`;
  const page = await root.open(url, { viewport: { width: 1440, height: 620 }, deviceScaleFactor: 1.5 });
  await shows(page, "#inspector", "Why");
  await page.screenshot({ path: "docs/guides/viewer.png" });
} finally {
  await root.close();
}
