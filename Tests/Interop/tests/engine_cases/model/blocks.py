"""Blocks of Paris, Shanghai and Cancun. Header fields have the names of the Engine API."""

import itertools
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple, Self

from chains import COINBASE, GAS_LIMIT, NO_OMMERS, sender
from coding import Item, encode, keccak
from merkle import list_root

from .genesis import (
    BEACON_HISTORY,
    BEACON_ROOTS,
    BLOB_FEE_FRACTION,
    SLOT,
    TARGET_BLOBS,
    Schedule,
    genesis_state,
)
from .state import GAS_PER_BLOB, State
from .transactions import GWEI, Transaction

ZERO = bytes(32)
# The fields in the order of the header's encoding.
HEADER = (
    "parentHash", "ommersHash", "feeRecipient", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom",
    "difficulty", "blockNumber", "gasLimit", "gasUsed", "timestamp", "extraData", "prevRandao", "nonce",
    "baseFeePerGas", "withdrawalsRoot", "blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot",
)  # fmt: skip
CONSTANTS = {"ommersHash": NO_OMMERS, "difficulty": 0, "nonce": bytes(8)}
NOT_IN_PAYLOAD = {*CONSTANTS, "transactionsRoot", "withdrawalsRoot", "parentBeaconBlockRoot"}
COUNTER = itertools.count()


class Withdrawal(NamedTuple):
    index: int
    validatorIndex: int
    address: bytes
    amount: int


def unique_hash() -> bytes:
    return keccak(b"unique %d" % next(COUNTER))


def to_json(value: object) -> object:
    """Converts bytes and integers to the hexadecimal strings of JSON-RPC, recursively."""
    match value:
        case bool() | str() | None:
            return value
        case bytes():
            return "0x" + value.hex()
        case int():
            return hex(value)
        case Withdrawal():
            return to_json(value._asdict())
        case dict():
            return {key: to_json(item) for key, item in value.items()}
    return [to_json(item) for item in value]


def blob_base_fee(excess: int) -> int:
    """The integer approximation of the exponential function in EIP-4844."""
    total, term, index = 0, BLOB_FEE_FRACTION, 1
    while term:
        total, term, index = total + term, term * excess // (BLOB_FEE_FRACTION * index), index + 1
    return total // BLOB_FEE_FRACTION


