// A cluster as the dashboard sees it: one snapshot a second, and requests to stop, start and disrupt nodes.

const patience = 10000;

/** What is missing of a node that doesn't answer. */
const silent = { condition: null, note: null, height: null, pending: null, branch: null };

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
    const snapshot = await response.json();
    this.state = { ...snapshot, nodes: snapshot.nodes.map((node) => ({ ...silent, ...node })) };
    return this.state;
  }

  /** The node whose chain is shown if the URL names none: the first healthy one, or else the one with the highest block. */
  get speaker() {
    const { nodes } = this.state;
    const healthy = nodes.find((node) => node.state === "up" && [null, "stalled"].includes(node.condition));
    return (healthy ?? nodes.toSorted((a, b) => (b.height ?? -1) - (a.height ?? -1))[0]).name;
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
