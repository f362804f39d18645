// The initiator's side of the RLPx handshake (devp2p rlpx.md, EIP-8).

import { aesCtr } from "./aes.js";
import { concat, equal, fromInteger, randomBytes, toBigInt, xor } from "./bytes.js";
import { asBytes, asList, decode, encode } from "./rlp.js";
import { hmac, sha256 } from "./sha256.js";

/** A public key with its prefix, an initialization vector and a MAC. */
const ECIES_OVERHEAD = 65 + 16 + 32;
const MAX_ACK_BYTES = 2048;

function eciesKeys(suite, privateKey, publicKey) {
  const material = sha256(concat([[0, 0, 0, 1], suite.secp256k1.sharedSecret(privateKey, publicKey)]));
  return { cipher: aesCtr(material.subarray(0, 16)), macKey: sha256(material.subarray(16)) };
}

/** Encrypts a handshake message, and prefixes its size. */
async function encrypt(suite, remoteKey, message) {
  const [key, vector, size] = [randomBytes(32), randomBytes(16), fromInteger(message.length + ECIES_OVERHEAD, 2)];
  const { cipher, macKey } = eciesKeys(suite, key, remoteKey);
  const body = concat([vector, await cipher(vector, message)]);
  return concat([size, [4], suite.secp256k1.publicKey(key), body, hmac(macKey, concat([body, size]))]);
}

/** Decrypts a handshake message that begins with its size. */
export async function decrypt(suite, privateKey, packet) {
  const { cipher, macKey } = eciesKeys(suite, privateKey, packet.subarray(3, 67));
  const body = packet.subarray(67, -32);
  if (packet[2] !== 4 || !equal(hmac(macKey, concat([body, packet.subarray(0, 2)])), packet.subarray(-32))) {
    throw new Error("the node's handshake message has an invalid MAC");
  }
  return cipher(body.subarray(0, 16), body.subarray(16));
}

/** Derives the session's keys and initial MAC states from the two handshake packets. */
export async function deriveSecrets(suite, { privateKey, ephemeralKey, nonce, auth, ack }) {
  const fields = asList(decode(await decrypt(suite, privateKey, ack), true), 3);
  const remoteNonce = asBytes(fields[1], 32);
  const shared = suite.secp256k1.sharedSecret(ephemeralKey, asBytes(fields[0], 64));
  const aesSecret = suite.hash(shared, suite.hash(shared, suite.hash(remoteNonce, nonce)));
  const macSecret = suite.hash(shared, aesSecret);
  const [egressMac, ingressMac] = [suite.keccak256.create(), suite.keccak256.create()];
  egressMac.update(concat([xor(macSecret, remoteNonce), auth]));
  ingressMac.update(concat([xor(macSecret, nonce), ack]));
  return { aesSecret, macSecret, egressMac, ingressMac };
}

/** Performs the handshake with the node that has the public key `remoteKey`, and returns the session's secrets. */
export async function handshake(suite, stream, privateKey, remoteKey) {
  const { secp256k1 } = suite;
  const [ephemeralKey, nonce] = [randomBytes(32), randomBytes(32)];
  const signature = secp256k1.sign(xor(secp256k1.sharedSecret(privateKey, remoteKey), nonce), ephemeralKey);
  // The padding makes the message longer than one in the format before EIP-8.
  const message = concat([encode([signature, secp256k1.publicKey(privateKey), nonce, 4]), new Uint8Array(100)]);
  const auth = await encrypt(suite, remoteKey, message);
  stream.write(auth);
  const prefix = await stream.read(2);
  const size = Number(toBigInt(prefix));
  if (size < ECIES_OVERHEAD || size > MAX_ACK_BYTES) throw new Error(`the node's handshake message has an invalid size of ${size} bytes`);
  return deriveSecrets(suite, { privateKey, ephemeralKey, nonce, auth, ack: concat([prefix, await stream.read(size)]) });
}
