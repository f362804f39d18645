// A cluster's fork as a tree: the common ancestor, and each branch with its length, head and nodes.

import { keep, make, say, set } from "./dom.js";
import { leaves } from "./forks.js";
import { brief, count, number } from "./format.js";
import { address, link } from "./links.js";

/** A longer run of blocks is drawn with this many. */
const maxBlocks = 16;

/** One run of blocks without a split, followed by its branches. `update` takes the run, with its `parent` and the `main` leaf. */
function run() {
  const [title, hash, role] = [make("b"), make("a", { class: "hex" }), make("small")];
  const [length, blocks, nodes, branches] = [make("small"), make("span"), make("p", { class: "members" }), make("ul")];
  const edge = make("div", { class: "edge" }, length, blocks);
  const element = make("li", {}, edge, make("div", { class: "tip" }, make("p", {}, title, " ", hash), role, nodes), branches);
  element.update = (item) => {
    const { parent, main } = item;
    const ends = leaves(item);
    const isSplit = item.branches.length > 0;
    const size = parent ? item.number - parent.number : 0;
    set(element, "class", `${isSplit ? "split" : "leaf"} ${!parent ? "root" : ends.some((leaf) => leaf.hash === main) ? "main" : "rival"}`);
    edge.hidden = !parent;
    if (parent) say(length, `${parent.hash ? "" : "over "}${count(size, "block")}`);
    // The tip is the last block.
    keep(blocks, Array(Math.max(0, Math.min(maxBlocks, size - 1))).keys(), (index) => index, () => make("i"));
    say(title, item.hash ? `Block ${number(item.number)}` : `Before block ${number(item.number)}`);
    say(hash, item.hash ? brief(item.hash) : "");
    // Only a node on this branch has the block.
    const holder = ends[0].nodes.find((name) => item.heads.get(name) === ends[0].hash) ?? ends[0].nodes[0];
    set(hash, "href", item.hash ? address("block", item.hash, holder) : null);
    say(role, isSplit ? (parent ? "splits again" : "common ancestor") : "");
    keep(nodes, item.nodes, (name) => name, (name) => link("node", name, name));
    keep(branches, item.branches.map((branch, index) => ({ ...branch, index, parent: item, main, heads: item.heads })), ({ index }) => index, run);
  };
  return element;
}

/** `update` takes a snapshot of the cluster, and the hash at the end of the main branch. */
export function forkTree() {
  const list = make("ul", { class: "tree", "aria-label": "Fork tree" });
  const element = make("section", {}, list);
  element.className = "fork";
  element.update = ({ forkTree: tree, nodes }, main) => {
    element.hidden = !tree;
    const heads = new Map(nodes.map((node) => [node.name, node.hash]));
    keep(list, tree ? [{ ...tree, main, heads }] : [], () => "root", run);
  };
  return element;
}
