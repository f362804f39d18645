// Publish/subscribe: the topics/2 capability (docs/specs/topics-2.md), and deduplication across the node and direct links.
// The tab is a leaf: it pushes its own messages to the node, and never forwards or announces one. It returns credit and
// acknowledgements at once, because a browser throttles the timers of a background tab.

import { concat, fromText, toHex, toText } from "./bytes.js";
import { asBytes, asList, asNumber, decode } from "./rlp.js";

const [SUBSCRIBE, UNSUBSCRIBE, CREDIT, PUSH, PUBLISH, HAVE, WANT, GONE, LOST, ACK, PART] = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const MAX_TOPICS = 64;
const MAX_NAME_BYTES = 64;
/** The largest message that the node relays. */
export const MAX_CONTENT_BYTES = 16 << 10;
const MAX_SEEN_IDS = 8192;
/** The cost of the published messages that may wait for credit. */
const MAX_UNSENT_COST = 4 << 20;

// The limits of the specification.
const MAX_MESSAGE_BYTES = 1 << 20;
const MAX_ITEMS = 1024;
const ITEM_COST = 32;
const MAX_CREDIT = 512 << 10;
const MAX_ANNOUNCED_COST = 4 << 20;
const MAX_REQUESTED_COST = 512 << 10;
const MAX_AGE = 2 ** 32 - 1;

const costOf = (size) => size + 512;
const millisecondsSince = (time) => Math.floor(performance.now() - time);

/** The node's side of a topic that both subscribe to: the messages that it has announced, and the requests for them. */
class Neighbour {
  /** The node's number for its subscription. */
  number;
  #send;
  #hasSeen;
  /** `{id, cost}` by the hexadecimal ID, for the announced messages that are not yet requested, and for the requested ones. */
  #offers = new Map();
  #requests = new Map();
  /** The cost of the unacknowledged announcements, and the part of it that the next Ack covers. */
  #announcedCost = 0;
  #resolvedCost = 0;
  #requestedCost = 0;
  /** The beginning of the message that is arriving in parts. */
  #parts = [];
  #partBytes = 0;

  constructor(number, send, hasSeen) {
    this.number = number;
    this.#send = send;
    this.#hasSeen = hasSeen;
    send(PUSH, [number, MAX_CONTENT_BYTES]);
  }

