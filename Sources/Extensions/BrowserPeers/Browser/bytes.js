// Conversions between byte arrays, hexadecimal strings, integers and text.

export const EMPTY = new Uint8Array(0);

const DIGITS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Returns lowercase hexadecimal digits with the prefix 0x. */
export function toHex(bytes) {
  let text = "0x";
  for (const byte of bytes) text += DIGITS[byte];
  return text;
}

/** Parses hexadecimal digits, with or without 0x. If `length` is given, the value must have that many bytes. */
export function fromHex(text, length, name = "the value") {
  const digits = typeof text === "string" ? text.replace(/^0x/, "") : "?";
  if (!/^[0-9a-f]*$/i.test(digits) || digits.length % 2 || (length !== undefined && digits.length !== 2 * length)) {
    throw new TypeError(`${name} must be ${length === undefined ? "an even number of" : 2 * length} hexadecimal digits`);
  }
  return Uint8Array.from({ length: digits.length / 2 }, (_, index) => parseInt(digits.slice(2 * index, 2 * index + 2), 16));
}

/** Reads a big-endian unsigned integer. */
export function toBigInt(bytes) {
  return bytes.length ? BigInt(toHex(bytes)) : 0n;
}

/** Writes a big-endian unsigned integer, padded to `length` bytes. By default it has no leading zeros. */
export function fromInteger(value, length = 0) {
  const digits = BigInt(value) === 0n ? "" : BigInt(value).toString(16);
  return fromHex(digits.padStart(Math.max(2 * length, digits.length + (digits.length % 2)), "0"));
}

export const fromText = (text) => new TextEncoder().encode(text);
export const toText = (bytes) => new TextDecoder().decode(bytes);
export const randomBytes = (length) => crypto.getRandomValues(new Uint8Array(length));
export const xor = (left, right) => left.map((byte, index) => byte ^ right[index]);

/** Concatenates a list of byte arrays. */
export function concat(parts) {
  const result = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    result.set(part, offset);
    offset += part.length;
  }
  return result;
}

/** Compares two byte arrays without stopping at the first difference, so that it can check MACs. */
export function equal(left, right) {
  return left.length === right.length && left.reduce((sum, byte, index) => sum | (byte ^ right[index]), 0) === 0;
}
