// A node: how it is, what it does, and with whom.

import { make, say } from "./dom.js";
import { ago, bytes, duration, number, rough } from "./format.js";
import { course, pulse, reach } from "./plot.js";
import { facts, folded, note, section } from "./parts.js";
import { Watch } from "./watch.js";
import { drops, peers } from "./peers.js";
import { stages } from "./stages.js";
import { traffic } from "./traffic.js";

/** The change of a counter in each sample of the history, for a second. */
const slope = (name) => (history) =>
  history.slice(1).map((sample, index) => {
    const [before, seconds] = [history[index], (sample.timeMs - history[index].timeMs) / 1000];
    return [sample.timeMs / 1000, seconds > 0 && sample[name] >= before[name] ? (sample[name] - before[name]) / seconds : null];
  });

const level = (name) => (history) => history.map((sample) => [sample.timeMs / 1000, sample[name] ?? null]);

/** Each figure: its name, its value now, what is said beside it, and its course over an hour. */
const figures = [
  ["Peers", (state) => number(state.peerCount), () => "", level("peers")],
  ["Transactions", (state) => (state.pace === null ? "–" : rough(state.pace)), () => "a second", slope("transactions")],
  ["Pool", (state) => number(state.pending), (state) => (state.queued ? `+ ${number(state.queued)} queued` : "pending"), level("pending")],
  ["Received", (state) => (state.traffic ? bytes(state.traffic.received) : null), () => "a second", slope("received")],
  ["Sent", (state) => (state.traffic ? bytes(state.traffic.sent) : null), () => "a second", slope("sent")],
  ["Disk", (state) => (state.history.at(-1)?.disk ? bytes(state.history.at(-1).disk) : null), (state) => `${bytes(state.history.at(-1)?.free)} free`, level("disk")],
];

function figure([name, value, unit, history]) {
  const [amount, beside, plot] = [make("b"), make("small"), course(name)];
  const element = make("div", {}, make("dt", {}, name), make("dd", {}, amount, " ", beside, plot));
  element.refresh = (state) => {
    const text = value(state);
    element.hidden = text === null;
    if (text === null) return;
    say(amount, text);
    say(beside, unit(state));
    plot.update(history(state.history), reach(state.history));
  };
  return element;
}

/** The sentence below the height. */
function summary(name, state) {
  const head = state.blocks[0];
  const parts = [name, head ? ago(head.time) : null, state.final === null ? null : `final up to ${number(state.final)}`];
  if (state.status) parts.push(`running for ${duration(state.status.uptime)}`);
  return parts.filter(Boolean).join(" · ");
}

/** The words of the node itself as a sentence. */
const sentence = (words) => (words ? `${words[0].toUpperCase()}${words.slice(1)}.` : "");

async function identity(connection, status) {
  const info = await connection.call("admin_nodeInfo").catch(() => null);
  const chain = await connection.call("eth_chainId").catch(() => null);
  const eth = info?.protocols?.eth;
  return section(
    "Identity",
    facts([
      ["Client", info?.name ?? status?.name],
      ["Chain id", chain && number(Number(chain))],
      ["Genesis", eth && make("span", { class: "hex" }, eth.genesis)],
      ["Makes blocks", status && (status.sealing ? "yes" : "no")],
      ["Listens at", info?.listenAddr || null],
      ["JSON-RPC", document.body.dataset.serves === "node" ? location.origin : null],
    ]),
    info && folded("Addresses for other nodes", `${info.enode}\n\n${info.enr}`),
  );
}

export async function open({ connection, name }) {
  const watch = new Watch(connection);
  const [title, lead, trouble, bars] = [make("h1"), make("p", { class: "lead" }), make("p", { class: "bad" }), pulse()];
  const [span, place] = [note(""), note("")];
  const tiles = figures.map(figure);
  const parts = [stages(), peers(), traffic(), drops()];
  const element = make("article", {}, title, lead, place, trouble, bars, make("dl", { class: "figures" }, tiles), span, parts);
  const refresh = async () => {
    const state = await watch.next();
    say(title, `Block ${number(state.height)}`);
    say(lead, summary(name, state));
    say(span, state.history.length > 1 ? `The lines show the last ${duration(reach(state.history))}.` : "");
    say(place, sentence(state.status?.reach?.text));
    say(trouble, sentence((state.status?.problems ?? []).join("; ")));
    bars.update(state.blocks);
    for (const part of [...tiles, ...parts]) part.refresh(state);
    document.title = `${number(state.height)} · ${name || "Starling"}`;
  };
  await refresh();
  element.append(await identity(connection, watch.state.status));
  return { element, refresh };
}
