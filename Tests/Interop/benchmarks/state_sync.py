#!/usr/bin/env python3
"""Snap sync of a generated state between two Starling processes, while a scripted consensus client keeps the chain moving.

    ./Tools/interop state-sync [--entries 10000000,100000000] [--fork osaka] [--cache FOLDER]

The state has accounts, small contracts, and three huge contracts that change in every block. The chain grows with the progress of
the sync, so that the work per entry doesn't depend on the machine's speed. The pivot moves, and the node is killed once. It then
backfills the history while it executes new blocks. Finally its state and history are compared with the server's, and verified.

CPU time excludes the node's first start-up. With several sizes, the cost per entry is compared with that of the first.
Allow 300 bytes of disk per entry: half for the generated database, which is kept for later runs, and half for the syncing node.
"""

import argparse
import hashlib
import json
import math
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import chains
from beacon import VERSIONS, ZERO, Beacon, Engine
from contenders import built, cached
from figures import ROOT
from large_state import CODE, FIRST_ACCOUNT, withdrawal
from nodes import Network, Node, Stopwatch, settle, wait_for

CONTRACTS = ["0x" + byte * 20 for byte in ("c1", "c2", "c3")]
# Every block calls these, and is invalid if they have no code (EIP-7002, EIP-7251, EIP-8282).
SYSTEM_CONTRACTS = [
    "0x00000961ef480eb55e80d19ad83579a64c007002",
    "0x0000bbddc7ce488642fb579f8b00f3a590007251",
    "0x0000bff46984e3725691fa540a8c7589300d8282",
    "0x000064d678505ad48f8ccb093bc65613800e8282",
]
# A new block writes 30 slots and pays 10 accounts. Their keys come from so few that later blocks overwrite some.
CALLS, SLOTS_PER_CALL, WITHDRAWALS, KEYS = 3, 10, 10, 20_000
SLOT_SECONDS, BACKFILL_SLOT_SECONDS = 12, 0.2
# The node reports its progress every two seconds, so several blocks become due at once.
MAX_LATE_BLOCKS = 16
# The node is killed once it has downloaded this share of the state.
KILL_SHARE = 0.4
# Any stall fails the run, and a longer one ends it.
MAX_STALL_SECONDS = 600
# The goals.
MAX_EXTRA_MEMORY, MAX_LATENCY, MAX_COST_RATIO = 1024, 2, 1.5
# With fewer observations, a run fails.
MIN_PIVOT_MOVES, MIN_CALLS = 2, 100


def genesis(history: int, fork: str) -> dict:
    """The generated history has Osaka's rules, so that one database serves both forks."""
    content = json.loads(chains.genesis())
    content["config"] |= {"cancunTime": 0, "pragueTime": 0, "osakaTime": 0, "depositContractAddress": "0x" + "dd" * 20}
    if fork == "amsterdam":
        content["config"]["amsterdamTime"] = chains.START + SLOT_SECONDS * history + 1
    blobs = {"target": 6, "max": 9, "baseFeeUpdateFraction": 5007716}
    content["config"]["blobSchedule"] = dict.fromkeys(["cancun", "prague", "osaka", fork], blobs)
    content["alloc"] |= {address: {"balance": "0x1", "code": "0x00"} for address in SYSTEM_CONTRACTS}
    content["alloc"] |= {address: {"balance": "0x1", "code": "0x" + CODE.hex()} for address in CONTRACTS}
    return content | {"gasLimit": hex(200_000_000)}


class TimedEngine(Engine):
    def __init__(self, node: Node) -> None:
        super().__init__(node.engine, node.secret)
        # A slow response is a result, not an error.
        self.connection.timeout = MAX_STALL_SECONDS
        self.latencies: list[float] = []

    def call(self, method: str, *parameters: object) -> dict:
        began = time.monotonic()
        result = super().call(method, *parameters)
        self.latencies.append(time.monotonic() - began)
        return result


