// The tree of recent verified headers, and the fork choice.

import { Clique } from "./clique.js";
import { InvalidHeaderError, parseHeader } from "./header.js";
import { QBFT } from "./qbft.js";

const ENGINES = new Map([["clique", Clique], ["qbft", QBFT]]);
/** The number of blocks that are kept below the head, which is also the deepest reorg that can be followed. */
export const HISTORY = 128;
/** The limit for all branches together. Only validators can create branches. */
const MAX_HEADERS = 8 * HISTORY;

/** Starling's fork choice: the higher total difficulty, then the lower number, then the lower hash. */
function isBetter(candidate, current) {
  if (candidate.weight !== current.weight) return candidate.weight > current.weight;
  const [a, b] = [candidate.header, current.header];
  return a.number !== b.number ? a.number < b.number : a.hash < b.hash;
}

export class HeaderChain {
  #engine;
  #period;
  /** `{block, blockperiodseconds, validators}` by descending block. */
  #transitions;
  /** `{header, state, weight}` by block hash. The weight is the total difficulty since the trusted block. */
  #entries = new Map();
  #best = null;
  #trustedNumber = 0;

  constructor(suite, { name, period, epoch, transitions = [] }) {
    const Engine = ENGINES.get(name);
    if (!Engine) throw new Error(`the browser peer verifies Clique and QBFT, but the chain's consensus is ${name}`);
    if (!Number.isSafeInteger(period) || period < 0 || !Number.isSafeInteger(epoch) || epoch < 0) {
      throw new TypeError("consensus.period and consensus.epoch must be non-negative integers");
    }
    this.#engine = new Engine(suite, epoch);
    this.#period = period;
    this.#transitions = [...transitions].sort((a, b) => b.block - a.block);
  }

  /** The best verified header, or null before `trust`. */
  get head() {
    return this.#best?.header ?? null;
  }

  /** The validators of the next block. */
  get validators() {
    return [...(this.#best?.state.validators ?? [])];
  }

  /** A recent block with the consensus state after it, from which `trust` can resume. */
  get checkpoint() {
    // Clique has no finality, but a minority of the signers can't build a branch of this length.
    const header = this.#engine.isFinal ? this.head : this.recent().slice(0, this.validators.length + 1).at(-1);
    return header ? structuredClone({ hash: header.hash, number: header.number, ...this.#entries.get(header.hash).state }) : null;
  }

  /** The lowest block number whose parent is still kept. */
  get firstReplaceable() {
    return Math.max(this.#trustedNumber, this.head.number - HISTORY) + 1;
  }

  has(hash) {
    return this.#entries.has(hash);
  }

  /** Returns the kept headers of the canonical chain, newest first. */
  recent() {
    const headers = [];
    for (let entry = this.#best; entry; entry = this.#entries.get(entry.header.parentHash)) headers.push(entry.header);
    return headers;
  }

  /** Parses and hashes a decoded RLP item, without verifying it. */
  parse(item) {
    const header = parseHeader(item);
    return { ...header, hash: this.#engine.hash(header) };
  }

  /** Starts the chain at a header, which must have the trusted hash. With `votes`, the consensus state is given in full. */
  trust(header, { hash, validators, votes, recents = [] }) {
    if (header.hash !== hash) throw new InvalidHeaderError(header, `its hash is not the trusted hash ${hash}`);
    const state = validators && votes ? { validators, votes, recents } : this.#engine.trustedState(header, validators);
    this.#best = { header, state: this.#transitioned(header, state), weight: 0n };
    this.#entries.set(hash, this.#best);
    this.#trustedNumber = header.number;
  }

  /** Verifies and stores a header, which may become the head. Returns false if its parent is unknown. Throws if it is invalid. */
  add(header) {
    if (this.has(header.hash)) return true;
    const parent = this.#entries.get(header.parentHash);
    if (!parent) return false;
    if (header.number !== parent.header.number + 1) throw new InvalidHeaderError(header, "its number doesn't follow its parent's");
    const period = this.#transitions.find((entry) => entry.block <= header.number && entry.blockperiodseconds)?.blockperiodseconds ?? this.#period;
    if (header.timestamp < parent.header.timestamp + period) throw new InvalidHeaderError(header, "its timestamp is too early");
    const { proposer, state } = this.#engine.verify(header, parent.state);
    if (this.#engine.isFinal && parent !== this.#best) throw new InvalidHeaderError(header, "it conflicts with a final block");
    const entry = { header: { ...header, proposer }, state: this.#transitioned(header, state), weight: parent.weight + header.difficulty };
    if (isBetter(entry, this.#best)) this.#best = entry;
    this.#entries.set(header.hash, entry);
    this.#prune();
    return true;
  }

  /** Returns the state after a header, with the validators that a transition gives the next block. */
  #transitioned(header, state) {
    const validators = this.#transitions.find((entry) => entry.block === header.number + 1 && entry.validators)?.validators;
    return validators ? { validators: validators.map((address) => address.toLowerCase()).sort(), votes: [], recents: [] } : state;
  }

  #prune() {
    const canonical = this.#entries.size > MAX_HEADERS ? new Set(this.recent()) : null;
    for (const [hash, { header }] of this.#entries) {
      if (header.number < this.head.number - HISTORY || canonical?.has(header) === false) this.#entries.delete(hash);
    }
  }
}
