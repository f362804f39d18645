#!/usr/bin/env python3
"""A public network in miniature: snap sync with default options under a consensus client that pauses, skips and reorganizes.

    ./Tools/interop large-sync --geth PATH [--accounts N] [--slots N] [--keep DIRECTORY]

It needs root: each node runs in its own network namespace, with a public address. go-ethereum builds a chain with many accounts and
one large contract that changes in every block. Then a node syncs from it:

1. The consensus client pauses and skips 100 blocks ten times, which moves the pivot. The node is killed three times.
2. Once the node is synced, the chain is reorganized below its pivot.
3. The consensus client skips 500 blocks.

Starling runs this against go-ethereum, and then against a Starling node that has pruned its history. Finally go-ethereum runs it,
without the kills. With a much smaller state than the default, the download ends before the pivot has moved ten times, and the run fails.
Times exclude each node's first start-up, but include the restarts after kills.
"""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from beacon import Engine, EngineError
from large_state import CHAIN_ID, CONTRACT, GAS_LIMIT, LargeChain, genesis
from nodes import Network, Node, Stopwatch
from sites import Site

ROUNDS, KILLS, MAX_MEMORY = 10, (2, 5, 8), 1024


@dataclass
class Result:
    name: str
    # Only a result that is reported has one.
    watch: Stopwatch | None = None
    # Seconds for each step.
    times: list[float] = field(default_factory=list)
    cpu: float = 0
    memory: float = 0
    disk: float = 0
    pivots: set[int] = field(default_factory=set)
    # Pivot moves during the first sync. Only Starling reports its pivot.
    moves: int | None = None

    def measure(self, node: Node) -> None:
        """Call it before each process of the node exits."""
        self.cpu += self.watch.cpu(node)
        self.memory = max(self.memory, node.memory())
        self.disk = int(subprocess.run(["du", "-sm", node.folder], capture_output=True, text=True, check=False).stdout.split()[0])

    def row(self) -> str:
        times = [f"{seconds:.0f} s" for seconds in self.times] + ["-"] * (3 - len(self.times))
        cells = [self.name, *times, f"{self.cpu:.1f} s", f"{self.memory:.0f} MiB", f"{self.disk} MiB", str(self.moves or "")]
        return "| " + " | ".join(cells) + " |"


def engine(node: Node) -> Engine:
    return Engine(node.engine, node.secret, node.address)


