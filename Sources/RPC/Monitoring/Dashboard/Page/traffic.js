// A node's upload by traffic class, and its heaviest message types.

import { keep, make, say } from "./dom.js";
import { bytes, count, milliseconds, number } from "./format.js";
import { note, row, section, table } from "./parts.js";

const titles = { control: "Control and consensus", relay: "Gossip", serving: "Responses" };

const heldBack = {
  relayDelayed: "gossip messages delayed", relayDropped: "gossip messages dropped", blocksAnnouncedOnly: "blocks announced instead of sent", requestsDelayed: "requests delayed",
  answersLimited: "responses truncated", answersEmptied: "empty responses",
};

export function traffic() {
  const [bar, list, held] = [make("div", { class: "shares", "aria-hidden": "true" }), make("ul", { class: "legend" }), note("")];
  const element = section("Upload since startup", bar, list, held);
  element.refresh = ({ bandwidth }) => {
    element.hidden = !bandwidth;
    if (!bandwidth) return;
    const classes = Object.entries(bandwidth.used).map(([name, use]) => ({ name, bytes: Number(use.bytes), messages: Number(use.messages) }));
    const all = Math.max(1, classes.reduce((sum, part) => sum + part.bytes, 0));
    keep(bar, classes, ({ name }) => name, ({ name }) => {
      const part = make("i", { class: name });
      part.update = ({ bytes }) => (part.style.width = `${(100 * bytes) / all}%`);
      return part;
    });
    keep(list, classes, ({ name }) => name, ({ name }) => {
      const words = make("span");
      const line = make("li", { class: name }, make("b", {}, titles[name] ?? name), " ", words);
      line.update = (part) => say(words, `${bytes(part.bytes)} in ${count(part.messages, "message")}`);
      return line;
    });
    const words = Object.entries(bandwidth.heldBack).filter(([, value]) => Number(value) > 0).map(([name, value]) => `${number(Number(value))} ${heldBack[name] ?? name}`);
    say(held, words.length ? `Upload throttling: ${words.join(", ")}.` : "");
  };
  return element;
}

const columns = [["Message"], ["Capability", "wide"], ["Count", "number wide"], ["Received", "number"], ["Sent", "number"], ["Handling time", "number"]];

/** The eight message types with the most bytes. */
export function messageTypes() {
  const { body, element: list } = table("Heaviest messages", columns);
  const element = section("Heaviest messages since startup", list);
  const weight = (type) => Number(type.bytesReceived) + Number(type.bytesSent);
  element.refresh = ({ capabilities }) => {
    const types = capabilities.flatMap(({ name, messages }) => (messages ?? []).map((type) => ({ ...type, capability: name })));
    element.hidden = types.length === 0;
    keep(body, types.sort((a, b) => weight(b) - weight(a)).slice(0, 8), ({ capability, name }) => `${capability} ${name}`, () => {
      const line = row(columns, columns.map(() => ""));
      line.update = (type) =>
        [
          type.name, type.capability, number(Number(type.messagesReceived) + Number(type.messagesSent)),
          bytes(Number(type.bytesReceived)), bytes(Number(type.bytesSent)), milliseconds(type.handlingMs),
        ].forEach((text, index) => say(line.children[index], text));
      return line;
    });
  };
  return element;
}
