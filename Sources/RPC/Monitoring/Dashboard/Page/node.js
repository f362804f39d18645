// One node: its chain, peers, bandwidth and storage.

import { make, say } from "./dom.js";
import { chart, level, rate, span } from "./chart.js";
import { bytes, duration, number } from "./format.js";
import { facts, figures, folded, note, section } from "./parts.js";
import { Watch } from "./watch.js";
import { drops, peers } from "./peers.js";
import { stages } from "./stages.js";
import { messageTypes, traffic } from "./traffic.js";
import { activity, vitals } from "./vitals.js";

/** Reads the figure at which a line of the bandwidth chart ends. */
const latestRate = (name) => ({ history }) => {
  if (history.length === 0) return null;
  const [, value] = rate(history.slice(-2), name).at(-1);
  return [value === null ? "–" : `${bytes(value)}/s`, "10 s average"];
};

/** Peers, bandwidth and disk usage: the current values, and their charts. */
function resources() {
  const current = figures([
    ["Peers", ({ peerCount }) => [number(peerCount), "connected"]],
    ["Download", latestRate("received")],
    ["Upload", latestRate("sent")],
    ["Database", ({ history }) => history.at(-1)?.disk && [bytes(history.at(-1).disk), `${bytes(history.at(-1).free)} free`]],
  ]);
  const [count, bandwidth, disk] = [chart("Peer count", ["peers"]), chart("Bandwidth per second", ["download", "upload"], bytes), chart("Disk usage", ["database"], bytes)];
  const charts = make("section", { class: "charts" }, count, bandwidth, disk);
  const element = make("div", {}, current, charts);
  element.refresh = (state) => {
    const { history, faultHistory } = state;
    current.refresh(state);
    [charts.hidden, disk.hidden] = [history.length === 0, !history.at(-1)?.disk];
    count.update([level(history, "peers")], span(history), faultHistory);
    bandwidth.update([rate(history, "received"), rate(history, "sent")], span(history), faultHistory);
    disk.update([level(history, "disk")], span(history), faultHistory);
  };
  return element;
}

/** The line below the title. */
const summary = ({ status, height }) =>
  [`Block ${number(height)}`, status && `uptime ${duration(status.uptime)}`].filter(Boolean).join(" · ");

/** Formats a node's message as a sentence. */
const sentence = (words) => (words ? `${words[0].toUpperCase()}${words.slice(1)}.` : "");

async function identity(connection, status) {
  const info = await connection.call("admin_nodeInfo").catch(() => null);
  const chain = await connection.call("eth_chainId").catch(() => null);
  const eth = info?.protocols?.eth;
  return section(
    "Identity",
    facts([
      ["Client", info?.name ?? status?.name],
      ["Network", status?.network],
      ["Chain ID", chain && String(BigInt(chain))],
      ["Genesis", eth && make("span", { class: "hex" }, eth.genesis)],
      ["Block producer", status && (status.sealing ? "yes" : "no")],
      ["P2P address", info?.listenAddr || null],
      ["JSON-RPC", document.body.dataset.serves !== "cluster" ? location.origin : null],
    ]),
    info && folded("Enode URL and ENR", `${info.enode}\n\n${info.enr}`),
  );
}

export async function open({ connection, name, cluster }) {
  const watch = new Watch(connection, true);
  const [title, lead, place, trouble] = [make("h1"), make("p", { class: "lead" }), note(""), make("p", { class: "bad" })];
  const parts = [vitals(), stages(), activity(), resources(), peers(), traffic(), messageTypes(), drops()];
  const element = make("article", {}, title, lead, trouble, place, parts);
  const refresh = async () => {
    const [polled, snapshot] = await Promise.all([watch.next(), cluster?.next()]);
    const state = { ...polled, faultHistory: snapshot?.faultHistory, forkTree: snapshot?.forkTree, nodes: snapshot?.nodes };
    // A network from a genesis file has its path as its name.
    say(title, name || (/^[^/]+$/.test(state.status?.network ?? "") ? `Node on ${state.status.network}` : "Node"));
    say(lead, summary(state));
    say(place, sentence(state.status?.reach?.text));
    say(trouble, sentence((state.status?.problems ?? []).join("; ")));
    for (const part of parts) part.refresh(state);
    document.title = `${title.textContent} · ${number(state.height)}`;
  };
  await refresh();
  element.append(await identity(connection, watch.state.status));
  return { element, refresh };
}
