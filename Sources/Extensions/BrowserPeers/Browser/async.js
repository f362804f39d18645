// Timeouts and scheduling.

/** Settles like `promise`, or rejects after `milliseconds` with an error that names the operation. */
export function withTimeout(promise, milliseconds, operation) {
  let timer;
  const timeout = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${operation} timed out after ${milliseconds / 1000} s`)), milliseconds);
  });
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}

/** Lets the page render and handle events. Unlike a timer, a message isn't throttled in a background tab. */
export function yieldToEventLoop() {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = () => resolve(port1.close());
    port2.postMessage(null);
  });
}

/** A condition variable: `wait` resolves at the next `notify`, or after `milliseconds` if that is given. */
export class Condition {
  #waiters = new Set();

  wait(milliseconds) {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = milliseconds === undefined ? undefined : setTimeout(wake, milliseconds);
      this.#waiters.add(wake);
    });
  }

  notify() {
    for (const wake of this.#waiters) wake();
  }
}
