#!/usr/bin/env python3
"""State sync beside go-ethereum's: both fetch the same state from the same server, on the same machine.

    ./Tools/interop snap-sync --geth PATH [--accounts N]
    ./Tools/interop snap-sync --geth PATH [--accounts N] --kills N

A chain of real go-ethereum gets many accounts and some large contracts. Then a node of starling and one of go-ethereum sync from it,
one after the other. At last, another go-ethereum syncs from starling. It ends with an error at the first difference.
Times exclude start-up: each sync begins when its client and server are idle.

With --kills, only starling syncs: once undisturbed, then again while it is killed at random moments and started again. What the
server has sent shows how much was fetched twice.
"""

import argparse
import hashlib
import json
import random
import re
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable

from beacon import Beacon, Engine
from nodes import Network, Node, Stopwatch, free_port, wait_for
from traffic import CHAIN_ID, FORK_BLOCKS, Traffic, assemble, genesis

# EthLimits allows 1,024 in a block; the beacon chain has 16.
WITHDRAWALS = 1_000
GAS_LIMIT = 200_000_000


def filler(slots):
    """Creates a contract that has set slots 1 to `slots` to their own numbers."""
    return assemble(
        0x61, slots >> 8, slots & 255,
        "next:", 0x80, 0x15, "end", 0x57,  # until 0
        0x80, 0x80, 0x55,  # SSTORE
        0x60, 1, 0x90, 0x03,
        "next", 0x56,
        "end:", 0x60, 1, 0x5F, 0xF3,
    )  # fmt: skip


def address(index):
    return "0x" + hashlib.sha256(b"account %d" % index).hexdigest()[:40]


class Rich(Beacon):
    """A beacon chain whose withdrawals make many accounts."""

    waiting = 0
    made = 0

    def attributes(self, moment):
        attributes = super().attributes(moment)
        count = min(WITHDRAWALS, self.waiting)
        for _ in range(count):
            one = {"index": hex(self.withdrawals), "validatorIndex": "0x8", "amount": hex(1000 + self.made)}
            attributes["withdrawals"].append({**one, "address": address(self.made)})
            self.withdrawals += 1
            self.made += 1
        self.waiting -= count
        return attributes


