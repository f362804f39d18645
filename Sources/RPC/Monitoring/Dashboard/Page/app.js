// Shows what the address names, and keeps it up to date.

import { make, say, set } from "./dom.js";
import { Connection, isLocked } from "./rpc.js";
import { login } from "./login.js";
import { address, destination } from "./links.js";
import { find } from "./search.js";
import { note } from "./parts.js";
import * as account from "./account.js";
import * as block from "./block.js";
import * as chain from "./chain.js";
import * as network from "./network.js";
import * as node from "./node.js";
import * as transaction from "./transaction.js";

/** Each view has `open(context)`, which gives its element and perhaps `refresh`, called once a second. */
const views = { network, node, chain, block, tx: transaction, account };

const [main, trouble, navigation, field] = ["main", "#trouble", "nav", "input"].map((name) => document.querySelector(name));

if (isLocked()) await login(main);

const cluster = await network.cluster((error) => {
  say(trouble, `Waiting for the cluster: ${error.message}`);
  return new Promise((resolve) => setTimeout(resolve, 1000));
});
say(trouble, "");
const tabs = cluster ? [["network", "Network"], ["chain", "Chain"]] : [["node", "Node"], ["chain", "Chain"]];
const connections = new Map();

/** JSON-RPC of the node whose chain is shown: the page's own, or one of the cluster. */
function connection(name) {
  const key = cluster ? encodeURIComponent(name ?? cluster.speaker) + cluster.keySuffix : "";
  if (!connections.has(key)) connections.set(key, cluster ? new Connection(`/node/${key}`, `/samples/${key}`) : new Connection());
  return connections.get(key);
}

let shown = { refresh: null };
let visit = 0;

async function show() {
  const { view: asked, name, at } = destination();
  const view = asked in views ? asked : tabs[0][0];
  const turn = ++visit;
  for (const link of navigation.children) set(link, "aria-current", link.view === view ? "page" : link.view === "chain" && !["network", "node"].includes(view) ? "true" : null);
  let next;
  try {
    next = await views[view].open({ connection: connection(at), connectionTo: connection, name, cluster });
  } catch (error) {
    next = { element: make("article", {}, make("h1", {}, "Unable to load this view"), note(error.message)), isPassing: true };
  }
  // Somebody may have gone on meanwhile.
  if (turn !== visit) return;
  if (at && view !== "node") next.element.append(note(`Data from ${at}.`));
  shown = next;
  main.replaceChildren(next.element);
}

async function beat() {
  const begun = performance.now();
  if (!document.hidden) {
    try {
      if (shown.isPassing) await show();
      else await shown.refresh?.();
      say(trouble, "");
    } catch (error) {
      if (!trouble.textContent) say(trouble, `No response since ${new Date().toLocaleTimeString("en", { hour12: false })}. ${error.message}`);
    }
  }
  setTimeout(beat, Math.max(200, 1000 - (performance.now() - begun)));
}

for (const [view, title] of tabs) {
  const link = make("a", { href: address(view) }, title);
  link.view = view;
  navigation.append(link);
}

addEventListener("hashchange", async () => {
  await show();
  scrollTo(0, 0);
  // Who reads by ear or moves by keys goes on there.
  main.focus({ preventScroll: true });
});

addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches?.("input, select")) return;
  if (event.key === "/") {
    event.preventDefault();
    field.focus();
  }
  const beside = { ArrowLeft: "prev", ArrowRight: "next" }[event.key];
  if (beside) main.querySelector(`a[rel=${beside}]`)?.click();
});

document.querySelector("form").addEventListener("submit", async (event) => {
  event.preventDefault();
  const found = await find(connection(destination().at), field.value);
  field.setCustomValidity(found ? "" : "Enter a block number, a hash or an address.");
  if (!found) return field.reportValidity();
  field.value = "";
  field.blur();
  location.hash = found;
});
field.addEventListener("input", () => field.setCustomValidity(""));

await show();
beat();
