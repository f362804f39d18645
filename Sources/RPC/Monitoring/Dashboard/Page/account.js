// One account: its balance and transactions, and a contract's code and logs.

import { keep, make, say } from "./dom.js";
import { brief, count, ether, number, size } from "./format.js";
import { AccountHistory } from "./history.js";
import { account as accountLink, block, transaction } from "./links.js";
import { pager } from "./pager.js";
import { folded, note, row, section, table } from "./parts.js";
import { given } from "./rpc.js";
import { logs } from "./logs.js";

const searchedForLogs = 1000;
const columns = [["Transaction"], ["Block"], ["Counterparty"], ["Value", "number"]];

const line = (name) => (item) => {
  const isSender = item.from === name;
  const other = isSender ? item.to : item.from;
  return row(columns, [transaction(item.hash), block(Number(item.blockNumber)), [isSender ? "to " : "from ", other ? accountLink(other) : "a new contract"], ether(item.value)]);
};

/** The paginated transactions. `follow(height)` keeps the first page at the head; older pages stay as they are. */
function transactions(connection, name) {
  const history = new AccountHistory(connection, name);
  const [{ body, element: list }, none] = [table("Transactions", columns), note("")];
  // The cursors of the pages after the first, up to the one that is shown.
  let [cursors, next, head, request] = [[], null, 0, 0];
  const show = async (wanted) => {
    const [turn, start] = [++request, wanted.at(-1) ?? { height: head, skip: 0 }];
    const page = await history.page(start);
    if (turn !== request) return;
    [cursors, next] = [wanted, page.next];
    keep(body, page.items, (item) => `${item.blockHash} ${item.hash}`, line(name));
    list.hidden = page.items.length === 0;
    say(none, page.items.length ? "" : "No transactions in these blocks.");
    controls.update(`Page ${cursors.length + 1}, blocks ${number(page.lowest)}–${number(start.height)}`, cursors.length > 0, next !== null);
  };
  let turning = 0;
  const controls = pager(["Newer", "Older"], (step) => {
    turning++;
    show(step > 0 ? [...cursors, next] : cursors.slice(0, -1)).catch((error) => say(none, error.message)).finally(() => turning--);
  });
  const element = section("Transactions", controls, list, none);
  element.follow = async (height) => {
    head = height;
    if (cursors.length === 0 && !turning) await show([]);
  };
  return element;
}

export async function open({ connection, name: typed }) {
  const name = typed.toLowerCase();
  const fromBlock = `0x${Math.max(0, Number(await connection.call("eth_blockNumber")) - searchedForLogs).toString(16)}`;
  const [code, found] = (await connection.batch([["eth_getCode", name, "latest"], ["eth_getLogs", { address: name, fromBlock, toBlock: "latest" }]])).map((answer) => given(answer));
  const isContract = code !== null && code !== "0x";
  const title = `${isContract ? "Contract" : "Account"} ${brief(name)}`;
  const [lead, history] = [make("p", { class: "lead" }), transactions(connection, name)];
  let seen = -1;
  const refresh = async () => {
    const answers = await connection.batch([["eth_blockNumber"], ["eth_getBalance", name, "latest"], ["eth_getTransactionCount", name, "latest"]]);
    const [height, amount, nonce] = answers.map((answer) => given(answer));
    if (Number(height) === seen) return;
    seen = Number(height);
    const sent = isContract ? "" : ` · ${count(Number(nonce), "transaction")} sent`;
    say(lead, amount === null ? "This node has no account state." : `Balance ${ether(amount)}${sent}`);
    await history.follow(seen);
  };
  await refresh();
  document.title = title;
  const element = make(
    "article", {},
    make("h1", {}, title), lead, make("p", { class: "hex" }, name), history,
    found?.length ? section(`Logs in the last ${number(searchedForLogs)} blocks`, logs(found.toReversed(), true)) : null,
    isContract ? section("Bytecode", folded(`${number(size(code))} bytes`, code)) : null,
  );
  return { element, refresh };
}
