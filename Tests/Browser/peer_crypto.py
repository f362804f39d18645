"""Checks the browser peer's default cryptography and encodings against known answers and independent implementations."""

import hashlib
import hmac
import json
import random
from pathlib import Path

import rlp
from eth_account import Account
from eth_keys import keys
from eth_utils import keccak

HERE = Path(__file__).resolve().parent
ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141

# Calls a function with each list of byte arrays. Returns the results in hexadecimal, and null for an exception.
APPLY = """
    const names = ["aes", "bytes", "frames", "handshake", "rlp", "secp256k1", "sha256", "suite", "transactions", "trie"];
    const m = Object.assign({}, ...(await Promise.all(names.map((name) => import(`/${name}.js`)))));
    const suite = m.createSuite();
    const results = [];
    for (const inputs of cases) {
        try {
            results.push(m.toHex(await (%s)(...inputs.map((input) => m.fromHex(input)))).slice(2));
        } catch {
            results.push(null);
        }
    }
    return results;"""


def known_answers(name):
    return json.loads((HERE.parent / "Support/KnownAnswers" / f"{name}.json").read_text())


def apply(tab, function, cases):
    results = tab.run(APPLY % function, cases=[[part.hex() for part in inputs] for inputs in cases])
    return [None if result is None else bytes.fromhex(result) for result in results]


def check(tab, function, cases):
    """Each case is the function's inputs, followed by the expected result."""
    for case, result in zip(cases, apply(tab, function, [case[:-1] for case in cases]), strict=True):
        assert result == case[-1], (function, case, result)


def check_hashes(tab, generator):
    stream = hashlib.shake_256(b"swift-devp2p-keccak")
    cases = [(stream.digest(case["len"]), bytes.fromhex(case["hash"])) for case in known_answers("crypto")["keccak256"]["cases"]]
    check(tab, "suite.hash", cases)
    messages = [generator.randbytes(length) for length in range(140)]
    check(tab, "(data) => suite.hash(data.subarray(0, 7), data.subarray(7))", [(data, keccak(data)) for data in messages])
    check(tab, "m.sha256", [(data, hashlib.sha256(data).digest()) for data in messages])
    check(tab, "m.hmac", [(data[:32], data, hmac.digest(data[:32], data, "sha256")) for data in messages[::10]])


def check_aes(tab, generator):
    software = "(key, counter, data) => m.softwareAesCtr(key)(counter, data)"
    # FIPS 197, appendix C.
    block = bytes.fromhex("00112233445566778899aabbccddeeff")
    answers = {16: "69c4e0d86a7b0430d8cdb78070b4c55a", 32: "8ea2b7ca516745bfeafc49904b496089"}
    check(tab, software, [(bytes(range(size)), block, bytes(16), bytes.fromhex(answer)) for size, answer in answers.items()])
    # The counters carry into higher bytes.
    inputs = [(generator.randbytes(size), generator.randbytes(13) + b"\xff\xff\xfe", generator.randbytes(999)) for size in (16, 32)]
    expected = apply(tab, "(key, counter, data) => m.aesCtr(key)(counter, data)", inputs)
    assert None not in expected and apply(tab, software, inputs) == expected


