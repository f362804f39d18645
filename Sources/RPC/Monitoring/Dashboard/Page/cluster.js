// A cluster as the dashboard sees it: one snapshot a second, and requests to stop, start and disrupt nodes.

import { leaves } from "./forks.js";
import { judge } from "./opinions.js";

const patience = 10000;

/** What is missing of a node that doesn't answer. */
const silent = { condition: null, note: null, height: null, pending: null };

/** Completes a snapshot: drops removed nodes, renumbers the others, and gives each the hash at the end of its `branch`. */
function normalize(snapshot) {
  const kept = [...snapshot.nodes.keys()].filter((index) => snapshot.nodes[index].state !== "removed");
  const places = new Map(kept.map((index, place) => [index, place]));
  const renumber = (indices) => indices.filter((index) => places.has(index)).map((index) => places.get(index));
  const ends = snapshot.forkTree ? leaves(snapshot.forkTree) : [];
  const nodes = kept.map((index) => snapshot.nodes[index]).map((node) => ({
    ...silent, ...node, peers: renumber(node.peers), cutPeers: renumber(node.cutPeers), impairedPeers: renumber(node.impairedPeers),
    branch: ends.find((leaf) => leaf.nodes.includes(node.name))?.hash ?? null,
  }));
  const arrival = ({ node, from, delayMs }) => ({ node: places.get(node), from: places.get(from), delayMs });
  return { ...snapshot, nodes, blocks: snapshot.blocks.map((block) => ({ ...block, arrivals: block.arrivals.map(arrival) })) };
}

/** The key is in the address that the cluster has printed. It stays in this tab, and out of addresses that are sent on. */
function takeKey() {
  const found = /^#key=(\w+)$/.exec(location.hash);
  if (found) {
    sessionStorage.setItem("key", found[1]);
    history.replaceState(null, "", "#/");
  }
  return sessionStorage.getItem("key");
}

export class Cluster {
  /** The last snapshot. */
  state = null;
  #key = takeKey();

  async next() {
    const response = await fetch(`/cluster${this.keySuffix}`, { signal: AbortSignal.timeout(patience) });
    if (!response.ok) throw new Error((await response.text()).trim());
    this.state = normalize(await response.json());
    return this.state;
  }

  /** The node whose chain is shown if the URL names none: the first healthy one, or else the one with the highest block. */
  get speaker() {
    const { nodes } = judge(this.state.nodes);
    const healthy = nodes.find((node) => ["well", "stalled"].includes(node.standing));
    return (healthy ?? nodes.toSorted((a, b) => (b.height ?? -1) - (a.height ?? -1))[0]).name;
  }

  /** The end of the paths of the snapshot, JSON-RPC and samples. Without the key, a node's `--http.api` and `--rpc.readonly` apply. */
  get keySuffix() {
    return this.#key === null ? "" : `/${this.#key}`;
  }

  get canControl() {
    return this.#key !== null;
  }

  /** Sends a `command` for a `node`, a `fault`, or the name of one to `clear`. Throws the reason of a refusal. */
  async ask(wish) {
    const response = await fetch("/cluster", {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ ...wish, key: this.#key }),
      signal: AbortSignal.timeout(patience),
    });
    if (!response.ok) throw new Error((await response.text()).trim());
  }
}
