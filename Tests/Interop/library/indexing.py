"""The JSON-RPC reads of indexers and explorers that `speed` measures: logs, old state, traces and fees on busy chains."""

import itertools
import random
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from calling import call
from chains import (
    BATCH_LOGS,
    EMITTER,
    HOLDER_LOGS,
    SENDERS,
    TRANSFER_TOPIC,
    BusyBlocks,
    first_holder,
    sender,
)
from coding import keccak
from contenders import Contender
from nodes import Node
from reading import Workload

FEE_BLOCKS = 10
# The number of blocks per turn that are traced for the first time.
UNTRACED_BLOCKS = 10


def log_searches(chain: BusyBlocks) -> list[Workload]:
    """Each search covers the whole chain, and draws a new holder or address."""
    draw = random.Random(1)

    def searches(filters: Iterator[dict]) -> Iterator[object]:
        return (call("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest"} | one) for one in filters)

    holders = (first_holder(draw.randrange(chain.groups)) + draw.randrange(BATCH_LOGS) for _ in itertools.count())
    topic = "0x" + TRANSFER_TOPIC.hex()
    by_holder = ({"address": "0x" + EMITTER.hex(), "topics": [topic, None, f"{holder:#066x}"]} for holder in holders)
    absent = ({"address": "0x" + draw.randbytes(20).hex()} for _ in itertools.count())
    return [
        Workload(f"eth_getLogs, a holder's {HOLDER_LOGS} logs in {chain.blocks:,} busy blocks", searches(by_holder), 50, 2),
        Workload(f"eth_getLogs, an absent address in {chain.blocks:,} busy blocks", searches(absent), 200, 1.5),
    ]


def old_balances(chain: BusyBlocks) -> list[Workload]:
    """An account that never changed is the worst case: the whole history since must be ruled out."""
    draw = random.Random(2)

    def balances(depth: int, is_active: bool) -> Iterator[object]:
        while True:
            address = sender(draw.randrange(SENDERS))[1] if is_active else draw.randbytes(20)
            yield call("eth_getBalance", "0x" + address.hex(), hex(chain.blocks - depth))

    return [
        Workload(f"eth_getBalance, an {kind} account {depth:,} blocks back", balances(depth, kind == "active"), 500, None)
        for kind in ("active", "unused")
        for depth in (10, chain.blocks // 10, chain.blocks)
    ]


def block_hashes() -> list[Workload]:
    def program(count: int) -> Iterator[object]:
        # Returns the XOR of BLOCKHASH(NUMBER - 1 - i % 256) for i from `count` down to 1.
        code = f"0x5f61{count:04x}5b8060ff16194301408218915060019003806004575060015260215ff3"
        return itertools.repeat(call("eth_call", {"data": code}, "latest"))

    return [Workload(f"eth_call with {count:,} BLOCKHASH", program(count), 100, 1) for count in (1, 256, 10_000)]


def traces_and_fees(payloads: list[dict], untraced: list[dict]) -> list[Workload]:
    draw = random.Random(3)

    def trace(raw: str, options: dict) -> object:
        return call("debug_traceTransaction", "0x" + keccak(bytes.fromhex(raw[2:])).hex(), options)

    def traces(options: dict) -> Iterator[object]:
        while True:
            yield trace(draw.choice(draw.choice(payloads[-FEE_BLOCKS:])["transactions"]), options)

    bodies = [payload["transactions"] for payload in random.Random(4).sample(untraced, len(untraced))]
    first_traces = (trace(body[len(body) // 2], {"tracer": "callTracer"}) for body in bodies)
    fees = itertools.repeat(call("eth_feeHistory", hex(FEE_BLOCKS), "latest", [10, 50, 90]))
    return [
        Workload("debug_traceTransaction, first in its block", first_traces, UNTRACED_BLOCKS, 1.5),
        Workload("debug_traceTransaction, callTracer", traces({"tracer": "callTracer"}), 20, 1.5),
        Workload("debug_traceTransaction, opcodes", traces({}), 20, 1.5),
        Workload(f"eth_feeHistory, {FEE_BLOCKS} blocks", fees, 500, 1.5),
    ]


def reset_peak_memory(node: Node) -> None:
    Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")


def table_bytes(starling: Contender, database: Path) -> dict[str, float]:
    """The size of each table on disk."""
    command = [starling.program, "db", "stats", "--genesis", starling.genesis, "--datadir", str(database)]
    text = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return {name: float(size) * 1e6 for name, size in re.findall(r"(?m)^(\w+) +\d+ +([\d.]+)$", text)}
