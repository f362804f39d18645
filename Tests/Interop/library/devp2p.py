"""A light peer that dials a node and speaks eth/69 and snap/1 (devp2p: rlpx.md, eth.md, snap.md), and optionally st.txids/1.

It doesn't check the MACs of what it receives: that would cost it as much time as the node has for an answer.
"""

import hashlib
import hmac
import os
import socket
from typing import Self
from urllib.parse import urlsplit

import coincurve
import cramjam
import sha3
from Crypto.Cipher import AES

from coding import bounds, content, encode, keccak, split

HELLO, DISCONNECT, PING, PONG = range(4)
ETH, SNAP, TXIDS = 16, 16 + 18, 16 + 18 + 8
SALT, NEW_IDS = TXIDS, TXIDS + 1
STATUS, TRANSACTIONS, ANNOUNCEMENT = ETH, ETH + 2, ETH + 8
# The code of a response is that of its request plus one.
GET_HEADERS, GET_BODIES, GET_RECEIPTS, GET_ACCOUNTS = ETH + 3, ETH + 5, ETH + 15, SNAP


def xor(one: bytes, other: bytes) -> bytes:
    return (int.from_bytes(one, "big") ^ int.from_bytes(other, "big")).to_bytes(len(one), "big")


def public(key: coincurve.PrivateKey) -> bytes:
    return key.public_key.format(False)[1:]


def agree(key: coincurve.PrivateKey, remote: bytes) -> bytes:
    return coincurve.PublicKey(b"\4" + remote).multiply(key.secret).format()[1:]


def stream(key: bytes, counter: bytes = bytes(16)):
    return AES.new(key, AES.MODE_CTR, nonce=b"", initial_value=counter)


def ecies_keys(key: coincurve.PrivateKey, remote: bytes) -> tuple[bytes, bytes]:
    material = hashlib.sha256(b"\0\0\0\1" + agree(key, remote)).digest()
    return material[:16], hashlib.sha256(material[16:]).digest()


def sealed(plain: bytes, remote: bytes) -> bytes:
    """A handshake message with its size (EIP-8)."""
    key, counter, size = coincurve.PrivateKey(), os.urandom(16), (len(plain) + 113).to_bytes(2, "big")
    secret, signing = ecies_keys(key, remote)
    text = counter + stream(secret, counter).encrypt(plain)
    return size + b"\4" + public(key) + text + hmac.digest(signing, text + size, "sha256")


class Peer:
    """A session with a node. It claims to have the node's chain."""

    # The message codes of snap in this file are those after eth/69.
    eth_version = 69

    def __init__(self, enode: str, has_txids: bool = False, stream=None) -> None:
        """`stream` replaces the TCP socket."""
        url, key = urlsplit(enode), coincurve.PrivateKey()
        self.socket = stream or socket.create_connection((url.hostname, url.port), timeout=60)
        if not stream:
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.received_bytes = 0
        self.exchange_keys(key, bytes.fromhex(url.username))
        self.is_compressed = False
        capabilities = [[b"eth", self.eth_version], [b"snap", 1]] + [[b"st.txids", 1]] * has_txids
        self.send(HELLO, encode([5, b"measuring peer", capabilities, 0, public(key)]))
        self.expect(HELLO)
        self.is_compressed = True
        self.send(STATUS, self.expect(STATUS))
        # Both sides use the node's salt, so that a transaction has one short ID.
        self.salt: tuple[int, int] | None = None
        if has_txids:
            self.send(SALT, salt := self.expect(SALT))
            key0, key1 = (int.from_bytes(content(item), "big") for item in split(salt))
            self.salt = (key0, key1)
        # So that the node's work for the handshake is no part of a measurement.
        self.send(PING, b"\xc0")
        self.expect(PONG)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def fileno(self) -> int:
        return self.socket.fileno()

    def exchange_keys(self, key: coincurve.PrivateKey, remote: bytes) -> None:
        ephemeral, nonce = coincurve.PrivateKey(), os.urandom(32)
        signature = ephemeral.sign_recoverable(xor(agree(key, remote), nonce), hasher=None)
        auth = sealed(encode([signature, public(key), nonce, 4]) + bytes(100), remote)
        self.socket.sendall(auth)
        ack = self.read(int.from_bytes(self.read(2), "big"))
        plain = stream(ecies_keys(key, ack[1:65])[0], ack[65:81]).decrypt(ack[81:-32])
        remote_ephemeral, remote_nonce = map(content, split(plain)[:2])
        shared = agree(ephemeral, remote_ephemeral)
        secret = keccak(shared + keccak(shared + keccak(remote_nonce + nonce)))
        mac_secret = keccak(shared + secret)
        self.egress, self.ingress = stream(secret), stream(secret)
        self.mac, self.mac_cipher = sha3.keccak_256(xor(mac_secret, remote_nonce) + auth), AES.new(mac_secret, AES.MODE_ECB)

    def read(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            part = self.socket.recv(count - len(data))
            assert part, "the node has closed the connection"
            data += part
        self.received_bytes += count
        return data

    def discard(self) -> None:
        """Reads what has arrived, without decrypting it. No later message can be decrypted."""
        count = len(self.socket.recv(1 << 16))
        assert count, "the node has closed the connection"
        self.received_bytes += count

    def tag(self, seed: bytes) -> bytes:
        self.mac.update(xor(self.mac_cipher.encrypt(self.mac.digest()[:16]), seed))
        return self.mac.digest()[:16]

    def send(self, code: int, payload: bytes) -> None:
        data = encode(code) + (bytes(cramjam.snappy.compress_raw(payload)) if self.is_compressed else payload)
        header = (len(data).to_bytes(3, "big") + b"\xc2\x80\x80").ljust(16, b"\0")
        text = self.egress.encrypt(header + data + bytes(-len(data) % 16))
        start = text[:16] + self.tag(text[:16])
        self.mac.update(text[16:])
        self.socket.sendall(start + text[16:] + self.tag(self.mac.digest()[:16]))

    def receive(self) -> tuple[int, bytes]:
        """The next message, with its code. A ping is answered."""
        size = int.from_bytes(self.ingress.decrypt(self.read(32)[:16])[:3], "big")
        data = self.ingress.decrypt(self.read(size + -size % 16 + 16)[:-16])
        code, payload = data[0] & 0x7F, data[1:size]
        assert code != DISCONNECT, f"the node has disconnected: {payload.hex()}"
        if code == PING:
            self.send(PONG, b"\xc0")
        return code, bytes(cramjam.snappy.decompress_raw(payload)) if self.is_compressed else payload

    def expect(self, code: int) -> bytes:
        """The next message with this code. Others are dropped."""
        while (message := self.receive())[0] != code:
            pass
        return message[1]

    def response(self, code: int) -> tuple[int, bytes]:
        """The id of the next response to a request with this code, and the item after it."""
        payload = self.expect(code + 1)
        start, end = bounds(payload, bounds(payload)[0])
        return int.from_bytes(payload[start:end], "big"), payload[end : bounds(payload, end)[1]]
