#!/usr/bin/env python3
"""History over BitTorrent on realistic networks, in namespaces. Needs root, and takes about ten minutes.

public   QBFT with public addresses and NATs: all nodes prune, and the publisher and 30 % of the holders vanish
stake    proof of stake: only finalized blocks are published, and a consensus client leads the new node
cluster  'starling cluster': an isolated node gets no shards until the fault is cleared
"""

import json
import math
import random
import shutil
import subprocess
import time
from pathlib import Path

from eth_account import Account

import engine
from beacon import Beacon, Engine
from clusters import Cluster
from nodes import Network, Node, wait_for
from pruning import KEPT, has_only_shards, is_pruned, logged
from sites import FarNode, Site, run_parts

PORT = 6881
HOLDING = r"seeding shard [\d, ]+ of 64 for all"


def starling(network: Network, *arguments: str, status: int = 0) -> str:
    result = subprocess.run([network.starling, *arguments], capture_output=True, text=True, timeout=600, check=False)
    assert result.returncode == status, f"{arguments}: {result.stdout}{result.stderr}"
    return result.stdout + result.stderr


def transact(node: Node, nonce: int) -> str:
    """Sends a transaction. One in eight has 100 kB of incompressible data."""
    data = random.Random(nonce).randbytes(100_000 if nonce % 8 == 0 else nonce % 300)
    fields = {"chainId": engine.CHAIN_ID, "nonce": nonce, "to": engine.RECIPIENT, "data": data, "gas": 50_000 + 40 * len(data)}
    signed = engine.RICH.sign_transaction(fields | {"maxFeePerGas": 10**11, "maxPriorityFeePerGas": 10**9})
    return node.call("eth_sendRawTransaction", "0x" + bytes(signed.raw_transaction).hex())


def verify(network: Network, datadir: str) -> None:
    output = starling(network, "db", "verify", "--genesis", f"{network.folder}/genesis.json", "--datadir", datadir)
    assert "blocks are linked and complete\n" in output and "is intact" in output, output


def verify_backfill(network: Network, node: Node, transactions: list[str]) -> None:
    logged(node, r"stored blocks 0 to \d+ from shards")
    wait_for(lambda: all(node.receipt(transaction) for transaction in transactions), "the new node serves all receipts")
    wait_for(lambda: node.call("eth_syncing") is False, "the new node is in sync")
    node.stop()
    verify(network, node.folder)


def public(network: Network) -> None:
    chance, keys = random.Random(1), [Account.from_key(bytes([index]) * 32) for index in range(1, 5)]
    options = ["--consensus", "qbft", "--block-time", "1", "--validators", ",".join(key.address for key in keys)]
    options += ["--chain-id", str(engine.CHAIN_ID), "--alloc", f"{engine.RICH.address}={10**24}"]
    starling(network, "genesis", "new", *options, "--output", f"{network.folder}/genesis.json")

    def start(name: str, site: Site, *options: str, key: bytes = b"") -> FarNode:
        address = [] if site.kind else ["--nat", f"extip:{site.v4}"]
        return site.host.node(name, "--cache", "8", "--nodekeyhex", (key or chance.randbytes(32)).hex(), *address, *options)

    def dht(sites: list[Site]) -> list[str]:
        return ["--dht.bootstrap", ",".join(f"{site.v4}:{PORT}" for site in sites)]

    home = Site(network)
    publisher = start("publisher", home, "--history-seed", "--history-file-blocks", "32")
    name = logged(publisher, r"history: name: (\w+)")[1]
    pruning = ["--history", str(KEPT), "--bootnodes", publisher.enode]
    sites = [Site(network, "port-restricted" if index >= 16 else None) for index in range(18)]
    share = ["--history-fetch", name, "--history-share", "1/8", *dht([home, *sites[:2]])]
    holders = [start(f"holder{index}", site, *pruning, *share) for index, site in enumerate(sites)]
    validators = []
    for index, key in enumerate(keys):
        mining = ["--miner.key", network.write(f"validator{index}.key", bytes(key.key).hex())]
        validators.append(start(f"validator{index}", Site(network), *pruning, *mining, key=bytes(key.key)))

    transactions: list[str] = []
    while (height := publisher.height) < 192:
        transactions.append(transact(chance.choice(holders), len(transactions)))
        wait_for(lambda: publisher.height > height, "the chain grows")
    for holder in holders:
        logged(holder, HOLDING + " 6 files")
    network.ok(f"{len(holders)} holders, two of them behind NATs, follow the publisher through 6 files")

    vanished = chance.sample(holders[2:16], math.ceil(len(holders) * 0.3))
    for node in [publisher, *vanished]:
        node.kill()
    survivors = [node for node in holders + validators if node not in vanished]
    wait_for(lambda: all(is_pruned(node) for node in survivors), "all nodes have pruned block 1")
    wait_for(lambda: all(map(has_only_shards, survivors)), "the holders have deleted the whole files", 600)
    backfill = ["--sync", "snap", "--history-fetch", name, *dht([home, *sites[:2]])]
    new = start("new", Site(network, "symmetric"), "--bootnodes", holders[0].enode, *backfill)
    verify_backfill(network, new, transactions)
    network.ok(f"without the publisher and {len(vanished)} holders, a new node behind a NAT gets all blocks, and passes 'db verify'")
    assert not [event for node in survivors for event in node.call("starling_peerEvents", 1000) if event["event"] == "offence"]


