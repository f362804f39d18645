// The demo page. Text from the network reaches the document only through textContent.
// URL parameters: transport, genesis, checkpoint (a hash, or off), validators (comma-separated), and direct=off.

import { fromHex, fromText, randomBytes, toHex, toText } from "./bytes.js";
import { BrowserPeer, DivergedChainError, fetchNodeInfo, InvalidHeaderError } from "./peer.js";
import { createSuite } from "./suite.js";

const CHAT_TOPIC = "browser/chat";
const DEVNET_CHAIN_ID = 13370;
const SHOWN_HEADERS = 6;
const MAX_LOG_ENTRIES = 100;
const SAVE_INTERVAL = 1000;
const TRANSPORT_NAMES = { websocket: "WebSocket", webtransport: "WebTransport" };

const parameters = new URLSearchParams(location.search);
const byID = (id) => document.getElementById(id);
const abbreviate = (hex) => `${hex.slice(0, 10)}…${hex.slice(-4)}`;

function show(id, text) {
  byID(id).textContent = text;
}

function element(name, text, className = "") {
  return Object.assign(document.createElement(name), { textContent: text, className });
}

function group(name, children) {
  const parent = document.createElement(name);
  parent.append(...children);
  return parent;
}

function log(id, ...children) {
  byID(id).prepend(group("li", children));
  byID(id).children[MAX_LOG_ENTRIES]?.remove();
}

function onSubmit(id, handler) {
  byID(id).onsubmit = (event) => {
    event.preventDefault();
    handler(event.target.elements);
  };
}

function headerRow(header) {
  return group("tr", [
    element("td", header.number),
    element("td", abbreviate(header.hash), "hex"),
    header.proposer ? element("td", abbreviate(header.proposer), "hex") : element("td", "trusted block", "soft"),
    element("td", header.gasUsed.toLocaleString("en")),
    element("td", new Date(1000 * header.timestamp).toLocaleTimeString()),
  ]);
}

function setUpStatus(peer) {
  peer.addEventListener("status", ({ detail: { state, transport, error } }) => {
    show("state", state);
    byID("state").className = state === "following" ? "well" : "";
    show("transport", TRANSPORT_NAMES[transport] ?? "none");
    if (error || state === "following") show("error", error?.message ?? "");
  });
  peer.addEventListener("progress", ({ detail: { current, highest } }) => {
    if (peer.status.state === "syncing" && highest) show("state", `syncing, ${Math.floor((100 * current) / highest)}%`);
  });
  peer.addEventListener("rejected", ({ detail }) => show("rejection", `The node sent an invalid header for block ${detail.number}.`));
  let isScheduled = false;
  peer.addEventListener("head", () => {
    // Sync produces hundreds of heads per second, so rendering is batched.
    if (isScheduled) return;
    isScheduled = true;
    setTimeout(() => {
      isScheduled = false;
      show("head", peer.head.number);
      show("validators", peer.validators.length);
      byID("headers").replaceChildren(...peer.headers.slice(0, SHOWN_HEADERS).map(headerRow));
    });
  });
}

/** Returns the nonce for a transfer: the account's nonce on the node, or the one after this tab's `pending` transactions. */
function nextNonce(account, from, value, pending) {
  // devp2p doesn't report a rejected transaction.
  if (account.balance <= value) throw new Error(`insufficient funds: ${from} has ${account.balance} wei`);
  return Math.max(account.nonce, ...pending.filter((sent) => sent.from === from).map((sent) => sent.nonce + 1));
}

function setUpTransfers(peer, info) {
  const suite = createSuite();
  const pending = new Set();
  if (info.chainId === DEVNET_CHAIN_ID) {
    // The devnet's funded accounts have public keys that are derived from such a text.
    byID("transfer").elements.privateKey.value = toHex(suite.hash(fromText("starling devnet test account 9")));
  }
  onSubmit("transfer", async ({ privateKey, to, amount, nonce }) => {
    const [label, result] = [element("span", "", "hex"), element("span", "pending", "text soft")];
    log("transactions", label, result);
    let sent;
    try {
      const [whole, fraction = ""] = amount.value.split(".");
      const value = BigInt(whole + fraction.padEnd(18, "0"));
      const fields = { privateKey: privateKey.value.trim(), to: to.value.trim(), value, nonce: nonce.valueAsNumber };
      if (nonce.value === "") {
        const from = suite.addressOf(suite.secp256k1.publicKey(fromHex(fields.privateKey, 32, "the private key")));
        // A transaction may be mined while the account is being read.
        const earlier = [...pending];
        fields.nonce = nextNonce(await peer.getAccount(from), from, value, [...earlier, ...pending]);
      }
      sent = peer.sendTransaction(fields);
      pending.add(sent);
      Object.assign(label, { textContent: abbreviate(sent.hash), title: sent.hash });
      nonce.value = "";
      const header = await sent.wait();
      Object.assign(result, { textContent: `mined in block ${header.number}`, className: "text well" });
    } catch (error) {
      Object.assign(result, { textContent: error.message, className: "text bad" });
    }
    pending.delete(sent);
  });
}

