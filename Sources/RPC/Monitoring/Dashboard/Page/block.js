// One block, by number, hash or tag.

import { make, say, set } from "./dom.js";
import { ago, brief, count, ether, milliseconds, moment, number, size } from "./format.js";
import { account, blockHash, link, proposer, transaction } from "./links.js";
import { paginate } from "./pager.js";
import { facts, folded, note, row, section, table } from "./parts.js";
import { isInTurn, proposers, round } from "./proposers.js";
import { given } from "./rpc.js";
import { spread } from "./spread.js";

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

const arrivalColumns = [["Node"], ["Received from"], ["Delay", "number"]];

/** Whether the block is final, as `[words, CSS class]`. */
async function finality(connection, item) {
  const answers = await connection.batch(["finalized", "latest", item.number].map((tag) => ["eth_getBlockByNumber", tag, false]));
  const [final, latest, canonical] = answers.map((answer) => given(answer));
  if (!canonical || !latest) return ["This block is not in this node's chain.", "bad"];
  if (canonical.hash !== item.hash) return ["This block is not canonical: another block is at this height.", "bad"];
  if (Number(item.number) <= Number(final?.number ?? 0)) return ["Final", "well"];
  const depth = count(Math.max(0, latest.number - item.number), "confirmation");
  return [final ? `Not final yet: ${depth}, and block ${number(Number(final.number))} is finalized` : `Not final: ${depth}, and no block is finalized`, null];
}

const untimed = (item) =>
  Number(item.difficulty) === 0 ? "This chain's blocks come from a consensus client or a development node, not by gossip." : "Arrival times are kept only for recent blocks that came by gossip.";

/** The block's way through a cluster. `refresh` keeps the last times once the block is no longer recent. */
function clusterPropagation(cluster, item) {
  const [curve, none, { body, element: list }] = [spread(), section("Propagation", note(untimed(item))), table("Arrivals", arrivalColumns)];
  const timed = make("section", { class: "propagation", hidden: "" }, curve, list);
  const element = make("div", {}, none, timed);
  element.refresh = async () => {
    const { blocks, nodes } = await cluster.next();
    const block = blocks.find(({ hash }) => hash === item.hash);
    if (!block || block.arrivals.length <= body.children.length) return;
    [none.hidden, timed.hidden] = [true, false];
    curve.refresh(block, nodes);
    const cells = ({ node, from, delayMs }) => [nodes[node].name, nodes[from]?.name ?? "–", delayMs ? milliseconds(delayMs) : "first"];
    body.replaceChildren(...block.arrivals.map((arrival) => row(arrivalColumns, cells(arrival))));
  };
  return element;
}

/** How the block reached a single node. */
async function nodePropagation(connection, item) {
  const [arrivals] = await connection.batch([["starling_blockArrivals", "0x80"]]);
  const arrival = given(arrivals, []).find(({ hash }) => hash === item.hash);
  if (!arrival) return section("Propagation", note(untimed(item)));
  const delay = arrival.arrivalMs - 1000 * item.timestamp;
  const source = arrival.from ? `Received from peer ${brief(arrival.from)}` : "Completed by this node";
  return section("Propagation", make("p", {}, `${source}, ${milliseconds(Math.abs(delay))} ${delay < 0 ? "before" : "after"} its timestamp.`));
}

export async function open({ connection, name, cluster }) {
  const item = await find(connection, name);
  if (!item) return { element: make("article", {}, make("h1", {}, "Block not found"), note(`The chain has no block ${name}.`)) };
  const height = Number(item.number);
  const [receiptList, node, genesis] = await connection.batch([["eth_getBlockReceipts", item.hash], ["starling_status"], ["eth_getBlockByNumber", "0x0", false]]);
  const slotTime = Number(given(node)?.slotTime);
  const slot = slotTime && given(genesis) ? number((Number(item.timestamp) - Number(genesis.timestamp)) / slotTime) : null;
  const receipts = new Map((given(receiptList) ?? []).map((receipt) => [receipt.transactionHash, receipt]));
  const status = make("p");
  const propagation = height === 0 ? null : cluster ? clusterPropagation(cluster, item) : await nodePropagation(connection, item);
  const refresh = async () => {
    const [[words, tone]] = await Promise.all([finality(connection, item), propagation?.refresh?.()]);
    say(status, words);
    set(status, "class", tone);
  };
  await refresh();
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
    status,
    section(
      "Details",
      facts([
        ["Hash", make("span", { class: "hex" }, item.hash)],
        ["Parent", height > 0 ? blockHash(item.parentHash, true) : null],
        ["Proposer", proposer(producer, cluster, true)],
        ["Slot", slot],
        ["Round", round(item)],
        ["Turn", isInTurn(item) === null ? null : isInTurn(item) ? "in turn" : "out of turn"],
        ["Timestamp", moment(Number(item.timestamp))],
        ["Fee recipient", BigInt(item.miner) && isInTurn(item) === null ? account(item.miner, true) : null],
        ["Gas used", `${number(Number(item.gasUsed))} of ${number(Number(item.gasLimit))}`],
        ["Base fee", item.baseFeePerGas ? ether(item.baseFeePerGas) : null],
        ["Size", `${number(Number(item.size))} bytes`],
        ["State root", make("span", { class: "hex" }, item.stateRoot)],
        ["Extra data", readable(item.extraData) ?? `${size(item.extraData)} bytes`],
        ["Blobs", item.transactions.flatMap((one) => one.blobVersionedHashes ?? []).length || null],
        ["Withdrawals", item.withdrawals?.length ? number(item.withdrawals.length) : null],
      ]),
      folded("Raw JSON", JSON.stringify({ ...item, transactions: item.transactions.map(({ hash }) => hash) }, null, 2)),
    ),
    item.transactions.length ? section("Transactions", pages, list) : null,
    propagation,
  );
  return { element, refresh };
}

