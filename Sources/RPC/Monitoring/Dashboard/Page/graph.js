// The network graph: links between peers, active faults, and the path of the latest block.

import { draw, keep, make, say, set } from "./dom.js";
import { address } from "./links.js";
import { arrangeSides } from "./layout.js";

const [marginX, marginY] = [72, 68];
const isCalm = matchMedia("(prefers-reduced-motion: reduce)");

/** The duration of a block's animation in milliseconds, however fast it propagated. */
const showing = 900;

/** The kinds of lines, by CSS class. */
const legends = { links: "peer link", way: "block path", impaired: "degraded link", cut: "blocked link" };

/** The pairs of nodes in which one lists the other under `field`, each once. */
function pairs(nodes, field) {
  const found = nodes.flatMap((node, one) => node[field].map((other) => [Math.min(one, other), Math.max(one, other)]));
  return new Map(found.map((pair) => [String(pair), pair]));
}

export class Graph {
  /** On a small screen the same marks need more of the width. */
  #size = matchMedia("(max-width: 44rem)").matches ? [520, 480] : [1000, 480];
  #lines = Object.fromEntries(["links", "impaired", "cut"].map((name) => [name, draw("path", { class: name })]));
  #borders = draw("g", { class: "borders" });
  #way = draw("g", { class: "way" });
  #nodes = draw("g");
  #picture = draw("svg", { class: "graph", viewBox: `0 0 ${this.#size.join(" ")}`, role: "img" }, Object.values(this.#lines), this.#borders, this.#way, this.#nodes);
  #legend = make("ul", { class: "legend" });
  element = make("div", {}, this.#picture, this.#legend);
  #layout = null;
  #form = "";
  #lastBlock = null;

  /** @param nodes judged (opinions.js). @param block the latest one with its arrivals; null if there is none. */
  update(nodes, block) {
    const [all, cut, impaired] = ["peers", "cutPeers", "impairedPeers"].map((field) => pairs(nodes, field));
    const open = [...all.values()].filter((pair) => !cut.has(String(pair)));
    this.#arrange(nodes, open);
    const lines = { links: open.filter((pair) => !impaired.has(String(pair))), impaired: [...impaired.values()], cut: [...cut.values()] };
    for (const [name, list] of Object.entries(lines)) {
      set(this.#lines[name], "d", list.map(([one, other]) => `M${this.#at(one)}L${this.#at(other)}`).join(""));
      set(this.#lines[name], "opacity", Math.max(0.16, Math.min(1, 40 / Math.max(1, list.length))).toFixed(2));
    }
    const names = nodes.length <= 16;
    keep(this.#nodes, nodes.map((node, index) => ({ ...node, index })), (node) => `${node.name} ${names}`, (node) => this.#node(node, names));
    const isOpen = new Set(open.map(String));
    const way = (block?.arrivals ?? []).filter(({ node, from }) => typeof from === "number" && isOpen.has(String([Math.min(node, from), Math.max(node, from)])));
    this.#showWay(block, way);
    const shown = Object.keys(legends).filter((name) => (lines[name] ?? way).length > 0);
    keep(this.#legend, shown, (name) => name, (name) => make("li", { class: name }, legends[name]));
    set(this.#picture, "aria-label", `Network of ${nodes.length} nodes${this.#layout.borders.length ? ", partitioned" : ""}; the Nodes table has the details`);
  }

  #arrange(nodes, links) {
    const neighbours = nodes.map(() => []);
    for (const [one, other] of links) {
      neighbours[one].push(other);
      neighbours[other].push(one);
    }
    const sides = nodes.map((node) => node.side ?? 0);
    const form = JSON.stringify([neighbours, sides]);
    if (form === this.#form) return;
    this.#form = form;
    // A few nodes look best in a regular shape; of many, each stays near its previous position.
    this.#layout = arrangeSides(neighbours, sides, nodes.length > 16 ? this.#layout?.places : null);
    this.#borders.replaceChildren(...this.#layout.borders.flatMap((share) => {
      const x = this.#x(share);
      return [draw("path", { d: `M${x} 28V${this.#size[1]}` }), draw("text", { x, y: 18 }, "partition")];
    }));
  }

  #x(share) {
    return (marginX + share * (this.#size[0] - 2 * marginX)).toFixed(1);
  }

  #at(index) {
    const { x, y } = this.#layout.places[index];
    return `${this.#x(x)} ${(marginY + y * (this.#size[1] - 2 * marginY)).toFixed(1)}`;
  }

  #node(node, hasName) {
    const [title, detail, ring] = [draw("title"), draw("text", { class: "detail" }), draw("circle", { r: 18, class: "faulty" })];
    const label = draw("text", { y: 4, class: hasName ? null : "inner" }, hasName ? node.name : node.name.replace(/^\D+/, ""));
    const marks = [draw("circle", { r: 22, class: "reach" }), ring, draw("circle", { r: hasName ? 11 : 12, class: "dot" })];
    const element = draw("a", { href: address("node", node.name), tabindex: "-1" }, title, marks, label, hasName && detail);
    element.update = (node) => {
      set(element, "class", `${node.standing}${node.isForked ? " forked" : ""}`);
      set(element, "transform", `translate(${this.#at(node.index).replace(" ", ",")})`);
      set(ring, "visibility", node.faults.length ? null : "hidden");
      const details = [node.region, ...node.faults, node.height === null && node.state].filter(Boolean);
      say(title, `${node.name} ${node.words}${details.length ? ` (${details.join(", ")})` : ""}`);
      if (!hasName) return;
      // Labels go on the outer side, where there are fewer lines.
      const top = this.#layout.places[node.index].y < 0.4 ? (details.length ? -44 : -26) : 40;
      set(label, "y", top);
      set(detail, "y", top + 19);
      say(detail, details.join(" · "));
    };
    return element;
  }

  /** Draws each hop of the block as a line. For a new block they appear in order, slowed down to be visible. */
  #showWay(block, hops) {
    const isNew = block && block.hash !== this.#lastBlock;
    this.#lastBlock = block?.hash ?? null;
    keep(this.#way, hops, (hop) => `${hop.node}`, () => {
      const line = draw("path");
      line.update = (hop) => set(line, "d", `M${this.#at(hop.from)}L${this.#at(hop.node)}`);
      return line;
    });
    if (!isNew || isCalm.matches) return;
    const longest = Math.max(1, ...block.arrivals.map((arrival) => arrival.delayMs));
    const delay = (arrival) => (showing * arrival.delayMs) / longest;
    hops.forEach((hop, index) => this.#way.children[index]?.animate([{ opacity: 0 }, { opacity: 1 }], { delay: delay(hop), duration: 250, fill: "backwards" }));
    for (const arrival of block.arrivals) {
      const dot = this.#nodes.children[arrival.node]?.querySelector(".dot");
      dot?.animate([{ transform: "scale(1)" }, { transform: "scale(1.35)" }, { transform: "scale(1)" }], { delay: delay(arrival), duration: 450, easing: "ease-out" });
    }
  }
}
