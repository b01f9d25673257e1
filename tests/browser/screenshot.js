// Makes `docs/guides/viewer.png` from the example `docs/examples/sites`. Run it in the project's root.

import { readFileSync } from "node:fs";
import { Root, launch, shows } from "./harness.js";

const root = new Root(await launch(), "sites");
try {
  for (const file of ["main.tf", "site/main.tf"]) root.write(file, readFileSync(`docs/examples/sites/${file}`, "utf8"));
  root.run("ada", "init");
  root.run("ada", "apply", "-auto-approve", "-reason", "Serve three sites");
  root.store("eve", "-replace", 'module.site["shop"].local_file.server', "-reason", "Write the configuration again");
  const port = 'module.site["shop"].random_integer.port';
  const id = root.store("dan", "-replace", port, "-reason", "Give the shop another port");
  const url = `${await root.view(id)}&resource=module.site.shop.random_integer.port`;
  const page = await root.open(url, { viewport: { width: 1440, height: 620 }, deviceScaleFactor: 1.5 });
  await shows(page, "#inspector", "Why");
  await page.screenshot({ path: "docs/guides/viewer.png" });
} finally {
  await root.close();
}
