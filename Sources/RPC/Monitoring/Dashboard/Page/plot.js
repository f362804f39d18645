// The bar chart of transactions per block.

import { keep, make, say, set } from "./dom.js";
import { address } from "./links.js";
import { ago, count, number } from "./format.js";

/** A bar for each of the newest blocks, as high as its share of transactions; the newest is at the right. */
export function pulse() {
  const bars = make("div", { class: "pulse", "aria-hidden": "true" });
  const [scale, first, last] = [make("span"), make("span"), make("span")];
  const element = make("figure", { class: "bars" }, make("figcaption", { class: "axis x" }, scale), bars, make("div", { class: "axis x" }, first, last));
  element.update = (blocks) => {
    const peak = Math.max(0, ...blocks.map((block) => block.transactions.length));
    const most = Math.max(1, peak);
    say(scale, `Transactions per block, peak ${number(peak)}`);
    say(first, `block ${number(blocks.at(-1)?.height)}`);
    say(last, `block ${number(blocks[0]?.height)}`);
    keep(bars, [...blocks].reverse(), (block) => block.hash, () => {
      const bar = make("a", { tabindex: "-1" }, make("i"));
      bar.update = (block) => {
        set(bar, "href", address("block", String(block.height)));
        set(bar, "title", `Block ${number(block.height)}, ${count(block.transactions.length, "transaction")}, ${ago(block.time)}`);
        bar.firstChild.style.height = `${(100 * block.transactions.length) / most}%`;
      };
      return bar;
    });
  };
  return element;
}
