#!/usr/bin/env python3
"""The registry of names of Examples/Names, as a program outside the node.

    python3 names.py /tmp/names.sock
    starling cluster -- --application names@/tmp/names.sock

The program keeps nothing: the state is in the node, which opens a connection for each call. So one program serves any number of nodes.

A frame has four bytes of length, one byte of type, and the fields; docs/specs/plugin-frames.md describes them.
"""

from __future__ import annotations

import os
import re
import socketserver
import struct
import sys

HELLO, CHECK, EXECUTE, QUERY = 0x01, 0x02, 0x03, 0x04
DONE, REFUSED, FAILED = 0x81, 0x82, 0x8F
READ, WRITE, REMOVE, LOG = 0x91, 0x92, 0x93, 0x94
REQUEST = struct.Struct(">B16sQQ20s")


class RefusedError(Exception):
    """The transaction or query breaks a rule of the registry."""


def execute(payload: bytes, sender: bytes, state: Call) -> None:
    action, *words = payload.split(b" ", 2)
    if not words or action not in (b"register", b"update", b"transfer", b"release"):
        raise RefusedError("write register NAME VALUE, update NAME VALUE, transfer NAME ADDRESS or release NAME")
    name, rest = words[0], b"".join(words[1:])
    record = record_of(name, state)
    if action == b"register":
        if record:
            raise RefusedError(f"{name.decode()} is taken by 0x{record[:20].hex()}")
        state.set(name, sender + rest)
    elif not record:
        raise RefusedError(f"{name.decode()} isn't registered")
    elif record[:20] != sender:
        raise RefusedError(f"{name.decode()} belongs to 0x{record[:20].hex()}")
    elif action == b"update":
        state.set(name, sender + rest)
    elif action == b"release":
        state.send(REMOVE, name)
    elif re.fullmatch(rb"0x[0-9a-fA-F]{40}", rest):
        state.set(name, bytes.fromhex(rest[2:].decode()) + record[20:])
    else:
        raise RefusedError("an address has 40 hexadecimal digits after 0x")
    state.send(LOG, b"\0" + name)  # No topics.


def query(name: bytes, state: Call) -> bytes:
    record = record_of(name, state)
    if not record:
        raise RefusedError(f"{name.decode()} isn't registered")
    return f"0x{record[:20].hex()} ".encode() + record[20:]


def record_of(name: bytes, state: Call) -> bytes | None:
    """The owner's address, then the value."""
    if not re.fullmatch(rb"[a-z0-9.-]{1,64}", name):
        raise RefusedError("a name has 1 to 64 of a-z, 0-9, - and .")
    return state.get(name)


class Call(socketserver.StreamRequestHandler):
    """A connection of a node: one request, and the state that it is about."""

    def handle(self) -> None:
        kind, content = self.receive()
        version, name, _number, _timestamp, sender = REQUEST.unpack_from(content)
        payload = content[REQUEST.size :]
        if (version, name.rstrip(b"\0")) != (1, b"names"):
            self.send(FAILED, b"this program has only the application names, in version 1 of the frames")
            return
        try:
            # The pool takes what would work now. What a check writes is dropped.
            if kind in (CHECK, EXECUTE):
                execute(payload, sender, self)
            self.send(DONE, query(payload, self) if kind == QUERY else b"")
        except RefusedError as reason:
            self.send(REFUSED, str(reason).encode())

    def get(self, key: bytes) -> bytes | None:
        self.send(READ, key)
        _, content = self.receive()
        return content[1:] if content[0] else None

    def set(self, key: bytes, value: bytes) -> None:
        self.send(WRITE, struct.pack(">I", len(key)) + key + value)

    def send(self, kind: int, content: bytes) -> None:
        self.wfile.write(struct.pack(">IB", len(content) + 1, kind) + content)

    def receive(self) -> tuple[int, bytes]:
        length = int.from_bytes(self.rfile.read(4), "big")
        frame = self.rfile.read(length)
        if not frame or len(frame) < length:
            raise ConnectionError
        return frame[0], frame[1:]


class Server(socketserver.ThreadingUnixStreamServer):
    daemon_threads = True
    request_queue_size = 128

    def handle_error(self, request: object, client_address: object) -> None:
        # The node closes the connection when the gas or the time is used up.
        if not isinstance(sys.exc_info()[1], OSError):
            sys.excepthook(*sys.exc_info())


def main(path: str) -> None:
    if os.path.exists(path):
        os.unlink(path)
    os.umask(0o177)
    with Server(path, Call) as server:
        print(f"runs the application names at {path}", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        main(sys.argv[1])
    except KeyboardInterrupt:
        pass
