// Block headers.

import { toHex } from "./bytes.js";
import { asBigInt, asBytes, asList, asNumber, decode, encode } from "./rlp.js";

const EXTRA_DATA = 12;
/** Enough for 700 QBFT validators with their seals. It bounds the memory of the stored headers. */
const MAX_HEADER_BYTES = 64 << 10;

/** A header that violates a consensus rule. */
export class InvalidHeaderError extends Error {
  name = "InvalidHeaderError";

  constructor(header, reason) {
    super(`block ${header.number} was rejected: ${reason}`);
    this.number = header.number;
  }
}

/** Parses a header from its decoded RLP item. Hashes and addresses become hexadecimal strings. */
export function parseHeader(item) {
  const encoded = encode(asList(item, 15, 32).map((field) => asBytes(field)));
  if (encoded.length > MAX_HEADER_BYTES) throw new Error(`a header has ${encoded.length} bytes; the limit is ${MAX_HEADER_BYTES}`);
  // Decoding the copy releases the message that contained the header, which may be large.
  const fields = decode(encoded);
  const hex = (index, length) => toHex(asBytes(fields[index], length));
  return {
    fields,
    parentHash: hex(0, 32),
    beneficiary: hex(2, 20),
    stateRoot: hex(3, 32),
    transactionsRoot: hex(4, 32),
    receiptsRoot: hex(5, 32),
    difficulty: asBigInt(fields[7]),
    number: asNumber(fields[8]),
    gasLimit: asBigInt(fields[9]),
    gasUsed: asBigInt(fields[10]),
    timestamp: asNumber(fields[11]),
    extraData: fields[EXTRA_DATA],
    mixHash: hex(13, 32),
    nonce: hex(14, 8),
    baseFeePerGas: fields.length > 15 ? asBigInt(fields[15]) : null,
  };
}

/** Returns the hash of a header whose extra data is replaced. Block hashes and seal hashes differ only in that field. */
export function hashHeader(suite, header, extraData) {
  return suite.hash(encode(header.fields.with(EXTRA_DATA, extraData)));
}
