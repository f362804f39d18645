#!/usr/bin/env node
// The consensus of streamlet.py, which says why it is safe, with its socket in the same file. Validators may run either.
//
//     node streamlet.js /tmp/streamlet.sock
//     starling cluster --consensus program -- --consensus-program /tmp/streamlet.sock
//
// docs/specs/consensus-plugin.md describes the events and requests.
"use strict";

const fs = require("node:fs");
const net = require("node:net");
const readline = require("node:readline");

/** One life of one node. Each method takes the event of its name, and returns the requests, if there are any. */
class Streamlet {
  started(event) {
    if (event.sealing !== "quorum") throw new Error("Streamlet is for chains with the consensus program");
    const { account, validators, quorum, head, syncing } = event;
    Object.assign(this, { account, validators, quorum, tip: head, syncing, slot: Math.max(1, event.period) });
    this.last = event.record ?? head; // The block of this validator's last vote.
    this.votes = new Map(); // Each validator's newest.
    const isCurrent = "faulty" in event; // Earlier nodes don't know these limits.
    // The voters must receive and execute a block within its slot.
    this.limits = isCurrent ? { time: this.slot * 250, bytes: this.slot * 2 ** 18 } : {};
    return [{ request: "mute", events: ["done", "failed", "transactions"] }, ...this.timer(event)];
  }

  timer({ now }) {
    const start = Math.floor(now / 1000 / this.slot) * this.slot;
    const requests = [{ request: "timer", name: "slot", after: (start + this.slot) * 1000 - now }];
    if (this.#leader(start) === this.account && start >= this.tip.timestamp + this.slot && !this.syncing) {
      requests.push({ request: "build", parent: this.tip.hash, timestamp: start, ...this.limits });
    }
    return requests;
  }

  built({ block }) {
    return [{ request: "send", kind: "proposal", block: block.hash, body: true }];
  }

  message({ message }) {
    const { author, kind, block } = message;
    // Seals of different rounds don't add up, and Streamlet has only one.
    if (block === null || message.round !== 0) return;
    if (kind === "vote" && message.seal && block.number > this.tip.number) return this.#count(message);
    if (kind !== "proposal" || !message.body || block.timestamp % this.slot !== 0) return;
    if (author !== block.author || author !== this.#leader(block.timestamp) || !this.#mayVote(block)) return;
    return [{ request: "judge", block: block.hash }];
  }

  judged({ block }) {
    if (!this.#mayVote(block)) return;
    this.last = block;
    // The vote leaves only after the record is on the disk.
    return [
      { request: "save", record: block },
      { request: "send", kind: "vote", block: block.hash, seal: true },
    ];
  }

  head({ head, syncing }) {
    Object.assign(this, { tip: head, syncing });
    return [{ request: "ancestors", block: head.hash, count: 3 }];
  }

  ancestors({ blocks }) {
    if (blocks.length < 3 || blocks[0].timestamp - blocks[2].timestamp !== 2 * this.slot) return;
    return [{ request: "declare_final", block: blocks[1].hash }];
  }

  #leader(timestamp) {
    let turn = Math.floor(timestamp / this.slot) % this.validators.reduce((sum, { weight }) => sum + weight, 0);
    return this.validators.find(({ weight }) => (turn -= weight) < 0).account;
  }

  #mayVote(block) {
    return this.account !== null && block.timestamp > this.last.timestamp && block.number >= this.last.number;
  }

  #count(vote) {
    const { hash, timestamp } = vote.block;
    if (this.votes.get(vote.author)?.block.timestamp >= timestamp) return;
    this.votes.set(vote.author, vote);
    const voters = this.validators.filter(({ account }) => this.votes.get(account)?.block.hash === hash);
    if (voters.reduce((sum, { weight }) => sum + weight, 0) < this.quorum) return;
    return [{ request: "commit", block: hash, seals: voters.map(({ account }) => this.votes.get(account).seal) }];
  }
}

/** Answers each line of a node with one line. */
function serve(socket) {
  const life = new Streamlet();
  const lines = readline.createInterface({ input: socket });
  for (const source of [socket, lines]) source.on("error", () => socket.destroy()); // The node has ended.
  lines.on("line", (line) => {
    let requests;
    try {
      const event = JSON.parse(line);
      if (event.event === "error") return console.error("a node has ended the connection:", event.text);
      requests = life[event.event]?.(event) ?? [];
    } catch (error) {
      requests = [{ request: "crash", text: String(error?.stack ?? error) }];
    }
    socket.write(JSON.stringify(requests) + "\n");
  });
}

const path = process.argv[2];
if (process.argv.length !== 3) {
  console.error("usage: node streamlet.js SOCKET");
  process.exit(1);
}
if (fs.statSync(path, { throwIfNoEntry: false })?.isSocket()) fs.unlinkSync(path);
process.umask(0o177);
net.createServer(serve).listen(path, () => console.log(`Streamlet listens at ${path}`));
