// The faults of a cluster: the active ones, and a form to inject another.

import { keep, make, say } from "./dom.js";
import { section } from "./parts.js";

/** What can be chosen: the kind of fault, and the name of its value with an example, if it has one. */
const choices = {
  partition: ["partition"],
  isolate: ["isolate"],
  delay: ["link", "delay", "200ms"],
  jitter: ["link", "jitter", "50ms"],
  loss: ["link", "loss", "5%"],
  bandwidth: ["link", "bandwidth", "1mbit"],
  kill: ["kill"],
  "wipe data": ["wipe"],
  "disk full": ["disk"],
  "clock skew": ["skew", "by", "-30s"],
};

function form(send) {
  const field = (text, control) => make("label", {}, make("span", {}, text), control);
  const choice = make("select", {}, Object.keys(choices).map((name) => make("option", {}, name)));
  const [nodes, value, lasts] = [make("input", { placeholder: "1,2 or 1-3", required: "" }), make("input"), make("input", { placeholder: "until cleared" })];
  const amount = field("Value", value);
  const chosen = () => {
    value.value = choices[choice.value][2] ?? "";
    amount.hidden = value.value === "";
  };
  choice.addEventListener("change", chosen);
  chosen();
  const submit = (event) => {
    event.preventDefault();
    const [kind, name] = choices[choice.value];
    send({ fault: { kind, nodes: [nodes.value], lasts: lasts.value.trim() || null, ...(name && { [name]: value.value.trim() }) } });
  };
  return make("form", { submit }, field("Fault", choice), field("Nodes", nodes), amount, field("Duration (e.g. 20s)", lasts), make("button", {}, "inject"));
}

export function faults(cluster) {
  const [list, refused] = [make("ul", { "aria-label": "Active faults" }), make("p", { class: "bad", role: "status" })];
  const send = (wish) => cluster.ask(wish).then(() => say(refused, ""), (error) => say(refused, error.message));
  const element = section("Faults", list, cluster.canControl && form(send), refused);
  element.className = "faults";
  element.update = (faults) => {
    element.hidden = faults.length === 0 && !cluster.canControl;
    keep(list, faults, ({ name }) => name, ({ name }) => {
      const words = make("span");
      const end = make("button", { type: "button", "aria-label": `clear ${name}`, click: () => send({ clear: name }) }, "clear");
      const item = make("li", {}, words, cluster.canControl && end);
      item.update = ({ text, secondsLeft }) => say(words, secondsLeft === undefined ? text : `${text}, ${secondsLeft} s left`);
      return item;
    });
  };
  return element;
}