  announced(id, size) {
    if (this.#announcedCost >= MAX_ANNOUNCED_COST || size > MAX_MESSAGE_BYTES) throw new Error("the node exceeded a limit of Have");
    const [key, cost] = [toHex(id), costOf(size)];
    this.#announcedCost += cost;
    if (this.#offers.has(key) || this.#requests.has(key)) this.#resolvedCost += cost;
    else this.#offers.set(key, { id, cost });
  }

  /** Ends the request for a message that has arrived or is gone. */
  responded(key) {
    const cost = this.#requests.get(key)?.cost ?? 0;
    this.#requests.delete(key);
    this.#requestedCost -= cost;
    this.#resolvedCost += cost;
  }

  /** Adds a part, and returns the message once it is complete. Parts from before a new subscription may not fit, and are dropped. */
  assemble(bytes, offset, size) {
    if (size > MAX_MESSAGE_BYTES || !bytes.length || offset + bytes.length > size) throw new Error("the node sent an invalid Part");
    if (offset !== this.#partBytes) this.#takeParts();
    if (offset !== this.#partBytes) return null;
    this.#parts.push(bytes);
    this.#partBytes += bytes.length;
    return this.#partBytes === size ? concat(this.#takeParts()) : null;
  }

  #takeParts() {
    this.#partBytes = 0;
    return this.#parts.splice(0);
  }

  /** Requests what the limit allows, and acknowledges the resolved announcements and `reports` loss reports. */
  flush(reports = 0) {
    const wanted = [];
    for (const [key, offer] of this.#offers) {
      if (this.#requestedCost >= MAX_REQUESTED_COST) break;
      this.#offers.delete(key);
      if (this.#hasSeen(key)) {
        this.#resolvedCost += offer.cost;
      } else {
        this.#requests.set(key, offer);
        this.#requestedCost += offer.cost;
        wanted.push(offer.id);
      }
    }
    if (wanted.length) this.#send(WANT, [this.number, wanted]);
    if (this.#resolvedCost || reports) this.#send(ACK, [this.number, this.#resolvedCost, reports]);
    this.#announcedCost -= this.#resolvedCost;
    this.#resolvedCost = 0;
  }
}

/** The capability. Subscriptions outlive sessions. */
export class Topics {
  name = "topics";
  version = 2;
  messageCount = 11;
  #suite;
  /** `{name, number, since, listeners, neighbour}` by topic name. `neighbour` is null unless the node subscribes too. */
  #subscriptions = new Map();
  #nextNumber = 0;
  /** The IDs of recent messages, oldest first. */
  #seen = new Set();
  #send = null;
  #sessionStart = 0;
  /** The node's topic numbers by name. */
  #remoteTopics = new Map();
  /** The credit that this tab has used, and that the node hasn't returned. */
  #usedCredit = 0;
  /** `{number, content}` for each published message that waits for credit. */
  #unsent = [];
  #unsentCost = 0;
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
    if (this.#subscriptions.size >= MAX_TOPICS) throw new RangeError(`a peer can subscribe to at most ${MAX_TOPICS} topics`);
    const subscription = { name, number: this.#nextNumber++, since: performance.now(), listeners: new Set(), neighbour: null };
    this.#subscriptions.set(name, subscription);
    this.#sendSubscribe([subscription]);
    this.#updateNeighbour(name);
    return subscription;
  }

  #leave(name) {
    const { number } = this.#subscriptions.get(name);
    this.#subscriptions.delete(name);
    this.#send?.(UNSUBSCRIBE, [number, []]);
  }

  /** With a subscription's age, the node offers the messages that the tab has missed while it was reconnecting. */
  #sendSubscribe(subscriptions) {
    const session = millisecondsSince(this.#sessionStart);
    const items = subscriptions.map(({ name, number, since }) => [number, name, Math.min(millisecondsSince(since), MAX_AGE), session]);
    if (items.length) this.#send?.(SUBSCRIBE, [items]);
  }

  /** Restarts a topic's flow control after either side's subscription has changed. */
  #updateNeighbour(name) {
    const [subscription, number] = [this.#subscriptions.get(name), this.#remoteTopics.get(name)];
    if (!subscription) return;
    subscription.neighbour = number === undefined ? null : new Neighbour(number, this.#send, (key) => this.#seen.has(key));
  }

  /** Sends a message to the node. Returns false if there is no session, or if the node doesn't relay the topic or can't keep up. */
  publish(name, content) {
    const subscription = this.#subscriptions.get(name);
    if (!subscription) throw new Error(`subscribe to ${name} before publishing on it`);
    if (content.length > MAX_CONTENT_BYTES) {
      throw new RangeError(`the message has ${content.length} bytes; the limit is ${MAX_CONTENT_BYTES}`);
    }
    this.#markSeen(this.#messageID(name, content));
    if (!subscription.neighbour || this.#unsentCost >= MAX_UNSENT_COST) return false;
    this.#unsent.push({ number: subscription.neighbour.number, content: content.slice() });
    this.#unsentCost += costOf(content.length);
    this.#sendUnsent();
    return true;
  }

  #sendUnsent() {
    while (this.#unsent.length && this.#usedCredit < MAX_CREDIT) {
      const { number, content } = this.#unsent.shift();
      this.#unsentCost -= costOf(content.length);
      this.#usedCredit += costOf(content.length);
      this.#send(PUBLISH, [number, content, 1]);
    }
  }

  /** Passes a message to the topic's listeners, unless it is a duplicate. `via` is "node" or "direct". */
  deliver(name, content, via, key = this.#messageID(name, content)) {
    const subscription = this.#subscriptions.get(name);
    if (!subscription || !this.#markSeen(key)) return;
    for (const { listener } of [...subscription.listeners]) {
      // A listener's exception must not end the session.
      try {
        listener(content.slice(), via);
      } catch (error) {
        reportError(error);
      }
    }
  }

  #messageID(name, content) {
    return toHex(this.#suite.hash(fromText(`${name}\0`), content).subarray(0, 16));
  }

  /** Remembers a message's ID, and returns whether it is new. */
  #markSeen(key) {
    if (this.#seen.has(key)) return false;
    if (this.#seen.add(key).size > MAX_SEEN_IDS) this.#seen.delete(this.#seen.values().next().value);
    return true;
  }

  opened(send) {
    this.#send = send;
    this.#sessionStart = performance.now();
    this.#sendSubscribe([...this.#subscriptions.values()]);
  }

  closed() {
    this.#send = null;
    this.#remoteTopics.clear();
    this.#unsent = [];
    this.#usedCredit = this.#unsentCost = 0;
    for (const subscription of this.#subscriptions.values()) subscription.neighbour = null;
  }

  received(id, payload) {
    const [first, ...fields] = asList(decode(payload), 1);
    switch (id) {
      case SUBSCRIBE:
        return asList(first, 0, MAX_TOPICS).forEach((item) => this.#receiveSubscription(...asList(item, 4)));
      case UNSUBSCRIBE:
        return this.#receiveUnsubscribe(asNumber(first));
      case CREDIT:
        this.#usedCredit = Math.max(0, this.#usedCredit - asNumber(first));
        return this.#sendUnsent();
      case PUBLISH:
      case PART:
        return this.#receiveContent(id, this.#subscriptionWith(asNumber(first)), fields);
      case HAVE:
      case GONE:
      case LOST:
        return this.#receiveItems(id, this.#subscriptionWith(asNumber(first))?.neighbour, asList(fields[0], 0, MAX_ITEMS));
    }
  }

  #subscriptionWith(number) {
    return [...this.#subscriptions.values()].find((subscription) => subscription.number === number);
  }

  #receiveSubscription(number, nameBytes) {
    const name = toText(asBytes(nameBytes));
    if (this.#remoteTopics.size >= MAX_TOPICS || nameBytes.length > MAX_NAME_BYTES) throw new Error("the node sent an invalid Subscribe");
    this.#remoteTopics.set(name, asNumber(number));
    this.#updateNeighbour(name);
    this.onRemoteSubscription(name);
  }

  #receiveUnsubscribe(number) {
    const [name] = [...this.#remoteTopics].find((entry) => entry[1] === number) ?? [];
    if (this.#remoteTopics.delete(name)) this.#updateNeighbour(name);
  }

  /** Handles Publish and Part. They use credit even if the subscription has ended. */
  #receiveContent(id, subscription, [item, offset, size]) {
    const bytes = asBytes(item);
    this.#send(CREDIT, [costOf(bytes.length)]);
    const content = id === PUBLISH ? bytes : subscription?.neighbour?.assemble(bytes, asNumber(offset), asNumber(size));
    if (!subscription || !content) return;
    const key = this.#messageID(subscription.name, content);
    subscription.neighbour?.responded(key);
    subscription.neighbour?.flush();
    this.deliver(subscription.name, content, "node", key);
  }

  /** Handles Have, Gone and Lost. The tab has no other source for a lost message, so it only acknowledges the report. */
  #receiveItems(id, neighbour, items) {
    if (id !== GONE && items.length) this.#send(CREDIT, [items.length * ITEM_COST]);
    for (const item of items) {
      if (id === HAVE) neighbour?.announced(asBytes(asList(item, 2)[0], 16), asNumber(item[1]));
      if (id === GONE) neighbour?.responded(toHex(asBytes(item, 16)));
    }
    neighbour?.flush(id === LOST ? items.length : 0);
  }
}
