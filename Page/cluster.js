// A cluster as the page knows it: one snapshot a second, and requests to stop, start and disrupt nodes.

const patience = 10000;

/** What is missing of a node that doesn't answer. */
const silent = { note: null, height: null, pending: null, branch: null };

/** The key is in the address that the cluster has printed. It stays in this tab, and out of addresses that are sent on. */
function takeKey() {
  const found = /^#key=(\w+)$/.exec(location.hash);
  if (found) {
    sessionStorage.setItem("key", found[1]);
    history.replaceState(null, "", "#/");
  }
  return sessionStorage.getItem("key");
}

export class Cluster {
  /** The last snapshot. */
  state = null;
  #key = takeKey();

  async next() {
    const response = await fetch("/cluster", { signal: AbortSignal.timeout(patience) });
    if (!response.ok) throw new Error((await response.text()).trim());
    const { nodes, blocks, faults } = await response.json();
    this.state = { nodes: nodes.map((node) => ({ ...silent, ...node })), blocks, faults };
    return this.state;
  }

  /** The node that tells of the chain if the address names none: the first that is well. */
  get speaker() {
    return (this.state.nodes.find((node) => node.state === "up") ?? this.state.nodes[0]).name;
  }

  get canControl() {
    return this.#key !== null;
  }

  /** Sends a `command` for a `node`, a `fault`, or the name of one to `clear`. Throws the reason of a refusal. */
  async ask(wish) {
    const response = await fetch("/cluster", {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ ...wish, key: this.#key }),
      signal: AbortSignal.timeout(patience),
    });
    if (!response.ok) throw new Error((await response.text()).trim());
  }
}
