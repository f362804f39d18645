// Byte streams to a node, over WebSocket or WebTransport.

import { Condition, withTimeout } from "./async.js";
import { fromHex } from "./bytes.js";

/** The limit for unread bytes, and for unsent bytes. It has to exceed the largest RLPx frame. */
const MAX_BUFFERED_BYTES = 24 << 20;
const MAX_BUFFERED_CHUNKS = 1 << 16;
/** The node's limit for one WebSocket message. */
const MAX_MESSAGE_BYTES = 1 << 20;
const WEBSOCKET_TIMEOUT = 10_000;
/** Shorter, because a network that blocks UDP delays the fallback to WebSocket by this time. */
const WEBTRANSPORT_TIMEOUT = 3_000;

/** An ordered byte stream with one reader. */
class Stream {
  #chunks = [];
  #length = 0;
  #changed = new Condition();
  #error = null;
  #carrier;

  /** `carrier` has the functions `send(bytes)`, `unsentBytes()` and `close()`. */
  constructor(transport, carrier) {
    this.transport = transport;
    this.#carrier = carrier;
  }

  /** Buffers bytes that have arrived. */
  push(chunk) {
    if (this.#error) return;
    if (this.#length + chunk.length > MAX_BUFFERED_BYTES || this.#chunks.length >= MAX_BUFFERED_CHUNKS) {
      return this.close(new Error("the node sends faster than this tab can read"));
    }
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    this.#changed.notify();
  }

  /** Returns exactly `count` bytes. Buffered bytes stay readable after the stream has closed, because they may hold a Disconnect. */
  async read(count) {
    const result = new Uint8Array(count);
    for (let offset = 0; offset < count; ) {
      while (!this.#chunks.length) {
        if (this.#error) throw this.#error;
        await this.#changed.wait();
      }
      const chunk = this.#chunks.shift();
      const part = chunk.subarray(0, count - offset);
      if (part.length < chunk.length) this.#chunks.unshift(chunk.subarray(part.length));
      result.set(part, offset);
      offset += part.length;
      this.#length -= part.length;
    }
    return result;
  }

  write(bytes) {
    if (this.#carrier.unsentBytes() > MAX_BUFFERED_BYTES) this.close(new Error("the node doesn't read what this tab sends"));
    if (!this.#error) this.#carrier.send(bytes);
  }

  close(error = new Error("the connection was closed")) {
    if (this.#error) return;
    this.#error = error;
    this.#carrier.close();
    this.#changed.notify();
  }
}

async function openWebSocket(base) {
  const url = new URL("rlpx", base);
  url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
  const socket = new WebSocket(url);
  socket.binaryType = "arraybuffer";
  const stream = new Stream("websocket", {
    send(bytes) {
      for (let offset = 0; offset < bytes.length; offset += MAX_MESSAGE_BYTES) {
        socket.send(bytes.subarray(offset, offset + MAX_MESSAGE_BYTES));
      }
    },
    unsentBytes: () => socket.bufferedAmount,
    close: () => socket.close(),
  });
  socket.onmessage = ({ data }) => {
    if (data instanceof ArrayBuffer) stream.push(new Uint8Array(data));
    else stream.close(new Error("the node sent a WebSocket text message"));
  };
  socket.onclose = () => stream.close();
  const opened = new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = () => reject(new Error(`the WebSocket connection to ${url} failed`));
  });
  try {
    await withTimeout(opened, WEBSOCKET_TIMEOUT, `the WebSocket connection to ${url}`);
  } catch (error) {
    stream.close();
    throw error;
  }
  return stream;
}

async function openWebTransport(base, endpoint) {
  if (!globalThis.WebTransport) throw new Error("this page has no WebTransport, which needs HTTPS or a loopback address");
  if (!endpoint) throw new Error("the node doesn't offer WebTransport; start it with --quic.port");
  const url = `https://${base.hostname}:${Number(endpoint.port)}/rlpx`;
  const hashes = endpoint.certificateHashes.map((hash) => ({ algorithm: "sha-256", value: fromHex(hash, 32, "a certificate hash") }));
  const session = new WebTransport(url, { serverCertificateHashes: hashes });
  // Errors also reach `ready` or the stream, where they are handled.
  session.closed.catch(() => {});
  let pair;
  try {
    const opened = session.ready.then(() => session.createBidirectionalStream());
    pair = await withTimeout(opened, WEBTRANSPORT_TIMEOUT, "the handshake");
  } catch (cause) {
    session.close();
    throw new Error(`the WebTransport connection to ${url} failed: ${cause.message}`, { cause });
  }
  const [reader, writer] = [pair.readable.getReader(), pair.writable.getWriter()];
  let unsentBytes = 0;
  const fail = (cause) => stream.close(new Error("the connection was closed", { cause }));
  const stream = new Stream("webtransport", {
    send(bytes) {
      unsentBytes += bytes.length;
      writer.write(bytes).then(() => (unsentBytes -= bytes.length), fail);
    },
    unsentBytes: () => unsentBytes,
    // Closing the session discards unsent data, so the stream is flushed first.
    close: () => withTimeout(writer.close(), 1000, "closing").catch(() => {}).then(() => session.close()),
  });
  (async () => {
    for (let result; !(result = await reader.read()).done; ) stream.push(result.value);
  })().then(fail, fail);
  return stream;
}

/**
 * Opens a stream to the node at the URL `base`. `endpoint` is the `webTransport` member of node.json.
 * Without `transport`, it prefers WebTransport and falls back to WebSocket.
 */
export function openStream(base, endpoint, transport) {
  if (transport === "websocket") return openWebSocket(base);
  const attempt = openWebTransport(base, endpoint);
  return transport === "webtransport" ? attempt : attempt.catch(() => openWebSocket(base));
}
