#!/usr/bin/env python3
"""A public network in miniature: snap sync with default options under a consensus client that pauses, skips and reorganizes.

    ./Tools/interop rehearsal --geth PATH [--accounts N] [--slots N]

It needs root: all nodes run in a new network namespace, with public addresses. go-ethereum builds a chain with many accounts and
one large contract that changes in every block. Then a node syncs from it, while the chain grows by 100 blocks ten times and the node is
killed three times. Once it is synced, the chain is reorganized below its pivot, and the consensus client skips 500 blocks.

Starling and go-ethereum go through that in turn. At last Starling does so again, from a peer that has pruned its history.
With a much smaller state than the default, the download ends before the pivot has moved ten times, and the run fails for that reason.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass

from beacon import Beacon, Engine, EngineError
from nodes import Network, Node
from traffic import assemble

CHAIN_ID = 20_263
# Every block calls this address with its beacon root (EIP-4788), which leaves gas for 1,300 new slots.
CONTRACT = "0x000F3df6D732807Ef1319fB7B8bB8522d0Beac02"
SLOTS_PER_BLOCK, WITHDRAWALS_PER_BLOCK = 1_300, 1_000
# For i from the input down to 1: SSTORE(NUMBER << 16 | i, i).
CODE = assemble(
    0x5F, 0x35,
    "next:", 0x80, 0x15, "end", 0x57,
    0x80, 0x80, 0x43, 0x60, 16, 0x1B, 0x17, 0x55,
    0x60, 1, 0x90, 0x03, "next", 0x56,
    "end:",
)  # fmt: skip
ROUNDS, KILLS, MAX_MEMORY = 10, (2, 5, 8), 1024


def genesis() -> dict:
    forks = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london"
    config = {"chainId": CHAIN_ID, "terminalTotalDifficulty": 0, "shanghaiTime": 0, "cancunTime": 0}
    config |= {f"{fork}Block": 0 for fork in forks.split()}
    config["blobSchedule"] = {"cancun": {"target": 3, "max": 6, "baseFeeUpdateFraction": 3338477}}
    alloc = {CONTRACT: {"balance": "0x0", "nonce": "0x1", "code": "0x" + CODE.hex()}}
    return {"config": config, "alloc": alloc, "timestamp": hex(1_700_000_000), "gasLimit": hex(60_000_000), "difficulty": "0x0"}


class GrowingChain(Beacon):
    """Each block adds at least one account and one slot."""

    accounts_per_block = slots_per_block = 1
    latest: tuple[int, list]

    def attributes(self, moment: int) -> dict:
        attributes = super().attributes(moment)
        attributes["parentBeaconBlockRoot"] = f"0x{self.slots_per_block:064x}"
        for index in range(self.withdrawals, self.withdrawals + self.accounts_per_block):
            address = f"0x{index + 4096:040x}"
            attributes["withdrawals"].append({"index": hex(index), "validatorIndex": "0x1", "amount": "0x1", "address": address})
        self.withdrawals += self.accounts_per_block
        return attributes

    def build(self, moment: int, parent: str | None = None, wait: float = 0.0) -> tuple[int, list]:
        self.latest = super().build(moment, parent, wait)
        return self.latest

    def grow(self, count: int) -> None:
        for _ in range(count):
            self.add_block()


@dataclass
class Result:
    name: str
    synced: float = 0
    reorganized: float = 0
    caught_up: float = 0
    memory: float = 0
    # The rounds that began during the state download; each moves the pivot. Only Starling reports it.
    moves: int = 0


class Rehearsal(Network):
    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        super().__init__(folder, options.starling, options.geth)
        self.options = options
        self.genesis = self.write("genesis.json", genesis())

    def new_address(self) -> str:
        address = f"198.18.{len(self.nodes) + 1}.1"
        subprocess.run(["ip", "addr", "add", address + "/32", "dev", "lo"], check=True)
        return address

    def new_geth(self, name: str, *options: str) -> Node:
        options += ("--engine.maxreorgdepth", "0")
        return self.start_geth(name, self.genesis, *options, network_id=CHAIN_ID, address=self.new_address())

    def new_starling(self, name: str, peer: Node, *options: str) -> Node:
        options += ("--staticnodes", peer.enode)
        return self.start_starling(name, self.genesis, *options, engine=True, address=self.new_address())

    def fill(self) -> None:
        self.server = self.new_geth("server")
        self.chain = GrowingChain(genesis(), self.server.block("0x0")["hash"], Engine(self.server.engine, self.server.secret))
        accounts, slots = self.options.accounts, self.options.slots
        blocks = max(200, -(-accounts // WITHDRAWALS_PER_BLOCK), -(-slots // SLOTS_PER_BLOCK))
        self.chain.accounts_per_block, self.chain.slots_per_block = -(-accounts // blocks), -(-slots // blocks)
        for done in range(0, blocks, 500):
            self.chain.grow(min(500, blocks - done))
            self.ok(f"go-ethereum {self.geth_version()} has {self.server.height} of {blocks} blocks")
        self.chain.accounts_per_block = self.chain.slots_per_block = 1

    def slot(self, node: Node) -> bool:
        """Adds a block, hands it to the node, and returns whether that says VALID."""
        self.chain.grow(1)
        try:
            answer = self.chain.tell(Engine(node.engine, node.secret), *self.chain.latest)[1]
        except EngineError as error:
            # go-ethereum refuses a new head while its downloader restarts.
            assert node.name == "go-ethereum", f"{node.name}: {error}"
            return False
        assert answer["status"] != "INVALID", answer
        return answer["status"] == "VALID"

    def follow(self, node: Node) -> float:
        """Plays a slot each second until the node has the head's state. Returns the seconds."""
        began = time.monotonic()
        while not self.slot(node):
            assert time.monotonic() < began + self.options.timeout, f"{node.name} doesn't reach the head"
            time.sleep(1)
        seconds, head = time.monotonic() - began, self.server.block()
        proof = ("eth_getProof", CONTRACT, [hex(int(head["number"], 16) << 16 | 1), hex(1 << 16 | 1)], head["number"])
        ours, theirs = node.call(*proof), self.server.call(*proof)
        assert node.block()["hash"] == head["hash"] and ours["accountProof"] == theirs["accountProof"]
        assert [int(one["value"], 16) for one in ours["storageProof"]] == [1, 1], ours
        return seconds

    def play(self, node: Node, connect: Callable[[], object] = lambda: None) -> Result:
        result, began = Result(node.name), time.monotonic()
        connect()
        for round_number in range(ROUNDS):
            self.slot(node)
            time.sleep(2.5)
            result.moves += is_downloading_state(node)
            if round_number in KILLS:
                result.memory = max(result.memory, node.memory())
                node.kill()
                node.launch(node.command, 120)
                connect()
            self.chain.grow(100)
        self.follow(node)
        result.synced = time.monotonic() - began
        self.ok(f"{node.name} is VALID at block {node.height}")

        # A pivot is at most 104 blocks below the head, and go-ethereum keeps 128 states.
        self.chain.head = self.server.block(hex(self.server.height - 120))["hash"]
        self.chain.grow(122)
        result.reorganized = self.follow(node)
        self.ok(f"{node.name} has followed a reorganization of 120 blocks")
        self.chain.grow(500)
        result.caught_up = self.follow(node)
        self.ok(f"{node.name} has caught up after a gap of 500 blocks")
        result.memory = max(result.memory, node.memory())
        return result

    def run(self) -> list[Result]:
        self.fill()
        # It is also the pruned peer of the last run.
        first = self.new_starling("starling", self.server)
        results = [self.play(first)]
        first.stop()
        geth = self.new_geth("go-ethereum", "--syncmode", "snap")
        try:
            results.append(self.play(geth, lambda: geth.call("admin_addPeer", self.server.enode)))
        except (AssertionError, RuntimeError) as error:
            print(f"go-ethereum hasn't finished: {error}", flush=True)
        geth.stop()
        first.launch([*first.command, "--history", "128"], 120)
        self.follow(first)
        self.chain.engines.append(Engine(first.engine, first.secret))
        return [*results, self.play(self.new_starling("starling-pruned-peer", first))]


