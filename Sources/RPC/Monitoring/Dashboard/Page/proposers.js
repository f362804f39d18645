// The proposer and round of a block, from its header.

import { given } from "./rpc.js";
import { size } from "./format.js";

/** The mix hash of QBFT and IBFT blocks. */
const bftMixHash = "0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365";

/** The bounds of the payload of the RLP item at `offset`. */
function payload(bytes, offset) {
  const prefix = bytes[offset];
  if (prefix < 0x80) return [offset, offset + 1];
  const short = prefix - (prefix < 0xc0 ? 0x80 : 0xc0);
  if (short < 56) return [offset + 1, offset + 1 + short];
  const start = offset + 1 + short - 55;
  return [start, start + integer(bytes.slice(offset + 1, start))];
}

const integer = (bytes) => bytes.reduce((value, byte) => value * 256 + byte, 0);

/** The round in which a BFT block was committed; null for other blocks. Its extra data is `[vanity, validators, vote, round, seals]`. */
export function round(block) {
  if (block.mixHash !== bftMixHash || Number(block.number) === 0) return null;
  const bytes = (block.extraData.slice(2).match(/../g) ?? []).map((digits) => parseInt(digits, 16));
  let [offset] = payload(bytes, 0);
  for (let skipped = 0; skipped < 3; skipped++) [, offset] = payload(bytes, offset);
  return offset < bytes.length ? integer(bytes.slice(...payload(bytes, offset))) : null;
}

/** EIP-225: no mix hash, a difficulty of 1 or 2, and 32 bytes of vanity before a 65-byte seal. */
const isClique = (block) => /^0x0+$/.test(block.mixHash) && [1, 2].includes(Number(block.difficulty)) && size(block.extraData) >= 97;

/** Whether a Clique block was signed in turn; null for other blocks. */
export const isInTurn = (block) => (isClique(block) && Number(block.number) > 0 ? Number(block.difficulty) === 2 : null);

/** The address of each block's proposer, or null. A Clique header doesn't name its signer, so that takes the `clique` namespace. */
export async function proposers(connection, blocks) {
  const signed = blocks.filter(isClique);
  const snapshots = await connection.batch(signed.map(({ hash }) => ["clique_getSnapshotAtHash", hash]));
  const signers = new Map(signed.map((block, index) => [block.hash, given(snapshots[index])?.recents?.[Number(block.number)] ?? null]));
  return blocks.map((block) => (signers.has(block.hash) ? signers.get(block.hash) : BigInt(block.miner) ? block.miner : null));
}
