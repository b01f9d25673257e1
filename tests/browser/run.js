// Runs one scenario by its name. `tests/suite/front_ends/browser.rs` has a test for each.

import assert from "node:assert/strict";
import { Root, launch } from "./harness.js";
import * as navigation from "./navigation.js";
import * as basics from "./scenarios.js";
import * as statements from "./statements.js";

const scenarios = { ...basics, ...navigation, ...statements };
const root = new Root(await launch(), "shop");
try {
  await scenarios[process.argv[2]](root);
  assert.deepEqual(root.errors, [], "the console has errors");
} finally {
  await root.close();
}
