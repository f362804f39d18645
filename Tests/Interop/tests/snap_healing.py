#!/usr/bin/env python3
"""Starling and go-ethereum snap-sync and heal from each other, over snap/1 and snap/2.

    ./Tools/interop snap-heal --geth PATH

Each sync runs through a slow link while the chain grows, so that the pivot moves. A chain without access lists is healed with the
trie nodes of snap/1. On one with access lists, go-ethereum runs with --snap.v2. Its metrics show which requests were made.
"""

import argparse
import socket
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from beacon import Engine
from nodes import SNAP2_DELAY, Node, free_port, metered_bytes, wait_for
from snap import SnapSync

BYTES_PER_SECOND = 150_000
BLOCKS_DURING_SYNC = 220
# The meters of go-ethereum for the requests of healing: GetTrieNodes, and GetBlockAccessLists of snap/2 or eth/71.
HEALING = {1: r"snap/1/0x06", 2: r"(snap/2/0x08|eth/7[12]/0x12)"}


def forward(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(4096):
            target.sendall(data)
            time.sleep(len(data) / BYTES_PER_SECOND)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


@contextmanager
def slow_link(server: Node) -> Iterator[str]:
    """Yields an enode URL that leads to the server through a link of limited bandwidth."""

    def accept(listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                near = listener.accept()[0]
                far = socket.create_connection(("127.0.0.1", server.port))
                for ends in ((near, far), (far, near)):
                    threading.Thread(target=forward, args=ends, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, args=(listener,), daemon=True).start()
        yield f"{server.enode.split('@')[0]}@127.0.0.1:{listener.getsockname()[1]}"


class Healing(SnapSync):
    def __init__(self, options: argparse.Namespace, folder: str, version: int) -> None:
        super().__init__(options, folder)
        self.version = version
        if version == 1:
            del self.content["config"]["amsterdamTime"], self.content["config"]["blobSchedule"]["amsterdam"]
        else:
            # The chain would end about now, with too recent a fork.
            config = self.content["config"]
            config |= {name: moment - SNAP2_DELAY for name, moment in config.items() if name.endswith("Time")}
            self.content["timestamp"] = hex(int(self.content["timestamp"], 16) - SNAP2_DELAY)
        self.genesis = self.write("genesis.json", self.content)

    def start_metered_geth(self, name: str, *options: str) -> tuple[Node, int]:
        port = free_port()
        metrics = ["--metrics", "--metrics.addr", "127.0.0.1", "--metrics.port", str(port)]
        return self.start_geth(name, *metrics, *options, *(["--snap.v2"] if self.version == 2 else [])), port

    def sync(self, node: Node, server: Node, port: int, direction: str) -> None:
        """`port` has the metrics of the go-ethereum node, for which the requests go in `direction`."""
        with slow_link(server) as enode:
            node.call("admin_addPeer", enode)
            wait_for(node.peers, f"{node.name} has a peer", 20, 0.02)
            self.beacon.engines.append(Engine(node.engine, node.secret))
            self.extend(1)
            wait_for(lambda: metered_bytes(port, rf"{direction}/snap/{self.version}/0x00"), "the download begins", 60)
            for _ in range(BLOCKS_DURING_SYNC):
                # New accounts, so that the ranges which are downloaded already become stale.
                self.beacon.waiting = 5
                self.extend(1)
            # go-ethereum finishes a sync only with a further head.
            wait_for(lambda: self.is_synced(node) or self.extend(1), f"{node.name} has the state", self.options.timeout, 1)
        self.compare(node, server)
        healing = metered_bytes(port, f"{direction}/{HEALING[self.version]}")
        assert healing > 0, f"{node.name} hasn't healed its state"
        self.ok(f"{node.name} has synced from {server.name} over snap/{self.version}, with {healing} bytes of healing requests")

    def run(self) -> None:
        builder, port = self.start_metered_geth("go-ethereum")
        self.make_chain(builder)
        options = ["--nodiscover", "--http.api", "admin,eth,net"]
        ours = self.start_starling("starling", self.genesis, *options, engine=True)
        self.sync(ours, builder, port, "ingress")
        # go-ethereum asks for the state of 64 blocks before the head.
        self.extend(70)
        theirs, port = self.start_metered_geth("second-go-ethereum", "--syncmode", "snap")
        self.sync(theirs, ours, port, "egress")


def main() -> None:
    parser = argparse.ArgumentParser("interop", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["snap-heal"])
    parser.add_argument("--geth", required=True, metavar="PATH", help="go-ethereum, of 2026 or newer")
    parser.add_argument("--starling", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--versions", type=int, nargs="+", choices=[1, 2], default=[1, 2], help="of snap (both)")
    parser.set_defaults(accounts=60_000, contracts=3, slots=2_000, tail=140, timeout=180)
    options = parser.parse_args()
    for version in options.versions:
        with tempfile.TemporaryDirectory() as folder, Healing(options, folder, version) as run:
            run.run()
    print("interop: passed")


if __name__ == "__main__":
    main()