def check_curve(tab, generator):
    scalars = [1, 2, ORDER - 1, *(generator.randrange(1, ORDER) for _ in range(12))]
    secrets = [keys.PrivateKey(scalar.to_bytes(32, "big")) for scalar in scalars]
    hashes = [generator.randbytes(32) for _ in secrets]
    signatures = [key.sign_msg_hash(digest).to_bytes() for key, digest in zip(secrets, hashes)]
    private, public = [key.to_bytes() for key in secrets], [key.public_key.to_bytes() for key in secrets]
    check(tab, "m.secp256k1.publicKey", [*zip(private, public), (bytes(32), None), (ORDER.to_bytes(32, "big"), None)])
    check(tab, "m.secp256k1.sign", list(zip(hashes, private, signatures)))
    invalid = [bytes(65), signatures[0][:64] + b"\2", signatures[0][:32] + ORDER.to_bytes(32, "big") + b"\0"]
    # No point has the x coordinate 5.
    invalid.append((5).to_bytes(32, "big") + signatures[0][32:])
    check(tab, "m.secp256k1.recover", [*zip(hashes, signatures, public), *((hashes[0], signature, None) for signature in invalid)])
    # The shared secret of a and b is the x coordinate of the public key of their product.
    products = [keys.PrivateKey((scalar * scalars[-1] % ORDER).to_bytes(32, "big")) for scalar in scalars]
    cases = [(key, public[-1], product.public_key.to_bytes()[:32]) for key, product in zip(private, products)]
    check(tab, "m.secp256k1.sharedSecret", [*cases, (private[-1], public[0][:63] + b"\0", None)])


def check_handshake(tab):
    vectors = {name: bytes.fromhex(value) for name, value in json.loads((HERE / "eip8.json").read_text()).items() if name != "source"}
    derive = """async (privateKey, ephemeralKey, nonce, auth, ack) => {
        const secrets = await m.deriveSecrets(suite, { privateKey, ephemeralKey, nonce, auth, ack });
        return m.concat([secrets.aesSecret, secrets.macSecret, secrets.egressMac.update(m.fromText("foo")).digest()]);
    }"""
    inputs = [vectors[name] for name in ("staticKeyA", "ephemeralKeyA", "nonceA", "auth2")]
    expected = vectors["aesSecret"] + vectors["macSecret"] + vectors["ingressMacOfFoo"]
    cases = [(vectors["ack2"], expected), (vectors["ack3"], expected), (vectors["ack2"][:-1] + b"\0", None)]
    check(tab, derive, [(*inputs, *case) for case in cases])


def check_frames(tab):
    """A frame with a changed byte is refused, in its header, its body and either MAC. The sessions with nodes check valid frames."""
    round_trip = """async (content, mask) => {
        const [aesSecret, macSecret, { create }] = [suite.hash(content), suite.hash(), suite.keccak256];
        const codec = new m.FrameCodec({ aesSecret, macSecret, egressMac: create(), ingressMac: create() });
        const frame = m.xor(await codec.encode(content), mask);
        let offset = 0;
        return codec.read({ read: async (count) => frame.subarray(offset, (offset += count)) });
    }"""
    check(tab, round_trip, [(b"ping", bytes(64), b"ping"), *((b"ping", bytes(at) + b"\1", None) for at in (8, 16, 32, 48))])


def check_encodings(tab, generator):
    answers = known_answers("rlp")
    valid = [bytes.fromhex(case["out"].removeprefix("0x")) for case in answers["valid"]["cases"]]
    invalid = [bytes.fromhex(case) for case in answers["invalid"]["cases"]]
    nested = []
    for _ in range(20):
        nested = [nested]
    cases = [*zip(valid, valid), *((data, None) for data in [*invalid, rlp.encode(nested)])]
    check(tab, "(data) => m.encode(m.decode(data))", cases)

    key, to, data = generator.randbytes(32), generator.randbytes(20), generator.randbytes(60)
    fields = {"chainId": 13370, "nonce": 0, "maxPriorityFeePerGas": 1, "maxFeePerGas": 10**10, "gas": 50_000, "value": 10**15}
    sign = f"(key, to, data) => m.signTransaction(suite, {{ ...{json.dumps(fields)}, to: m.toHex(to), data: m.toHex(data) }}, key).raw"
    check(tab, sign, [(key, to, data, Account.sign_transaction(fields | {"to": to, "data": data}, key).raw_transaction)])


def check_all(tab):
    generator = random.Random(1)
    check_hashes(tab, generator)
    check_aes(tab, generator)
    check_curve(tab, generator)
    check_handshake(tab)
    check_frames(tab)
    check_encodings(tab, generator)