function setUpChat(peer) {
  const nickname = (address) => address.slice(2, 8);
  const showMessage = (name, text, note) => {
    log("messages", element("b", name.slice(0, 12), "hex"), element("span", text.slice(0, 500), "text"), element("small", note, "soft"));
  };
  const showLinks = () => {
    const links = peer.links.map(nickname);
    const hint = links.length ? `Direct WebRTC links: ${links.join(", ")}.` : "Open this page in another tab to chat.";
    show("link-count", links.length);
    show("links", `This tab is ${nickname(peer.address)}. ${hint}`);
  };
  showLinks();
  peer.addEventListener("links", showLinks);
  peer.subscribe(CHAT_TOPIC, (content, via) => {
    try {
      const { name, text } = JSON.parse(toText(content));
      if (typeof name === "string" && typeof text === "string") showMessage(name, text, via === "direct" ? "direct link" : "via the node");
    } catch {
      // Anyone can publish on the topic, so other formats are ignored.
    }
  });
  onSubmit("chat", ({ text }) => {
    // Messages with the same content are duplicates, so each gets a random ID.
    const message = { id: toHex(randomBytes(8)), name: nickname(peer.address), text: text.value };
    const recipients = peer.publish(CHAT_TOPIC, JSON.stringify(message));
    showMessage(message.name, message.text, recipients ? "sent" : "not sent: no connection");
    text.value = "";
  });
}

/** Creates a peer that resumes from the checkpoint of an earlier visit, and saves its own. Returns it with that checkpoint. */
function resumePeer(options) {
  const key = `checkpoint ${options.genesisHash}`;
  let peer, saved;
  try {
    saved = JSON.parse(localStorage.getItem(key));
    peer = new BrowserPeer({ ...options, checkpoint: saved });
  } catch {
    // Storage is disabled, or its content is damaged.
    saved = null;
    peer = new BrowserPeer(options);
  }
  const timer = setInterval(() => {
    const { checkpoint } = peer;
    try {
      // A tab that has lost the node may be on an abandoned chain.
      if (checkpoint?.number > 0 && ["syncing", "following"].includes(peer.status.state)) localStorage.setItem(key, JSON.stringify(checkpoint));
    } catch {
      clearInterval(timer);
    }
  }, SAVE_INTERVAL);
  peer.addEventListener("status", ({ detail: { error } }) => {
    if (!saved || !(error instanceof DivergedChainError || error instanceof InvalidHeaderError)) return;
    // A devnet that was reset has the same genesis block but another chain, which must be verified from the start.
    clearInterval(timer);
    localStorage.removeItem(key);
    restart().then(() => byID("anchor").append(" The saved checkpoint was discarded, because the node has another chain."));
  });
  return { peer, saved };
}

function createPeer(info) {
  const genesisHash = parameters.get("genesis") ?? info.genesisHash;
  const checkpoint = parameters.get("checkpoint") === "off" ? null : parameters.get("checkpoint");
  const options = {
    genesisHash,
    checkpoint: checkpoint && { hash: checkpoint, validators: parameters.get("validators")?.split(",") },
    transport: parameters.get("transport"),
    directLinks: parameters.get("direct") !== "off" && "RTCPeerConnection" in globalThis && {},
  };
  // Only blocks that were verified from the genesis block are saved, so that a link can't plant a checkpoint.
  const { peer, saved } = parameters.has("checkpoint") ? { peer: new BrowserPeer(options) } : resumePeer(options);
  const origin = checkpoint || parameters.has("genesis") ? "from the URL" : "as reported by the node; pin it with ?genesis=HASH";
  show("anchor", `Trusted ${checkpoint ? "checkpoint" : "genesis block"} ${abbreviate(checkpoint || genesisHash)}, ${origin}.`);
  if (saved) byID("anchor").append(` Resumed at block ${saved.number}, which this browser verified earlier.`);
  setUpStatus(peer);
  setUpTransfers(peer, info);
  setUpChat(peer);
  return peer;
}

/** The page's peer. For experiments in the console: `const { peer } = await import("./demo.js")`. */
export let peer = null;

async function start() {
  byID("retry").hidden = true;
  let current = null;
  try {
    current = peer ??= createPeer(await fetchNodeInfo());
    await current.connect();
  } catch (error) {
    if (current !== peer) return;
    show("state", "disconnected");
    show("error", error.message);
    byID("retry").hidden = false;
  }
}

function restart() {
  peer.close();
  peer = null;
  return start();
}

byID("retry").addEventListener("click", start);
start();
