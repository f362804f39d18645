// An RLPx session: Hello, keepalive, Disconnect, and the multiplexing of capabilities.

import { withTimeout } from "./async.js";
import { concat, toText } from "./bytes.js";
import { FrameCodec } from "./frames.js";
import { handshake } from "./handshake.js";
import { asBytes, asList, asNumber, decode, encode } from "./rlp.js";

const [HELLO, DISCONNECT, PING, PONG] = [0, 1, 2, 3];
const FIRST_CAPABILITY_ID = 16;
/** Version 5 would require snappy compression. */
const P2P_VERSION = 4;
/** A Starling node pushes new blocks over eth/69 only to clients that it recognizes by the first part of this name. */
const CLIENT_ID = "Starling/browser";
const HANDSHAKE_TIMEOUT = 10_000;
/** The node pings every 15 s. */
const READ_TIMEOUT = 45_000;
const MAX_QUEUED_MESSAGES = 4096;

const CLIENT_QUITTING = 8;
const DISCONNECT_REASONS = {
  0: "disconnect requested",
  1: "network error",
  2: "breach of protocol",
  3: "useless peer",
  4: "too many peers",
  5: "already connected",
  8: "client quitting",
  11: "timeout",
  16: "subprotocol error",
};

export class Session {
  /** The reason why the session has ended, or null while it is open. */
  error = null;
  #stream;
  #codec;
  /** The shared capabilities, each with its first message ID. */
  #ranges = [];
  #writing = Promise.resolve();
  #queued = 0;

  constructor(stream) {
    this.#stream = stream;
  }

  /**
   * Performs the handshake and exchanges Hello. `capabilities` must be in alphabetical order. Each has `name`, `version` and
   * `messageCount`, and the methods `opened(send)`, `received(id, payload)` and `closed(error)`.
   */
  async open(suite, privateKey, remoteKey, capabilities) {
    const secrets = await withTimeout(handshake(suite, this.#stream, privateKey, remoteKey), HANDSHAKE_TIMEOUT, "the RLPx handshake");
    this.#codec = new FrameCodec(secrets);
    const offered = capabilities.map(({ name, version }) => [name, version]);
    this.#send(HELLO, [P2P_VERSION, CLIENT_ID, offered, 0, suite.secp256k1.publicKey(privateKey)]);
    const { id, payload } = await this.#read(HANDSHAKE_TIMEOUT);
    if (id !== HELLO) throw new Error(`the node sent message ${id} instead of Hello`);
    const remote = asList(asList(decode(payload), 5)[2]).map((item) => `${toText(asBytes(asList(item, 2)[0]))}/${asNumber(item[1])}`);
    let next = FIRST_CAPABILITY_ID;
    for (const capability of capabilities.filter(({ name, version }) => remote.includes(`${name}/${version}`))) {
      const first = next;
      next += capability.messageCount;
      this.#ranges.push({ capability, first, end: next });
      capability.opened((id, item) => this.#send(first + id, item));
    }
    this.#dispatch().catch((error) => this.close(error));
  }

  async #read(timeout) {
    const content = await withTimeout(this.#codec.read(this.#stream), timeout, "reading from the node");
    if (this.error) throw this.error;
    // All message IDs in use are below 128, so their RLP encoding is one byte.
    const [id, payload] = [asNumber(decode(content.subarray(0, 1))), content.subarray(1)];
    if (id !== DISCONNECT) return { id, payload };
    const code = [decode(payload)].flat()[0]?.[0] ?? 0;
    throw new Error(`the node disconnected: ${DISCONNECT_REASONS[code] ?? `reason ${code}`}`);
  }

  async #dispatch() {
    for (;;) {
      const { id, payload } = await this.#read(READ_TIMEOUT);
      const range = this.#ranges.find(({ first, end }) => id >= first && id < end);
      if (range) range.capability.received(id - range.first, payload);
      else if (id === PING) this.#send(PONG, []);
      else if (id >= FIRST_CAPABILITY_ID) throw new Error(`the node sent the unknown message ${id}`);
    }
  }

  #send(id, item) {
    if (this.error) return;
    if (id !== DISCONNECT && this.#queued >= MAX_QUEUED_MESSAGES) return this.close(new Error("the send queue is full"));
    const content = concat([encode(id), encode(item)]);
    this.#queued++;
    this.#writing = this.#writing
      .then(async () => this.#stream.write(await this.#codec.encode(content)))
      .catch((error) => this.#stream.close(error))
      .finally(() => this.#queued--);
  }

  /** Ends the session. It sends Disconnect first, so that the node doesn't count a timeout. */
  close(error) {
    if (this.error) return;
    if (this.#codec) this.#send(DISCONNECT, [CLIENT_QUITTING]);
    this.error = error;
    this.#writing.then(() => this.#stream.close(error));
    for (const { capability } of this.#ranges) capability.closed(error);
  }
}
