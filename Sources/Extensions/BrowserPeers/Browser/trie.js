// Merkle Patricia tries: the root hash of a list, such as a block's transactions, and the verification of a proof.

import { EMPTY, toHex } from "./bytes.js";
import { asBytes, asList, decode, encode } from "./rlp.js";

const toNibbles = (bytes) => [...bytes].flatMap((byte) => [byte >> 4, byte & 15]);

/** The hex-prefix encoding of a path of nibbles (Yellow Paper, appendix C). */
function packPath(nibbles, isLeaf) {
  const flag = isLeaf ? 2 : 0;
  const all = nibbles.length % 2 ? [flag + 1, ...nibbles] : [flag, 0, ...nibbles];
  return new Uint8Array(all.length / 2).map((_, index) => 16 * all[2 * index] + all[2 * index + 1]);
}

/** Returns the node for entries whose paths agree up to `depth`. No path is a prefix of another, so branches have no values. */
function buildNode(suite, entries, depth) {
  if (!entries.length) return EMPTY;
  const { path, value } = entries[0];
  if (entries.length === 1) return [packPath(path.slice(depth), true), value];
  const child = (subset, childDepth) => {
    const node = buildNode(suite, subset, childDepth);
    const encoded = encode(node);
    return encoded.length < 32 ? node : suite.hash(encoded);
  };
  let end = depth;
  while (entries.every((entry) => entry.path[end] === path[end])) end++;
  if (end > depth) return [packPath(path.slice(depth, end), false), child(entries, end)];
  const branch = (_, nibble) => child(entries.filter((entry) => entry.path[depth] === nibble), depth + 1);
  return [...Array.from({ length: 16 }, branch), EMPTY];
}

export function listRoot(suite, values) {
  const entries = values.map((value, index) => ({ path: toNibbles(encode(index)), value }));
  return suite.hash(encode(buildNode(suite, entries, 0)));
}

/** Returns the value of a 32-byte key, or null if the proof shows that the trie lacks it. Throws if the proof is incomplete. */
export function provenValue(suite, root, key, proof) {
  const nodes = new Map(proof.map((node) => [toHex(suite.hash(node)), node]));
  let path = toNibbles(key);
  for (let reference = root; reference.length; ) {
    // A node of less than 32 bytes is embedded in its parent.
    const isEmbedded = Array.isArray(reference);
    if (!isEmbedded && !nodes.has(toHex(reference))) throw new Error("the node's proof doesn't match the state root");
    const node = asList(isEmbedded ? reference : decode(nodes.get(toHex(reference))), 2, 17);
    if (node.length === 17) {
      reference = node[path.shift()];
      continue;
    }
    const [flag, ...rest] = toNibbles(asBytes(node[0]));
    const part = rest.slice(flag & 1 ? 0 : 1);
    if (part.some((nibble, index) => nibble !== path[index])) return null;
    if (flag & 2) return asBytes(node[1]);
    path = path.slice(part.length);
    reference = node[1];
  }
  return null;
}
