// The addresses of what the page shows. All of it is in the fragment, so a copied address shows the same to others.

import { make } from "./dom.js";
import { brief, number } from "./format.js";

/** What the fragment names: `#/block/12?at=node3` is the block 12 as node3 has it, and `#/node/node3` is that node. */
export function destination() {
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const [view, ...rest] = path.split("/").map((part) => {
    try {
      return decodeURIComponent(part);
    } catch {
      return part;
    }
  });
  const name = rest.join("/");
  return { view, name, at: new URLSearchParams(query).get("at") ?? (view === "node" ? name || null : null) };
}

/** The fragment of a view. The node of a cluster whose chain is shown stays the same, unless `at` names another. */
export function address(view, name = "", at = destination().at) {
  const query = at && !["node", "network"].includes(view) ? `?at=${encodeURIComponent(at)}` : "";
  return `#/${view}${name === "" ? "" : `/${encodeURIComponent(name)}`}${query}`;
}

export const link = (view, name, text, attributes = {}) => make("a", { href: address(view, name), ...attributes }, text);

const hexadecimal = (view) => (hex, isWhole = false) =>
  link(view, hex, isWhole ? hex : brief(hex), { class: "hex", title: isWhole ? null : hex });

export const account = hexadecimal("account");
export const transaction = hexadecimal("tx");
export const blockHash = hexadecimal("block");
export const block = (height) => link("block", String(height), number(height));

/** A block's proposer: the node of the cluster that has this validator address, or else the account; null if it is unknown. */
export function proposer(validator, cluster, isWhole = false) {
  const node = cluster?.state.nodes.find((node) => node.validator === validator);
  return validator && (node ? link("node", node.name, node.name) : account(validator, isWhole));
}
