#!/usr/bin/env python3
"""Records of four signers under load, and what recording costs.

    python replay.py PATH-OF-STARLING equal [RECORDS]      nodes are killed and started again; each record must replay
    python replay.py PATH-OF-STARLING cost [TPS [ROUNDS]]  two nodes record and two don't, by turns; their CPU times are compared

Transactions are transfers to new accounts, new contracts, and calls that set and clear slots.
"""

import json
import random
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import rlp
from eth_account import Account
from eth_utils import keccak

from nodes import Network, Node, wait_for
from traffic import CHAIN_ID, DEPLOY, GWEI

ACCOUNTS = [Account.from_key(bytes([index + 1]) * 32) for index in range(4)]
RECORD = ["--record", "record"]


def transactions(index: int) -> Iterator[str]:
    """The signed transactions of one account, without end."""
    account, dice = ACCOUNTS[index], random.Random(index)
    contract = keccak(rlp.encode([bytes.fromhex(account.address[2:]), 0]))[12:]
    for nonce in range(sys.maxsize):
        fields: dict[str, Any] = {"to": dice.randbytes(20), "value": 1}
        if nonce % 20 == 0:
            fields = {"data": DEPLOY[:-1] + dice.randbytes(1) if nonce else DEPLOY}
        elif nonce % 2:
            words = [1, 32, dice.randrange(2), dice.randrange(40)]
            fields = {"to": contract, "data": b"".join(word.to_bytes(32, "big") for word in words)}
        fields |= {"chainId": CHAIN_ID, "nonce": nonce, "gas": 100_000, "gasPrice": 100 * GWEI}
        yield "0x" + bytes(account.sign_transaction(fields).raw_transaction).hex()


def start(network: Network, consensus: str, recorded: list[int]) -> list[Node]:
    command = [network.starling, "genesis", "new", "--consensus", consensus, "--block-time", "1", "--chain-id", str(CHAIN_ID)]
    command += ["--validators", ",".join(account.address for account in ACCOUNTS)]
    command += [f"--alloc={account.address}={10**24}" for account in ACCOUNTS]
    genesis = network.write("genesis.json", json.loads(subprocess.run(command, capture_output=True, check=True).stdout))
    nodes: list[Node] = []
    for index, account in enumerate(ACCOUNTS):
        Path(network.folder, f"node{index}").mkdir()
        network.write(f"node{index}/nodekey", bytes(account.key).hex())
        others = ",".join(node.enode for node in nodes)
        options = ["--bootnodes", others, "--staticnodes", others] if nodes else []
        nodes.append(network.start_starling(f"node{index}", genesis, "--mine", *options, *(RECORD if index in recorded else [])))
    wait_for(lambda: all(node.peer_count() == 3 and node.height > 1 for node in nodes), "the chain grows")
    return nodes


def load(nodes: list[Node], sources: list[Iterator[str]], rate: int, seconds: float) -> None:
    begin = time.monotonic()
    for number in range(int(rate * seconds)):
        time.sleep(max(0, begin + number / rate - time.monotonic()))
        nodes[number % 4].call("eth_sendRawTransaction", next(sources[number % 4]))
    time.sleep(max(0, begin + seconds - time.monotonic()))


def heads(log: str) -> list[str]:
    return re.findall(r"head \d+ \w+, gas \d+", log)


def equal(starling: str, records: int = 100) -> None:
    for consensus in ["clique", "qbft"]:
        with tempfile.TemporaryDirectory() as folder, Network(folder, starling) as network:
            nodes, sources = start(network, consensus, [0, 1, 2, 3]), [transactions(index) for index in range(4)]
            steps = blocks = 0
            for number in range(records // 2):
                load(nodes, sources, 40, 1 + random.random())
                node = nodes[number % 4]
                (node.kill if number % 3 else node.stop)()
                logged = heads(node.text().rsplit("recording to", 1)[1])
                node.launch(node.command)
                record = f"{node.folder}/record.{number // 4 + 1}"
                replay = subprocess.run([starling, "replay", record], capture_output=True, text=True, check=False)
                assert replay.returncode == 0, replay.stdout + replay.stderr[-1000:]
                replayed = iter(heads(replay.stderr))
                assert all(head in replayed for head in logged), f"{record} lacks a head of the node's log"
                steps, blocks = steps + int(replay.stdout.split()[0]), blocks + len(logged)
            assert blocks > 0
            network.ok(f"{consensus}: {records // 2} records equal their replays, with {steps} steps and {blocks} new heads")


def cpu(node: Node) -> float:
    """Seconds of all threads, finer than `Node.cpu`: the process's CPU clock, as clock_getcpuclockid(3) names it."""
    return time.clock_gettime(~node.process.pid << 3 | 2)


def cost(starling: str, rate: int = 200, rounds: int = 4) -> None:
    seconds = 16
    signed = [[next(source) for _ in range(rate * seconds // 4)] for source in map(transactions, range(4))]
    ratios = []
    for number in range(rounds):
        spent, size = [0.0, 0.0], 0
        for recorded in [[0, 2], [1, 3]]:
            with tempfile.TemporaryDirectory() as folder, Network(folder, starling) as network:
                nodes = start(network, ["clique", "qbft"][number % 2], recorded)
                before = [cpu(node) for node in nodes]
                load(nodes, [iter(part) for part in signed], rate, seconds)
                for index, node in enumerate(nodes):
                    spent[index in recorded] += cpu(node) - before[index]
                nodes[recorded[0]].stop()
                size = Path(nodes[recorded[0]].folder, "record").stat().st_size
        ratios.append(spent[1] / spent[0] - 1)
        print(f"{spent[0]:.2f} s without, {spent[1]:.2f} s with: {ratios[-1]:+.1%}; {size / seconds / 1000:.0f} kB/s", flush=True)
    print(f"recording costs {statistics.mean(ratios):+.1%} of CPU time at {rate} transactions a second")


if __name__ == "__main__":
    if len(sys.argv) < 3 or sys.argv[2] not in ("equal", "cost"):
        sys.exit(__doc__)
    (equal if sys.argv[2] == "equal" else cost)(sys.argv[1], *map(int, sys.argv[3:]))
