// The entry module: a devp2p peer that runs in a browser tab. See docs/guides/browser-peer.md.
// This code and its default cryptography are UNAUDITED. Use it with test keys only.

import { Condition } from "./async.js";
import { concat, fromHex, fromText, randomBytes, toHex, toText } from "./bytes.js";
import { HeaderChain } from "./chain.js";
import { Eth } from "./eth.js";
import { DivergedChainError, Follower } from "./follower.js";
import { InvalidHeaderError } from "./header.js";
import { DirectLinks } from "./links.js";
import { Session } from "./session.js";
import { SignalCodec } from "./signal.js";
import { Snap } from "./snap.js";
import { createSuite } from "./suite.js";
import { Topics } from "./topics.js";
import { fetchTransactionHashes, signTransaction } from "./transactions.js";
import { openStream } from "./transport.js";

export { DivergedChainError, InvalidHeaderError };

/** The node that served this module. */
const DEFAULT_URL = new URL(".", import.meta.url);
const MAX_NODE_INFO_BYTES = 64 << 10;
const [MIN_BACKOFF, MAX_BACKOFF] = [500, 30_000];
const DEFAULT_PRIORITY_FEE = 10n ** 9n;
/** How long the node may take to execute a block that it has announced. */
const STATE_TIMEOUT = 10_000;

const normalizeHex = (text, length, name) => toHex(fromHex(text, length, name));
const normalizeValidator = (address) => normalizeHex(address, 20, "a validator's address");

/** Fetches a node's node.json. Its content is the node's own claim, and is not verified. */
export async function fetchNodeInfo(url = DEFAULT_URL) {
  const location = new URL("node.json", url);
  try {
    const response = await fetch(location, { cache: "no-store", signal: AbortSignal.timeout(10_000) });
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    const reader = response.body.getReader();
    let body = new Uint8Array(0);
    for (let result; !(result = await reader.read()).done; ) {
      body = concat([body, result.value]);
      if (body.length > MAX_NODE_INFO_BYTES) throw new Error(`the response exceeds ${MAX_NODE_INFO_BYTES} bytes`);
    }
    return JSON.parse(toText(body));
  } catch (cause) {
    throw new Error(`can't load ${location}: ${cause.message}`, { cause });
  }
}

/** A peer of one node. It dispatches the events `status`, `head`, `progress`, `rejected` and `links`. */
export class BrowserPeer extends EventTarget {
  #options;
  #suite;
  /** The key for RLPx and signaling. It is new for each peer, and never signs transactions. */
  #nodeKey = randomBytes(32);
  #signals;
  #topics;
  #links = null;
  #chain = null;
  #chainId;
  #session = null;
  #eth = null;
  #snap = null;
  #status = { state: "disconnected", transport: null, error: null };
  /** Notified at each event. */
  #changed = new Condition();
  /** The next nonce by sender address. */
  #nonces = new Map();

  constructor({ url = DEFAULT_URL, genesisHash, checkpoint, transport, consensus, chainId, directLinks, keccak256, secp256k1 } = {}) {
    super();
    if (transport && transport !== "websocket" && transport !== "webtransport") {
      throw new TypeError(`the transport must be websocket or webtransport, not ${transport}`);
    }
    genesisHash = normalizeHex(genesisHash, 32, "genesisHash");
    const anchor = {
      hash: checkpoint ? normalizeHex(checkpoint.hash, 32, "checkpoint.hash") : genesisHash,
      validators: checkpoint?.validators?.map(normalizeValidator),
      recents: checkpoint?.recents?.map(normalizeValidator),
      votes: checkpoint?.votes?.map((vote) => ({ ...vote, voter: normalizeValidator(vote.voter), subject: normalizeValidator(vote.subject) })),
    };
    this.#options = { url: new URL(url, globalThis.location?.href), genesisHash, anchor, transport, consensus };
    this.#chainId = chainId;
    this.#suite = createSuite({ keccak256, secp256k1 });
    this.#topics = new Topics(this.#suite);
    this.#signals = new SignalCodec(this.#suite, this.#nodeKey, genesisHash);
    if (directLinks) this.#links = new DirectLinks(this.#topics, this.#signals, directLinks, () => this.#emit("links", this.links));
  }

