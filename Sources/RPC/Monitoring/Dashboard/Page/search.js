// What somebody looks for: a block, a transaction, or an account.

import { address } from "./links.js";
import { given } from "./rpc.js";

/** The fragment of what is meant by a text; null if it means nothing. */
export async function find(connection, typed) {
  const text = typed.trim().replace(/[,\s]/g, "");
  if (/^\d+$/.test(text) || ["latest", "earliest", "safe", "finalized"].includes(text)) return address("block", text);
  const hex = text.toLowerCase().replace(/^(0x)?/, "0x");
  if (/^0x[0-9a-f]{40}$/.test(hex)) return address("account", hex);
  if (/^0x[0-9a-f]{64}$/.test(hex)) {
    const block = await connection.call("eth_getBlockByHash", hex, false).catch(() => null);
    return address(given(block) ? "block" : "tx", hex);
  }
  return null;
}
