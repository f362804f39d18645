"""The cost of a transaction at a validator of a four-node QBFT cluster, with full blocks of ERC-20 transfers to new holders.

Each turn has a new cluster, because full blocks raise the base fee. `starling load --mix token` first offers a tenth more than the
blocks hold, which gives the validators' mean CPU time and the sustained throughput. It then offers 80 % of that throughput, so that
the confirmation time doesn't include a growing backlog.

The floor is the CPU time to recover each sender once and execute each transaction once, on a state in memory. starling-bench-floor
measures it on the same blocks, and separately the time for their state roots.
"""

import json
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from contenders import Contender, progress
from figures import Figure, order
from nodes import cpu_seconds, wait_for

GAS_LIMIT = 100_000_000
TRANSFER_GAS = 50_000
MAX_FLOOR_RATIO = 2
POOL = ["--txpool.globalslots=200000", "--txpool.globalqueue=50000", "--txpool.accountqueue=10000"]
OPTIONS = ["--consensus", "qbft", "--gas-limit", str(GAS_LIMIT), "--", *POOL]


@dataclass
class Result:
    """One turn, in seconds per transaction."""

    cpu: float
    floor: float
    root: float
    interval: float
    median_confirmation: float
    slow_confirmation: float


@contextmanager
def cluster(contender: Contender, *options: str, folder: Path | None = None) -> Iterator[list[dict]]:
    """Runs four nodes with a block every second, and yields their entries in the manifest."""
    folder = folder or Path(contender.folder)
    manifest, log = folder / "cluster.json", folder / "cluster.log"
    command = [contender.program, "cluster", "--nodes", "4", "--block-time", "1", "--topology", "full", "--http.port", "0"]
    command += ["--datadir", str(folder / "cluster"), "--json-file", str(manifest), *options]
    # Ctrl-C doesn't reach it: after a second signal it wouldn't wait for its nodes.
    with open(log, "wb") as file, subprocess.Popen(command, stdout=file, stderr=file, start_new_session=True) as process:
        try:
            wait_for(lambda: process.poll() is not None or manifest.exists(), "the cluster is up")
            assert process.poll() is None, f"the cluster of {contender.title} has ended:\n{log.read_text()}"
            yield json.loads(manifest.read_text())["nodes"]
        finally:
            process.terminate()


def block(node: dict, number: int | None = None) -> dict:
    tag = "latest" if number is None else hex(number)
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": [tag, False]}).encode()
    with urllib.request.urlopen(urllib.request.Request(node["rpc"], body, {"Content-Type": "application/json"}), timeout=30) as response:
        return json.load(response)["result"]


def load(program: str, nodes: list[dict], rate: float, seconds: int) -> dict:
    command = [program, "load", "--mix", "token", "--tps", str(round(rate)), "--duration", f"{seconds}s", "--wait", "120s", "--json"]
    done = subprocess.run([*command, "--rpc", ",".join(node["rpc"] for node in nodes)], capture_output=True, text=True, check=False)
    # With status 2, a busy machine has sent fewer.
    assert done.returncode in (0, 2), f"the load has failed:\n{done.stdout}{done.stderr}"
    return json.loads(done.stdout)


def sustained_rate(blocks: list[dict]) -> float:
    """Transactions per second, without the first and the last block of the load, which are partly empty."""
    loaded = [one for one in blocks if one["transactions"]]
    assert len(loaded) >= 3, "the load is too short"
    count = sum(len(one["transactions"]) for one in loaded[1:-1])
    gas = sum(int(one["gasUsed"], 16) for one in loaded[1:-1])
    assert gas > 0.9 * TRANSFER_GAS * count, "transfers have reverted, or their holders aren't new"
    progress(f"{len(loaded) - 2} blocks were {100 * gas / GAS_LIMIT / (len(loaded) - 2):.0f} % full")
    return count / (int(loaded[-2]["timestamp"], 16) - int(loaded[0]["timestamp"], 16))


def floor_cpu(program: str, floor: str, folder: Path, datadir: str, last: int) -> dict[str, float]:
    """The CPU seconds of recovery, execution and state roots for a stopped node's blocks up to `last`."""
    genesis, blocks = folder / "cluster/genesis.json", folder / "blocks.rlp"
    export = [program, "db", "export", "--genesis", genesis, "--datadir", datadir, blocks]
    for command in (export, [floor, genesis, blocks, str(last)]):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{command[0]} has failed:\n{done.stderr[-2000:]}"
    return json.loads(done.stdout)


def turn(contender: Contender, sender: str, floor: str, seconds: int) -> Result:
    with tempfile.TemporaryDirectory(dir=contender.folder) as name:
        folder = Path(name)
        with cluster(contender, *OPTIONS, folder=folder) as nodes:
            wait_for(lambda: all(block(node)["number"] != "0x0" for node in nodes), "the first block")
            first, before = int(block(nodes[0])["number"], 16), sum(cpu_seconds(node["pid"]) for node in nodes)
            full = load(sender, nodes, 1.1 * GAS_LIMIT / TRANSFER_GAS, seconds)
            cpu = (sum(cpu_seconds(node["pid"]) for node in nodes) - before) / len(nodes)
            wait_for(lambda: block(nodes[0], full["height"]), "the last block of the load")
            rate = sustained_rate([block(nodes[0], number) for number in range(first + 1, full["height"] + 1)])
            times = load(sender, nodes, 0.8 * rate, seconds // 2)["inclusion"]
        parts = floor_cpu(contender.program, floor, folder, nodes[0]["datadir"], full["height"])
    costs = (seconds / full["included"] for seconds in (cpu, parts["recovery"] + parts["execution"], parts["root"]))
    return Result(*costs, 1 / rate, times["p50"], times["p99"])


def figures(contenders: list[Contender], floor_program: str, turns: int, seconds: int) -> list[Figure]:
    """The first contender sends the load to all."""
    cost = Figure("transactions", "a token transfer at a QBFT validator")
    floor = Figure("transactions", "its signature recovery and one execution")
    root = Figure("transactions", "its share of the state root")
    rate = Figure("transactions", "token transfers sustained by 4 validators", is_rate=True)
    median = Figure("transactions", "their confirmation time at 80 % of that, median")
    slow = Figure("transactions", "their confirmation time at 80 % of that, 99th percentile")
    by_title, ours = {one.title: one for one in contenders}, contenders[0]
    for number in range(turns):
        for title in order(list(by_title), number):
            result = turn(by_title[title], ours.program, floor_program, seconds)
            cost.add(title, result.cpu)
            floor.add(title, result.floor)
            root.add(title, result.root)
            rate.add(title, result.interval)
            median.add(title, result.median_confirmation)
            slow.add(title, result.slow_confirmation)
            progress(f"a validator of {title}: {1e6 * result.cpu:.0f} us per transfer, {result.cpu / result.floor:.2f} times the floor")
    cost.most = MAX_FLOOR_RATIO * floor.median(ours.title)
    return [cost, floor, root, rate, median, slow]
