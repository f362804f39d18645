// One block, by number, hash or tag.

import { make } from "./dom.js";
import { ago, count, ether, moment, number, size } from "./format.js";
import { account, blockHash, link, proposer, transaction } from "./links.js";
import { paginate } from "./pager.js";
import { facts, folded, note, row, section, table } from "./parts.js";
import { isInTurn, proposers, round } from "./proposers.js";
import { given } from "./rpc.js";

const columns = [["Transaction"], ["From", "wide"], ["To"], ["Value", "number"], ["Gas used", "number wide"]];

async function find(connection, name) {
  if (/^0x[0-9a-f]{64}$/i.test(name)) return connection.call("eth_getBlockByHash", name, true);
  return connection.call("eth_getBlockByNumber", /^\d+$/.test(name) ? `0x${BigInt(name).toString(16)}` : name, true);
}

const line = (receipts) => (item) => {
  const receipt = receipts.get(item.hash);
  const hasFailed = receipt?.status === "0x0";
  const recipient = item.to ? account(item.to) : receipt?.contractAddress ? ["new ", account(receipt.contractAddress)] : "new contract";
  const name = [transaction(item.hash), hasFailed ? make("small", { class: "bad" }, "failed") : null];
  return row(columns, [name, account(item.from), recipient, ether(item.value), receipt ? number(Number(receipt.gasUsed)) : "–"]);
};

/** Extra data is the producer's own; if it is readable, it is shown so. */
function readable(hex) {
  const bytes = (hex.slice(2).match(/../g) ?? []).map((digits) => parseInt(digits, 16));
  while (bytes.at(-1) === 0) bytes.pop();
  const isText = bytes.length > 0 && bytes.every((byte) => byte >= 32 && byte < 127);
  return isText ? String.fromCharCode(...bytes) : null;
}

export async function open({ connection, name, cluster }) {
  const item = await find(connection, name);
  if (!item) return { element: make("article", {}, make("h1", {}, "Block not found"), note(`The chain has no block ${name}.`)) };
  const height = Number(item.number);
  const [receiptList, canonical] = await connection.batch([["eth_getBlockReceipts", item.hash], ["eth_getBlockByNumber", item.number, false]]);
  const receipts = new Map((given(receiptList) ?? []).map((receipt) => [receipt.transactionHash, receipt]));
  const isReplaced = given(canonical) && given(canonical).hash !== item.hash;
  const { body, element: list } = table("Transactions", columns);
  const pages = paginate(body, item.transactions, line(receipts));
  const [producer] = await proposers(connection, [item]);
  document.title = `Block ${number(height)}`;
  const element = make(
    "article", {},
    make("h1", {}, `Block ${number(height)}`),
    make(
      "p", { class: "lead" }, `${ago(Number(item.timestamp))} · ${count(item.transactions.length, "transaction")} · `,
      height > 0 ? link("block", String(height - 1), "previous", { rel: "prev" }) : null, height > 0 ? " · " : null, link("block", String(height + 1), "next", { rel: "next" }),
    ),
    isReplaced ? make("p", { class: "bad" }, "This block is not canonical: another block is at this height.") : null,
    section(
      "Details",
      facts([
        ["Hash", make("span", { class: "hex" }, item.hash)],
        ["Parent", height > 0 ? blockHash(item.parentHash, true) : null],
        ["Proposer", proposer(producer, cluster, true)],
        ["Round", round(item)],
        ["Turn", isInTurn(item) === null ? null : isInTurn(item) ? "in turn" : "out of turn"],
        ["Timestamp", moment(Number(item.timestamp))],
        ["Fee recipient", BigInt(item.miner) && isInTurn(item) === null ? account(item.miner, true) : null],
        ["Gas used", `${number(Number(item.gasUsed))} of ${number(Number(item.gasLimit))}`],
        ["Base fee", item.baseFeePerGas ? ether(item.baseFeePerGas) : null],
        ["Size", `${number(Number(item.size))} bytes`],
        ["State root", make("span", { class: "hex" }, item.stateRoot)],
        ["Extra data", readable(item.extraData) ?? `${size(item.extraData)} bytes`],
        ["Withdrawals", item.withdrawals?.length ? number(item.withdrawals.length) : null],
      ]),
      folded("Raw JSON", JSON.stringify({ ...item, transactions: item.transactions.map(({ hash }) => hash) }, null, 2)),
    ),
    item.transactions.length ? section("Transactions", pages, list) : null,
  );
  return { element };
}

