// The root hash of a Merkle Patricia trie that maps list indices to values, such as a block's transactions.

import { EMPTY } from "./bytes.js";
import { encode } from "./rlp.js";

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
  const entries = values.map((value, index) => ({ path: [...encode(index)].flatMap((byte) => [byte >> 4, byte & 15]), value }));
  return suite.hash(encode(buildNode(suite, entries, 0)));
}
