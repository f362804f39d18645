// Signed WebRTC signaling messages. A message is the RLP list `[[kind, recipient, linkID, time, sdp], signature]`.
// The signature covers the session description, and thus the DTLS fingerprint, so a relaying node can't intercept a link.

import { fromHex, fromText, toHex, toText } from "./bytes.js";
import { asBytes, asList, asNumber, decode, encode } from "./rlp.js";

/** Hello has no recipient. It invites offers from all tabs. */
export const [HELLO, OFFER, ANSWER] = [0, 1, 2];
const MAX_MESSAGE_BYTES = 16 << 10;
/** Limits replays, and allows for clock differences between tabs. */
const MAX_AGE_SECONDS = 120;
/** Limits the CPU time that a flood of messages can take. */
const MAX_CHECKS_PER_SECOND = 50;

const unixTime = () => Math.floor(Date.now() / 1000);

export class SignalCodec {
  #suite;
  #privateKey;
  #domain;
  #checks = { second: 0, count: 0 };

  constructor(suite, privateKey, genesisHash) {
    this.#suite = suite;
    this.#privateKey = privateKey;
    this.#domain = suite.hash(fromText("starling browser signal 1"), fromHex(genesisHash));
    this.address = suite.addressOf(suite.secp256k1.publicKey(privateKey));
  }

  encode({ kind, recipient = "0x", linkID, sdp = "" }) {
    const body = [kind, fromHex(recipient), fromHex(linkID), unixTime(), sdp];
    return encode([body, this.#suite.secp256k1.sign(this.#suite.hash(this.#domain, encode(body)), this.#privateKey)]);
  }

  /** Returns `{kind, sender, linkID, sdp}`, or null if the message is malformed, stale, or meant for another tab. */
  decode(content) {
    if (content.length > MAX_MESSAGE_BYTES) return null;
    try {
      const [body, signature] = asList(decode(content), 2, 2);
      const [kind, recipient, linkID, time, sdp] = asList(body, 5, 5).map((field) => asBytes(field));
      if (toHex(recipient) !== (asNumber(kind) === HELLO ? "0x" : this.address)) return null;
      if (Math.abs(asNumber(time) - unixTime()) > MAX_AGE_SECONDS || !this.#mayCheck()) return null;
      const sender = this.#suite.signerOf(this.#suite.hash(this.#domain, encode(body)), asBytes(signature, 65));
      if (!sender || sender === this.address) return null;
      return { kind: asNumber(kind), sender, linkID: toHex(asBytes(linkID, 16)), sdp: toText(sdp) };
    } catch {
      return null;
    }
  }

  #mayCheck() {
    if (this.#checks.second !== unixTime()) this.#checks = { second: unixTime(), count: 0 };
    return ++this.#checks.count <= MAX_CHECKS_PER_SECOND;
  }
}
