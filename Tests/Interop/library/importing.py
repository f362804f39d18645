"""The cost of block import through the Engine API, for blocks of ERC-20 transfers (51 million gas if the holders are new)."""

import json
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import vyper

from beacon import Beacon, Engine
from calling import pending, submit
from chains import SENDERS, genesis, sender, signed
from coding import encode, keccak
from contenders import Contender, cached
from nodes import EXAMPLES, Node, settle, wait_for

TRANSFERS = 1_000
# The blocks stay below the gas target, so the base fee doesn't rise.
GENESIS = json.loads(genesis()) | {"gasLimit": hex(200_000_000)}
TOKEN = keccak(encode([sender(0)[1], 0]))[12:]


def token_blocks(count: int, period: int) -> Iterator[list[bytes]]:
    """Yields the transactions of a block that deploys the token and funds all senders, then those of `count` full blocks.

    The recipients repeat every `period` blocks, so the state grows only until then.
    """
    nonces = Counter({0: 1})

    def transfer(index: int, holder: bytes, amount: int) -> bytes:
        nonces[index] += 1
        data = keccak(b"transfer(address,uint256)")[:4] + bytes(12) + holder + amount.to_bytes(32, "big")
        return signed(index, nonces[index] - 1, TOKEN, 0, 60_000, data)

    source = "# pragma evm-version shanghai\n" + (EXAMPLES / "contracts/Token.vy").read_text()
    code = bytes.fromhex(vyper.compile_code(source)["bytecode"][2:]) + (10**30).to_bytes(32, "big")
    yield [signed(0, 0, b"", 0, 10**6, code)] + [transfer(0, sender(index)[1], 10**24) for index in range(1, SENDERS)]
    for number in range(count):
        yield [transfer(index % SENDERS, keccak(encode([number % period, index]))[12:], 10**9) for index in range(TRANSFERS)]


def beacon_of(node: Node) -> Beacon:
    return Beacon(GENESIS, node.block()["hash"], Engine(node.engine, node.secret))


def fill_pool(node: Node, transactions: list[bytes]) -> None:
    submit(node, transactions, 100)
    wait_for(lambda: pending(node) == len(transactions), f"{node.name} has the block's transactions in its pool", 30, 0.01)


def payloads(builder: Contender, count: int, period: int) -> Path:
    """Returns a file with the execution payloads of `token_blocks`, one per line."""

    def make(path: Path) -> None:
        with builder.node(None, "--http.api", "eth,net,admin,testing", genesis=GENESIS) as node, open(path, "w") as file:
            beacon = beacon_of(node)
            for number, transactions in enumerate(token_blocks(count, period)):
                beacon.time += 12
                raw = ["0x" + transaction.hex() for transaction in transactions]
                payload = node.call("testing_buildBlockV1", beacon.head, beacon.attributes(beacon.time), raw, "0x")["executionPayload"]
                assert all(status["status"] == "VALID" for status in beacon.tell(beacon.engines[0], 2, [payload]))
                beacon.head = payload["blockHash"]
                assert len(payload["transactions"]) == len(transactions), f"{node.name} has left out transactions"
                gas = 50_000 if number <= period else 33_000
                assert int(payload["gasUsed"], 16) > gas * len(transactions), "transfers have reverted"
                print(json.dumps(payload), file=file)

    version = keccak(json.dumps(GENESIS).encode()).hex()[:8]
    return cached(builder.cache / f"token-payloads-{count}-{period}-{version}.jsonl", make)


def import_blocks(node: Node, blocks: list[dict], is_pooled: bool) -> tuple[float, float]:
    """Makes each block the head. Returns the elapsed time and the CPU time per block.

    The elapsed time covers both calls. The CPU time also covers the work after them, such as indexing and compaction.
    With `is_pooled`, the node first receives each block's transactions, which isn't measured.
    """
    beacon, seconds, cpu = beacon_of(node), 0.0, 0.0
    for payload in blocks:
        if is_pooled:
            fill_pool(node, [bytes.fromhex(text[2:]) for text in payload["transactions"]])
        began, before = time.monotonic(), node.cpu()
        statuses = beacon.tell(beacon.engines[0], 2, [payload])
        seconds += time.monotonic() - began
        assert all(status["status"] == "VALID" for status in statuses), f"{node.name}: {statuses}"
        settle(node, seconds=0.02)
        cpu += node.cpu() - before
    return seconds / len(blocks), cpu / len(blocks)
