// The roots that several scenarios use.

/** @import {Root} from "./harness.js" */

export const SHOP = `
net: vpc:    D & {input: "10.0.0.0/16"}
net: subnet: D & {input: net.vpc.id}
db:  D & {input: {subnet: net.subnet.id, engine: "postgres"}}
web: D & {input: db.id}
dns: D & {input: "shop.example"}
`;

/**
 * @param {Root} root
 * @param {string} resources
 */
export function declare(root, resources) {
  root.write("main.cue", `package shop
import (
  "pravo.dev/pravo"
  "pravo.dev/providers/hashicorp/local"
  "pravo.dev/providers/terraform.io/builtin/terraform"
)
$settings: pravo.#Settings
$local: local.#Provider
$terraform: terraform.#Provider
let D = $terraform.#Resource.terraform_data
${resources}`);
}

/**
 * @param {Root} root
 * @param {string} resources
 */
export function apply(root, resources) {
  declare(root, resources);
  root.run("ada", "init");
  root.run("ada", "apply", "-auto-approve");
}

/**
 * Returns the data source `gate`, which holds up an apply until the file `open` exists.
 * @param {string} input A value that is known only in the apply.
 */
export function gate(input) {
  return `gate: $local.#Data.local_command & {
    command: "sh", arguments: ["-c", "for i in $(seq 900); do [ -e open ] && break; sleep 0.1; done", ${input}]
  }`;
}

/**
 * Writes a Terraform folder, and applies it.
 * @param {Root} root
 * @param {Record<string, string>} files
 */
export function applyFolder(root, files) {
  for (const [path, text] of Object.entries(files)) root.write(path, text);
  root.run("ada", "init");
  root.run("ada", "apply", "-auto-approve");
}
