// SHA-256 (FIPS 180-4) and HMAC (RFC 2104). WebCrypto's versions are asynchronous, and missing outside secure contexts.

import { concat, fromInteger } from "./bytes.js";

const PRIMES = [];
for (let candidate = 2; PRIMES.length < 64; candidate++) {
  if (PRIMES.every((prime) => candidate % prime)) PRIMES.push(candidate);
}

/** The first 32 bits of the fractional part of a root. It uses integers, because the precision of Math.cbrt isn't specified. */
function rootFraction(value, degree) {
  let root = 0n;
  for (let bit = 1n << 36n; bit; bit >>= 1n) {
    if ((root | bit) ** degree <= BigInt(value) << (32n * degree)) root |= bit;
  }
  return Number(root & 0xffffffffn);
}

const INITIAL_STATE = Int32Array.from(PRIMES.slice(0, 8), (prime) => rootFraction(prime, 2n));
const ROUND_CONSTANTS = Int32Array.from(PRIMES, (prime) => rootFraction(prime, 3n));

const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));

export function sha256(message) {
  const padding = new Uint8Array(63 - ((message.length + 8) % 64));
  const blocks = new DataView(concat([message, [0x80], padding, fromInteger(8 * message.length, 8)]).buffer);
  const state = INITIAL_STATE.slice();
  const schedule = new Int32Array(64);
  for (let offset = 0; offset < blocks.byteLength; offset += 64) {
    for (let i = 0; i < 16; i++) schedule[i] = blocks.getInt32(offset + 4 * i);
    for (let i = 16; i < 64; i++) {
      const [x, y] = [schedule[i - 15], schedule[i - 2]];
      schedule[i] = schedule[i - 16] + (rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3));
      schedule[i] += schedule[i - 7] + (rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10));
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let i = 0; i < 64; i++) {
      const first = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + ROUND_CONSTANTS[i] + schedule[i];
      const second = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      [a, b, c, d, e, f, g, h] = [(first + second) | 0, a, b, c, (d + first) | 0, e, f, g];
    }
    [a, b, c, d, e, f, g, h].forEach((word, index) => (state[index] += word));
  }
  return new Uint8Array(32).map((_, index) => state[index >> 2] >>> (24 - 8 * (index & 3)));
}

/** HMAC-SHA-256 with a key of at most 64 bytes. */
export function hmac(key, message) {
  const padded = (mask) => new Uint8Array(64).map((_, index) => (key[index] ?? 0) ^ mask);
  return sha256(concat([padded(0x5c), sha256(concat([padded(0x36), message]))]));
}
