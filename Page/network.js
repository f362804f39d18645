// A cluster: its network, the way of its latest block, and its nodes.

import { keep, make, say, set } from "./dom.js";
import { milliseconds, number } from "./format.js";
import { link } from "./links.js";
import { row, section, table } from "./parts.js";
import { Cluster } from "./cluster.js";
import { faults } from "./faults.js";
import { Graph } from "./graph.js";
import { exceptions, headline, judge } from "./opinions.js";
import { spread } from "./spread.js";

/** The cluster that serves this page; null if a node does. A busy one may take a while to answer: `wait` hears why. */
export async function cluster(wait) {
  if (document.body.dataset.serves !== "cluster") return null;
  const found = new Cluster();
  while (!found.state) await found.next().catch(wait);
  return found;
}

const columns = [["Node"], ["State"], ["Block", "number"], ["Peers", "number"], ["Block came after", "number wide"], ["Pool", "number wide"], ["", "actions"]];

/** What can be asked of a node in each state. */
const commands = { up: ["pause", "stop"], syncing: ["pause", "stop"], "no answer": ["stop"], starting: ["stop"], paused: ["resume", "stop"], stopped: ["start"], dead: ["start"] };

function actions(cluster, refused) {
  const element = make("span");
  element.update = (node) =>
    keep(element, cluster.canControl ? commands[node.state] ?? [] : [], (command) => command, (command) => {
      const act = () => cluster.ask({ command, node: node.name }).then(() => say(refused, ""), (error) => say(refused, error.message));
      return make("button", { type: "button", "aria-label": `${command} ${node.name}`, click: act }, command);
    });
  return element;
}

const line = (cluster, refused) => (node) => {
  const buttons = actions(cluster, refused);
  const element = row(columns, [link("node", node.name, node.name), "", "", "", "", "", buttons]);
  const [, state, height, peers, delay, pool] = element.children;
  element.update = (node) => {
    set(element, "class", node.standing);
    say(state, node.note ? `${node.state}: ${node.note}` : node.standing === "well" ? node.state : node.words.replace(/^(is|has) /, ""));
    say(height, number(node.height));
    say(peers, node.height === null ? "–" : number(node.peers.length + node.others));
    say(delay, node.delay === null ? "–" : node.delay === 0 ? "made it" : milliseconds(node.delay));
    say(pool, number(node.pending));
    buttons.update(node);
  };
  return element;
};

/** The newest block that has had time to get everywhere. */
function settled(blocks, size) {
  return blocks.findLast((block) => block.arrivals.length >= size) ?? blocks.at(-2) ?? blocks.at(-1) ?? null;
}

export async function open({ cluster }) {
  if (!cluster) throw new Error("This page is a node's. The network is on the page of a cluster.");
  const [title, odd, refused, graph, curve] = [make("h1"), make("ul", { class: "odd", role: "status" }), make("p", { class: "bad", role: "status" }), new Graph(), spread()];
  const { body, element: list } = table("Nodes", columns);
  const laboratory = faults(cluster);
  const refresh = async () => {
    const { nodes, blocks } = await cluster.next();
    const judged = judge(nodes);
    const block = settled(blocks, judged.well);
    const delays = new Map((block?.arrivals ?? []).map((arrival) => [arrival.node, arrival.delayMs]));
    say(title, headline(judged));
    keep(odd, exceptions(judged.nodes), ({ words }) => words, ({ standing }) => {
      const element = make("li", { class: standing });
      element.update = ({ sentence }) => say(element, sentence);
      return element;
    });
    laboratory.update(cluster.state.faults);
    graph.update(judged.nodes, block);
    curve.refresh(block, nodes.length);
    keep(body, judged.nodes.map((node, index) => ({ ...node, delay: delays.get(index) ?? null })), (node) => node.name, line(cluster, refused));
    document.title = `${judged.well}/${nodes.length} · ${number(judged.top)} · Starling`;
  };
  await refresh();
  return { element: make("article", {}, title, odd, make("div", { class: "network" }, graph.element, curve), laboratory, section("Nodes", refused, list)), refresh };
}