def is_downloading_state(node: Node) -> bool:
    stages = (node.call("eth_syncing") or {}).get("stages", [])
    return any(stage["name"] in ("accounts", "slots", "codes", "tries", "nodes") for stage in stages)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["rehearsal"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--geth", required=True)
    parser.add_argument("--accounts", type=int, default=2_000_000)
    parser.add_argument("--slots", type=int, default=10_000_000)
    parser.add_argument("--timeout", type=int, default=900, help="seconds for each catch-up")
    options = parser.parse_args()
    if not os.environ.get("IS_IN_NAMESPACE"):
        os.execvpe("unshare", ["unshare", "-n", sys.executable, *sys.argv], os.environ | {"IS_IN_NAMESPACE": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory() as folder, Rehearsal(options, folder) as network:
        results = network.run()
    print("\n| node | synced after | reorganization | gap | peak memory | pivot moves |\n|---|---|---|---|---|---|")
    for one in results:
        times = " | ".join(f"{seconds:.0f} s" for seconds in (one.synced, one.reorganized, one.caught_up))
        print(f"| {one.name} | {times} | {one.memory:.0f} MiB | {one.moves or ''} |")
    ours = [one for one in results if one.name.startswith("starling")]
    problems = [f"{one.name} needs more than {MAX_MEMORY} MiB" for one in ours if one.memory > MAX_MEMORY]
    problems += [f"{one.name}'s pivot has moved fewer than {ROUNDS} times" for one in ours if one.moves < ROUNDS]
    print("fails: " + "; ".join(problems) if problems else "passes")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