  /** `{state, transport, error}`. The state is disconnected, connecting, syncing, following, reconnecting or closed. */
  get status() {
    return this.#status;
  }

  /** The address of this peer's key, which identifies it on direct links. */
  get address() {
    return this.#signals.address;
  }

  /** The best verified header, or null. */
  get head() {
    return this.#chain?.head ?? null;
  }

  /** The recent verified headers of the canonical chain, newest first. */
  get headers() {
    return this.#chain?.recent() ?? [];
  }

  /** The addresses of the validators of the next block. */
  get validators() {
    return this.#chain?.validators ?? [];
  }

  /** A value for the `checkpoint` option that resumes near the head, or null. It can be stored as JSON. */
  get checkpoint() {
    return this.#chain?.checkpoint ?? null;
  }

  /** The addresses of the tabs with an open direct link. */
  get links() {
    return this.#links?.addresses ?? [];
  }

  /**
   * Connects, and resolves when all headers up to the node's head are verified. From then on the peer reconnects by itself.
   * If it rejects, the peer is disconnected, and the call can be repeated.
   */
  async connect() {
    if (this.#status.state !== "disconnected") throw new Error(`can't connect while the peer is ${this.#status.state}`);
    try {
      this.#keepFollowing(await this.#sync());
    } catch (error) {
      this.#endSession("disconnected", error);
      throw error;
    }
  }

  /** Closes the session and all direct links for good. */
  close() {
    this.#endSession("closed", null);
    this.#links?.close();
  }

  /** Calls `listener(content, via)` for each message from another peer. Returns a function that ends the subscription. */
  subscribe(topic, listener) {
    return this.#topics.subscribe(topic, listener);
  }

  /** Publishes a string or a Uint8Array on a subscribed topic. Returns the number of recipients: the node and linked tabs. */
  publish(topic, message) {
    const content = typeof message === "string" ? fromText(message) : message;
    if (!(content instanceof Uint8Array)) throw new TypeError("a message must be a string or a Uint8Array");
    return Number(this.#topics.publish(topic, content)) + (this.#links?.broadcast(topic, content) ?? 0);
  }

  /** Resolves to an account's `{nonce, balance}` at the head, verified with a Merkle proof. Pending transactions don't count. */
  async getAccount(address) {
    const bytes = fromHex(address, 20, "the address");
    for (const deadline = performance.now() + STATE_TIMEOUT; performance.now() < deadline; await this.#changed.wait(250)) {
      if (this.#status.state !== "following") throw new Error(`can't read an account while the peer is ${this.#status.state}`);
      const account = await this.#snap.account(this.#suite, this.head.stateRoot, bytes);
      if (account) return account;
    }
    throw new Error(`the node doesn't serve the state of block ${this.head.number}; wait until it has synced, or specify the nonce`);
  }

  /** Signs and broadcasts an EIP-1559 transaction. Returns `{hash, from, nonce, wait}`. */
  sendTransaction({ privateKey, to, value = 0, data = "0x", gas = 21_000, nonce, maxFeePerGas, maxPriorityFeePerGas }) {
    if (this.#status.state !== "following") throw new Error(`can't send a transaction while the peer is ${this.#status.state}`);
    const { baseFeePerGas, number } = this.head;
    if (baseFeePerGas === null) throw new Error("the chain doesn't support EIP-1559 transactions, which need the London fork");
    const key = fromHex(privateKey, 32, "the private key");
    const from = this.#suite.addressOf(this.#suite.secp256k1.publicKey(key));
    nonce ??= this.#nonces.get(from);
    if (nonce === undefined) throw new TypeError(`the first transaction from ${from} needs a nonce; read it with getAccount`);
    maxPriorityFeePerGas ??= DEFAULT_PRIORITY_FEE;
    maxFeePerGas ??= 2n * baseFeePerGas + BigInt(maxPriorityFeePerGas);
    const fields = { chainId: this.#chainId, nonce, maxPriorityFeePerGas, maxFeePerGas, gas, to, value, data };
    const { raw, hash } = signTransaction(this.#suite, fields, key);
    this.#eth.sendTransaction(raw);
    this.#nonces.set(from, Number(nonce) + 1);
    return { hash, from, nonce, wait: (timeout = 60_000) => this.#waitForInclusion(hash, number, timeout) };
  }

  /** Resolves to the header of the canonical block after `sentAt` whose verified body has the transaction. */
  async #waitForInclusion(hash, sentAt, timeout) {
    const deadline = performance.now() + timeout;
    const searched = new WeakSet();
    while (performance.now() < deadline) {
      if (this.#status.state === "closed") throw new Error("the peer was closed");
      const eth = this.#eth;
      const header = eth && this.headers.findLast((candidate) => candidate.number > sentAt && !searched.has(candidate));
      // A lost session is not an error here: the search resumes after the reconnection.
      const unlessDisconnected = (error) => (eth.error ? null : Promise.reject(error));
      const hashes = header && (await fetchTransactionHashes(this.#suite, eth, header).catch(unlessDisconnected));
      if (!hashes) await this.#changed.wait(Math.min(1000, deadline - performance.now()));
      else if (hashes.includes(hash) && this.headers.includes(header)) return header;
      else if (!hashes.includes(hash)) searched.add(header);
    }
    throw new Error(`transaction ${hash} was not mined within ${timeout / 1000} s; check its nonce, its fees and the sender's balance`);
  }

  /** Opens a session and catches up with the node. Returns the session's follower. */
  async #sync() {
    const { url, genesisHash, anchor, transport, consensus } = this.#options;
    this.#setStatus("connecting");
    // The node's key and certificates may change between sessions. The chain's parameters are read only once.
    const info = await fetchNodeInfo(url);
    const remoteKey = fromHex(info.publicKey, 64, "the node's public key");
    if (!this.head) this.#chain = new HeaderChain(this.#suite, consensus ?? info.consensus ?? {});
    this.#chainId ??= info.chainId;
    this.#requireOpen();
    const stream = await openStream(url, info.webTransport, transport);
    const session = (this.#session = new Session(stream));
    this.#requireOpen();
    const eth = new Eth(genesisHash);
    this.#snap = new Snap();
    const follower = new Follower(eth, this.#chain, (type, detail) => this.#emit(type, detail));
    await session.open(this.#suite, this.#nodeKey, remoteKey, [eth, this.#snap, this.#topics]);
    this.#setStatus("syncing", stream.transport);
    await follower.catchUp(anchor);
    this.#requireOpen();
    this.#eth = eth;
    this.#setStatus("following", stream.transport);
    return follower;
  }

  /** Follows the chain until the peer is closed, and reconnects with exponential backoff and jitter. */
  async #keepFollowing(follower) {
    for (let backoff = MIN_BACKOFF; ; backoff = Math.min(2 * backoff, MAX_BACKOFF)) {
      const started = performance.now();
      try {
        await (follower ?? (await this.#sync())).follow();
      } catch (error) {
        if (this.#eth && performance.now() - started > MAX_BACKOFF) backoff = MIN_BACKOFF;
        this.#endSession("reconnecting", error);
      }
      follower = null;
      await new Promise((resolve) => setTimeout(resolve, backoff * (0.5 + Math.random() / 2)));
      if (this.#status.state === "closed") return;
    }
  }

  #requireOpen() {
    if (this.#status.state === "closed") throw new Error("the peer was closed");
  }

  #endSession(state, error) {
    this.#session?.close(error ?? new Error("the peer was closed"));
    this.#session = this.#eth = null;
    if (error instanceof InvalidHeaderError) this.#emit("rejected", error);
    this.#setStatus(state, null, error);
  }

  #setStatus(state, transport = null, error = null) {
    if (this.#status.state === "closed") return;
    this.#status = { state, transport, error };
    this.#emit("status", this.#status);
  }

  #emit(type, detail) {
    this.#changed.notify();
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
}
