// What a node is downloading, and how long that will take.

import { keep, make, say } from "./dom.js";
import { duration, number, rough } from "./format.js";
import { section } from "./parts.js";

const titles = {
  headers: "Headers", bodies: "Bodies", receipts: "Receipts", accessLists: "Access lists", blocks: "Blocks", accounts: "Accounts",
  slots: "Storage", codes: "Bytecode", tries: "Tries", nodes: "Trie nodes", state: "State",
};

/** A stage as `[name, done, total, rate, seconds left]`. */
function stagesOf(sync) {
  const stages = (sync.stages ?? []).map((stage) => [stage.name, Number(stage.block), Number(stage.total), stage.blocksPerSecond, stage.secondsLeft]);
  return stages.length ? stages : [["blocks", Number(sync.currentBlock), Number(sync.highestBlock)]];
}

function bar([name]) {
  const [progress, words] = [make("progress", { "aria-label": titles[name] ?? name }), make("span")];
  const element = make("li", {}, make("b", {}, titles[name] ?? name), progress, words);
  element.update = ([, done, total, rate, left]) => {
    progress.max = Math.max(1, total);
    progress.value = Math.min(done, total);
    const parts = [`${number(done)} of ${number(total)}`, rate ? `${rough(rate)}/s` : null, left ? `${duration(left)} left` : null];
    say(words, parts.filter(Boolean).join(" · "));
  };
  return element;
}

export function stages() {
  const list = make("ul", { class: "stages" });
  const element = section("Sync progress", list);
  element.refresh = ({ sync }) => {
    element.hidden = !sync;
    if (sync) keep(list, stagesOf(sync), ([name]) => name, bar);
  };
  return element;
}
