// The newest blocks of the chain, without asking twice for one.

import { given } from "./rpc.js";
import { quantity } from "./format.js";
import { isInTurn, proposers, round } from "./proposers.js";

const kept = 60;

const hexadecimal = (height) => `0x${height.toString(16)}`;

export class Blocks {
  /** The newest first; each follows its successor's `parentHash`. */
  list = [];
  #connection;

  constructor(connection) {
    this.#connection = connection;
  }

  /** Fetches what is new, and what another branch has replaced. */
  async follow(height, hash = null) {
    const byHeight = new Map(this.list.map((block) => [block.height, block]));
    const lowest = Math.max(0, height - kept + 1);
    if (hash && byHeight.get(height)?.hash !== hash) byHeight.delete(height);
    // After a reorganization, each round reaches twice as far back.
    for (let reach = 1; ; reach *= 2) {
      const missing = [];
      for (let at = lowest; at <= height; at++) if (!byHeight.has(at)) missing.push(at);
      if (missing.length === 0) break;
      const answers = await this.#connection.batch(missing.map((at) => ["eth_getBlockByNumber", hexadecimal(at), false]));
      const blocks = answers.map((answer) => given(answer)).filter(Boolean);
      const addresses = await proposers(this.#connection, blocks);
      blocks.forEach((block, index) => byHeight.set(Number(block.number), digest(block, addresses[index])));
      const torn = [...byHeight.values()].filter(({ height, parent }) => byHeight.has(height - 1) && byHeight.get(height - 1).hash !== parent);
      if (torn.length === 0 || blocks.length < missing.length) break;
      for (const { height } of torn) for (let step = 1; step <= reach; step++) byHeight.delete(height - step);
    }
    this.list = [...byHeight.values()].filter((block) => block.height >= lowest && block.height <= height).sort((a, b) => b.height - a.height);
  }

  /** Transactions per second over the last 10 s, or the last block if that took longer. It falls to 0 in a stall. Null without blocks. */
  get pace() {
    // The genesis block has an arbitrary timestamp.
    const blocks = this.list.filter((block) => block.height > 0);
    if (blocks.length < 2) return null;
    const [head, now] = [blocks[0], Date.now() / 1000];
    const before = blocks.find((block) => block.time <= head.time - 10) ?? blocks.at(-1);
    const seconds = Math.max(1, head.time - before.time);
    if (now - head.born > Math.max(10, (3 * seconds) / (head.height - before.height))) return 0;
    return blocks.filter((block) => block.height > before.height).reduce((sum, block) => sum + block.transactions.length, 0) / seconds;
  }
}

const digest = (block, proposer) => ({
  height: Number(block.number),
  hash: block.hash,
  parent: block.parentHash,
  time: Number(block.timestamp),
  // The latest time at which it was made, by this clock. The chain's clock may be ahead.
  born: Math.min(Number(block.timestamp), Date.now() / 1000),
  transactions: block.transactions,
  gasUsed: Number(block.gasUsed),
  gasLimit: Number(block.gasLimit),
  size: quantity(block.size),
  proposer,
  round: round(block),
  isInTurn: isInTurn(block),
  // Proof of work has no slots.
  isMined: Number(block.difficulty) > 2 && Number(block.nonce) !== 0,
});
