// The cryptographic suite. All other modules use Keccak-256 and secp256k1 through it, so that a caller can replace both.

import { toHex } from "./bytes.js";
import { keccak256 as defaultKeccak256 } from "./keccak.js";
import { secp256k1 as defaultSecp256k1 } from "./secp256k1.js";

export function createSuite({ keccak256 = defaultKeccak256, secp256k1 = defaultSecp256k1 } = {}) {
  if (typeof keccak256.create !== "function") throw new TypeError("keccak256.create must be a function");
  for (const name of Object.keys(defaultSecp256k1)) {
    if (typeof secp256k1[name] !== "function") throw new TypeError(`secp256k1.${name} must be a function`);
  }

  /** Returns the Keccak-256 hash of the concatenated parts. */
  function hash(...parts) {
    const state = keccak256.create();
    for (const part of parts) state.update(part);
    return state.digest();
  }

  const addressOf = (publicKey) => toHex(hash(publicKey).subarray(12));

  /** Returns the address that signed a hash, or null if the signature is invalid. */
  function signerOf(digest, signature) {
    try {
      return addressOf(secp256k1.recover(digest, signature));
    } catch {
      return null;
    }
  }

  return { keccak256, secp256k1, hash, addressOf, signerOf };
}
