// Groups competing blocks into forks: one split is one fork, however long its branches grow.

import { given } from "./rpc.js";

/** The heights at which a node has received more than one block, each `{ number, hashes }`, in ascending order. */
export const contestedHeights = (arrivals) =>
  [...Map.groupBy(arrivals, (arrival) => Number(arrival.number))]
    .filter(([, blocks]) => blocks.length > 1)
    .map(([number, blocks]) => ({ number, hashes: blocks.map(({ hash }) => hash) }))
    .sort((a, b) => a.number - b.number);

export class Forks {
  #connection;
  /** The parent hash of each competing block; null if the node lacks the block. */
  #parents = new Map();

  constructor(connection) {
    this.#connection = connection;
  }

  /** Returns the `first` and `last` contested height of each fork. Adjacent heights are one fork, unless siblings begin another. */
  async group(contested) {
    const hashes = contested.flatMap(({ hashes }) => hashes);
    const missing = hashes.filter((hash) => !this.#parents.has(hash));
    const headers = await this.#connection.batch(missing.map((hash) => ["eth_getHeaderByHash", hash]));
    missing.forEach((hash, index) => this.#parents.set(hash, given(headers[index])?.parentHash ?? null));
    this.#parents = new Map(hashes.map((hash) => [hash, this.#parents.get(hash)]));
    const forks = [];
    for (const { number, hashes } of contested) {
      const parents = hashes.map((hash) => this.#parents.get(hash)).filter(Boolean);
      if (forks.at(-1)?.last === number - 1 && new Set(parents).size === parents.length) forks.at(-1).last = number;
      else forks.push({ first: number, last: number });
    }
    return forks;
  }
}

/** The ends of a fork tree's branches. */
export const leaves = (tree) => (tree.branches.length ? tree.branches.flatMap(leaves) : [tree]);
