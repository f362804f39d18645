// One transaction: what it did, its logs and calls.

import { make } from "./dom.js";
import { ago, brief, count, ether, number, size } from "./format.js";
import { account, block } from "./links.js";
import { calls } from "./calls.js";
import { logs } from "./logs.js";
import { facts, folded, note, section } from "./parts.js";
import { given, Refusal } from "./rpc.js";
import { functionName } from "./signatures.js";

const kinds = ["legacy", "access list (EIP-2930)", "dynamic fee (EIP-1559)", "blob (EIP-4844)", "set code (EIP-7702)"];

function summary(item, receipt, time) {
  if (!receipt) return ["Pending in the transaction pool."];
  const hasFailed = receipt.status === "0x0";
  return [make("span", { class: hasFailed ? "bad" : "well" }, hasFailed ? "Failed" : "Succeeded"), " in block ", block(Number(item.blockNumber)), time ? `, ${ago(time)}` : null];
}

/** The shortest that can be said of it. */
function title(item) {
  if (!item.to) return "Contract creation";
  const name = functionName(item.input);
  if (item.blobVersionedHashes?.length) return `Transaction with ${count(item.blobVersionedHashes.length, "blob")}`;
  return !name ? `Transfer of ${ether(item.value)}` : name.startsWith("0x") ? `Call ${name}` : name;
}

/** In one sentence: who, what, to whom. */
function deed(item, receipt) {
  const value = item.value === "0x0" ? null : ether(item.value);
  if (!item.to) return [account(item.from), " created the contract ", receipt?.contractAddress ? account(receipt.contractAddress) : "", value ? ` with ${value}` : ""];
  const name = functionName(item.input);
  if (!name) return [account(item.from), ` sent ${value ?? "0 ETH"} to `, account(item.to)];
  return [account(item.from), " called ", make("b", {}, name), " on ", account(item.to), value ? ` with ${value}` : ""];
}

export async function open({ connection, name }) {
  const [found, receiptFound] = await connection.batch([["eth_getTransactionByHash", name], ["eth_getTransactionReceipt", name]]);
  const [item, receipt] = [given(found), given(receiptFound)];
  document.title = `Transaction ${brief(name)}`;
  if (found instanceof Refusal) return { element: make("article", {}, make("h1", {}, "Transaction unavailable"), note(found.message)) };
  if (!item) return { element: make("article", {}, make("h1", {}, "Transaction not found"), note(`${name} is neither in the chain nor in the pool.`)) };
  const [trace, head] = receipt
    ? (await connection.batch([["debug_traceTransaction", name, { tracer: "callTracer" }], ["eth_getBlockByHash", receipt.blockHash, false]])).map((answer) => given(answer))
    : [null, null];
  const price = receipt?.effectiveGasPrice ?? item.gasPrice;
  const gasFee = receipt && BigInt(receipt.gasUsed) * BigInt(price);
  const blobFee = receipt?.blobGasUsed ? BigInt(receipt.blobGasUsed) * BigInt(receipt.blobGasPrice) : null;
  const blobs = (item.blobVersionedHashes ?? []).map((hash, index) => [`Blob ${index + 1}`, make("span", { class: "hex" }, hash)]);
  const element = make(
    "article", {},
    make("h1", {}, title(item)),
    make("p", { class: "lead" }, summary(item, receipt, head && Number(head.timestamp))),
    make("p", { class: "deed" }, deed(item, receipt)),
    blobs.length ? section("Blobs, by versioned hash", facts(blobs)) : null,
    trace ? section("Call trace", calls(trace)) : null,
    receipt?.logs.length ? section("Logs", logs(receipt.logs)) : null,
    section(
      "Details",
      facts([
        ["Hash", make("span", { class: "hex" }, item.hash)],
        ["From", account(item.from, true)],
        ["To", item.to ? account(item.to, true) : null],
        ["Contract created", receipt?.contractAddress ? account(receipt.contractAddress, true) : null],
        ["Value", ether(item.value)],
        ["Fee", receipt ? ether(gasFee + (blobFee ?? 0n)) : null],
        ["Execution fee", blobFee === null ? null : ether(gasFee)],
        ["Blob fee", blobFee === null ? null : `${ether(blobFee)} (${number(Number(receipt.blobGasUsed))} blob gas at ${ether(receipt.blobGasPrice)})`],
        ["Gas", receipt ? `${number(Number(receipt.gasUsed))} of ${number(Number(item.gas))}` : number(Number(item.gas))],
        ["Gas price", ether(price)],
        ["Nonce", number(Number(item.nonce))],
        ["Type", kinds[Number(item.type)] ?? item.type],
      ]),
      item.input === "0x" ? null : folded(`Input data, ${number(size(item.input))} bytes`, item.input),
    ),
  );
  // What waits in the pool is looked up again until it is in a block.
  return { element, isPassing: !receipt };
}
