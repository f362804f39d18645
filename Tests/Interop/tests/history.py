#!/usr/bin/env python3
"""History over BitTorrent, on real nodes in a network namespace.

    history.py STARLING [--blocks COUNT] [--file-blocks COUNT] [--holders COUNT] [--seed NUMBER] [--abrupt]

A validator publishes its history. Holders prune their own, and keep an eighth of each file as shards. The publisher leaves, all holders
are killed, and only 70 % of them restart. Then a new node and `history fetch` each get the whole history from the remaining shards.

With --abrupt, the 30 % vanish after the restart instead. They stay in the DHT's routing tables and provider records, so lookups are slow.
"""

import argparse
import math
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request
from collections import Counter
from pathlib import Path

from eth_account import Account

from nodes import Network, Node, free_port, wait_for
from pruning import KEPT, has_only_shards, is_pruned, logged

CHAIN_ID = 13_370
SIGNER = Account.from_key(b"\x01" * 32)


class Chain:
    """A genesis, and the commands that run on its data directories."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.genesis = os.path.join(network.folder, "genesis.json")
        alloc = f"{SIGNER.address}={10**24}"
        chain = ["--validators", SIGNER.address, "--block-time", "0", "--chain-id", str(CHAIN_ID)]
        self.run("genesis", "new", *chain, "--alloc", alloc, "--output", self.genesis)
        self.torrent_ports: dict[str, int] = {}

    def run(self, *arguments: str) -> str:
        result = subprocess.run([self.network.starling, *arguments], capture_output=True, text=True, timeout=600, check=False)
        assert result.returncode == 0, f"{arguments}: {result.stdout}{result.stderr}"
        return result.stdout

    def target(self, node: Node) -> list[str]:
        return ["--genesis", self.genesis, "--datadir", node.folder]

    def port(self, node: Node) -> str:
        return str(self.torrent_ports.setdefault(node.name, free_port()))

    def torrent(self, node: Node, bootstrap: list[Node]) -> list[str]:
        others = [f"127.0.0.1:{self.port(other)}" for other in bootstrap if other is not node]
        return ["--torrent.port", self.port(node), *(["--dht.bootstrap", ",".join(others)] if others else [])]

    def spawn(self, node: Node, *arguments: str) -> Node:
        """Starts a command with a fresh log, and doesn't wait for it."""
        node.command = [self.network.starling, *arguments, *self.target(node)]
        with open(node.log, "wb") as log:
            node.process = subprocess.Popen(node.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return node

    def start(self, node: Node, *options: str) -> Node:
        ports = ["--addr", "127.0.0.1", "--port", str(node.port), "--http.port", str(node.http)]
        return self.spawn(node, "node", *ports, "--nodiscover", "--cache", "8", *options)

    def verify(self, node: Node, blocks: int) -> None:
        output = self.run("db", "verify", *self.target(node))
        assert f"{blocks} blocks are linked and complete\n" in output and f"the state of block {blocks} is intact" in output, output


def metric(node: Node, name: str) -> float:
    with urllib.request.urlopen(f"http://{node.address}:{node.http}/metrics", timeout=60) as response:
        match = re.search(rf"^{name} (\S+)", response.read().decode(), re.MULTILINE)
    return float(match[1]) if match else math.nan


def mine(node: Node, count: int) -> list[str]:
    """Mines blocks of one transaction each, with incompressible data. Returns their hashes."""
    hashes = []
    for nonce in range(node.height, node.height + count):
        fees = {"gas": 200_000, "maxFeePerGas": 10**11, "maxPriorityFeePerGas": 10**9}
        data = random.Random(nonce).randbytes(2_000)
        signed = SIGNER.sign_transaction({"chainId": CHAIN_ID, "nonce": nonce, "to": SIGNER.address, "data": data, **fees})
        hashes.append(node.call("eth_sendRawTransaction", "0x" + bytes(signed.raw_transaction).hex()))
        wait_for(lambda nonce=nonce: node.height > nonce, "the transaction is mined", 60, 0.002)
    return hashes


def publish(chain: Chain, options: argparse.Namespace) -> tuple[Node, str, list[str]]:
    """Publishes the history from the running validator, and then the rest of it from its data directory."""
    seed = chain.network.new_node("seed")
    key = chain.network.write("signer.key", bytes(SIGNER.key).hex())
    export = ["--history-seed", "--history-file-blocks", str(options.file_blocks), "--history-depth", "8"]
    chain.start(seed, "--miner.key", key, *export, *chain.torrent(seed, []))
    name = logged(seed, r"history: name: (\w+)")[1]
    wait_for(seed.is_up, "the validator is up")
    transactions = mine(seed, options.blocks)
    full = (options.blocks + 1 - 8) // options.file_blocks
    logged(seed, f"published {full} files? with blocks 0 to {full * options.file_blocks - 1}")
    seed.stop()
    files = {path: path.stat().st_mtime_ns for path in Path(seed.folder, "history", "files").glob("*.ere")}
    chain.spawn(seed, "history", "seed", "--history-depth", "8", *chain.torrent(seed, []))
    logged(seed, "Ctrl-C stops")
    assert f"name: {name}" in seed.text() and f"with blocks 0 to {options.blocks - 8}" in seed.text()
    assert len(files) == full and all(path.stat().st_mtime_ns == time for path, time in files.items())
    chain.network.ok(f"a running node publishes {full} files, and 'history seed' adds the rest under the same name")
    return seed, name, transactions


def scenario(network: Network, options: argparse.Namespace) -> None:
    chain, chance = Chain(network), random.Random(options.seed)
    seed, name, transactions = publish(chain, options)
    holders = [network.new_node(f"holder{index}") for index in range(options.holders)]

    def hold(nodes: list[Node], bootstrap: list[Node]) -> None:
        for holder in nodes:
            share = ["--history", str(KEPT), "--history-fetch", name, "--history-share", "1/8", "--metrics"]
            chain.start(holder, *share, *chain.torrent(holder, bootstrap))
        for holder in nodes:
            logged(holder, r"seeding shard \d+ of 64 for all")

    for holder in holders:
        # The seed only reads its database, so a copy is consistent.
        shutil.copytree(Path(seed.folder, "chain"), Path(holder.folder, "chain"))
        Path(holder.folder, "nodekey").write_text(chance.randbytes(32).hex())
    hold(holders, [seed])
    wait_for(lambda: all(holder.is_up() and is_pruned(holder) for holder in holders), "all holders have pruned block 1")
    stores = (Path(seed.folder, "history/files"), Path(holders[0].folder, "history/shards"))
    whole, kept = (sum(path.stat().st_size for path in store.rglob("*.ere*")) for store in stores)
    assert whole / 8 < kept < whole / 7, (whole, kept)
    network.ok(f"{len(holders)} pruned nodes each keep {kept} of {whole} bytes")
    shared = sum(metric(holder, "torrent_uploaded_bytes_total") for holder in holders) / whole
    assert shared > 1, shared
    network.ok(f"the holders have uploaded {shared:.1f} copies of the history to each other")

    # The worst loss takes all holders of the rarest shards, until seven different ones remain.
    copies = sorted(Counter(logged(holder, r"seeding shard (\d+)")[1] for holder in holders).values())
    spare = sum(copies[:-7]) - 1
    wait_for(lambda: any(metric(holder, "history_spare_holders") == spare for holder in holders), "a holder has counted the others")
    network.ok(logged(seed, rf"the history can lose {spare} more .*")[0])

    seed.stop()
    assert seed.process.returncode == 0
    for holder in holders:
        holder.kill()
    vanished = chance.sample(holders, math.ceil(len(holders) * 0.3))
    survivors = [holder for holder in holders if holder not in vanished]
    hold(holders if options.abrupt else survivors, survivors[:3])
    for holder in vanished:
        holder.kill()
    assert all(map(has_only_shards, survivors))
    network.ok(f"the seed is gone, {len(vanished)} holders have vanished, and the others have restarted")

    new, empty = network.new_node("new"), network.new_node("empty")
    peers = ",".join(holder.enode for holder in survivors[:3] if wait_for(holder.is_up, "the holder is up"))
    recording = os.path.join(network.folder, "new.recording")
    backfill = ["--history-fetch", name, *chain.torrent(new, survivors[:2])]
    chain.start(new, "--sync", "snap", "--staticnodes", peers, *backfill, "--record", recording, "--record-keys")
    fetch = ["history", "fetch", name, *chain.torrent(empty, survivors[:2])]
    logged(chain.spawn(empty, *fetch), "stored blocks 0 to")
    empty.process.send_signal(signal.SIGKILL)
    empty.process.wait()
    assert chain.spawn(empty, *fetch).process.wait(600) == 0 and "stored blocks 0 to" not in empty.text()
    chain.verify(empty, options.blocks - 8)
    network.ok("'history fetch' fills an empty data directory from shards, and resumes after a kill")

    logged(new, r"stored blocks 0 to \d+ from shards")
    wait_for(lambda: new.receipt(transactions[0]), "the new node serves the first receipt")
    receipts = new.calls([("eth_getTransactionReceipt", transaction) for transaction in transactions])
    assert [int(receipt["blockNumber"], 16) for receipt in receipts] == list(range(1, options.blocks + 1))
    wait_for(lambda: new.call("eth_syncing") is False, "the new node is in sync")
    new.stop()
    chain.verify(new, options.blocks)
    network.ok(f"a new node gets all {options.blocks} blocks, serves their receipts, and passes 'db verify'")
    assert "recording has stopped" not in new.text(), new.tail()
    network.ok(f"its recording replays: {chain.run('replay', recording).splitlines()[-1]}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling", type=os.path.abspath)
    parser.add_argument("--blocks", type=int, default=200)
    parser.add_argument("--file-blocks", type=int, default=80)
    parser.add_argument("--holders", type=int, default=16)
    parser.add_argument("--seed", type=int, default=1, help="chooses the holders' keys, and those that vanish")
    parser.add_argument("--abrupt", action="store_true")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv, "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory() as folder, Network(folder, options.starling) as network:
        scenario(network, options)


if __name__ == "__main__":
    main()
