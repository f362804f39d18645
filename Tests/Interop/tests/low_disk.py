#!/usr/bin/env python3
"""Snap-syncs a chain whose history is larger than the node's disk. It mounts that disk, so run it with `unshare --mount`.

low_disk.py PROGRAM
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import chains
from beacon import ZERO, Beacon, Engine
from nodes import Network, Node, wait_for

BLOCKS, BLOCK_BYTES = 5_000, 60_000
# Backfill resumes on the larger disk however far it has overshot on the smaller one, and can't finish on either.
DISK_MIB, LARGER_DISK_MIB = 160, 420
PAUSED = re.compile(r"sync is paused .* --history (\d+), which fits")


def write_chain(path: Path) -> None:
    builder = chains.Builder()
    calls = (builder.call(b"\x11" * 20, builder.random.randbytes(BLOCK_BYTES), 0, chains.NO_LOGS) for _ in range(BLOCKS))
    with open(path, "wb") as file:
        file.writelines(builder.block((call,)) for call in calls)


def oldest_block(node: Node) -> int:
    return int(node.call("eth_capabilities")["blocks"]["oldestBlock"], 16)


def follow(chain: Beacon, node: Node) -> None:
    """Adds blocks until the node accepts one, and then 20 that it must accept at once."""
    engine = Engine(node.engine, node.secret)

    def accepts_next_block() -> bool:
        return chain.tell(engine, 2, [chain.add_block()])[1]["status"] == "VALID"

    wait_for(accepts_next_block, "the node reaches the head", pause=1)
    assert all(accepts_next_block() for _ in range(20)), "the node doesn't follow the head"


def run(network: Network, disk: Path) -> None:
    genesis = network.write("genesis.json", chains.genesis())
    blocks = Path(network.folder, "blocks.rlp")
    write_chain(blocks)
    command = [network.starling, "db", "import", "--genesis", genesis, "--datadir", Path(network.folder, "server"), blocks]
    subprocess.run(command, capture_output=True, check=True)
    server = network.start_starling("server", genesis, "--nodiscover", engine=True)
    chain = Beacon(json.loads(chains.genesis()), ZERO, Engine(server.engine, server.secret))
    head = server.block()
    chain.head = head["hash"]
    chain.time = int(head["timestamp"], 16)
    options = ["--sync", "snap", "--cache", "32", "--staticnodes", server.enode]
    node = network.start_starling(disk.name, genesis, "--nodiscover", *options, engine=True)

    follow(chain, node)
    wait_for(lambda: "sync is paused" in node.text(), "backfill pauses")
    assert "no older blocks or access lists are downloaded" in node.text()
    follow(chain, node)
    oldest = oldest_block(node)
    assert 1 < oldest < BLOCKS, oldest
    assert shutil.disk_usage(disk).free > DISK_MIB << 17, "less than an eighth of the disk is free"
    network.ok(f"backfill pauses at block {oldest}, and the node follows the head")

    subprocess.run(["mount", "-o", f"remount,size={LARGER_DISK_MIB}m", disk], check=True)
    wait_for(lambda: oldest_block(node) < oldest - 300, "backfill resumes")
    network.ok("backfill resumes on a larger disk")

    # A restart repeats the warning.
    node.stop()
    earlier = len(PAUSED.findall(node.text()))
    node.launch(node.command)
    fitting = int(wait_for(lambda: PAUSED.findall(node.text())[earlier:], "backfill pauses again")[0])
    node.stop()
    node.launch([*node.command, "--history", str(fitting)])
    follow(chain, node)
    wait_for(lambda: node.call("eth_syncing") is False, "the sync ends")
    wait_for(lambda: oldest_block(node) <= node.height - fitting + 1, "the node has all blocks of its window")
    assert node.block(hex(node.height - fitting + 1))["transactions"]
    assert "disk is full" not in node.text()
    network.ok(f"the suggested --history {fitting} fits")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        small = Path(folder, "node")
        small.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", small], check=True)
        try:
            with Network(folder, sys.argv[1]) as running:
                run(running, small)
        finally:
            subprocess.run(["umount", small], check=True)