class Rehearsal(Network):
    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        super().__init__(folder, options.starling, options.geth)
        self.options = options
        self.genesis = self.write("genesis.json", genesis())

    def place(self, name: str) -> tuple[Node, list[str], list[str]]:
        """Returns a node on a new host, the command prefix for that host, and the options that both clients share."""
        node, site = self.new_node(name), Site(self)
        node.address = site.address
        options = ["--datadir", node.folder, "--nat", f"extip:{node.address}", "--port", "30303"]
        options += ["--http", "--http.addr", node.address, "--http.port", str(node.http), "--http.api", "admin,eth,net,testing"]
        options += ["--authrpc.addr", node.address, "--authrpc.port", str(node.engine), "--authrpc.jwtsecret", node.secret]
        return node, site.host.prefix, options

    def new_geth(self, name: str, *extra: str, peer: Node | None = None, database: str | None = None) -> Node:
        node, prefix, options = self.place(name)
        if database:
            shutil.copytree(database, node.folder, dirs_exist_ok=True)
        else:
            subprocess.run([self.geth, "--datadir", node.folder, "init", self.genesis], capture_output=True, check=True)
        config = self.write(name + ".toml", f"[Node.P2P]\nStaticNodes = {[peer.enode] if peer else []}\n".replace("'", '"'))
        options += ["--config", config, "--networkid", str(CHAIN_ID), "--nodiscover", "--ipcdisable", "--engine.maxreorgdepth", "0"]
        return node.launch([*prefix, self.geth, *options, *extra], 120)

    def new_starling(self, name: str, peer: Node) -> Node:
        node, prefix, options = self.place(name)
        options[options.index("--http.api") + 1] = "admin,eth,net"
        return node.launch([*prefix, self.starling, "node", "--genesis", self.genesis, *options, "--staticnodes", peer.enode])

    def start_server(self) -> None:
        accounts, slots = self.options.accounts, self.options.slots
        kept = os.path.join(self.options.keep or self.folder, f"{accounts}-accounts-{slots}-slots")
        # A small write buffer: go-ethereum sorts a contract's buffered slots again after each block, which slows its responses.
        options = ("--syncmode", "full", "--miner.gaslimit", str(GAS_LIMIT), "--cache.gc", "1")
        if not os.path.exists(kept):
            builder = self.new_geth("builder", *options)
            LargeChain(builder, accounts, slots).fill()
            builder.process.terminate()
            builder.process.wait()
            shutil.move(builder.folder, kept)
        self.server = self.new_geth("server", *options, database=kept)
        self.chain = LargeChain(self.server, accounts, slots)
        # The first blocks after a start may wait for a flush, which no measurement should include.
        self.chain.grow(8)
        self.ok(f"go-ethereum {self.geth_version()} has {self.server.height} blocks, {accounts} accounts and {slots} slots")

    def slot(self, node: Node, result: Result) -> bool:
        """Adds a block, sends it to the node, and returns whether the node responds VALID."""
        self.chain.grow(1)
        try:
            answer = self.chain.tell(engine(node), *self.chain.latest)[1]
        except EngineError as error:
            # go-ethereum refuses a new head while its downloader restarts.
            assert node.name.startswith("go-ethereum"), f"{node.name}: {error}"
            return False
        assert answer["status"] != "INVALID", answer
        if pivot := (node.call("eth_syncing") or {}).get("pivotBlock"):
            result.pivots.add(int(pivot, 16))
        return answer["status"] == "VALID"

    def play_until(self, node: Node, result: Result, is_done: Callable[[], bool] = lambda: False) -> None:
        """Plays one slot per second until the node is VALID or `is_done`."""
        # A synced node needs seconds to catch up.
        limit = self.options.timeout // 5 if result.times else self.options.timeout
        end = time.monotonic() + limit
        while not self.slot(node, result) and not is_done():
            assert time.monotonic() < end, f"{node.name} doesn't reach the head in {limit} s"
            time.sleep(1)

    def follow(self, node: Node, result: Result, event: str, began: float | None = None) -> None:
        """Waits until the node has the head's state, and compares it with the server's."""
        began = began or time.monotonic()
        self.play_until(node, result)
        result.times.append(time.monotonic() - began)
        head = self.server.block()
        proof = ("eth_getProof", CONTRACT, ["0x0", hex(self.options.slots - 1)], head["number"])
        ours, theirs = node.call(*proof), self.server.call(*proof)
        assert node.block()["hash"] == head["hash"] and ours == theirs, f"{ours}\ninstead of\n{theirs}"
        assert all(int(one["value"], 16) for one in ours["storageProof"]), ours
        assert "invalid response" not in node.text(), f"{node.name} has blamed an honest peer"
        self.ok(f"{node.name} is VALID at block {node.height} after {event}, in {result.times[-1]:.0f} s")

    def sync(self, node: Node) -> Result:
        result = Result(node.name, Stopwatch(node))
        self.follow(node, result, "an undisturbed sync")
        result.measure(node)
        node.stop()
        if node.name == "starling":
            self.verify(node)
        self.import_cold(node)
        node.stop()
        shutil.rmtree(node.folder)
        return result

    def verify(self, node: Node) -> None:
        """Times `db verify`, which hashes the state as a sync with several pivots does."""
        command = [self.starling, "db", "verify", "--genesis", self.genesis, "--datadir", node.folder]
        _, status, usage = os.wait4(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).pid, 0)
        assert status == 0, "db verify fails"
        self.ok(f"db verify takes {usage.ru_utime + usage.ru_stime:.1f} s of CPU and {usage.ru_maxrss / 1024:.0f} MiB")

    def import_cold(self, node: Node) -> None:
        """Restarts the node with its files evicted from the page cache, and times blocks that write random slots."""
        os.sync()
        for path in Path(node.folder).rglob("*.sst"):
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        node.launch(node.command, 120)
        self.play_until(node, Result(node.name))
        times = []
        for _ in range(5):
            block = self.chain.add_busy_block()
            began = time.monotonic()
            assert all(answer["status"] == "VALID" for answer in self.chain.tell(engine(node), *block))
            times.append(time.monotonic() - began)
        self.ok(f"{node.name} imports a block of 1,000 slot writes from a cold disk in {statistics.median(times) * 1000:.0f} ms")

    def use_pivot(self, node: Node, result: Result, reports_pivot: bool) -> None:
        """Plays until the node has a new pivot, and has made progress for at least a second."""
        height, seen, pivots = self.server.height, downloaded(node), len(result.pivots)

        def is_done() -> bool:
            has_moved = len(result.pivots) > pivots or not reports_pivot
            return has_moved and self.server.height > height + 1 and downloaded(node) not in (0, seen)

        self.play_until(node, result, is_done)

    def play(self, node: Node, result: Result | None = None) -> Result:
        result, began = result or Result(node.name, Stopwatch(node)), time.monotonic()
        is_ours = node.name.startswith("starling")
        for round_number in range(ROUNDS + 1):
            self.use_pivot(node, result, is_ours)
            # go-ethereum 1.17 doesn't start again if it stops during the snap sync of a custom chain.
            if is_ours and round_number in KILLS:
                result.measure(node)
                node.kill()
                node.launch(node.command, 120)
            self.chain.grow(100)
        self.follow(node, result, "the pauses", began)
        result.moves = len(result.pivots) - 1 if is_ours else None
        # A pivot is at most 104 blocks below the head, and go-ethereum keeps 128 states.
        self.chain.head = self.server.block(hex(self.server.height - 120))["hash"]
        self.chain.grow(122)
        self.follow(node, result, "a reorganization of 120 blocks")
        self.chain.grow(500)
        self.follow(node, result, "a gap of 500 blocks")
        result.measure(node)
        print(result.row(), flush=True)
        return result

    def run_geth(self) -> list[Result]:
        geth = self.new_geth("go-ethereum", peer=self.server)
        if self.options.undisturbed:
            return [self.sync(geth)]
        result = Result(geth.name, Stopwatch(geth))
        try:
            self.play(geth, result)
        except AssertionError as error:
            # The baseline's failure is a result, and the steps before it still count.
            print(error, flush=True)
            result.measure(geth)
        return [result]

    def run_starling(self) -> list[Result]:
        first = self.new_starling("starling", self.server)
        if self.options.undisturbed:
            return [self.sync(first)]
        results = [self.play(first)]
        first.stop()
        # go-ethereum can't prune the history of a custom chain.
        first.launch([*first.command, "--history", "128"], 120)
        self.follow(first, Result(first.name), "a restart with pruning")
        self.chain.engines.append(engine(first))
        second = self.new_starling("starling-pruned-peer", first)
        results.append(self.play(second))
        self.chain.engines.pop()
        for node in (first, second):
            node.stop()
        return results


