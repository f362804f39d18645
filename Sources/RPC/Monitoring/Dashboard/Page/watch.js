// Polls one node's status, history and latest blocks.

import { Blocks } from "./blocks.js";
import { contestedHeights, Forks } from "./forks.js";
import { given } from "./rpc.js";
import { quantity } from "./format.js";

export class Watch {
  /** The last state; null before the first. */
  state = null;
  #connection;
  #withPeers;
  #blocks;
  #history = [];
  #pool = [];
  #events = [];
  #capabilities = [];
  #forks;
  #contested = null;
  #askedAt = 0;

  /** @param {boolean} withPeers whether to poll peers and bandwidth as well. */
  constructor(connection, withPeers = false) {
    this.#connection = connection;
    this.#withPeers = withPeers;
    this.#blocks = new Blocks(connection);
    this.#forks = new Forks(connection);
  }

  /**
   * Polls the node. A value is null if the node's operator hasn't enabled its method.
   *
   * @param pinned the `{ number, hash, pending, queued, contested }` of a cluster's snapshot, to describe that moment instead of now.
   */
  async next(pinned = null) {
    const now = Date.now() / 1000;
    // Some responses are long, or change slowly.
    const isTurn = now - this.#askedAt >= 5;
    const isGap = now - this.#askedAt >= 20;
    const calls = Object.entries({
      height: ["eth_blockNumber"], pool: ["txpool_status"], sync: ["eth_syncing"], status: ["starling_status"],
      final: ["eth_getBlockByNumber", "finalized", false], history: ["starling_history", isGap ? "0x168" : "0x3"],
      ...(isTurn && !pinned && { arrivals: ["starling_blockArrivals", "0x80"] }),
      ...(this.#withPeers && { peerCount: ["net_peerCount"], bandwidth: ["starling_bandwidth"], peers: ["admin_peers"] }),
      ...(this.#withPeers && isTurn && { events: ["starling_peerEvents", "0x80"], capabilities: ["starling_capabilities"] }),
    });
    const [answers, kept] = await Promise.all([this.#connection.batch(calls.map(([, call]) => call)), isGap && this.#connection.keptSamples()]);
    if (kept) this.#history = kept;
    const found = Object.fromEntries(calls.map(([name], index) => [name, given(answers[index])]));
    const { status, bandwidth, peers } = found;
    if (isTurn) [this.#askedAt, this.#events] = [now, found.events ?? []];
    if (isTurn) this.#capabilities = found.capabilities ?? [];
    // A node that gets its blocks from a consensus client has no arrivals.
    if (isTurn) this.#contested = found.arrivals?.length ? contestedHeights(found.arrivals) : null;
    // The calls of a batch see different moments, so one response sets the head and the pool for all panels.
    const head = pinned ?? status ?? { number: found.height, ...found.pool };
    const [height, pending, queued] = [Number(head.number), quantity(head.pending), quantity(head.queued)];
    const contested = pinned?.contested ?? this.#contested;
    const history = this.#merge(found.history ?? [], now);
    this.#pool = [...this.#pool.slice(-599), { time: now, pending, queued }];
    const [forks] = await Promise.all([contested && this.#forks.group(contested), this.#blocks.follow(height, head.hash)]);
    this.state = {
      // A chain that skips empty blocks has no slots to miss.
      period: status?.emptyBlockPeriod ? 0 : quantity(status?.period),
      height, final: found.final ? Math.min(height, Number(found.final.number)) : null, peerCount: peers?.length ?? quantity(found.peerCount), pending, queued,
      sync: found.sync || null, status, peers, events: this.#events, contested, forks, blocks: this.#blocks.list, pace: this.#blocks.pace,
      history, poolHistory: [...history.filter(({ time }) => time < this.#pool[0].time), ...this.#pool], bandwidth, capabilities: this.#capabilities,
    };
    return this.state;
  }

  /** Adds the node's samples, which are 10 s apart. Returns all with a `time` on the browser's clock, even if the node's is wrong. */
  #merge(fresh, now) {
    this.#history = [...this.#history.filter(({ timeMs }) => timeMs < (fresh[0]?.timeMs ?? Infinity)), ...fresh].slice(-360);
    const lag = now - (this.#history.at(-1)?.timeMs ?? 0) / 1000;
    const shift = lag < -2 || lag > 15 ? lag : 0;
    return this.#history.map((sample) => ({ ...sample, time: sample.timeMs / 1000 + shift }));
  }
}
