// The eth/69 capability of a client that serves no data (devp2p caps/eth.md).

import { equal, fromHex, toHex } from "./bytes.js";
import { Requests } from "./requests.js";
import { asBytes, asList, asNumber, decode } from "./rlp.js";

const STATUS = 0x00;
const NEW_BLOCK_HASHES = 0x01;
const TRANSACTIONS = 0x02;
const GET_BLOCK_HEADERS = 0x03;
const BLOCK_HEADERS = 0x04;
const GET_BLOCK_BODIES = 0x05;
const BLOCK_BODIES = 0x06;
const NEW_BLOCK = 0x07;
const GET_POOLED_TRANSACTIONS = 0x09;
const GET_RECEIPTS = 0x0f;
const BLOCK_RANGE_UPDATE = 0x11;

const blockID = (hash, number) => ({ hash: toHex(asBytes(hash, 32)), number: asNumber(number) });

/** The capability for one session. */
export class Eth {
  name = "eth";
  version = 69;
  messageCount = 18;
  /** Called with `{hash, number}` or `{fields}` (a decoded header) when the node announces a block. Both are unverified. */
  onAnnouncement = () => {};
  /** Called when the session has ended. */
  onClosed = () => {};
  /** The reason why the session has ended, or null. */
  error = null;
  #genesisHash;
  #send = null;
  #hasStatus = false;
  /** Status has the request ID 0. */
  #requests = new Requests();
  #status;

  constructor(genesisHash) {
    this.#genesisHash = fromHex(genesisHash);
  }

  opened(send) {
    this.#send = send;
    this.#status = this.#requests.expect(0, STATUS, "the eth handshake");
    // The rejection is reported by `status()`.
    this.#status.catch(() => {});
  }

  closed(error) {
    this.error = error;
    this.#requests.close(error);
    this.onClosed();
  }

  /** Resolves to the `{hash, number}` of the head that the node claims in its Status. */
  async status() {
    if (!this.#send) throw new Error("the node doesn't offer eth/69");
    return this.#status;
  }

  received(id, payload) {
    if (this.#hasStatus === (id === STATUS)) throw new Error("the node must send Status first, and only once");
    switch (id) {
      case STATUS:
        return this.#receiveStatus(asList(decode(payload), 7));
      case NEW_BLOCK_HASHES:
        return asList(decode(payload), 0, 1024).forEach((item) => this.onAnnouncement(blockID(...asList(item, 2))));
      case NEW_BLOCK:
        return this.onAnnouncement({ fields: asList(asList(decode(payload), 2)[0], 1)[0] });
      case BLOCK_RANGE_UPDATE: {
        const [, number, hash] = asList(decode(payload), 3);
        return this.onAnnouncement(blockID(hash, number));
      }
      case BLOCK_HEADERS:
      case BLOCK_BODIES: {
        const [requestID, items] = asList(decode(payload), 2);
        return this.#requests.resolve(asNumber(requestID), id, items);
      }
      // The node penalizes a peer that doesn't respond. The message ID of a response follows that of its request.
      case GET_BLOCK_HEADERS:
      case GET_BLOCK_BODIES:
      case GET_POOLED_TRANSACTIONS:
      case GET_RECEIPTS:
        return this.#send(id + 1, [asList(decode(payload), 2)[0], []]);
    }
  }

  #receiveStatus([, networkID, genesisHash, forkID, , number, hash]) {
    if (!equal(asBytes(genesisHash, 32), this.#genesisHash)) {
      throw new Error(`the node has the genesis block ${toHex(genesisHash)}, not ${toHex(this.#genesisHash)}`);
    }
    this.#hasStatus = true;
    // The tab doesn't know the fork schedule, so it repeats the node's fork ID. It claims to have only the genesis block.
    this.#send(STATUS, [this.version, networkID, genesisHash, forkID, 0, 0, genesisHash]);
    this.#requests.resolve(0, STATUS, blockID(hash, number));
  }

  async #request(id, query, limit, operation) {
    return asList(await this.#requests.send(this.#send, id, [query], operation), 0, limit);
  }

  /** Requests up to `limit` consecutive headers from a block number or hash. Resolves to decoded RLP items. */
  headers(start, limit) {
    return this.#request(GET_BLOCK_HEADERS, [typeof start === "string" ? fromHex(start) : start, limit, 0, 0], limit, "a header request");
  }

  /** Requests a block's transactions. Resolves to decoded RLP items, or to null if the node lacks the body. */
  async transactions(hash) {
    const [body] = await this.#request(GET_BLOCK_BODIES, [fromHex(hash)], 1, "a body request");
    return body ? asList(asList(body, 2)[0]) : null;
  }

  /** Broadcasts a typed transaction (EIP-2718). */
  sendTransaction(raw) {
    this.#send(TRANSACTIONS, [raw]);
  }
}
