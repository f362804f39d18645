// An account's transactions, newest first. Nodes keep no index by address, so this scans blocks backwards, one page at a time.

import { pageSize } from "./pager.js";
import { given } from "./rpc.js";

/** A page ends after this many blocks, even if it isn't full. */
const blocksPerPage = 200;
const blocksPerRequest = 10;

export class AccountHistory {
  #connection;
  #address;
  /** The account's transactions in the blocks of the last scan, by block hash. */
  #scanned = new Map();

  constructor(connection, address) {
    this.#connection = connection;
    this.#address = address;
  }

  /**
   * Reads the page that starts at a cursor, `{ height, skip }`: a block, and how many of its transactions earlier pages have shown.
   *
   * @returns the `items`, the `lowest` block scanned, and the cursor of the `next` page, which is null at the oldest stored block.
   */
  async page({ height, skip }) {
    const [items, visited] = [[], new Map()];
    const floor = Math.max(0, height - blocksPerPage + 1);
    let [wanted, fetched] = [null, new Map()];
    const result = (lowest, next) => {
      this.#scanned = visited;
      return { items, lowest, next };
    };
    for (let at = height; at >= floor; at--) {
      if (!this.#scanned.has(wanted) && !fetched.has(at)) fetched = await this.#fetch(at, at === height ? at : floor);
      const block = this.#scanned.get(wanted) ?? fetched.get(at);
      if (!block) return result(Math.min(height, at + 1), null);
      visited.set(block.hash, block);
      const first = at === height ? skip : 0;
      const taken = block.items.slice(first, first + pageSize - items.length);
      items.push(...taken);
      if (first + taken.length < block.items.length) return result(taken.length ? at : at + 1, { height: at, skip: first + taken.length });
      wanted = block.parent;
    }
    return result(floor, floor > 0 ? { height: floor - 1, skip: 0 } : null);
  }

  /** Fetches some blocks from `height` down, but none below `floor`. A block that the node has pruned maps to null. */
  async #fetch(height, floor) {
    const heights = Array.from({ length: Math.min(blocksPerRequest, height - floor + 1) }, (_, index) => height - index);
    const answers = await this.#connection.batch(heights.map((at) => ["eth_getBlockByNumber", `0x${at.toString(16)}`, true]));
    const involves = (item) => item.from === this.#address || item.to === this.#address;
    const digest = (block) => block && { hash: block.hash, parent: block.parentHash, items: block.transactions.filter(involves).reverse() };
    return new Map(heights.map((at, index) => [at, digest(given(answers[index]))]));
  }
}
