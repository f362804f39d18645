// The table of the latest blocks, with each one's proposer and round.

import { keep, make, say } from "./dom.js";
import { ago, count, number } from "./format.js";
import { block, proposer } from "./links.js";
import { row, section, table } from "./parts.js";
import { missedBefore } from "./vitals.js";

const columns = [["Block"], ["Age"], ["Proposer"], ["Round", "round"], ["Txs", "number"], ["Gas used", "number wide"], ["Size", "number wide"]];

/** The round of a BFT block, or the turn of a Clique block. */
const turn = ({ round, isInTurn }) => (round !== null ? number(round) : isInTurn === null ? "–" : isInTurn ? "in turn" : "out of turn");

const line = (cluster) => (item) => {
  const [age, remarks] = [make("span"), make("small", { class: "late" })];
  const share = item.gasLimit ? `${((100 * item.gasUsed) / item.gasLimit).toFixed(item.gasUsed ? 1 : 0)} %` : "–";
  const round = make("span", { class: item.round > 0 || item.isInTurn === false ? "late" : null }, turn(item));
  const cells = [[block(item.height), remarks], age, proposer(item.proposer, cluster) ?? "–", round, number(item.transactions.length), share, number(item.size)];
  const element = row(columns, cells);
  element.update = ({ missed, rivals }) => {
    say(age, item.height > 0 ? ago(item.time) : "genesis");
    say(remarks, [missed && `${count(missed, "slot")} missed`, rivals && `fork: ${count(rivals, "competing block")}`].filter(Boolean).join(", "));
  };
  return element;
};

/** Creates a table of up to `limit` blocks. `refresh` takes the state of a `Watch`. */
export function recentBlocks(limit, cluster) {
  const { body, element: list } = table("Latest blocks", columns);
  const element = section("Latest blocks", list);
  list.className = "blocks";
  element.refresh = ({ blocks, period, contested }) => {
    const items = blocks.slice(0, limit).map((item, index) => ({
      ...item,
      missed: missedBefore(item, blocks[index + 1], period),
      rivals: contested?.find(({ number }) => number === item.height)?.hashes.filter((hash) => hash !== item.hash).length,
    }));
    say(list.querySelector("th:nth-child(4)"), blocks.some((item) => item.isInTurn !== null) ? "Turn" : "Round");
    list.classList.toggle("no-rounds", items.every((item) => turn(item) === "–"));
    keep(body, items, (item) => item.hash, line(cluster));
  };
  return element;
}
