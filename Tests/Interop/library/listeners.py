"""A connection to each node of a network, which notes when the node reports each transaction, block or topic message."""

import json
import re
import selectors
import socket
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack

from coding import keccak
from nodes import Node

HANDSHAKE = (
    b"GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
)
HASH = re.compile(rb'"(?:result|hash)":"0x([0-9a-f]{64})"')
CAPABILITY, TOPIC = "spread/1", b"spread"
ATTACH, SUBSCRIBE, PUBLISH, JUDGE, TOPIC_MESSAGE = 0x01, 0x07, 0x09, 0x0A, 0x87


class Listeners:
    def __init__(self, sockets: list[socket.socket], stack: ExitStack) -> None:
        self.selector = stack.enter_context(selectors.DefaultSelector())
        self.sockets = sockets
        # By an item's hash, and then by the number of a node.
        self.arrivals: dict[bytes, dict[int, float]] = defaultdict(dict)
        self.rests = [b""] * len(sockets)
        for index, connection in enumerate(sockets):
            self.selector.register(stack.enter_context(connection), selectors.EVENT_READ, index)

    def submit(self, index: int, item: bytes) -> None:
        raise NotImplementedError

    def hashes(self, index: int, data: bytes) -> Iterator[bytes]:
        """Yields the hashes of the items that a node has reported, and keeps what is incomplete in `rests`."""
        raise NotImplementedError

    def listen(self, end: float, is_done: Callable[[], bool] = lambda: False) -> None:
        while (left := end - time.monotonic()) > 0 and not is_done():
            for key, _ in self.selector.select(left):
                now, data = time.monotonic(), key.fileobj.recv(1 << 20)
                assert data, "a node has closed its connection"
                for digest in self.hashes(key.data, self.rests[key.data] + data):
                    self.arrivals[digest].setdefault(key.data, now)


class Subscribers(Listeners):
    """WebSocket subscriptions. They submit transactions."""

    def __init__(self, nodes: list[Node], stack: ExitStack, subject: str = "newPendingTransactions") -> None:
        super().__init__([socket.create_connection(("127.0.0.1", node.http)) for node in nodes], stack)
        for index, connection in enumerate(self.sockets):
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.sendall(HANDSHAKE)
            assert b" 101 " in connection.recv(4096), f"{nodes[index].name} refuses WebSocket"
            self.call(index, "eth_subscribe", subject)
            assert b'"result"' in connection.recv(4096), f"{nodes[index].name} refuses the subscription"

    def call(self, index: int, method: str, parameter: str) -> None:
        text = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": [parameter]}).encode()
        length = bytes([0x80 | len(text)]) if len(text) < 126 else b"\xfe" + len(text).to_bytes(2, "big")
        # A masked text frame; the mask is zero.
        self.sockets[index].sendall(b"\x81" + length + bytes(4) + text)

    def submit(self, index: int, item: bytes) -> None:
        self.call(index, "eth_sendRawTransaction", "0x" + item.hex())

    def hashes(self, index: int, data: bytes) -> Iterator[bytes]:
        assert b'"error"' not in data, data
        self.rests[index] = data[-80:]
        return (bytes.fromhex(digest.decode()) for digest in HASH.findall(data))


class TopicPlugins(Listeners):
    """External plugins that subscribe to one topic, and accept all of its messages (docs/specs/plugin-frames.md)."""

    def __init__(self, paths: list[str], stack: ExitStack) -> None:
        super().__init__([socket.socket(socket.AF_UNIX) for _ in paths], stack)
        for index, path in enumerate(paths):
            self.sockets[index].connect(path)
            self.send(index, ATTACH, b"\1" + CAPABILITY.encode())
            self.send(index, SUBSCRIBE, TOPIC)

    def send(self, index: int, kind: int, fields: bytes) -> None:
        self.sockets[index].sendall((1 + len(fields)).to_bytes(4, "big") + bytes([kind]) + fields)

    def submit(self, index: int, item: bytes) -> None:
        self.arrivals[keccak(item)][index] = time.monotonic()
        self.send(index, PUBLISH, bytes([len(TOPIC)]) + TOPIC + item)

    def hashes(self, index: int, data: bytes) -> Iterator[bytes]:
        while len(data) >= (end := 4 + int.from_bytes(data[:4], "big")):
            if data[4] == TOPIC_MESSAGE:
                self.send(index, JUDGE, data[5:21] + b"\1")
                yield keccak(data[30 + len(TOPIC) : end])
            data = data[end:]
        self.rests[index] = data
