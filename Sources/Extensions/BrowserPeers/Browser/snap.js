// The snap/1 capability of a client that reads single accounts and serves no data (devp2p caps/snap.md).

import { fromHex } from "./bytes.js";
import { Requests } from "./requests.js";
import { asBigInt, asBytes, asList, asNumber, decode } from "./rlp.js";
import { provenValue } from "./trie.js";

const GET_ACCOUNT_RANGE = 0x00;
const ACCOUNT_RANGE = 0x01;
const GET_STORAGE_RANGES = 0x02;
const GET_BYTE_CODES = 0x04;
const GET_TRIE_NODES = 0x06;
/** The paths to both ends of a range. */
const MAX_PROOF_NODES = 2 * 65;

/** The capability for one session. */
export class Snap {
  name = "snap";
  version = 1;
  messageCount = 8;
  #send = null;
  #requests = new Requests();

  opened(send) {
    this.#send = send;
  }

  closed(error) {
    this.#requests.close(error);
  }

  received(id, payload) {
    const [requestID, , proof] = asList(decode(payload), 2);
    switch (id) {
      case ACCOUNT_RANGE:
        return this.#requests.resolve(asNumber(requestID), id, proof);
      // The node penalizes a peer that doesn't respond.
      case GET_ACCOUNT_RANGE:
      case GET_STORAGE_RANGES:
        return this.#send(id + 1, [requestID, [], []]);
      case GET_BYTE_CODES:
      case GET_TRIE_NODES:
        return this.#send(id + 1, [requestID, []]);
    }
  }

  /** Resolves to an account's `{nonce, balance}`, verified against a state root, or to null if the node lacks that state. */
  async account(suite, stateRoot, address) {
    if (!this.#send) throw new Error("the node doesn't offer snap/1, so it serves no accounts; specify the nonce");
    const [root, key] = [fromHex(stateRoot), suite.hash(address)];
    const response = await this.#requests.send(this.#send, GET_ACCOUNT_RANGE, [root, key, key, 1], "an account request");
    const proof = asList(response, 0, MAX_PROOF_NODES).map((node) => asBytes(node));
    if (!proof.length) return null;
    const value = provenValue(suite, root, key, proof);
    if (!value) return { nonce: 0, balance: 0n };
    const [nonce, balance] = asList(decode(value), 4);
    return { nonce: asNumber(nonce), balance: asBigInt(balance) };
  }
}