@dataclass(frozen=True, eq=False, repr=False)
class Block:
    schedule: Schedule
    # The header without the transactions root, which follows from the body.
    fields: dict
    state: State
    parent: Self | None = None
    transactions: Sequence[Transaction] = ()
    withdrawals: Sequence[Withdrawal] | None = None
    # The sum of the priority fees in wei.
    value: int = 0

    @staticmethod
    def genesis(schedule: Schedule) -> "Block":
        state, version = genesis_state(), schedule.version(schedule.start)
        fields = CONSTANTS | {"parentHash": ZERO, "feeRecipient": bytes(20), "prevRandao": ZERO, "extraData": b""}
        fields |= {"stateRoot": state.trie.root(), "receiptsRoot": list_root([]), "logsBloom": bytes(256), "gasUsed": 0}
        fields |= {"blockNumber": 0, "gasLimit": GAS_LIMIT, "timestamp": schedule.start, "baseFeePerGas": GWEI}
        if version >= 2:
            fields["withdrawalsRoot"] = list_root([])
        if version >= 3:
            fields |= {"blobGasUsed": 0, "excessBlobGas": 0, "parentBeaconBlockRoot": ZERO}
        return Block(schedule, fields, state, withdrawals=[] if version >= 2 else None)

    def __getitem__(self, name: str):
        return self.fields[name]

    @property
    def number(self) -> int:
        return self["blockNumber"]

    @property
    def version(self) -> int:
        return self.schedule.version(self["timestamp"])

    @cached_property
    def header(self) -> list[Item]:
        fields = self.fields | {"transactionsRoot": list_root([one.encoded for one in self.transactions])}
        return [fields[name] for name in HEADER if name in fields]

    @cached_property
    def hash(self) -> bytes:
        return keccak(encode(self.header))

    @property
    def body(self) -> list[Item]:
        withdrawals = [] if self.withdrawals is None else [[list(one) for one in self.withdrawals]]
        return [[one.body_item for one in self.transactions], [], *withdrawals]

    @property
    def payload_body(self) -> dict:
        return {"transactions": [one.encoded for one in self.transactions], "withdrawals": self.withdrawals}

    @property
    def payload(self) -> dict:
        fields = self.fields | self.payload_body | {"blockHash": self.hash}
        return {name: value for name, value in fields.items() if name not in NOT_IN_PAYLOAD and value is not None}

    @property
    def versioned_hashes(self) -> list[bytes]:
        return [blob.versioned_hash for one in self.transactions for blob in one.blobs]

    def changed(self, **fields: object) -> Self:
        """Returns the block with other header fields and a matching hash. Nothing is executed again."""
        return replace(self, fields=self.fields | fields)

    def transaction(self, account: int = 0, skip: int = 0, **fields: object) -> Transaction:
        """Returns a transaction for a child block. `skip` is added to the account's next nonce."""
        return Transaction(account, self.state[sender(account)[1]].nonce + skip, **fields)

    def attributes(self, seconds: int = SLOT, **changes: object) -> dict:
        """Returns payload attributes for a child block. They differ from call to call."""
        timestamp = self["timestamp"] + seconds
        attributes = {"timestamp": timestamp, "prevRandao": unique_hash(), "suggestedFeeRecipient": COINBASE}
        if self.schedule.version(timestamp) >= 2:
            attributes["withdrawals"] = []
        if self.schedule.version(timestamp) >= 3:
            attributes["parentBeaconBlockRoot"] = unique_hash()
        return attributes | changes

    def next_base_fee(self) -> int:
        fee, target = self["baseFeePerGas"], self["gasLimit"] // 2
        change = fee * abs(self["gasUsed"] - target) // target // 8
        return fee + max(change, 1) if self["gasUsed"] > target else fee - change

    def child(self, transactions: Sequence[Transaction] = (), attributes: dict | None = None) -> "Block":
        """Executes a valid child block."""
        attributes, state = attributes or self.attributes(), self.state.copy()
        fields = self.fields | {name: attributes[name] for name in ("timestamp", "prevRandao")}
        fields |= {"parentHash": self.hash, "blockNumber": self.number + 1, "baseFeePerGas": self.next_base_fee()}
        fields |= {"feeRecipient": attributes["suggestedFeeRecipient"], "extraData": b""}
        if (withdrawals := attributes.get("withdrawals")) is not None:
            fields["withdrawalsRoot"] = list_root([encode(list(one)) for one in withdrawals])
        if root := attributes.get("parentBeaconBlockRoot"):
            excess = fields.get("excessBlobGas", 0) + fields.get("blobGasUsed", 0) - TARGET_BLOBS * GAS_PER_BLOB
            used = GAS_PER_BLOB * sum(len(one.blobs) for one in transactions)
            fields |= {"excessBlobGas": max(excess, 0), "blobGasUsed": used, "parentBeaconBlockRoot": root}
            slot = fields["timestamp"] % BEACON_HISTORY
            state.store(BEACON_ROOTS, slot, fields["timestamp"].to_bytes(32, "big"))
            state.store(BEACON_ROOTS, slot + BEACON_HISTORY, root)
        gas, value, receipts = 0, 0, []
        for transaction in transactions:
            used = state.apply(transaction, fields, blob_base_fee(fields.get("excessBlobGas", 0)))
            gas, value = gas + used, value + used * transaction.tip(fields["baseFeePerGas"])
            receipts.append(transaction.prefix + encode([1, gas, bytes(256), []]))
        for withdrawal in withdrawals or []:
            state.credit(withdrawal.address, withdrawal.amount * GWEI)
        fields |= {"gasUsed": gas, "stateRoot": state.trie.root(), "receiptsRoot": list_root(receipts)}
        return Block(self.schedule, fields, state, self, transactions, withdrawals, value)

    def branch(self, length: int, transactions: int = 1) -> list["Block"]:
        """Returns a chain of new descendants, each with that many transactions."""
        chain = [self]
        for _ in range(length):
            chain.append(chain[-1].child([chain[-1].transaction(skip=skip) for skip in range(transactions)]))
        return chain[1:]
