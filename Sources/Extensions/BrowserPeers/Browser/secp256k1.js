// The default secp256k1: ECDSA with public key recovery, and ECDH (SEC 1).
// It is UNAUDITED and NOT CONSTANT-TIME. Use it with test keys only.
// Private keys have 32 bytes, public keys 64 (x, y) and signatures 65 (r, s, and a recovery ID of 0 or 1).

import { concat, fromInteger, toBigInt } from "./bytes.js";
import { hmac } from "./sha256.js";

const P = 2n ** 256n - 2n ** 32n - 977n;
const N = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;

// Points are in Jacobian coordinates [x, y, z]. Intermediate coordinates may be negative.
const INFINITY = [0n, 1n, 0n];
const G = [
  0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798n,
  0x483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8n,
  1n,
];

const mod = (value, modulus) => ((value % modulus) + modulus) % modulus;
const isScalar = (value) => value > 0n && value < N;

function power(base, exponent, modulus) {
  let result = 1n;
  for (const bit of exponent.toString(2)) result = (result * result * (bit === "1" ? base : 1n)) % modulus;
  return result;
}

const invert = (value, modulus) => power(value, modulus - 2n, modulus);

function double([x, y, z]) {
  const ySquared = (y * y) % P;
  const s = (4n * x * ySquared) % P;
  const slope = (3n * x * x) % P;
  const newX = (slope * slope - 2n * s) % P;
  return [newX, (slope * (s - newX) - 8n * ySquared * ySquared) % P, (2n * y * z) % P];
}

function add(left, right) {
  const [[x1, y1, z1], [x2, y2, z2]] = [left, right];
  if (z1 === 0n) return right;
  if (z2 === 0n) return left;
  const [z1Squared, z2Squared] = [(z1 * z1) % P, (z2 * z2) % P];
  const u = (x1 * z2Squared) % P;
  const s = (y1 * z2Squared * z2) % P;
  const run = (x2 * z1Squared - u) % P;
  const rise = (y2 * z1Squared * z1 - s) % P;
  if (run === 0n) return rise === 0n ? double(left) : INFINITY;
  const runSquared = (run * run) % P;
  const runCubed = (runSquared * run) % P;
  const v = (u * runSquared) % P;
  const newX = (rise * rise - runCubed - 2n * v) % P;
  return [newX, (rise * (v - newX) - s * runCubed) % P, (run * z1 * z2) % P];
}

/** Returns the sum of the products of `[scalar, point]` terms. The terms share their doublings, four bits at a time. */
function multiply(...terms) {
  const windows = terms.map(([scalar, point]) => {
    const multiples = [INFINITY];
    for (let i = 0; i < 15; i++) multiples.push(add(multiples[i], point));
    return Array.from(scalar.toString(16).padStart(64, "0"), (digit) => multiples[parseInt(digit, 16)]);
  });
  let sum = INFINITY;
  for (let i = 0; i < 64; i++) {
    sum = double(double(double(double(sum))));
    for (const addends of windows) sum = add(sum, addends[i]);
  }
  return sum;
}

function toAffine([x, y, z]) {
  if (z === 0n) throw new Error("the result is the point at infinity");
  const inverse = invert(z, P);
  return [mod(x * inverse ** 2n, P), mod(y * inverse ** 3n, P)];
}

const encodePoint = (point) => concat(toAffine(point).map((coordinate) => fromInteger(coordinate, 32)));

function curvePoint(x, y) {
  if (x >= P || y >= P || (y * y - x ** 3n - 7n) % P !== 0n) throw new Error("the point is not on the curve");
  return [x, y, 1n];
}

function secretScalar(privateKey) {
  const scalar = toBigInt(privateKey);
  if (privateKey.length !== 32 || !isScalar(scalar)) throw new Error("the private key is out of range");
  return scalar;
}

/** Generates the deterministic nonce candidates of RFC 6979, section 3.2. */
function* nonces(privateKey, hash) {
  let key = new Uint8Array(32);
  let value = new Uint8Array(32).fill(1);
  const reseed = (...parts) => {
    key = hmac(key, concat([value, ...parts]));
    value = hmac(key, value);
  };
  for (const separator of [0, 1]) reseed([separator], privateKey, fromInteger(toBigInt(hash) % N, 32));
  for (;;) {
    value = hmac(key, value);
    if (isScalar(toBigInt(value))) yield toBigInt(value);
    reseed([0]);
  }
}

export const secp256k1 = {
  publicKey: (privateKey) => encodePoint(multiply([secretScalar(privateKey), G])),

  /** Returns the x coordinate of the ECDH point. */
  sharedSecret(privateKey, publicKey) {
    const point = curvePoint(toBigInt(publicKey.subarray(0, 32)), toBigInt(publicKey.subarray(32)));
    return encodePoint(multiply([secretScalar(privateKey), point])).slice(0, 32);
  },

  /** Signs a 32-byte hash. The signature has a low s (EIP-2). */
  sign(hash, privateKey) {
    const secret = secretScalar(privateKey);
    for (const nonce of nonces(privateKey, hash)) {
      const [r, y] = toAffine(multiply([nonce, G]));
      const s = (invert(nonce, N) * (toBigInt(hash) + r * secret)) % N;
      if (!isScalar(r) || s === 0n) continue;
      const isHigh = s > N / 2n;
      return concat([fromInteger(r, 32), fromInteger(isHigh ? N - s : s, 32), [Number(y & 1n) ^ Number(isHigh)]]);
    }
  },

  /** Returns the public key that signed a hash, or throws. It accepts a high s, as Clique does. */
  recover(hash, signature) {
    const [r, s] = [toBigInt(signature.subarray(0, 32)), toBigInt(signature.subarray(32, 64))];
    if (signature.length !== 65 || !isScalar(r) || !isScalar(s) || signature[64] > 1) throw new Error("the signature is out of range");
    const root = power((r ** 3n + 7n) % P, (P + 1n) / 4n, P);
    const point = curvePoint(r, Number(root & 1n) === signature[64] ? root : P - root);
    const inverse = invert(r, N);
    return encodePoint(multiply([mod(-toBigInt(hash) * inverse, N), G], [(s * inverse) % N, point]));
  },
};
