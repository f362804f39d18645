// Recursive Length Prefix encoding. Decoding accepts only the canonical form, so encoding a decoded item restores its bytes.

import { concat, fromInteger, fromText, toBigInt } from "./bytes.js";

const MAX_DEPTH = 16;
/** Limits the memory for one message: a decoded item is about a hundred times larger than its shortest encoding. */
const MAX_ITEMS = 500_000;

function prefix(length, base) {
  if (length < 56) return [base + length];
  const digits = fromInteger(length);
  return [base + 55 + digits.length, ...digits];
}

/** Encodes a byte array, a string (as UTF-8), an unsigned integer, or an array of such items. */
export function encode(item) {
  if (Array.isArray(item)) {
    const content = concat(item.map(encode));
    return concat([prefix(content.length, 0xc0), content]);
  }
  const bytes = item instanceof Uint8Array ? item : typeof item === "string" ? fromText(item) : fromInteger(item);
  return bytes.length === 1 && bytes[0] < 0x80 ? bytes : concat([prefix(bytes.length, 0x80), bytes]);
}

function check(condition, problem) {
  if (!condition) throw new Error(`malformed RLP: ${problem}`);
}

/** Decodes one item into byte arrays and arrays. With `isPadded`, bytes after the item are ignored. */
export function decode(data, isPadded = false) {
  let offset = 0;
  let count = 0;

  function read(limit, depth) {
    check(offset < limit, "the input is truncated");
    check(depth <= MAX_DEPTH && ++count <= MAX_ITEMS, "too many items or nesting levels");
    const first = data[offset++];
    if (first < 0x80) return data.subarray(offset - 1, offset);
    let length = first & 0x3f;
    if (length > 55) {
      const digits = data.subarray(offset, (offset += length - 55));
      length = Number(toBigInt(digits));
      check(digits[0] !== 0 && length > 55, "a length is not canonical");
    }
    const end = offset + length;
    check(end <= limit, "the input is truncated");
    if (first < 0xc0) {
      check(length !== 1 || data[offset] >= 0x80, "a single byte has a prefix");
      return data.subarray(offset, (offset = end));
    }
    const items = [];
    while (offset < end) items.push(read(end, depth + 1));
    return items;
  }

  const item = read(data.length, 0);
  check(isPadded || offset === data.length, "trailing bytes");
  return item;
}

/** Returns a decoded item if it is a list of `min` to `max` items, and throws otherwise. */
export function asList(item, min = 0, max = Infinity) {
  check(Array.isArray(item), "expected a list");
  check(item.length >= min && item.length <= max, `a list has an unexpected length of ${item.length}`);
  return item;
}

/** Returns a decoded item if it is a byte string, of `length` bytes if that is given, and throws otherwise. */
export function asBytes(item, length) {
  check(item instanceof Uint8Array, "expected a byte string");
  check(length === undefined || item.length === length, `expected ${length} bytes, got ${item.length}`);
  return item;
}

/** Reads a decoded item as an integer of at most 256 bits. */
export function asBigInt(item) {
  check(asBytes(item).length <= 32 && item[0] !== 0, "an integer is too large or has leading zeros");
  return toBigInt(item);
}

/** Reads a decoded item as an integer below 2^53. */
export function asNumber(item) {
  const value = Number(asBigInt(item));
  check(Number.isSafeInteger(value), "an integer is too large");
  return value;
}
