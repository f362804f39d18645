// A cluster: its health, network graph, block propagation, nodes and latest blocks.

import { keep, make, say, set } from "./dom.js";
import { count, duration, milliseconds, number } from "./format.js";
import { link } from "./links.js";
import { row, section, table } from "./parts.js";
import { Cluster } from "./cluster.js";
import { faults } from "./faults.js";
import { leaves } from "./forks.js";
import { Graph } from "./graph.js";
import { exceptions, headline, judge } from "./opinions.js";
import { recentBlocks } from "./recent.js";
import { spread } from "./spread.js";
import { forkTree } from "./tree.js";
import { activity, vitals } from "./vitals.js";
import { Watch } from "./watch.js";

/** The cluster that serves this page; null if a node does. A busy one may take a while to answer: `wait` hears why. */
export async function cluster(wait) {
  if (document.body.dataset.serves !== "cluster") return null;
  const found = new Cluster();
  while (!found.state) await found.next().catch(wait);
  return found;
}

const columns = [["Node"], ["State"], ["Region", "wide region"], ["Block", "number"], ["Peers", "number"], ["Propagation", "number wide delay"], ["Pool", "number wide"], ["", "actions"]];

/** What can be asked of a node in each state. */
const commands = { up: ["pause", "stop"], syncing: ["pause", "stop"], "no answer": ["stop"], starting: ["stop"], paused: ["resume", "stop"], stopped: ["start"], dead: ["start"] };

function actions(cluster, refused) {
  const element = make("span");
  element.update = (node) =>
    keep(element, cluster.canControl && !node.isGuest ? commands[node.state] ?? [] : [], (command) => command, (command) => {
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

/** The block that all panels describe: the newest that all healthy nodes have, or during a fork the head of the main branch. */
function shownHead({ nodes, top, branch }, speaker) {
  const holder = nodes.find((node) => (branch ? node.hash === branch : node.standing === "well" && node.height === top));
  const { height, hash } = holder ?? speaker;
  return { number: height, hash };
}

/** The sentence below the headline of a fork. */
function forkCause({ forkTree, faults, finalityStall }) {
  const active = faults.length > 2 ? count(faults.length, "active fault") : faults.map(({ text }) => text).join("; ");
  const origin = finalityStall ? `${headline({}, { forkTree })}. ` : "";
  return `${origin}The nodes follow ${leaves(forkTree).length} branches${active && ` (${active})`}.`;
}

/** The consensus, its block time, and the regions with their node counts. */
function setup({ consensus, blockTime, nodes }) {
  const validators = nodes.filter((node) => node.validator).length;
  const regions = [...Map.groupBy(nodes.filter((node) => node.region), (node) => node.region)].map(([name, members]) => `${name} (${members.length})`);
  const parts = [consensus, count(validators, consensus === "Clique" ? "signer" : "validator"), `block time ${duration(blockTime)}`];
  return [...parts, ...(regions.length ? [`regions: ${regions.join(", ")}`] : [])].join(" · ");
}

/** The milliseconds that the view waits for the chain of a node. */
const patience = 2000;

/**
 * Returns a function that reads a node's chain as of a snapshot. If the node doesn't respond in time, it resolves to the
 * last state with `isStale`, or to null if there is none.
 */
function chainReader(connectionTo) {
  let source = null;
  return async (name, pinned) => {
    if (source?.name !== name) source = { name, watch: new Watch(connectionTo(name)), isBusy: false };
    const polled = source;
    const stale = () => polled.watch.state && { ...polled.watch.state, isStale: true };
    if (polled.isBusy || pinned.number === null) return stale();
    polled.isBusy = true;
    const state = polled.watch.next(pinned).catch(stale).finally(() => (polled.isBusy = false));
    return Promise.race([state, new Promise((resolve) => setTimeout(resolve, patience)).then(stale)]);
  };
}

export async function open({ cluster, connectionTo }) {
  if (!cluster) throw new Error("The network view is available only on a cluster's dashboard.");
  const [title, cause, lead] = [make("h1"), make("p"), make("p", { class: "lead" })];
  const [odd, refused, graph, curve] = [make("ul", { class: "odd", role: "status" }), make("p", { class: "bad", role: "status" }), new Graph(), spread()];
  const { body, element: list } = table("Nodes", columns);
  const [laboratory, figures, charts, latest] = [faults(cluster), vitals(), activity(), recentBlocks(8, cluster)];
  const [tree, readChain, chainParts] = [forkTree(), chainReader(connectionTo), [figures, charts, latest]];
  for (const part of chainParts) part.hidden = true;
  const refresh = async () => {
    const snapshot = await cluster.next();
    const { nodes, blocks, stall, finalityStall, forkTree: fork, faultHistory } = snapshot;
    const judged = judge(nodes);
    const { speaker: name } = cluster;
    const speaker = nodes.find((node) => node.name === name);
    const head = shownHead(judged, speaker);
    const chain = await readChain(name, { ...head, pending: speaker.pending, queued: speaker.queued, contested: snapshot.forks });
    const hasSuccessor = !stall && judged.nodes.some((node) => node.standing === "well" && node.height > head.number);
    // Nothing below waits, so all panels change together.
    for (const part of chainParts) {
      part.classList.toggle("stale", !chain || chain.isStale === true);
      if (!chain) continue;
      part.hidden = false;
      part.refresh({ ...chain, stall, hasSuccessor, forkTree: fork, faultHistory, period: snapshot.blockTime });
    }
    tree.update(snapshot, judged.branch);
    const block = blocks.find(({ hash }) => hash === head.hash) ?? blocks.findLast(({ number }) => number <= head.number) ?? blocks[0] ?? null;
    const delays = new Map((block?.arrivals ?? []).map((arrival) => [arrival.node, arrival.delayMs]));
    say(title, headline(judged, snapshot));
    set(title, "class", stall || finalityStall ? "bad" : fork ? "forked" : null);
    say(cause, stall ? `${stall.cause}.` : [finalityStall?.replace(/^.*?: it/, "Finality"), fork && forkCause(snapshot)].filter(Boolean).join(" "));
    set(cause, "class", stall || finalityStall ? "cause bad" : "cause forked");
    say(lead, setup(snapshot));
    keep(odd, exceptions(judged.nodes), ({ words }) => words, ({ standing }) => {
      const element = make("li", { class: standing });
      element.update = ({ sentence }) => say(element, sentence);
      return element;
    });
    laboratory.update(snapshot.faults);
    graph.update(judged.nodes, stall ? null : block);
    curve.refresh(block, nodes);
    list.classList.toggle("no-regions", !nodes.some((node) => node.region));
    list.classList.toggle("no-delays", !block);
    keep(body, judged.nodes.map((node, index) => ({ ...node, delay: delays.get(index) ?? null })), (node) => node.name, line(cluster, refused));
    document.title = `${stall ? "Stalled" : finalityStall ? "Finality stalled" : fork ? "Forked" : `${judged.well}/${nodes.length}`} · ${number(judged.top)} · Starling`;
  };
  await refresh();
  const network = make("div", { class: "network" }, graph.element, curve);
  return { element: make("article", {}, title, cause, odd, lead, tree, figures, network, charts, section("Nodes", refused, list), laboratory, latest), refresh };
}
