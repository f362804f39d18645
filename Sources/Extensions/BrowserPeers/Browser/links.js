// Direct links between tabs: WebRTC data channels that are negotiated over a topic, and then carry topic messages.

import { Condition } from "./async.js";
import { randomBytes, toHex, toText } from "./bytes.js";
import { asBytes, asList, decode, encode } from "./rlp.js";
import { ANSWER, HELLO, OFFER } from "./signal.js";
import { MAX_CONTENT_BYTES } from "./topics.js";

const HELLO_INTERVAL = 30_000;
const CONNECT_TIMEOUT = 15_000;
/** The time after which a description is sent with the ICE candidates that have been gathered so far. */
const GATHERING_TIMEOUT = 3_000;
const MAX_UNSENT_BYTES = 4 << 20;

const randomID = () => toHex(randomBytes(16));

export class DirectLinks {
  #topics;
  #codec;
  #options;
  #onChange;
  /** `{address, id, isOfferer, connection, channel, timer}` by the remote tab's address, including pending links. */
  #links = new Map();
  #helloTimer;
  #unsubscribe;

  constructor(topics, codec, { topic = "browser/signal", iceServers = [], maxLinks = 8 }, onChange) {
    if (!globalThis.RTCPeerConnection) throw new Error("direct links need WebRTC, which this browser lacks");
    this.#topics = topics;
    this.#codec = codec;
    this.#options = { topic, iceServers, maxLinks };
    this.#onChange = onChange;
    this.#unsubscribe = topics.subscribe(topic, (content) => this.#receiveSignal(codec.decode(content)));
    topics.onRemoteSubscription = (name) => name === topic && this.#sendHello();
    this.#helloTimer = setInterval(() => this.#sendHello(), HELLO_INTERVAL);
  }

  /** The addresses of the tabs with an open link. */
  get addresses() {
    return this.#openLinks().map(({ address }) => address);
  }

  /** Sends a topic message over all open links, and returns their number. */
  broadcast(topic, content) {
    const message = encode([topic, content]);
    return this.#openLinks().filter((link) => {
      try {
        if (link.channel.bufferedAmount > MAX_UNSENT_BYTES) return this.#drop(link);
        link.channel.send(message);
        return true;
      } catch {
        return this.#drop(link);
      }
    }).length;
  }

  close() {
    clearInterval(this.#helloTimer);
    this.#unsubscribe();
    this.#topics.onRemoteSubscription = () => {};
    for (const link of this.#links.values()) this.#drop(link);
  }

  #openLinks() {
    return [...this.#links.values()].filter(({ channel }) => channel.readyState === "open");
  }

  get #hasCapacity() {
    return this.#links.size < this.#options.maxLinks;
  }

  #signal(message) {
    this.#topics.publish(this.#options.topic, this.#codec.encode(message));
  }

  #sendHello() {
    if (this.#hasCapacity) this.#signal({ kind: HELLO, linkID: randomID() });
  }

  #receiveSignal(message) {
    if (!message) return;
    const { kind, sender, linkID, sdp } = message;
    const link = this.#links.get(sender);
    const isOffering = link?.isOfferer && !link.connection.remoteDescription;
    if (kind === ANSWER && isOffering && link.id === linkID) {
      link.connection.setRemoteDescription({ type: "answer", sdp }).catch(() => this.#drop(link));
    } else if (kind === OFFER && isOffering && sender < this.#codec.address) {
      // Both tabs have sent an offer. The one from the lower address wins.
      this.#drop(link);
      this.#negotiate(sender, linkID, sdp);
    } else if (!link && this.#hasCapacity) {
      if (kind === HELLO) this.#negotiate(sender, randomID(), null);
      if (kind === OFFER) this.#negotiate(sender, linkID, sdp);
    }
  }

  /** Creates a link, and sends an answer to `offer`, or an offer if that is null. */
  async #negotiate(address, id, offer) {
    const link = this.#createLink(address, id, offer === null);
    const { connection } = link;
    try {
      const gathered = new Condition();
      connection.onicegatheringstatechange = () => connection.iceGatheringState === "complete" && gathered.notify();
      if (offer !== null) await connection.setRemoteDescription({ type: "offer", sdp: offer });
      await connection.setLocalDescription();
      if (connection.iceGatheringState !== "complete") await gathered.wait(GATHERING_TIMEOUT);
      if (this.#links.get(address) !== link) return;
      this.#signal({ kind: link.isOfferer ? OFFER : ANSWER, recipient: address, linkID: id, sdp: connection.localDescription.sdp });
    } catch {
      this.#drop(link);
    }
  }

  #createLink(address, id, isOfferer) {
    const connection = new RTCPeerConnection({ iceServers: this.#options.iceServers });
    const channel = connection.createDataChannel("topics", { negotiated: true, id: 0 });
    const link = { address, id, isOfferer, connection, channel, timer: setTimeout(() => this.#drop(link), CONNECT_TIMEOUT) };
    this.#links.set(address, link);
    channel.binaryType = "arraybuffer";
    channel.onopen = () => {
      clearTimeout(link.timer);
      this.#onChange();
    };
    channel.onmessage = ({ data }) => this.#receiveMessage(link, data);
    channel.onclose = () => this.#drop(link);
    connection.ondatachannel = () => this.#drop(link);
    connection.onconnectionstatechange = () => connection.connectionState === "failed" && this.#drop(link);
    return link;
  }

  #receiveMessage(link, data) {
    try {
      if (!(data instanceof ArrayBuffer) || data.byteLength > MAX_CONTENT_BYTES + 128) return this.#drop(link);
      const [topic, content] = asList(decode(new Uint8Array(data)), 2, 2);
      this.#topics.deliver(toText(asBytes(topic)), asBytes(content), "direct");
    } catch {
      this.#drop(link);
    }
  }

  #drop(link) {
    if (this.#links.get(link.address) !== link) return;
    this.#links.delete(link.address);
    clearTimeout(link.timer);
    link.connection.close();
    this.#onChange();
  }
}
