// A cluster: its health, network graph, block propagation, nodes and latest blocks.

import { keep, make, say, set } from "./dom.js";
import { count, duration, milliseconds, number } from "./format.js";
import { link } from "./links.js";
import { row, section, table } from "./parts.js";
import { Cluster } from "./cluster.js";
import { faults } from "./faults.js";
import { Graph } from "./graph.js";
import { exceptions, headline, judge } from "./opinions.js";
import { recentBlocks } from "./recent.js";
import { spread } from "./spread.js";
import { activity, vitals } from "./vitals.js";
import { Watch } from "./watch.js";

/** The cluster that serves this page; null if a node does. A busy one may take a while to answer: `wait` hears why. */
export async function cluster(wait) {
  if (document.body.dataset.serves !== "cluster") return null;
  const found = new Cluster();
  while (!found.state) await found.next().catch(wait);
  return found;
}

const columns = [["Node"], ["State"], ["Region", "wide region"], ["Block", "number"], ["Peers", "number"], ["Propagation", "number wide"], ["Pool", "number wide"], ["", "actions"]];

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
  const element = row(columns, [link("node", node.name, node.name), "", node.region ?? "–", "", "", "", "", buttons]);
  const [, state, , height, peers, delay, pool] = element.children;
  element.update = (node) => {
    set(element, "class", node.standing);
    say(state, node.note ? `${node.state}: ${node.note}` : node.words.replace(/^(is|has) /, ""));
    say(height, number(node.height));
    say(peers, node.height === null ? "–" : number(node.peers.length + node.others));
    say(delay, node.delay === null ? "–" : node.delay === 0 ? "first" : milliseconds(node.delay));
    say(pool, number(node.pending));
    buttons.update(node);
  };
  return element;
};

/** The newest block that has had time to get everywhere. */
function settled(blocks, size) {
  return blocks.findLast((block) => block.arrivals.length >= size) ?? blocks.at(-2) ?? blocks.at(-1) ?? null;
}

/** The consensus, its block time, and the regions with their node counts. */
function setup({ consensus, blockTime, nodes }) {
  const validators = nodes.filter((node) => node.validator).length;
  const regions = [...Map.groupBy(nodes.filter((node) => node.region), (node) => node.region)].map(([name, members]) => `${name} (${members.length})`);
  const parts = [consensus, count(validators, consensus === "Clique" ? "signer" : "validator"), `block time ${duration(blockTime)}`];
  return [...parts, ...(regions.length ? [`regions: ${regions.join(", ")}`] : [])].join(" · ");
}

/** Returns a function that polls the chain of the cluster's speaker for `parts`. A node that hangs delays only these. */
function chainPoller(cluster, connectionTo, parts) {
  let [watch, speaker, isPolling] = [null, null, false];
  const show = () => {
    if (!watch.state) return;
    const { stall, forks, blockTime } = cluster.state;
    for (const part of parts) {
      part.hidden = false;
      part.refresh({ ...watch.state, stall, forks, period: blockTime });
    }
  };
  for (const part of parts) part.hidden = true;
  return async () => {
    if (speaker !== cluster.speaker) [speaker, watch, isPolling] = [cluster.speaker, new Watch(connectionTo(cluster.speaker)), false];
    show();
    if (isPolling) return;
    const polled = watch;
    isPolling = true;
    // The headline reports a node that doesn't respond.
    await polled.next().catch(() => null);
    if (polled !== watch) return;
    isPolling = false;
    show();
  };
}

export async function open({ cluster, connectionTo }) {
  if (!cluster) throw new Error("The network view is available only on a cluster's dashboard.");
  const [title, cause, lead] = [make("h1"), make("p", { class: "cause bad" }), make("p", { class: "lead" })];
  const [odd, refused, graph, curve] = [make("ul", { class: "odd", role: "status" }), make("p", { class: "bad", role: "status" }), new Graph(), spread()];
  const { body, element: list } = table("Nodes", columns);
  const [laboratory, figures, charts, latest] = [faults(cluster), vitals(), activity(), recentBlocks(8, cluster)];
  const pollChain = chainPoller(cluster, connectionTo, [figures, charts, latest]);
  const refresh = async () => {
    const { nodes, blocks, stall } = await cluster.next();
    const judged = judge(nodes);
    const block = settled(blocks, judged.connected);
    const delays = new Map((block?.arrivals ?? []).map((arrival) => [arrival.node, arrival.delayMs]));
    say(title, headline(judged, stall));
    set(title, "class", stall ? "bad" : null);
    say(cause, stall ? `${stall.cause}.` : "");
    say(lead, setup(cluster.state));
    keep(odd, exceptions(judged.nodes), ({ words }) => words, ({ standing }) => {
      const element = make("li", { class: standing });
      element.update = ({ sentence }) => say(element, sentence);
      return element;
    });
    laboratory.update(cluster.state.faults);
    graph.update(judged.nodes, stall ? null : block);
    curve.refresh(block, nodes);
    set(list, "class", nodes.some((node) => node.region) ? null : "no-regions");
    keep(body, judged.nodes.map((node, index) => ({ ...node, delay: delays.get(index) ?? null })), (node) => node.name, line(cluster, refused));
    document.title = `${stall ? "Stalled" : `${judged.well}/${nodes.length}`} · ${number(judged.top)} · Starling`;
    pollChain();
  };
  await refresh();
  const network = make("div", { class: "network" }, graph.element, curve);
  return { element: make("article", {}, title, cause, odd, lead, figures, network, charts, section("Nodes", refused, list), laboratory, latest), refresh };
}
