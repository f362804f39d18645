"""Reads the execution fixtures. The README in their directory describes both formats."""

import hashlib
import json
import lzma
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from coding import content, keccak, split

# Positions in the header, by the field names of the Engine API.
DATA: dict[str, int] = {
    "parentHash": 0, "feeRecipient": 2, "stateRoot": 3, "receiptsRoot": 5, "logsBloom": 6, "extraData": 12, "prevRandao": 13,
}  # fmt: skip
QUANTITIES: dict[str, int] = {
    "blockNumber": 8, "gasLimit": 9, "gasUsed": 10, "timestamp": 11, "baseFeePerGas": 15, "blobGasUsed": 17, "excessBlobGas": 18,
}  # fmt: skip
BEACON_ROOT: int = 19
REQUESTS_HASH: int = 20
NO_REQUESTS: bytes = hashlib.sha256().digest()
# The sample has every 52nd line of each file. Its cost is mostly that of starting a node for each line.
SAMPLE_STRIDE: int = 52


@dataclass
class Block:
    is_valid: bool
    # The method and parameters of engine_newPayload, if it can express the block.
    call: list[Any] | None
    rlp: bytes = b""


@dataclass
class Case:
    name: str
    blocks: list[Block]
    # The hash of the last valid block.
    head: str | None = None
    # Transactions that can't form a block on the genesis, and go-ethereum's reason.
    rejected: list[str] = field(default_factory=list)
    reason: str = ""

    @property
    def needs_import(self) -> bool:
        return not all(block.call for block in self.blocks)

    @property
    def expects_refusal(self) -> bool:
        return bool(self.rejected) or not all(block.is_valid for block in self.blocks)


@dataclass
class Group:
    """Cases with the same genesis, which can share a node."""

    genesis: dict[str, Any]
    genesis_hash: str
    cases: list[Case]


def data(item: bytes) -> str:
    return "0x" + content(item).hex()


def quantity(item: bytes) -> str:
    return hex(int.from_bytes(content(item), "big"))


def new_payload(block: bytes) -> list[Any] | None:
    """Returns None for a malformed block, and for one with execution requests, of which the header has only a hash."""
    try:
        header, body, ommers, withdrawals = split(block)
        fields = split(header)
        has_requests_hash = len(fields) > REQUESTS_HASH
        if split(ommers) or (has_requests_hash and content(fields[REQUESTS_HASH]) != NO_REQUESTS):
            return None
        transactions = [item if item[0] >= 0xC0 else content(item) for item in split(body)]
        payload = {
            **{name: data(fields[index]) for name, index in DATA.items()},
            **{name: quantity(fields[index]) for name, index in QUANTITIES.items()},
            "blockHash": "0x" + keccak(header).hex(),
            "transactions": ["0x" + transaction.hex() for transaction in transactions],
            "withdrawals": [
                {"index": quantity(index), "validatorIndex": quantity(validator), "address": data(address), "amount": quantity(amount)}
                for index, validator, address, amount in map(split, split(withdrawals))
            ],
        }
        blob_hashes = [data(item) for one in transactions if one[0] == 3 for item in split(split(one[1:])[10])]
        parameters = [payload, blob_hashes, data(fields[BEACON_ROOT])]
    except (ValueError, IndexError):
        return None
    return ["engine_newPayloadV4", *parameters, []] if has_requests_hash else ["engine_newPayloadV3", *parameters]


def read_lines(path: Path, is_sample: bool) -> list[bytes]:
    with lzma.open(path) as file:
        return [line for index, line in enumerate(file) if not is_sample or index % SAMPLE_STRIDE == 0]


def osaka(lines: list[bytes]) -> Iterator[Group]:
    groups: dict[str, Group] = {}
    for test in map(json.loads, lines):
        blocks = []
        for block in test["blocks"]:
            rlp = bytes.fromhex(block["rlp"][2:])
            blocks.append(Block("exception" not in block, new_payload(rlp), rlp))
        group = groups.setdefault(json.dumps([test["genesis"], test["genesisHash"]]), Group(test["genesis"], test["genesisHash"], []))
        group.cases.append(Case(test["name"], blocks, test["head"]))
    for group in groups.values():
        # Short chains come first, because a node may ignore a fork choice update to an ancestor of its head.
        group.cases.sort(key=lambda case: sum(block.is_valid for block in case.blocks))
        yield group


def amsterdam(lines: list[bytes]) -> Iterator[Group]:
    for group in map(json.loads, lines):
        cases = []
        for test in group["tests"]:
            blocks = [Block(one["valid"], [f"engine_newPayloadV{one['version']}", *one["params"]]) for one in test["payloads"] or []]
            cases.append(Case(test["name"], blocks, rejected=test.get("rejected", []), reason=test.get("why", "")))
        yield Group(group["genesis"], group["genesisHash"], cases)
