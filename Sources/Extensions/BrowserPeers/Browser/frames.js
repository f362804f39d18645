// RLPx framing: encryption and MACs (devp2p rlpx.md, "Framing").

import { aesCtr } from "./aes.js";
import { concat, equal, fromInteger, toBigInt, xor } from "./bytes.js";

/** The largest eth message, and its message ID. */
const MAX_FRAME_BYTES = (10 << 20) + 1;

const padded = (length) => 16 * Math.ceil(length / 16);

/** The cipher and MAC state of one direction of a connection. Calls must not overlap. */
class Direction {
  #blocks = 0;
  #cipher;
  #macCipher;
  #mac;

  constructor({ aesSecret, macSecret }, mac) {
    this.#cipher = aesCtr(aesSecret);
    this.#macCipher = aesCtr(macSecret);
    this.#mac = mac;
  }

  /** Encrypts or decrypts the next whole blocks. */
  crypt(data) {
    const counter = fromInteger(this.#blocks, 16);
    this.#blocks += data.length / 16;
    return this.#cipher(counter, data);
  }

  #digest() {
    return this.#mac.clone().digest().slice(0, 16);
  }

  async headerMac(ciphertext) {
    // WebCrypto has no ECB mode. Counter mode on a zero block returns the encrypted counter, which is the same.
    this.#mac.update(xor(await this.#macCipher(this.#digest(), new Uint8Array(16)), ciphertext));
    return this.#digest();
  }

  bodyMac(ciphertext) {
    this.#mac.update(ciphertext);
    return this.headerMac(this.#digest());
  }
}

export class FrameCodec {
  #egress;
  #ingress;

  constructor(secrets) {
    this.#egress = new Direction(secrets, secrets.egressMac);
    this.#ingress = new Direction(secrets, secrets.ingressMac);
  }

  /** Returns the next outgoing frame. Calls must not overlap. */
  async encode(content) {
    const plaintext = new Uint8Array(16 + padded(content.length));
    plaintext.set([...fromInteger(content.length, 3), 0xc2, 0x80, 0x80]);
    plaintext.set(content, 16);
    const ciphertext = await this.#egress.crypt(plaintext);
    const [header, body] = [ciphertext.subarray(0, 16), ciphertext.subarray(16)];
    return concat([header, await this.#egress.headerMac(header), body, await this.#egress.bodyMac(body)]);
  }

  /** Reads the next frame from a stream, and returns its content. */
  async read(stream) {
    const header = await stream.read(16);
    if (!equal(await stream.read(16), await this.#ingress.headerMac(header))) throw new Error("a frame header has an invalid MAC");
    const size = Number(toBigInt((await this.#ingress.crypt(header)).subarray(0, 3)));
    if (size === 0 || size > MAX_FRAME_BYTES) throw new Error(`a frame has an invalid size of ${size} bytes`);
    const body = await stream.read(padded(size));
    if (!equal(await stream.read(16), await this.#ingress.bodyMac(body))) throw new Error("a frame has an invalid MAC");
    return (await this.#ingress.crypt(body)).subarray(0, size);
  }
}
