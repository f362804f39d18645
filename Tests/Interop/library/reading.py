"""The JSON-RPC reads that `speed` measures, on a chain of `FullBlocks`."""

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from calling import call
from chains import FULL_BLOCK, LOGGERS, SENDERS, TOPICS, FullBlocks, sender
from nodes import Node

# The number of old blocks that a full turn reads.
OLD_BLOCKS = 25
BATCH = 100


@dataclass(frozen=True)
class Workload:
    """A row of the table. Each round takes the next requests, and sends them to every program."""

    name: str
    requests: Iterator[object]
    # The number of requests in a full turn.
    count: int
    goal: float | None
    connections: int = 1


def block_reads(node: Node, chain: FullBlocks) -> list[Workload]:
    """No request for an old block is repeated, and no old block is read as a whole twice, so that no cache can serve them.

    The workloads must run in this order. Don't measure `node`, whose caches this fills.
    """
    numbers = [hex(number) for number in range(1, chain.old + 1)]
    old = [block["transactions"] for block in node.calls([("eth_getBlockByNumber", number, False) for number in numbers])]
    # Consecutive requests go to different blocks, and to positions all over them: 77 is coprime to the size of a block.
    scattered = (hashes[77 * (step + at) % FULL_BLOCK] for step in range(FULL_BLOCK) for at, hashes in enumerate(old))
    newest = node.block()

    def receipts(hashes: Iterable[str]) -> Iterator[object]:
        return (call("eth_getTransactionReceipt", transaction) for transaction in hashes)

    def blocks(selected: Iterable[str]) -> Iterator[object]:
        return (call("eth_getBlockByNumber", number, True) for number in selected)

    def block_receipts(selected: Iterable[str]) -> Iterator[object]:
        return (call("eth_getBlockReceipts", number) for number in selected)

    return [
        Workload("eth_getBlockByNumber, newest block", blocks(itertools.repeat(newest["number"])), 50, 1.5),
        Workload("eth_getBlockReceipts, newest block", block_receipts(itertools.repeat(newest["number"])), 50, 1.5),
        Workload("eth_getTransactionReceipt, newest block", receipts(itertools.cycle(newest["transactions"])), 1000, 1.5),
        Workload("eth_getTransactionReceipt, old blocks", receipts(scattered), 1000, 1.5),
        Workload("eth_getBlockByNumber, old blocks", blocks(numbers[0::2]), OLD_BLOCKS, 1.5),
        Workload("eth_getBlockReceipts, old blocks", block_receipts(numbers[1::2]), OLD_BLOCKS, 1.5),
    ]


def state_reads() -> list[Workload]:
    addresses = ["0x" + sender(index)[1].hex() for index in range(SENDERS)]
    balances = (call("eth_getBalance", address, "latest", number=at) for at, address in enumerate(itertools.cycle(addresses)))
    calls = (
        call("eth_call", {"from": address, "to": "0x" + contract.hex(), "data": "0x" + topic.hex()}, "latest")
        for address, contract, topic in zip(*map(itertools.cycle, (addresses, LOGGERS, TOPICS)), strict=False)
    )
    batches = (list(itertools.islice(balances, BATCH)) for _ in itertools.count())
    return [
        # It reads nothing, so it measures the fixed cost of a request.
        Workload("eth_chainId", itertools.repeat(call("eth_chainId")), 2000, None),
        Workload("eth_getBalance", balances, 2000, 1.3),
        Workload("eth_getBalance, 16 connections", balances, 4000, 1.3, connections=16),
        Workload("eth_call, small", calls, 1000, 1.3),
        Workload(f"a batch of {BATCH} reads", batches, 50, 2),
    ]
