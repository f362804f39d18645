"""Scripted eth/69 peers."""

import contextlib
import socket
import threading
from typing import Protocol, Self

from coding import content, encode, split
from devp2p import ETH, GET_BODIES, GET_HEADERS, GET_RECEIPTS, STATUS, Peer

BLOCK_RANGE_UPDATE = ETH + 17


class Block(Protocol):
    number: int
    hash: bytes
    header: object
    body: object
    parent: "Block | None"


def integer(item: bytes) -> int:
    return int.from_bytes(content(item), "big")


class Observer(Peer):
    """A peer that keeps the fields of the node's Status message."""

    def expect(self, code: int) -> bytes:
        payload = super().expect(code)
        if code == STATUS:
            self.status = split(payload)
        return payload


class BlockServer(Peer):
    """Serves the headers and bodies of a chain, valid or not, for the duration of a `with` statement."""

    def __init__(self, enode: str, tip: Block) -> None:
        super().__init__(enode)
        self.by_hash, self.by_number, block = {}, {}, tip
        while block:
            self.by_hash[block.hash] = self.by_number[block.number] = block
            block = block.parent
        self.announce(tip)
        self.thread = threading.Thread(target=self.serve)

    def announce(self, tip: Block) -> None:
        self.send(BLOCK_RANGE_UPDATE, encode([0, tip.number, tip.hash]))

    def __enter__(self) -> Self:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.socket.close()

    def serve(self) -> None:
        handlers = {GET_HEADERS: self.headers, GET_BODIES: self.bodies, GET_RECEIPTS: lambda _: []}
        # `Peer` reports a disconnect as an AssertionError. A node may drop a peer that serves an invalid block.
        with contextlib.suppress(AssertionError, OSError):
            while True:
                code, payload = self.receive()
                if code in handlers:
                    request_id, query = split(payload)
                    self.send(code + 1, encode([content(request_id), handlers[code](split(query))]))

    def headers(self, query: list[bytes]) -> list:
        origin, (limit, skip, is_reverse) = content(query[0]), map(integer, query[1:])
        block = self.by_hash.get(origin) if len(origin) == 32 else self.by_number.get(integer(query[0]))
        headers = []
        while block and len(headers) < limit:
            headers.append(block.header)
            block = self.by_number.get(block.number + (-1 if is_reverse else 1) * (skip + 1))
        return headers

    def bodies(self, hashes: list[bytes]) -> list:
        return [self.by_hash[one].body for one in map(content, hashes) if one in self.by_hash]
