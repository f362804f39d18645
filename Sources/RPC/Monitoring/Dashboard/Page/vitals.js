// The key figures of a chain: head age, finality, throughput, pool size, missed slots and forks.

import { make } from "./dom.js";
import { chart, faultKey, level, rate, span } from "./chart.js";
import { count, duration, number, rough } from "./format.js";
import { figures } from "./parts.js";

/** The seconds since the head's timestamp; null at genesis, whose timestamp is arbitrary. */
const headAge = ({ blocks: [head] }) => (head?.height > 0 ? Math.max(0, Date.now() / 1000 - head.born) : null);

/** Whether the next block is overdue. Timestamps are whole seconds and a block takes time to commit, hence the margin. */
const isOverdue = (state) => Boolean(state.period) && !state.sync && !state.hasSuccessor && headAge(state) > 3 * state.period + 2;

/** The block intervals that passed without a block, between `block` and its parent. */
export const missedBefore = (block, parent, period) =>
  period && parent?.height > 0 && !block.isMined ? Math.max(0, Math.floor((block.time - parent.time) / period) - 1) : 0;

function head(state) {
  const age = state.stall?.seconds ?? headAge(state);
  const tone = state.stall ? "bad" : isOverdue(state) ? "late" : null;
  return [age === null ? "–" : duration(age), state.period ? `block time ${duration(state.period)}` : "", tone];
}

function finality({ final, height }) {
  if (final === null) return ["–", "no finalized block"];
  return [number(final), final >= height ? "at the head" : `${count(height - final, "block")} behind`];
}

function missedSlots(state) {
  const { blocks, period } = state;
  if (!period || blocks[0]?.isMined) return null;
  const past = blocks.reduce((sum, block, index) => sum + missedBefore(block, blocks[index + 1], period), 0);
  const missed = past + (isOverdue(state) ? Math.floor((state.stall?.seconds ?? headAge(state)) / period) : 0);
  return [number(missed), `last ${count(blocks.length, "block")}`, missed ? "late" : null];
}

/** The heights at which a fork tree's branches begin. */
const splits = (tree) => (tree?.branches.length ? [tree.number + 1, ...tree.branches.flatMap(splits)] : []);

function forks({ forks, forkTree, blocks }) {
  if (!forks) return null;
  const open = splits(forkTree);
  // All heights above an open split are contested because of it.
  const past = forks.filter(({ last }) => last >= (blocks.at(-1)?.height ?? 0) && last < Math.min(...open));
  if (open.length) return [number(open.length), past.length ? `unresolved, ${number(past.length)} earlier` : "unresolved", "forked"];
  const latest = past.at(-1);
  return [number(past.length), latest ? `latest at ${number(latest.first)}, depth ${number(latest.last - latest.first + 1)}` : `last ${count(blocks.length, "block")}`];
}

/** The figures. `refresh` takes the state of a `Watch`, with the cluster's `stall` and `forkTree`. */
export const vitals = () =>
  figures([
    ["Head age", head],
    ["Finalized", finality],
    ["Throughput", ({ pace }) => [pace === null ? "–" : rough(pace), "transactions/s"]],
    ["Pool", ({ pending, queued }) => [number(pending), queued ? `pending, ${number(queued)} queued` : "pending"]],
    ["Missed slots", missedSlots],
    ["Forks", forks],
  ]);

/** Throughput and pool size over time. */
export function activity() {
  const [throughput, pool] = [chart("Transactions per second", ["included, 10 s average"]), chart("Transaction pool", ["pending", "queued"])];
  const key = faultKey();
  const element = make("section", {}, make("div", { class: "charts" }, throughput, pool), key);
  element.refresh = ({ history, poolHistory, faultHistory }) => {
    element.hidden = history.length === 0;
    const seconds = span(history);
    throughput.update([rate(history, "transactions")], seconds, faultHistory);
    pool.update([level(poolHistory, "pending"), level(poolHistory, "queued")], seconds, faultHistory);
    key.update(faultHistory, seconds);
  };
  return element;
}
