// Signing of EIP-1559 transactions, and verification of their inclusion in a block.

import { concat, fromHex, toBigInt, toHex } from "./bytes.js";
import { encode } from "./rlp.js";
import { listRoot } from "./trie.js";

const TYPE = Uint8Array.of(2);
const EMPTY_ROOT = "0x56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421";

function quantity(transaction, name) {
  const value = transaction[name];
  if ((typeof value !== "bigint" && !Number.isSafeInteger(value)) || value < 0 || value >= 2n ** 256n) {
    throw new TypeError(`${name} must be a non-negative safe integer or a BigInt below 2^256`);
  }
  return value;
}

/** Returns the signed transaction as `{raw, hash}`. */
export function signTransaction(suite, transaction, privateKey) {
  const fields = [
    ...["chainId", "nonce", "maxPriorityFeePerGas", "maxFeePerGas", "gas"].map((name) => quantity(transaction, name)),
    fromHex(transaction.to, 20, "the recipient"),
    quantity(transaction, "value"),
    fromHex(transaction.data, undefined, "data"),
    [],
  ];
  if (transaction.maxFeePerGas < transaction.maxPriorityFeePerGas) throw new RangeError("maxFeePerGas is below maxPriorityFeePerGas");
  const signature = suite.secp256k1.sign(suite.hash(TYPE, encode(fields)), privateKey);
  const [r, s] = [toBigInt(signature.subarray(0, 32)), toBigInt(signature.subarray(32, 64))];
  const raw = concat([TYPE, encode([...fields, signature[64], r, s])]);
  return { raw, hash: toHex(suite.hash(raw)) };
}

/**
 * Returns the hashes of a block's transactions, after checking them against its verified header.
 * Returns null if the node lacks the body.
 */
export async function fetchTransactionHashes(suite, eth, header) {
  if (header.transactionsRoot === EMPTY_ROOT) return [];
  const items = await eth.transactions(header.hash);
  if (!items) return null;
  // A legacy transaction is a list, and a typed transaction is a byte string.
  const transactions = items.map((item) => (Array.isArray(item) ? encode(item) : item));
  if (toHex(listRoot(suite, transactions)) !== header.transactionsRoot) {
    throw new Error(`the body of block ${header.number} doesn't match its transactions root`);
  }
  return transactions.map((transaction) => toHex(suite.hash(transaction)));
}
