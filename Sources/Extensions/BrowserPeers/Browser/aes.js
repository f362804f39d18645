// AES in counter mode. It uses WebCrypto, which exists only in secure contexts (HTTPS or a loopback address).
// Other pages get a software implementation of FIPS 197, which is unaudited and not constant-time.

import { xor } from "./bytes.js";

/** Multiplies by x in GF(2^8). */
const double = (byte) => (byte << 1) ^ (byte & 0x80 ? 0x11b : 0);

function substitutionTable() {
  // The powers of the generator x + 1 give each element's inverse.
  const powers = [1];
  for (let i = 0; i < 254; i++) powers.push(powers[i] ^ double(powers[i]));
  const table = new Uint8Array(256).fill(0x63);
  powers.forEach((element, exponent) => {
    const inverse = powers[(255 - exponent) % 255];
    const spread = inverse ^ (inverse << 1) ^ (inverse << 2) ^ (inverse << 3) ^ (inverse << 4);
    table[element] ^= spread ^ (spread >> 8);
  });
  return table;
}

const S_BOX = substitutionTable();

function expandKey(key) {
  const roundKeys = new Uint8Array(16 * (key.length / 4 + 7));
  roundKeys.set(key);
  for (let offset = key.length, constant = 1; offset < roundKeys.length; offset += 4) {
    let word = roundKeys.slice(offset - 4, offset);
    if (offset % 16 === 0) word = word.map((byte) => S_BOX[byte]);
    if (offset % key.length === 0) {
      word = Uint8Array.of(word[1] ^ constant, word[2], word[3], word[0]);
      constant = double(constant);
    }
    roundKeys.set(xor(word, roundKeys.subarray(offset - key.length)), offset);
  }
  return roundKeys;
}

function encryptBlock(roundKeys, block) {
  const state = xor(block, roundKeys);
  const shifted = new Uint8Array(16);
  for (let offset = 16; offset < roundKeys.length; offset += 16) {
    for (let i = 0; i < 16; i++) shifted[i] = S_BOX[state[(5 * i) & 15]];
    const isLastRound = offset + 16 === roundKeys.length;
    for (let i = 0; i < 16; i++) {
      const column = i & 12;
      const sum = shifted[column] ^ shifted[column + 1] ^ shifted[column + 2] ^ shifted[column + 3];
      const mixing = isLastRound ? 0 : sum ^ double(shifted[i] ^ shifted[column + ((i + 1) & 3)]);
      state[i] = shifted[i] ^ mixing ^ roundKeys[offset + i];
    }
  }
  return state;
}

/** The software implementation of `aesCtr`. */
export function softwareAesCtr(key) {
  const roundKeys = expandKey(key);
  return async (initialCounter, data) => {
    const counter = initialCounter.slice();
    const result = new Uint8Array(data.length);
    for (let offset = 0; offset < data.length; offset += 16) {
      result.set(xor(data.subarray(offset, offset + 16), encryptBlock(roundKeys, counter)), offset);
      for (let i = 15; i >= 0; i--) if (++counter[i] < 256) break;
    }
    return result;
  };
}

/** Returns an asynchronous function `(counter, data)` that encrypts or decrypts with a key of 16 or 32 bytes. */
export function aesCtr(key) {
  if (!crypto.subtle) return softwareAesCtr(key);
  const imported = crypto.subtle.importKey("raw", key, "AES-CTR", false, ["encrypt"]);
  return async (counter, data) => {
    return new Uint8Array(await crypto.subtle.encrypt({ name: "AES-CTR", counter, length: 128 }, await imported, data));
  };
}