class MovingChain(Beacon):
    """Continues from the server's head with blocks that write to the huge contracts."""

    def __init__(self, content: dict, server: Node) -> None:
        head = server.block()
        super().__init__(content, ZERO, TimedEngine(server))
        self.head, self.time = head["hash"], int(head["timestamp"], 16)
        self.server, self.random, self.nonce = server, random.Random(1), 0

    def call(self, index: int) -> str:
        slots = b"".join(self.random.randrange(KEYS).to_bytes(4, "big") for _ in range(SLOTS_PER_CALL))
        contract = bytes.fromhex(CONTRACTS[index % len(CONTRACTS)][2:])
        self.nonce += 1
        return "0x" + chains.signed(0, self.nonce - 1, contract, 0, 200_000 * SLOTS_PER_CALL, slots).hex()

    def try_to_build(self, attributes: dict, transactions: list[str]) -> dict | None:
        """Returns None if the builder or the request runs out of time, as it may on a loaded machine."""
        try:
            return self.server.call("testing_buildBlockV1", self.head, attributes, transactions, None)
        except RuntimeError as error:
            if not re.search("time limit|timed out", str(error)):
                raise
            return None

    def build(self, moment: int, parent: str | None = None, wait: float = 0.0) -> tuple[int, list]:
        paid = [withdrawal(index, FIRST_ACCOUNT + self.random.randrange(KEYS)) for index in range(WITHDRAWALS)]
        attributes = self.attributes(moment) | {"withdrawals": paid}
        transactions = list(map(self.call, range(CALLS)))
        built = wait_for(lambda: self.try_to_build(attributes, transactions), "the server builds a block in time", MAX_STALL_SECONDS)
        parameters = [built["executionPayload"], [], attributes["parentBeaconBlockRoot"], built["executionRequests"]]
        self.latest = (VERSIONS[self.fork(moment)][1], parameters)
        return self.latest


@dataclass
class Result:
    entries: int
    # Until the state is complete.
    seconds: float = 0
    suspended: float = 0
    cpu: float = 0
    server_cpu: float = 0
    written: int = 0
    blocks: int = 0
    pivots: set[str] = field(default_factory=set)
    # The CPU time by the kind of work that the node reported last.
    stages: Counter[str] = field(default_factory=Counter)
    # The entries that the node reported before it was killed, and first after its restart.
    killed_at: int = 0
    resumed_at: int = 0
    # The node's last warning that a stage makes no progress.
    stall: str = ""
    backfill_seconds: float = 0
    latencies: list[float] = field(default_factory=list)
    memory: float = 0
    peak_disk: int = 0
    disk: int = 0

    @property
    def cost(self) -> float:
        return self.cpu / self.entries

    def latency(self, share: float) -> float:
        return sorted(self.latencies)[math.ceil(share * len(self.latencies)) - 1] if self.latencies else math.inf

    def cells(self) -> dict[str, str]:
        stages = {f"CPU for {name}": f"{seconds:.1f} s" for name, seconds in self.stages.items()}
        return {
            "accounts and slots": f"{self.entries:,}",
            "time until the state is complete": f"{self.seconds:.0f} s, suspended for {self.suspended:.0f} s",
            "CPU per entry": f"{self.cost * 1e6:.2f} us",
            **stages,
            "the server's CPU per entry": f"{self.server_cpu / self.entries * 1e6:.2f} us",
            "new blocks, pivot moves": f"{self.blocks}, {len(self.pivots) - 1}",
            "entries at the kill, after it": f"{self.killed_at:,}, {self.resumed_at:,}",
            "disk writes per entry": f"{self.written / self.entries:.0f} B",
            "backfill": f"{self.backfill_seconds:.0f} s",
            "Engine calls during backfill": str(len(self.latencies)),
            "their median, 99th percentile, maximum": ", ".join(f"{self.latency(share):.3f} s" for share in (0.5, 0.99, 1)),
            "peak memory": f"{self.memory:.0f} MiB",
            "disk use of the state sync at its peak": f"{self.peak_disk >> 20} MiB",
            "disk use with history": f"{self.disk >> 20} MiB",
        }

    def summary(self) -> str:
        return "; ".join(f"{name}: {value}" for name, value in self.cells().items())

    def problems(self, cache: int, first: "Result") -> list[str]:
        checks = {
            f"the sync stalled: {self.stall}": not self.stall,
            f"the pivot moved fewer than {MIN_PIVOT_MOVES} times": len(self.pivots) > MIN_PIVOT_MOVES,
            "the download ended before the kill": self.killed_at > 0,
            "the download didn't resume where it was killed": self.resumed_at >= 0.9 * self.killed_at,
            f"fewer than {MIN_CALLS} Engine calls during backfill": len(self.latencies) >= MIN_CALLS,
            f"over 1 % of the Engine calls took more than {MAX_LATENCY} s": self.latency(0.99) <= MAX_LATENCY,
            f"memory exceeded the cache by more than {MAX_EXTRA_MEMORY} MiB": self.memory <= cache + MAX_EXTRA_MEMORY,
            f"an entry cost {self.cost / first.cost:.2f} times as much as at {first.entries:,}": self.cost <= MAX_COST_RATIO * first.cost,
        }
        return [f"{self.entries:,} entries: {text}" for text, passes in checks.items() if not passes]


def disk_use(folder: str) -> int:
    # du reports an error for each file that a compaction removes meanwhile.
    return int(subprocess.run(["du", "-sB1", folder], capture_output=True, text=True, check=False).stdout.split()[0])


