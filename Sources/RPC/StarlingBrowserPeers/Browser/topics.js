// Publish/subscribe: the topics/1 capability (docs/specs/topics-1.md), and deduplication across the node and direct links.
// The tab is a leaf of the mesh. It never forwards a message. Starling sends it every message directly, but it also
// accepts grafts and requests announced messages, as the protocol requires.

import { fromText, toHex, toText } from "./bytes.js";
import { asBytes, asList, asNumber, decode } from "./rlp.js";

const [SUBSCRIBE, UNSUBSCRIBE, GRAFT, PRUNE, HAVE, WANT, , PUBLISH] = [0, 1, 2, 3, 4, 5, 6, 7];
const MAX_TOPICS = 64;
const MAX_NAME_BYTES = 64;
/** The largest message that the node relays. */
export const MAX_CONTENT_BYTES = 16 << 10;
const MAX_SEEN_IDS = 8192;
const MAX_WANTED_IDS = 128;
const LEAVE_BACKOFF_SECONDS = 10;

/** The capability. Subscriptions outlive sessions. */
export class Topics {
  name = "topics";
  version = 1;
  messageCount = 8;
  #suite;
  /** `{number, listeners}` by topic name. */
  #subscriptions = new Map();
  /** The IDs of recent messages, oldest first. */
  #seen = new Set();
  #send = null;
  /** The node's topic names by its topic numbers. */
  #remoteTopics = new Map();
  /** The names of the topics for which the node has grafted this tab. */
  #meshes = new Set();
  /** Called with a topic's name when the node subscribes to it. */
  onRemoteSubscription = () => {};

  constructor(suite) {
    this.#suite = suite;
  }

  /** Calls `listener(content, via)` for each new message. Returns a function that ends the subscription. */
  subscribe(name, listener) {
    const { listeners } = this.#subscriptions.get(name) ?? this.#join(name);
    const entry = { listener };
    listeners.add(entry);
    return () => {
      if (listeners.delete(entry) && !listeners.size) this.#leave(name);
    };
  }

  #join(name) {
    if (typeof name !== "string" || !name || fromText(name).length > MAX_NAME_BYTES) {
      throw new TypeError(`a topic name must be a string of 1 to ${MAX_NAME_BYTES} bytes`);
    }
    const used = Array.from(this.#subscriptions.values(), ({ number }) => number);
    let number = 0;
    while (used.includes(number)) number++;
    if (number >= MAX_TOPICS) throw new RangeError(`a peer can subscribe to at most ${MAX_TOPICS} topics`);
    this.#subscriptions.set(name, { number, listeners: new Set() });
    this.#send?.(SUBSCRIBE, [[number, name]]);
    return this.#subscriptions.get(name);
  }

  #leave(name) {
    const { number } = this.#subscriptions.get(name);
    this.#subscriptions.delete(name);
    if (this.#meshes.delete(name)) this.#send?.(PRUNE, [number, LEAVE_BACKOFF_SECONDS, []]);
    this.#send?.(UNSUBSCRIBE, [number]);
  }

  /** Sends a message to the node. Returns false if there is no session, or if the node doesn't relay the topic. */
  publish(name, content) {
    const subscription = this.#subscriptions.get(name);
    if (!subscription) throw new Error(`subscribe to ${name} before publishing on it`);
    if (content.length > MAX_CONTENT_BYTES) {
      throw new RangeError(`the message has ${content.length} bytes; the limit is ${MAX_CONTENT_BYTES}`);
    }
    this.#markSeen(name, content);
    if (![...this.#remoteTopics.values()].includes(name)) return false;
    this.#send(PUBLISH, [subscription.number, content]);
    return true;
  }

  /** Passes a message to the topic's listeners, unless it is a duplicate. `via` is "node" or "direct". */
  deliver(name, content, via) {
    const subscription = this.#subscriptions.get(name);
    if (!subscription || !this.#markSeen(name, content)) return;
    for (const { listener } of [...subscription.listeners]) {
      // A listener's exception must not end the session.
      try {
        listener(content.slice(), via);
      } catch (error) {
        reportError(error);
      }
    }
  }

  /** Remembers a message's ID, and returns whether it is new. */
  #markSeen(name, content) {
    const id = toHex(this.#suite.hash(fromText(`${name}\0`), content).subarray(0, 16));
    if (this.#seen.has(id)) return false;
    if (this.#seen.add(id).size > MAX_SEEN_IDS) this.#seen.delete(this.#seen.values().next().value);
    return true;
  }

  opened(send) {
    this.#send = send;
    if (this.#subscriptions.size) send(SUBSCRIBE, Array.from(this.#subscriptions, ([name, { number }]) => [number, name]));
  }

  closed() {
    this.#send = null;
    this.#remoteTopics.clear();
    this.#meshes.clear();
  }

  received(id, payload) {
    const items = asList(decode(payload));
    const topic = (number) => this.#remoteTopics.get(asNumber(number));
    switch (id) {
      case SUBSCRIBE:
        return asList(items, 0, MAX_TOPICS).forEach((item) => this.#receiveSubscription(...asList(item, 2)));
      case UNSUBSCRIBE:
        return items.forEach((number) => this.#remoteTopics.delete(asNumber(number)));
      case GRAFT:
        return items.map(topic).filter((name) => this.#subscriptions.has(name)).forEach((name) => this.#meshes.add(name));
      case PRUNE:
        return this.#meshes.delete(topic(items[0]));
      case HAVE: {
        const missing = asList(items[1], 0, 1024).filter((messageID) => !this.#seen.has(toHex(asBytes(messageID, 16))));
        if (missing.length && this.#subscriptions.has(topic(items[0]))) this.#send(WANT, missing.slice(0, MAX_WANTED_IDS));
        return;
      }
      case PUBLISH:
        return this.deliver(topic(items[0]), asBytes(items[1]), "node");
    }
  }

  #receiveSubscription(number, name) {
    if (asNumber(number) >= MAX_TOPICS || asBytes(name).length > MAX_NAME_BYTES) throw new Error("the node sent an invalid Subscribe");
    this.#remoteTopics.set(asNumber(number), toText(name));
    this.onRemoteSubscription(toText(name));
  }
}