def stake(network: Network) -> None:
    blocks, finalized = 400, 330
    description = engine.GENESIS | {"timestamp": hex(int(time.time()) - 12 * blocks)}
    genesis = network.write("genesis.json", description)

    def start(name: str, *options: str) -> tuple[Node, Engine]:
        node = network.start_starling(name, genesis, "--nodiscover", *options, engine=True)
        return node, Engine(node.engine, node.secret)

    publisher, builder = start("publisher", "--history-seed", "--history-file-blocks", "64")
    name = logged(publisher, r"history: name: (\w+)")[1]
    share = ["--history", str(KEPT), "--history-fetch", name, "--history-share", "1/1"]
    holder, follower = start("holder", *share, "--torrent.port", str(PORT + 1), "--dht.bootstrap", f"127.0.0.1:{PORT}")
    beacon = Beacon(description, publisher.block("0x0")["hash"], builder, [follower], executing=2)
    transactions = []
    for number in range(1, blocks + 1):
        transactions.append(transact(publisher, number - 1))
        payload = beacon.add_block()
        if number == finalized:
            beacon.safe = beacon.finalized = payload["blockHash"]
    logged(holder, HOLDING + " 5 files")
    publisher.stop()
    assert "published 5 files with blocks 0 to 319" in publisher.text() and "published 6" not in publisher.text()
    wait_for(lambda: is_pruned(holder), "the holder has pruned block 1")
    network.ok(f"of {blocks} blocks, only the files below the finalized block {finalized} are published")

    wait_for(lambda: has_only_shards(holder), "the holder has deleted the whole files", 600)
    dht = ["--dht.bootstrap", f"127.0.0.1:{PORT + 1}"]
    new, client = start("new", "--sync", "snap", "--staticnodes", holder.enode, "--history-fetch", name, *dht)
    wait_for(lambda: client.call("engine_forkchoiceUpdatedV2", beacon.state(), None) and new.height == blocks, "the new node syncs")
    verify_backfill(network, new, transactions)
    network.ok("a new node follows its consensus client, gets the pruned blocks from shards, and passes 'db verify'")

    fetch = ["history", "fetch", name, "--genesis", genesis, "--datadir", f"{network.folder}/empty", *dht]
    assert "blocks 1 to 319 weren't imported" in starling(network, *fetch, status=2)
    assert f"head 319 {holder.block(hex(319))['hash']}" in starling(network, *fetch, "--trust-publisher")
    verify(network, f"{network.folder}/empty")
    network.ok("'history fetch' fills an empty data directory only with --trust-publisher")


def cluster(network: Network) -> None:
    def holds(index: int) -> bool:
        return any(Path(running.info["nodes"][index]["datadir"], "history").rglob("*.shard*"))

    # The publisher needs the cluster's genesis file, and the cluster needs the publisher's name.
    running = Cluster(network, "--nodes", "4", "--validators", "1")
    running.soon("height >= 16")
    info = json.loads(running.run("join-info", "publisher"))
    export = ["--history-seed", "--history-file-blocks", "8", "--history-depth", "0"]
    publisher = network.start_starling("publisher", info["genesis"], "--nodiscover", "--staticnodes", info["staticNodes"][0], *export)
    name = logged(publisher, r"history: name: (\w+)")[1]
    logged(publisher, "published 2 files")
    running.run("down")
    Path(running.folder, "manifest.json").unlink(missing_ok=True)
    running = Cluster(network, "--", "--history-fetch", name, "--history-share", "1/1", "--dht.bootstrap", f"127.0.0.1:{PORT}")
    for node in running.info["nodes"]:
        wait_for(lambda node=node: "of 64 for all 2 files" in Path(node["log"]).read_text(), f"{node['name']} holds its shards")
    publisher.stop()
    first, last = (running.info["nodes"][index]["torrent"] for index in (0, 3))
    key = starling(network, "dht", "put", "cluster", "--dht.bootstrap", first).split()[0]
    assert starling(network, "dht", "get", key, "--dht.bootstrap", last) == "cluster\n"
    network.ok("the nodes of a cluster form one DHT, and hold shards")

    running.disrupt("isolate 4")
    running.run("stop", "4")
    shutil.rmtree(Path(running.info["nodes"][3]["datadir"], "history", "shards"))
    running.run("start", "4")
    running.soon("lag(4) >= 20")
    assert not holds(3)
    running.disrupt("clear")
    wait_for(lambda: holds(3), "node4 restores its shards")
    network.ok("an isolated node restores its shards only after the fault is cleared")


if __name__ == "__main__":
    run_parts("history", __doc__, public, stake, cluster)
