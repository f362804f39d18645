// Classifies the nodes of a cluster, and summarizes the result. The cluster reports stalls, lag, partitions and forks.

import { duration, number } from "./format.js";

/** The most frequent value; the first of them if there are several. */
function commonest(values) {
  const counts = new Map();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0] ?? null;
}

const isSeparated = (node) => ["cut off", "no peers"].includes(node.condition);

/**
 * Gives each node a `standing`: `well`, `stalled`, `behind`, `alone` (cut off), `other` (on another branch), `away` (stopped, paused or
 * starting) or `lost` (dead or unresponsive), and `words` that complete a sentence about it.
 */
export function judge(nodes) {
  const connected = nodes.filter((node) => node.height !== null && !isSeparated(node));
  const branch = commonest(connected.map((node) => node.branch).filter(Boolean));
  const judged = nodes.map((node) => ({ ...node, isForked: Boolean(node.branch && branch) && node.branch !== branch })).map((node) => ({ ...node, ...standing(node) }));
  const well = judged.filter((node) => node.standing === "well");
  // The newest block that all healthy nodes have.
  const top = well.length ? Math.min(...well.map((node) => node.height)) : Math.max(0, ...nodes.map((node) => node.height ?? 0));
  return { top, nodes: judged, well: well.length, branch };
}

function standing(node) {
  if (["dead", "no answer"].includes(node.state)) return { standing: "lost", words: node.state === "dead" ? "has died" : "is not responding" };
  if (node.height === null) return { standing: "away", words: `is ${node.state}` };
  const { isForked } = node;
  if (isSeparated(node)) return { standing: "alone", words: node.condition === "no peers" ? "has no peers" : isForked ? "is cut off and on another branch" : "is cut off" };
  if (isForked) return { standing: "other", words: "is on another branch" };
  if (node.condition === "stalled") return { standing: "stalled", words: "is stalled" };
  if (node.condition || node.state === "syncing") return { standing: "behind", words: `is ${node.condition ?? node.state}` };
  return { standing: "well", words: "is up" };
}

export function headline({ nodes, well, top }, { stall, forkTree, finalityStall }) {
  if (stall) return `Chain stalled at block ${number(stall.height)} for ${duration(stall.seconds)}`;
  if (finalityStall) return finalityStall.split(":")[0];
  if (forkTree) return `Chain forked ${forkTree.hash ? "after" : "at or before"} block ${number(forkTree.number)}`;
  if (well === 0) return "No node is in sync";
  if (nodes.length === 1) return `1 node at block ${number(top)}`;
  if (well === 1) return `1 of ${number(nodes.length)} nodes is in sync at block ${number(top)}`;
  if (well === nodes.length) return `${number(well)} nodes agree on block ${number(top)}`;
  return `${number(well)} of ${number(nodes.length)} nodes agree on block ${number(top)}`;
}

/** The nodes with a problem of their own, grouped by problem: `{ standing, words, sentence }`. */
export function exceptions(nodes) {
  const groups = Map.groupBy(nodes.filter((node) => !["well", "stalled"].includes(node.standing)), (node) => `${node.standing} ${node.words}`);
  return [...groups.values()].map((group) => {
    const names = group.slice(0, 6).map((node) => node.name);
    if (group.length > names.length) names.push(`${group.length - names.length} more`);
    const who = names.length > 1 ? `${names.slice(0, -1).join(", ")} and ${names.at(-1)}` : names[0];
    const { standing, words } = group[0];
    const verb = group.length > 1 ? words.replace(/^has /, "have ").replace(/^is /, "are ") : words;
    return { standing, words, sentence: `${who} ${verb}.` };
  });
}
