#!/usr/bin/env python3
"""Decides on the blocks of nodes, from outside of them: the accounts of the genesis take turns.

    python3 round_robin.py /tmp/turns.sock
    starling cluster --consensus external -- --consensus-program /tmp/turns.sock

Each node connects, and needs this program for its own blocks only, so nodes on several machines have one each. If the account whose
turn it is makes no block, the next one steps in after another period. A block is final once most accounts have built on it.

A frame has four bytes of length, one byte of type, and the fields; docs/specs/plugin-frames.md describes them.
"""

import os
import select
import socketserver
import struct
import sys
import time

ATTACHED, HEAD, BUILT, DONE, ERROR = 0x01, 0x02, 0x03, 0x04, 0x0F
BUILD, COMMIT, DECLARE_FINAL = 0x81, 0x83, 0x86


class Node(socketserver.BaseRequestHandler):
    """A connection of a node."""

    def handle(self):
        self.build_at, self.recent = None, []
        while True:
            wait = None if self.build_at is None else max(0, self.build_at - time.time())
            if select.select([self.request], [], [], wait)[0]:
                length = struct.unpack(">I", self.read(4))[0]
                self.received(*struct.unpack("B", self.read(1)), self.read(length - 1))
            else:
                self.build_at = None
                self.send(BUILD, self.head + struct.pack(">Q", max(int(time.time()), self.earliest)))

    def received(self, kind, content):
        if kind == ATTACHED:
            self.period, self.own = struct.unpack(">Q20s", content[:28])
            self.accounts = [content[start : start + 20] for start in range(28, len(content), 20)]
        elif kind == HEAD:
            self.follow(*struct.unpack(">32s32sQQ20s?", content))
        elif kind == BUILT:
            # The node seals it, and sends it to its peers.
            self.send(COMMIT, content)
        elif kind == DONE and content[33:] or kind == ERROR:
            print(content[33:].decode() if kind == DONE else content.decode(), flush=True)

    def follow(self, head, parent, height, timestamp, author, is_syncing):
        self.head, self.earliest = head, timestamp + self.period
        self.build_at = None
        if self.own in self.accounts and not is_syncing:
            behind = (self.accounts.index(self.own) - height - 1) % len(self.accounts)
            self.build_at = max(self.earliest, time.time() if behind else 0) + behind * self.period
        if self.recent and self.recent[-1][0] != parent:
            self.recent = []  # The chain has changed to another branch.
        self.recent.append((head, author))
        builders = {author for _, author in self.recent[1:]}
        if 2 * len(builders) > len(self.accounts):
            self.send(DECLARE_FINAL, self.recent.pop(0)[0])

    def read(self, count):
        content = b""
        while len(content) < count:
            piece = self.request.recv(count - len(content))
            if not piece:
                raise ConnectionError
            content += piece
        return content

    def send(self, kind, content):
        self.request.sendall(struct.pack(">IB", len(content) + 1, kind) + content)


class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], OSError):  # The node has ended.
            super().handle_error(request, client_address)


def main(path):
    if os.path.exists(path):
        os.unlink(path)
    os.umask(0o177)
    with Server(path, Node) as server:
        print(f"decides on blocks at {path}", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        main(sys.argv[1])
    except KeyboardInterrupt:
        pass
