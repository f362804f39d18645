// Header sync with one node. Announcements only trigger requests; nothing counts until the header chain has verified it.

import { Condition, yieldToEventLoop } from "./async.js";
import { HISTORY } from "./chain.js";

const BATCH_SIZE = 192;
/** The time without announcements after which the node is polled. */
const POLL_INTERVAL = 10_000;
/** The time after which verification yields to the page. */
const TIME_SLICE = 25;

/** The node's chain doesn't contain the trusted block, or has left the verified blocks. */
export class DivergedChainError extends Error {
  name = "DivergedChainError";
}

export class Follower {
  #eth;
  #chain;
  #emit;
  /** The newest announcement that hasn't been handled. */
  #announcement = null;
  #changed = new Condition();

  /** `emit(type, detail)` receives the events `head` and `progress`. */
  constructor(eth, chain, emit) {
    this.#eth = eth;
    this.#chain = chain;
    this.#emit = emit;
    eth.onClosed = () => this.#changed.notify();
    eth.onAnnouncement = (announcement) => {
      this.#announcement = announcement;
      this.#changed.notify();
    };
  }

  /** Fetches the trusted header `anchor.hash` if the chain is empty, and then all headers up to the node's head. */
  async catchUp(anchor) {
    const claimed = await this.#eth.status();
    if (!this.#chain.head) {
      const [item] = await this.#eth.headers(anchor.hash, 1);
      if (!item) throw new DivergedChainError(`the node doesn't have the trusted block ${anchor.hash}`);
      this.#chain.trust(this.#chain.parse(item), anchor);
      this.#emit("head", this.#chain.head);
    }
    await this.#download(claimed);
  }

  /** Follows new blocks. It ends only by throwing, when the session closes or the node sends an invalid header. */
  async follow() {
    for (;;) {
      if (!this.#announcement && !this.#eth.error) await this.#changed.wait(POLL_INTERVAL);
      if (this.#eth.error) throw this.#eth.error;
      const announced = this.#announcement ?? { number: this.#chain.head.number + 1 };
      this.#announcement = null;
      const header = announced.fields && this.#chain.parse(announced.fields);
      if (!header || !this.#add(header)) await this.#download(header ?? announced);
    }
  }

  #add(header) {
    const previous = this.#chain.head;
    const isLinked = this.#chain.add(header);
    if (this.#chain.head !== previous) this.#emit("head", this.#chain.head);
    return isLinked;
  }

  /** Downloads the node's canonical chain, unless the block `target` is known or too old to matter. */
  async #download(target) {
    const chain = this.#chain;
    if (chain.has(target.hash) || target.number < chain.firstReplaceable) return;
    let start = Math.min(target.number, chain.head.number + 1);
    let hasRewound = false;
    for (;;) {
      const items = await this.#eth.headers(start, BATCH_SIZE);
      if (!items.length) return;
      if (await this.#addBatch(items, start)) {
        start += items.length;
        this.#emit("progress", { current: chain.head.number, highest: Math.max(chain.head.number, target.number) });
        if (items.length < BATCH_SIZE && start > target.number) return;
      } else if (hasRewound) {
        throw new DivergedChainError(`the node's chain doesn't connect to the last ${HISTORY} verified blocks`);
      } else {
        // The node is on another branch, so the common ancestor is further back.
        hasRewound = true;
        start = chain.firstReplaceable;
      }
    }
  }

  /** Verifies consecutive headers from the number `start`. Returns false if a parent is unknown. */
  async #addBatch(items, start) {
    let deadline = performance.now() + TIME_SLICE;
    for (const [index, item] of items.entries()) {
      const header = this.#chain.parse(item);
      if (header.number !== start + index) throw new Error(`the node sent block ${header.number} instead of block ${start + index}`);
      if (!this.#add(header)) return false;
      if (performance.now() < deadline) continue;
      await yieldToEventLoop();
      if (this.#eth.error) throw this.#eth.error;
      deadline = performance.now() + TIME_SLICE;
    }
    return true;
  }
}
