// Polls one node's status, history and latest blocks.

import { Blocks } from "./blocks.js";
import { given } from "./rpc.js";
import { quantity } from "./format.js";

/** The heights at which the node has received more than one block. */
const forksOf = (arrivals) =>
  [...Map.groupBy(arrivals, (arrival) => Number(arrival.number))]
    .filter(([, blocks]) => blocks.length > 1)
    .map(([number, blocks]) => ({ number, hashes: blocks.map(({ hash }) => hash) }))
    .sort((a, b) => a.number - b.number);

export class Watch {
  /** The last state; null before the first. */
  state = null;
  #connection;
  #withPeers;
  #blocks;
  #history = [];
  #pool = [];
  #events = [];
  #forks = null;
  #traffic = [];
  #askedAt = 0;

  /** @param {boolean} withPeers whether to poll peers and bandwidth as well. */
  constructor(connection, withPeers = false) {
    this.#connection = connection;
    this.#withPeers = withPeers;
    this.#blocks = new Blocks(connection);
  }

  /** Polls the node. A value is null if the node's operator hasn't enabled its method. */
  async next() {
    const now = Date.now() / 1000;
    // Some responses are long, or change slowly.
    const isTurn = now - this.#askedAt >= 5;
    const isGap = now - this.#askedAt >= 20;
    const calls = Object.entries({
      height: ["eth_blockNumber"], pool: ["txpool_status"], sync: ["eth_syncing"], status: ["starling_status"],
      final: ["eth_getBlockByNumber", "finalized", false], history: ["starling_history", isGap ? "0x168" : "0x3"],
      ...(isTurn && { arrivals: ["starling_blockArrivals", "0x80"] }),
      ...(this.#withPeers && { peerCount: ["net_peerCount"], bandwidth: ["starling_bandwidth"], peers: ["admin_peers"] }),
      ...(this.#withPeers && isTurn && { events: ["starling_peerEvents", "0x80"] }),
    });
    const answers = await this.#connection.batch(calls.map(([, call]) => call));
    const found = Object.fromEntries(calls.map(([name], index) => [name, given(answers[index])]));
    const { status, bandwidth, peers } = found;
    if (isTurn) [this.#askedAt, this.#events, this.#forks] = [now, found.events ?? [], found.arrivals && forksOf(found.arrivals)];
    const height = Number(status?.number ?? found.height);
    const [pending, queued] = [quantity(found.pool?.pending), quantity(found.pool?.queued)];
    const history = this.#merge(found.history ?? [], now);
    this.#pool = [...this.#pool.slice(-599), { time: now, pending, queued }];
    await this.#blocks.follow(height, status?.hash);
    this.state = {
      // A chain that skips empty blocks has no slots to miss.
      period: status?.emptyBlockPeriod ? 0 : quantity(status?.period),
      height, final: quantity(found.final?.number), peerCount: quantity(found.peerCount), pending, queued,
      sync: found.sync || null, status, peers, events: this.#events, forks: this.#forks, blocks: this.#blocks.list, pace: this.#blocks.pace,
      history, poolHistory: [...history.filter(({ time }) => time < this.#pool[0].time), ...this.#pool], bandwidth, traffic: this.#rates(bandwidth, now),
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

  /** Bytes per second in both directions, over the last few seconds; null until there are two samples. */
  #rates(bandwidth, now) {
    if (!bandwidth) return null;
    this.#traffic.push({ now, sent: Number(bandwidth.bytesSent), received: Number(bandwidth.bytesReceived) });
    if (this.#traffic.length > 6) this.#traffic.shift();
    const [first, last] = [this.#traffic[0], this.#traffic.at(-1)];
    const seconds = last.now - first.now;
    if (seconds <= 0 || last.sent < first.sent) return null;
    return { sent: (last.sent - first.sent) / seconds, received: (last.received - first.received) / seconds };
  }
}
