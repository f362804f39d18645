// Block propagation: how many nodes had the block over time, with the median and the 95th percentile.

import { draw, make, say, set } from "./dom.js";
import { count, milliseconds, number } from "./format.js";
import { note } from "./parts.js";

const [width, height] = [400, 100];

/** The nearest-rank percentile of `size` nodes' delays. It is null if the block hasn't reached that share of them. */
const percentile = (sorted, size, share) => sorted[Math.ceil(share * size) - 1] ?? null;

export function spread() {
  const [title, median, tail, origin, curve] = [make("h2"), make("b"), make("b"), note(""), draw("path", { class: "series0" })];
  const grid = draw("path", { class: "grid", d: `M0 0H${width}M0 ${height}H${width}` });
  const plot = draw("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img" }, grid, curve);
  const [size, end] = [make("span"), make("span")];
  const legend = make("figcaption", {}, make("ul", { class: "legend" }, make("li", { class: "series0" }, "nodes with the block")));
  const chart = make("figure", { class: "chart" }, legend, make("div", { class: "axis y" }, size, make("span", {}, "0")), plot, make("div", { class: "axis x" }, make("span", {}, "0 ms"), end));
  const figures = make("dl", { class: "figures" }, [["Median", median], ["95th percentile", tail]].map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value))));
  const element = make("section", { class: "side" }, title, figures, chart, origin);
  element.refresh = (block, nodes) => {
    element.hidden = !block;
    if (!block) return;
    const delays = block.arrivals.map((arrival) => arrival.delayMs);
    const total = nodes.filter((node) => node.isTimed).length;
    const limit = Math.max(1, 1.05 * delays.at(-1));
    say(title, `Block ${number(block.number)} propagation`);
    // The origin's own delay is 0 by definition, and would pull the percentiles down.
    say(median, milliseconds(percentile(delays.slice(1), total - 1, 0.5)));
    say(tail, milliseconds(percentile(delays.slice(1), total - 1, 0.95)));
    say(origin, `Reached ${number(delays.length)} of ${count(total, "node")}. Measured from ${nodes[block.arrivals[0].node].name}, the first node to have the block.`);
    say(size, number(total));
    say(end, milliseconds(limit));
    const steps = delays.map((delay, index) => `H${((width * delay) / limit).toFixed(1)}V${(height * (1 - (index + 1) / total)).toFixed(1)}`);
    set(curve, "d", `M0 ${height}${steps.join("")}H${width}`);
    set(plot, "aria-label", `${delays.length} of ${total} nodes had the block after ${milliseconds(delays.at(-1))}`);
  };
  return element;
}
