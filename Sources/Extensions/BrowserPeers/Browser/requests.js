// The pending requests of a capability whose messages begin with a request ID.

import { withTimeout } from "./async.js";

const TIMEOUT = 15_000;

export class Requests {
  /** The reason why the session has ended, or null. */
  error = null;
  /** The expected responses by request ID. */
  #pending = new Map();
  #lastID = 0;

  /** Sends a request, and resolves to its response, whose message ID follows that of the request. */
  send(send, id, fields, operation) {
    const response = this.expect(++this.#lastID, id + 1, operation);
    send(id, [this.#lastID, ...fields]);
    return response;
  }

  expect(requestID, responseID, operation) {
    if (this.error) return Promise.reject(this.error);
    const response = new Promise((resolve, reject) => this.#pending.set(requestID, { responseID, resolve, reject }));
    return withTimeout(response, TIMEOUT, operation).finally(() => this.#pending.delete(requestID));
  }

  /** Completes a request. An unexpected response is ignored. */
  resolve(requestID, responseID, value) {
    const request = this.#pending.get(requestID);
    if (request?.responseID === responseID) request.resolve(value);
  }

  close(error) {
    this.error = error;
    for (const { reject } of this.#pending.values()) reject(error);
  }
}