def downloaded(node: Node) -> int:
    """The number of accounts and slots that the node's snap sync has downloaded."""
    status = node.call("eth_syncing") or {}
    counts = [stage["block"] for stage in status.get("stages", []) if stage["name"] in ("accounts", "slots", "tries", "nodes")]
    counts += [status.get(name, "0x0") for name in ("syncedAccounts", "syncedStorage", "healedTrienodes")]
    return sum(int(count, 16) for count in counts)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["large-sync", "rehearsal"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--geth", required=True)
    parser.add_argument("--accounts", type=int, default=2_000_000)
    parser.add_argument("--slots", type=int, default=10_000_000)
    parser.add_argument("--keep", metavar="DIRECTORY", help="saves the built chain there, and reuses it in later runs")
    parser.add_argument("--only", choices=["starling", "go-ethereum"], help="syncs only this client")
    parser.add_argument("--undisturbed", action="store_true", help="measures a sync without pauses, kills and reorganizations")
    parser.add_argument("--timeout", type=int, default=900, help="seconds for the first sync; each later step gets a fifth of that")
    options = parser.parse_args()
    if not os.environ.get("IS_IN_NAMESPACE"):
        os.execvpe("unshare", ["unshare", "-n", sys.executable, *sys.argv], os.environ | {"IS_IN_NAMESPACE": "1"})
    subprocess.run(["sh", "-ec", "ip link set lo up; sysctl -qw net.ipv4.ip_forward=1"], check=True)
    with tempfile.TemporaryDirectory() as folder, Rehearsal(options, folder) as network:
        network.start_server()
        ours = network.run_starling() if options.only != "go-ethereum" else []
        theirs = network.run_geth() if options.only != "starling" else []
    print("\n| node | sync | reorganization | gap | CPU | peak memory | disk | pivot moves |\n|---|---|---|---|---|---|---|---|")
    print("\n".join(one.row() for one in ours + theirs))
    problems = [f"{one.name} needs more than {MAX_MEMORY} MiB" for one in ours if one.memory > MAX_MEMORY]
    disturbed = [] if options.undisturbed else ours
    problems += [f"{one.name}'s pivot has moved fewer than {ROUNDS} times" for one in disturbed if (one.moves or 0) < ROUNDS]
    print("fails: " + "; ".join(problems) if problems else "passes")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
