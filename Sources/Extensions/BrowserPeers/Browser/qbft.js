// Seal verification for QBFT with validators that are elected in headers, as in Besu. The state after a block is its vote tally.

import { toHex } from "./bytes.js";
import { hashHeader, InvalidHeaderError } from "./header.js";
import { asBytes, asList, asNumber, decode, encode } from "./rlp.js";
import { applyMajority, castVote } from "./votes.js";

const MIX_HASH = "0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365";

function parseExtraData(header) {
  try {
    const [vanity, validators, vote, round, seals] = asList(decode(header.extraData), 5, 5);
    return {
      hashedFields: [asBytes(vanity), validators, vote],
      validators: asList(validators).map((address) => toHex(asBytes(address, 20))),
      vote: asList(vote).length ? { subject: toHex(asBytes(asList(vote, 2, 2)[0], 20)), isAddition: asBytes(vote[1])[0] === 0xff } : null,
      round: asNumber(round),
      seals: asList(seals).map((seal) => asBytes(seal, 65)),
    };
  } catch {
    throw new InvalidHeaderError(header, "its extra data is not in QBFT's format");
  }
}

export class QBFT {
  isFinal = true;

  constructor(suite, epoch) {
    this.suite = suite;
    this.epoch = epoch;
  }

  /** Returns the hash without seals. Commit seals sign it with the block's round, and the block hash has round 0. */
  #digest(header, extra, round) {
    return hashHeader(this.suite, header, encode([...extra.hashedFields, round, []]));
  }

  hash(header) {
    if (header.number === 0) return toHex(hashHeader(this.suite, header, header.extraData));
    return toHex(this.#digest(header, parseExtraData(header), 0));
  }

  /** Returns the state after a trusted header. */
  trustedState(header) {
    const { validators, vote } = parseExtraData(header);
    if (!validators.length) throw new Error("the chain uses contract-based validator selection, which the browser peer can't verify");
    return this.#count(header, vote, { validators: validators.sort(), votes: [] });
  }

  /** Verifies a header against the state after its parent. Returns its proposer and the state after it. */
  verify(header, state) {
    const require = (condition, reason) => {
      if (!condition) throw new InvalidHeaderError(header, reason);
    };
    const { validators } = state;
    const extra = parseExtraData(header);
    require(header.mixHash === MIX_HASH && header.difficulty === 1n, "its mix hash or difficulty is not QBFT's");
    require(extra.validators.join() === validators.join(), "its validator list is wrong");
    require(validators.includes(header.beneficiary), "its proposer is not a validator");

    const quorum = Math.ceil((2 * validators.length) / 3);
    require(extra.seals.length >= quorum, `it has ${extra.seals.length} commit seals, and needs ${quorum}`);
    const digest = this.#digest(header, extra, extra.round);
    const remaining = new Set(validators);
    for (const seal of extra.seals) {
      require(remaining.delete(this.suite.signerOf(digest, seal)), "a commit seal is repeated or not from a validator");
    }
    return { proposer: header.beneficiary, state: this.#count(header, extra.vote, state) };
  }

  #count(header, vote, tally) {
    if (header.number % this.epoch === 0) return { validators: tally.validators, votes: [] };
    if (!vote) return tally;
    return applyMajority(castVote(tally, header.beneficiary, vote.subject, vote.isAddition), vote.subject, vote.isAddition);
  }
}