def bytes_written(node: Node) -> int:
    return int(re.search(r"^write_bytes: (\d+)", Path(f"/proc/{node.process.pid}/io").read_text(), re.MULTILINE)[1])


def link_or_copy(source: str, target: str) -> None:
    """RocksDB never changes a table file."""
    (os.link if source.endswith(".sst") else shutil.copy2)(source, target)


class StateSync(Network):
    def __init__(self, options: argparse.Namespace, folder: str, entries: int) -> None:
        super().__init__(folder, options.starling)
        self.options, self.result, self.progressed = options, Result(entries), time.monotonic()
        self.content = genesis(options.history, options.fork)
        self.genesis = self.write("genesis.json", self.content)

    def start(self, name: str, *options: str) -> Node:
        return self.start_starling(name, self.genesis, "--nodiscover", "--http.api", "admin,eth,net,testing", *options, engine=True)

    def generate(self, folder: Path) -> None:
        sizes = [str(self.result.entries), str(self.options.history)]
        generated = Path(self.folder, "generated")
        subprocess.run([self.options.generator, self.genesis, generated / "chain", *sizes, *CONTRACTS], check=True)
        # The server would otherwise index the logs during each measurement.
        node = self.start(generated.name)
        settle(node, seconds=2)
        node.stop()
        generated.rename(folder)

    def database(self) -> Path:
        """Its name changes with the genesis."""
        version = hashlib.sha256(json.dumps(genesis(0, "osaka")).encode()).hexdigest()[:8]
        return cached(self.options.cache / f"state-{self.result.entries}-{self.options.history}-{version}", self.generate)

    def run(self) -> Result:
        shutil.copytree(self.database(), Path(self.folder, "server"), copy_function=link_or_copy)
        self.server = self.start("server", "--cache", "512")
        self.chain = MovingChain(self.content, self.server)
        # The first pivot is below the head, and the generated blocks have no state of their own.
        for _ in range(16):
            self.chain.add_block()
        self.node = self.start("node", "--cache", str(self.options.node_cache), "--staticnodes", self.server.enode)
        self.engine = TimedEngine(self.node)
        wait_for(self.node.peers, "the node has a peer", 60)
        self.download_state()
        self.backfill()
        self.ok(f"the node has the history; {self.result.summary()}")
        self.compare()
        self.verify()
        return self.result

    def add_late_block(self) -> None:
        """Suspends the node meanwhile. Otherwise a fast node would finish before the chain has moved its pivot."""
        began = time.monotonic()
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            self.chain.add_block()
        finally:
            self.node.process.send_signal(signal.SIGCONT)
        self.result.suspended += time.monotonic() - began

    def play_slot(self, is_late: bool = False) -> bool:
        """Adds a block, sends it to the node, and returns whether the node responds VALID."""
        if is_late:
            self.add_late_block()
        else:
            self.chain.add_block()
        statuses = [answer["status"] for answer in self.chain.tell(self.engine, *self.chain.latest)]
        assert "INVALID" not in statuses, statuses
        return statuses[1] == "VALID"

    def status(self) -> dict:
        status = self.node.call("eth_syncing") or {}
        if "waitingFor" in status:
            self.result.stall = status["waitingFor"]
            assert time.monotonic() - self.progressed < MAX_STALL_SECONDS, status
        else:
            self.progressed = time.monotonic()
        return status

    def download_state(self) -> None:
        """Adds a block for each `--entries-per-block` that the node has downloaded or hashed, and at least one per slot."""
        result, watch = self.result, Stopwatch(self.node, self.server)
        done, stage, cpu, next_slot = Counter(), "download", 0.0, 0.0
        while True:
            status = self.status()
            result.stages[stage] += watch.cpu(self.node) - cpu
            cpu = watch.cpu(self.node)
            if result.pivots and status.get("stage") in ("execution", "history") and "pivotBlock" not in status:
                break
            result.pivots |= {status["pivotBlock"]} if "pivotBlock" in status else set()
            counts = {phase["name"]: int(phase["block"], 16) for phase in status.get("stages", [])}
            downloaded = counts.get("accounts", 0) + counts.get("slots", 0)
            if result.killed_at and not result.resumed_at:
                result.resumed_at = downloaded
            if not result.killed_at and downloaded >= KILL_SHARE * result.entries:
                result.killed_at, cpu = downloaded, 0.0
                self.restart()
            if "tries" in counts or stage == "tries" and "pivotBlock" in status:
                stage = "tries" if "tries" in counts else "healing"
            done |= Counter({name: counts.get(name, 0) for name in ("accounts", "slots", "tries")})
            due = done.total() // self.options.entries_per_block - result.blocks
            if due > 0 or time.monotonic() >= next_slot:
                self.play_slot(is_late=due > MAX_LATE_BLOCKS)
                result.blocks, next_slot = result.blocks + 1, time.monotonic() + SLOT_SECONDS
                if result.blocks % 10 == 0:
                    result.peak_disk = max(result.peak_disk, disk_use(self.node.folder))
            else:
                time.sleep(0.25)
        result.seconds, result.cpu, result.server_cpu = watch.elapsed(), result.stages.total(), watch.cpu(self.server)
        result.peak_disk = max(result.peak_disk, disk_use(self.node.folder))
        result.memory = max(result.memory, self.node.memory())
        result.written += bytes_written(self.node)
        self.ok(f"the node has the state; {result.summary()}")

    def restart(self) -> None:
        self.result.memory, self.result.written = self.node.memory(), bytes_written(self.node)
        self.node.kill()
        self.node.launch(self.node.command, 120)

    def backfill(self) -> None:
        """Times the Engine calls that begin while the history is incomplete. The last block must be VALID."""
        result, began = self.result, time.monotonic()
        self.engine.latencies = result.latencies
        while self.status():
            self.play_slot()
            time.sleep(BACKFILL_SLOT_SECONDS)
        self.engine.latencies, result.backfill_seconds = [], time.monotonic() - began
        assert self.play_slot(), "the node reports no sync, but doesn't execute the head"
        settle(self.node, seconds=2)
        result.memory, result.disk = max(result.memory, self.node.memory()), disk_use(self.node.folder)

    def compare(self) -> None:
        head, slots = self.server.block()["number"], [hex(slot) for slot in range(0, KEYS, KEYS // 500)]
        calls = [("eth_getProof", contract, slots[at : at + 20], head) for contract in CONTRACTS for at in range(0, len(slots), 20)]
        proofs = len(calls)
        for number in map(hex, (1, self.options.history // 2, self.options.history)):
            block = self.server.block(number)
            calls += [("eth_getBlockByNumber", number, False), ("eth_getRawTransactionByHash", block["transactions"][-1])]
            calls += [("eth_getLogs", {"fromBlock": number, "toBlock": number})]
        # One small call at a time: a batch has a single time limit.
        ours, theirs = ([node.call(*call) for call in calls] for node in (self.node, self.server))
        assert all(ours) and ours == theirs, "the node and the server differ"
        assert any(int(slot["value"], 16) for proof in ours[:proofs] for slot in proof["storageProof"]), "no block has written these slots"
        assert "invalid response" not in self.node.text(), "the node has blamed an honest peer"

    def verify(self) -> None:
        for node in self.nodes:
            node.stop()
        command = [self.starling, "db", "verify", "--genesis", self.genesis, "--datadir", self.node.folder]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"db verify fails:\n{done.stdout}{done.stderr}"
        self.ok("db verify: " + "; ".join(done.stdout.splitlines()))


def main() -> int:
    def sizes(text: str) -> list[int]:
        return [int(size) for size in text.split(",")]

    parser = argparse.ArgumentParser("interop", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["state-sync"])
    parser.add_argument("--starling", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--generator", help="the path of starling-bench-state; by default it is built")
    parser.add_argument("--entries", type=sizes, default=[10_000_000, 100_000_000], metavar="N,…", help="accounts and slots")
    parser.add_argument("--entries-per-block", type=int, default=40_000, metavar="N", help="lower it for a smaller state")
    parser.add_argument("--history", type=int, default=10_000, metavar="BLOCKS", help="blocks of 200 transactions to backfill")
    about = "the node heals its state with access lists (amsterdam) or trie nodes (osaka)"
    parser.add_argument("--fork", choices=["amsterdam", "osaka"], default="amsterdam", help=about)
    parser.add_argument("--node-cache", type=int, default=2048, metavar="MIB", help="the syncing node's --cache")
    about = "where the generated databases stay for the next run (.build/chains)"
    parser.add_argument("--cache", type=Path, default=ROOT / ".build/chains", metavar="FOLDER", help=about)
    parser.add_argument("--generate-only", action="store_true", help="writes the databases, and exits")
    options = parser.parse_args()
    options.generator = options.generator or built("starling-bench-state")
    options.cache.mkdir(parents=True, exist_ok=True)
    results = []
    for entries in options.entries:
        # Hard links need the cache's file system.
        with tempfile.TemporaryDirectory(dir=options.cache.resolve()) as folder, StateSync(options, folder, entries) as sync:
            if options.generate_only:
                print(sync.database())
            else:
                results.append(sync.run())
    if options.generate_only:
        return 0
    columns = [result.cells() for result in results]
    for name in {name: None for column in columns for name in column}:
        print("| " + " | ".join([name, *(column.get(name, "") for column in columns)]) + " |")
    problems = [problem for result in results for problem in result.problems(options.node_cache, results[0])]
    print("fails: " + "; ".join(problems) if problems else "passes")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
