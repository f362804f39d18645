// JSON-RPC with the server that the page is from: over a WebSocket if it has one, otherwise by POST.

/** An error that the server has answered with. */
export class Refusal extends Error {}

/** A result, or `otherwise` if the server has refused it, for instance because the method isn't enabled. */
export const given = (result, otherwise = null) => (result instanceof Refusal ? otherwise : result);

const patience = 15000;

/** Whether the node needs a token, which a browser can't add to a WebSocket's handshake. */
export const isLocked = () => document.body.dataset.serves === "locked";

export class Connection {
  #path;
  #samplesPath;
  #socket = null;
  #lastID = 0;
  /** Those who wait for the answer to a batch, by the id of its first call. */
  #waiting = new Map();

  /**
   * @param {string} path where JSON-RPC is; only at `/` there can be a WebSocket.
   * @param {?string} samplesPath where a cluster keeps the node's `starling_history` across restarts.
   */
  constructor(path = "/", samplesPath = null) {
    this.#path = path;
    this.#samplesPath = samplesPath;
    if (path === "/" && !isLocked()) this.#open();
  }

  /** Makes several calls at once, each `[method, ...parameters]`. A call that is refused has a `Refusal` as its result. */
  async batch(calls) {
    if (calls.length === 0) return [];
    const requests = calls.map(([method, ...params]) => ({ jsonrpc: "2.0", id: ++this.#lastID, method, params }));
    const isOpen = this.#socket?.readyState === WebSocket.OPEN;
    const answers = await (isOpen ? this.#send(requests) : this.#post(requests));
    const found = new Map(answers.map((answer) => [answer.id, answer]));
    return requests.map(({ id }) => {
      const answer = found.get(id);
      if (!answer) return new Refusal("no response");
      return answer.error ? new Refusal(answer.error.message) : answer.result;
    });
  }

  /** Makes one call, and throws a `Refusal` if it is refused. */
  async call(method, ...parameters) {
    const [result] = await this.batch([[method, ...parameters]]);
    if (result instanceof Refusal) throw result;
    return result;
  }

  /** The samples that a cluster has kept of this node; null outside a cluster. */
  async keptSamples() {
    const response = this.#samplesPath && (await fetch(this.#samplesPath, { signal: AbortSignal.timeout(patience) }));
    return response?.ok ? response.json() : null;
  }

  async #post(requests) {
    const response = await fetch(this.#path, {
      method: "POST",
      headers: { "Content-Type": "application/json", ...(isLocked() && { Authorization: `Bearer ${sessionStorage.getItem("token")}` }) },
      body: JSON.stringify(requests),
      signal: AbortSignal.timeout(patience),
    });
    if (!response.ok) throw new Error((await response.text()).trim() || response.statusText);
    return [await response.json()].flat();
  }

  #send(requests) {
    return new Promise((resolve, reject) => {
      const id = requests[0].id;
      const timer = setTimeout(() => this.#settle(id, ({ reject }) => reject(new Error("no response"))), patience);
      this.#waiting.set(id, { resolve, reject, timer });
      this.#socket.send(JSON.stringify(requests));
    });
  }

  #settle(id, how) {
    const call = this.#waiting.get(id);
    if (!call) return;
    this.#waiting.delete(id);
    clearTimeout(call.timer);
    how(call);
  }

  /** A server without WebSockets refuses this once; one that had them is asked again after it has ended. */
  #open() {
    const socket = new WebSocket(`${location.protocol === "https:" ? "wss" : "ws"}://${location.host}/`);
    let wasOpen = false;
    socket.addEventListener("open", () => (wasOpen = true));
    socket.addEventListener("message", (event) => {
      const answers = [JSON.parse(event.data)].flat();
      if (answers[0]) this.#settle(answers[0].id, ({ resolve }) => resolve(answers));
    });
    socket.addEventListener("close", () => {
      for (const id of [...this.#waiting.keys()]) this.#settle(id, ({ reject }) => reject(new Error("the node has closed the connection")));
      if (wasOpen) setTimeout(() => this.#open(), 2000);
    });
    this.#socket = socket;
  }
}
