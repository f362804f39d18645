// The peers of a node, and those that it has lost.

import { keep, make, say, set } from "./dom.js";
import { ago, bytes, milliseconds, number } from "./format.js";
import { row, section, table } from "./parts.js";

const columns = [["Peer"], ["Address", "wide"], ["Block", "number"], ["Latency", "number wide"], ["Useful data", "number wide"], ["Score", "number"]];

const latency = (peer) => {
  const seconds = peer.latency?.p50 ?? peer.reputation?.usefulness?.latency;
  return milliseconds(seconds === undefined ? null : seconds * 1000);
};

const offences = (peer) => (peer.reputation?.offences ?? []).map((part) => `${part.count} × ${part.offence}`).join(", ");

/** What a peer is asked for, and its rate or why it is paused. */
const download = ({ kind, pending, bytesPerSecond, paused }) =>
  `${kind.replace("_", " ")}: ${paused ? `paused (${paused})` : `${bytes(bytesPerSecond)}/s`}${pending ? `, ${pending} pending` : ""}`;

/** What stands out of a peer, in words. */
function standing(peer) {
  const way = { "hole-punching": "hole-punched", relay: "relayed" }[peer.way];
  const words = [way ?? (peer.network.inbound ? "inbound" : "outbound")];
  if (!["tcp", "relay", undefined].includes(peer.network.transport)) words.push(peer.network.transport);
  if (peer.network.trusted) words.push("trusted");
  if (peer.network.static) words.push("static");
  if (peer.reputation?.ignored) words.push("ignored");
  return [words.join(", "), ...(peer.downloads ?? []).map(download), offences(peer)].filter(Boolean).join(" · ");
}

function line() {
  const [name, about] = [make("b"), make("small")];
  const cells = columns.map(([title]) => (title === "Peer" ? [name, about] : ""));
  const element = row(columns, cells);
  const [, where, head, time, received, score] = element.children;
  element.update = (peer) => {
    say(name, peer.name || "unnamed");
    say(about, standing(peer));
    say(where, peer.network.remoteAddress);
    say(head, number(peer.protocols?.eth?.latestBlock));
    say(time, latency(peer));
    say(received, bytes(peer.reputation?.usefulness?.bytes));
    say(score, number(peer.score));
    set(element, "class", peer.score < 0 || peer.reputation?.ignored ? "bad" : null);
  };
  return element;
}

export function peers() {
  const { body, element: list } = table("Peers", columns);
  const element = section("Peers", list);
  element.refresh = (state) => {
    element.hidden = !state.peers?.length;
    keep(body, state.peers ?? [], (peer) => peer.id, line);
  };
  return element;
}

/** The events that mean that there is one peer less, or one that isn't wanted. */
const losses = { disconnected: "Disconnected", banned: "Banned", evicted: "Evicted", sessionRefused: "Refused", rotated: "Rotated out" };

export function drops() {
  const list = make("ul", { class: "log" });
  const element = section("Recent disconnects", list);
  // A peer has left the list by the time that its disconnect is shown.
  const names = new Map();
  element.refresh = ({ events, peers, nodes }) => {
    const lost = events.filter((event) => event.event in losses).slice(-8).reverse();
    element.hidden = lost.length === 0;
    for (const { id, name } of [...peers ?? [], ...nodes ?? []]) names.set(id, name);
    for (const id of [...names.keys()].slice(0, -2048)) names.delete(id);
    keep(list, lost, (event) => event.number, (event) => {
      const time = make("time");
      const who = event.id ? names.get(event.id) ?? event.id.slice(0, 8) : event.endpoint ?? "";
      const line = make("li", {}, time, make("b", {}, losses[event.event]), ` ${who}: ${event.reason}`);
      line.update = () => say(time, ago(event.timeMs / 1000));
      return line;
    });
  };
  return element;
}
