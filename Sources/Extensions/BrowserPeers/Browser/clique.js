// Seal verification for Clique (EIP-225). The state after a block is its vote tally and its recent signers.

import { toHex } from "./bytes.js";
import { hashHeader, InvalidHeaderError } from "./header.js";
import { applyMajority, castVote, withdrawVote } from "./votes.js";

const VANITY_BYTES = 32;
const SEAL_BYTES = 65;
const [NONCE_ADD, NONCE_REMOVE] = ["0xffffffffffffffff", "0x0000000000000000"];

/** Returns the signers in the extra data, which only epoch blocks list. */
function listedSigners(header) {
  const count = (header.extraData.length - VANITY_BYTES - SEAL_BYTES) / 20;
  if (count < 0 || !Number.isInteger(count)) throw new InvalidHeaderError(header, "its extra data is not in Clique's format");
  return Array.from({ length: count }, (_, index) => toHex(header.extraData.subarray(VANITY_BYTES + 20 * index).subarray(0, 20)));
}

export class Clique {
  isFinal = false;

  constructor(suite, epoch) {
    this.suite = suite;
    this.epoch = epoch;
  }

  hash(header) {
    return toHex(hashHeader(this.suite, header, header.extraData));
  }

  /** Returns the state after a trusted header. `signers` is needed unless the header is an epoch block. */
  trustedState(header, signers) {
    const validators = signers ?? listedSigners(header);
    if (!validators.length) throw new Error(`block ${header.number} lists no signers; use an epoch block, or set checkpoint.validators`);
    return { validators: [...new Set(validators)].sort(), votes: [], recents: [] };
  }

  /** Verifies a header against the state after its parent. Returns its proposer and the state after it. */
  verify(header, state) {
    const require = (condition, reason) => {
      if (!condition) throw new InvalidHeaderError(header, reason);
    };
    const { validators } = state;
    const isEpochBlock = header.number % this.epoch === 0;
    require(listedSigners(header).join() === (isEpochBlock ? validators.join() : ""), "its signer list is wrong");
    require(header.nonce === NONCE_ADD || header.nonce === NONCE_REMOVE, "its nonce is not a vote");
    require(!isEpochBlock || (header.nonce === NONCE_REMOVE && !BigInt(header.beneficiary)), "it is an epoch block with a vote");
    require(!BigInt(header.mixHash), "its mix hash is not zero");

    const sealHash = hashHeader(this.suite, header, header.extraData.subarray(0, -SEAL_BYTES));
    const signer = this.suite.signerOf(sealHash, header.extraData.subarray(-SEAL_BYTES));
    require(validators.includes(signer), "it is not sealed by an authorized signer");
    // A signer may seal one of any floor(n / 2) + 1 consecutive blocks. `recents` has the newest signer first.
    const recents = state.recents.slice(0, validators.length >> 1);
    require(!recents.includes(signer), "its signer has signed too recently");
    const isInTurn = validators[header.number % validators.length] === signer;
    require(header.difficulty === (isInTurn ? 2n : 1n), "its difficulty doesn't match the signer's turn");

    const subject = header.beneficiary;
    const isAddition = !validators.includes(subject);
    let tally = { validators, votes: isEpochBlock ? [] : state.votes };
    // A vote that would change nothing isn't counted, but still replaces the signer's earlier vote.
    const isCounted = (header.nonce === NONCE_ADD) === isAddition;
    tally = isCounted ? castVote(tally, signer, subject, isAddition) : withdrawVote(tally, signer, subject);
    return { proposer: signer, state: { ...applyMajority(tally, subject, isAddition), recents: [signer, ...recents] } };
  }
}