class SnapSync(Network):
    def __init__(self, options, folder):
        super().__init__(folder, options.starling, options.geth)
        self.options = options
        # Some forks limit the gas of a transaction, and have access lists: they come when all is made.
        made = FORK_BLOCKS * 4 + -(-options.accounts // WITHDRAWALS) + 2 * options.contracts + 10
        self.content = genesis(options.geth, made + options.tail + 90)
        start = int(self.content["timestamp"], 16)
        for index, fork in enumerate(["osaka", "bpo1", "bpo2", "amsterdam"]):
            self.content["config"][fork + "Time"] = start + 12 * (made + index)
        self.made = made
        self.genesis = self.write("genesis.json", self.content)

    def start_geth(self, name, *options, **settings):
        options += ("--miner.gaslimit", str(GAS_LIMIT), "--rpc.txfeecap", "0")
        return super().start_geth(name, self.genesis, *options, network_id=CHAIN_ID, **settings)

    def make_chain(self, geth):
        self.beacon = Rich(self.content, geth.block("0x0")["hash"], Engine(geth.engine, geth.secret))
        self.beacon.add_blocks(FORK_BLOCKS * 4)
        self.beacon.waiting = self.options.accounts
        while self.beacon.waiting > 0:
            self.beacon.add_block()
        traffic = Traffic(geth)
        self.contracts = []
        for _ in range(self.options.contracts):
            code = "0x" + filler(self.options.slots).hex()
            tx = traffic.send(gas=100_000 + 23_000 * self.options.slots, data=code, value=0)
            # On a busy machine, a block may be taken before the transaction is executed.
            assert any(self.beacon.add_block(wait=wait)["transactions"] for wait in (0.3, 1, 3, 10, 20)), tx
            receipt = wait_for(lambda: geth.receipt(tx), "the contract is there", 20)
            assert receipt["status"] == "0x1", receipt
            self.contracts.append(receipt["contractAddress"])
        self.traffic = traffic
        self.beacon.add_blocks(max(0, self.made + 4 - geth.height))
        self.extend(self.options.tail)
        self.ok(
            f"go-ethereum {self.geth_version()} has {geth.height} blocks, {self.options.accounts} accounts and "
            f"{self.options.contracts} contracts of {self.options.slots} slots"
        )

    def extend(self, count):
        """Blocks with transfers, of which all nodes hear that have an Engine API."""
        for _ in range(count):
            self.traffic.transfer()
            self.height = int(self.beacon.add_block(wait=0.02)["blockNumber"], 16)

    def is_synced(self, node):
        """Whether the node has all blocks, and the state of the server's head."""
        probe = self.contracts[0] if self.contracts else address(0)
        try:
            if node.height != self.height or node.call("eth_syncing"):
                return False
            return node.block() is not None and node.call("eth_getBalance", probe, "latest") is not None
        except RuntimeError as error:
            self.last = error
            return False

    def wait_until_synced(self, node: Node) -> None:
        try:
            wait_for(
                lambda: self.is_synced(node), f"{node.name} has the state of the head", self.options.timeout, 0.05
            )
        except AssertionError as error:
            raise AssertionError(f"{error}; its last answer: {self.last}") from None

    def measure(self, node: Node, server: Node, begin: Callable[[], object]) -> tuple[float, float, float]:
        """The wall-clock time, the peak memory and the server's CPU time of the sync that `begin` triggers."""
        watch = Stopwatch(node, server)
        assert node.height == 0, f"{node.name} has synced before the measurement"
        begin()
        self.wait_until_synced(node)
        seconds, cpu, served, peak = watch.elapsed(), watch.cpu(node), watch.cpu(server), node.memory()
        self.ok(
            f"{node.name}: {seconds:.1f} s, {cpu:.1f} s of CPU, {peak:.0f} MiB at most; {served:.1f} s of CPU at {server.name}; "
            f"excludes {watch.excluded[node.process]:.2f} s of CPU for start-up"
        )
        return seconds, peak, served

    def compare(self, node, server):
        """The roots are equal if all records are. These are read in another way."""
        block = node.block()
        assert block["stateRoot"] == server.block(block["number"])["stateRoot"]
        calls = [("eth_getBalance", address(index), block["number"]) for index in range(0, self.options.accounts, 997)]
        for contract in self.contracts[:5]:
            calls.append(("eth_getCode", contract, block["number"]))
            calls += [("eth_getStorageAt", contract, hex(slot), block["number"]) for slot in (1, self.options.slots, 99_999)]
        proof = ("eth_getProof", (self.contracts or [address(0)])[-1], ["0x1"], block["number"])
        for call in [*calls, proof]:
            theirs, ours = server.call(*call), node.call(*call)
            assert theirs == ours, f"{node.name} has another answer to {call}:\n{ours}\ninstead of\n{theirs}"
        self.ok(f"{node.name}: {len(calls)} values and a proof are the server's")

    def sent(self):
        """The size of all `snap` responses that the server has sent, as they are on the wire."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.metrics}/debug/metrics") as response:
            meters = json.load(response)
        return sum(meters[name] for name in meters if re.fullmatch(r"p2p/egress/snap/\d/0x\w+\.count", name))

    def check_kills(self, start, server):
        """Kills nodes at random moments of their syncs, until there were enough kills and all syncs are through."""
        before = self.sent()
        node = start("undisturbed")
        self.wait_until_synced(node)
        node.stop()
        once = self.sent() - before
        moments = random.Random(self.options.seed)
        kills, syncs, sent = 0, 0, 0
        while kills < self.options.kills:
            before, here = self.sent(), 0
            node = start(f"killed-{syncs + 1}")
            while kills < self.options.kills and not self.is_synced(node):
                # A kill before the first response would be a kill of nothing.
                began = self.sent()
                wait_for(lambda: self.sent() > began or self.is_synced(node), "the state comes", 60, 0.002)
                time.sleep(moments.uniform(0, self.options.interval))
                if self.is_synced(node):
                    break
                node.kill()
                (kills, here) = (kills + 1, here + 1)
                node.launch(node.command)
            self.wait_until_synced(node)
            self.compare(node, server)
            node.stop()
            verify = [self.starling, "db", "verify", "--genesis", self.genesis, "--datadir", node.folder]
            subprocess.run(verify, check=True, capture_output=True)
            more = self.sent() - before - once
            (syncs, sent) = (syncs + 1, sent + more)
            self.ok(f"{node.name}: {here} kills, {more / 1024:.0f} KiB fetched twice; the database is whole")
        share = sent / kills / once
        print(
            f"{kills} kills in {syncs} syncs of {once / 2**20:.1f} MiB (seed {self.options.seed}): "
            f"{sent / kills / 1024:.0f} KiB fetched twice for each, {share:.2%} of a sync"
        )
        # Two responses on their way, two being checked, and what the server's socket holds.
        assert sent / kills < 8 * 512 * 1024, "what was stored is fetched again"

    def run(self):
        self.metrics = free_port()
        server = self.start_geth(
            "server", "--metrics", "--metrics.addr", "127.0.0.1", "--metrics.port", str(self.metrics)
        )
        self.make_chain(server)

        def starling(name, *options):
            only = ["--nodiscover", "--unsafe-follow", "--sync", "snap", *options]
            return self.start_starling(name, self.genesis, *only, engine=True)

        if self.options.kills:
            return self.check_kills(lambda name: starling(name, "--staticnodes", server.enode), server)
        ours = starling("starling", "--http.api", "admin,eth,net")
        seconds, peak, _ = self.measure(ours, server, lambda: ours.call("admin_addPeer", server.enode))
        self.compare(ours, server)

        def geth(name, source):
            # The cache that it has if nobody says another size, as for starling.
            node = self.start_geth(name, "--syncmode", "snap", "--cache", "4096")
            node.call("admin_addPeer", source.enode)
            # It asks its peers for the head at once, or never.
            wait_for(node.peers, f"{name} has a peer", 20, 0.02)
            engine = Engine(node.engine, node.secret)
            return node, *self.measure(node, source, lambda: engine.call("engine_forkchoiceUpdatedV4", self.beacon.state(), None))

        theirs, theirs_seconds, theirs_peak, theirs_served = geth("geth", server)
        theirs.stop()
        # go-ethereum asks for the state of 64 blocks before the head.
        self.beacon.engines.append(Engine(ours.engine, ours.secret))
        self.extend(70)
        wait_for(lambda: ours.call("eth_getBalance", address(0), "latest"), "the state follows the head", 60)
        server.stop()
        back, _, _, served = geth("geth-from-starling", ours)
        self.compare(back, ours)
        time_ratio, memory_ratio = theirs_seconds / seconds, theirs_peak / peak
        print(
            f"go-ethereum needs {time_ratio:.2f} times the time and {memory_ratio:.2f} times the memory, and "
            f"{theirs_served / served:.2f} times the CPU time to serve the same sync"
        )


def main():
    parser = argparse.ArgumentParser(prog="interop", description=__doc__.split("\n")[0])
    parser.add_argument("what", choices=["snap-sync"])
    parser.add_argument("--geth", required=True, metavar="PATH", help="go-ethereum, of 2026 or newer")
    parser.add_argument("--starling", required=True, metavar="PATH", help=argparse.SUPPRESS)
    parser.add_argument("--accounts", type=int, default=100_000, help="(%(default)s)")
    parser.add_argument("--contracts", type=int, default=50, help="(%(default)s)")
    parser.add_argument("--slots", type=int, default=4_000, help="of each contract (%(default)s)")
    parser.add_argument("--tail", type=int, default=140, help="blocks with transfers at the end (%(default)s)")
    parser.add_argument("--timeout", type=int, default=300, help="seconds for one sync (%(default)s)")
    parser.add_argument("--kills", type=int, default=0, help="kill -9 so often, at random moments of several syncs")
    parser.add_argument("--interval", type=float, default=1, help="most seconds from first response to kill (%(default)s)")
    parser.add_argument("--seed", type=int, default=1, help="of the moments (%(default)s)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, SnapSync(options, folder) as run:
        run.run()
    print("interop: passed")


if __name__ == "__main__":
    main()
