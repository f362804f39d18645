"""Contracts and random transactions that use everything that execution reads from outside its block.

The code has only Frontier's instructions, apart from CREATE2, so it runs in every fork.
"""

import json
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from random import Random

from chains import CHAIN_ID, sender
from coding import Item, encode, keccak
from traffic import assemble

SUB, EQ, CALLER, CALLDATALOAD, CALLDATASIZE, EXTCODESIZE, EXTCODECOPY = 0x03, 0x14, 0x33, 0x35, 0x36, 0x3B, 0x3C
KECCAK256, BALANCE, BLOCKHASH, TIMESTAMP, NUMBER, MLOAD, MSTORE, SLOAD, SSTORE = 0x20, 0x31, 0x40, 0x42, 0x43, 0x51, 0x52, 0x54, 0x55
JUMPI, LOG0, CALL, RETURN, CREATE2, SELFDESTRUCT = 0x57, 0xA0, 0xF1, 0xF3, 0xF5, 0xFF

SENDERS, AUTHORITIES, SLOTS = range(4), range(4, 7), range(6)
DEPTHS = (0, 1, 1, 1, 2, 2, 3, 5, 17, 31, 32, 33, 64, 128, 255, 256, 257)
STORE, FACTORY, PROBE = (bytes([byte]) * 20 for byte in (0x51, 0xFA, 0x9B))
BEACON_ROOTS = bytes.fromhex("000f3df6d732807ef1319fb7b8bb8522d0beac02")
HISTORY = bytes.fromhex("0000f90827f1c53a10cb7a02335b175320002935")
# The contracts that queue execution requests, with the size of a request.
QUEUES = {bytes.fromhex("00000961ef480eb55e80d19ad83579a64c007002"): 56, bytes.fromhex("0000bbddc7ce488642fb579f8b00f3a590007251"): 96}
# A script's memory: the input of a call, and then one word for each result.
RESULTS = 1_024
GAS, GAS_PRICE = 6_000_000, 10**10


def push(*values: int | bytes) -> bytes:
    """Pushes the operands of an instruction, the first one last."""
    parts = [one if isinstance(one, bytes) else one.to_bytes(max(1, (one.bit_length() + 7) // 8), "big") for one in values]
    return b"".join(bytes([0x5F + len(part)]) + part for part in reversed(parts))


def code(*parts: int | bytes) -> bytes:
    return b"".join(bytes([part]) if isinstance(part, int) else part for part in parts)


# Returns the slot that the first word names. A second word replaces it, and a single byte destroys the contract.
STORE_CODE = assemble(
    *push(1), CALLDATASIZE, EQ, "destroy", JUMPI, *push(0), CALLDATALOAD, SLOAD, *push(0), MSTORE,
    *push(32), CALLDATASIZE, EQ, "return", JUMPI, *push(32), CALLDATALOAD, *push(0), CALLDATALOAD, SSTORE,
    "return:", *push(0, 32), RETURN, "destroy:", CALLER, SELFDESTRUCT,
)  # fmt: skip


def in_memory(data: bytes) -> bytes:
    return b"".join(code(push(at, data[at : at + 32].ljust(32, b"\0")), MSTORE) for at in range(0, len(data), 32))


# Each deployment stores its parent's hash, and appends its timestamp to the code.
CHILD_INIT = code(
    push(1), NUMBER, SUB, BLOCKHASH, push(1), SSTORE, in_memory(STORE_CODE),
    TIMESTAMP, push(len(STORE_CODE)), MSTORE, push(0, len(STORE_CODE) + 32), RETURN,
)  # fmt: skip
FACTORY_CODE = code(
    in_memory(CHILD_INIT), push(0), CALLDATALOAD, push(0, 0, len(CHILD_INIT)), CREATE2, push(0), MSTORE, push(0, 32), RETURN
)
CHILDREN = [keccak(b"\xff" + FACTORY + salt.to_bytes(32, "big") + keccak(CHILD_INIT))[12:] for salt in range(3)]
STORES = [STORE, *CHILDREN, *(sender(index)[1] for index in AUTHORITIES)]


@cache
def precompile_calls() -> list[tuple[int, bytes]]:
    """Few inputs, so that they repeat. The KZG precompile is left out, because loading its trusted setup takes seconds."""
    inputs = json.loads((Path(__file__).resolve().parents[4] / "Tools/Benchmarks/precompiles.json").read_text())
    calls = [(one["address"], bytes.fromhex(one["input"])) for one in inputs if one["address"] != 10]
    calls = [(address, data) for address, data in calls if len(data) <= 512]
    # The same input must not return the output of another precompile.
    return calls + [(address, data) for _, data in calls[:3] for address in (1, 2, 3, 4)]


class Script:
    """Code that collects one word for each of its actions."""

    def __init__(self) -> None:
        self.code, self.end = b"", RESULTS

    def keep(self, *parts: int | bytes) -> None:
        self.code += code(*parts, push(self.end), MSTORE)
        self.end += 32

    def call(self, address: int | bytes, size: int, value: int = 0, gas: int = 600_000) -> None:
        """Calls with the first bytes of the memory, and keeps the first word of the output and the status."""
        self.end += 32
        self.keep(push(gas, address, value, 0, size, self.end - 32, 32), CALL)

    def argument(self, index: int, *parts: int | bytes) -> None:
        self.code += code(*parts, push(32 * index), MSTORE)

    def read_hash(self, depth: int) -> None:
        self.keep(push(depth), NUMBER, SUB, BLOCKHASH)

    def read_slot(self, address: bytes, slot: int) -> None:
        self.argument(0, push(slot))
        self.call(address, 32, gas=50_000)

    def read_account(self, address: bytes) -> None:
        self.keep(push(address), BALANCE)
        self.keep(push(address), EXTCODESIZE)
        self.code += code(push(address, 0, 0, 128), EXTCODECOPY)
        self.keep(push(0, 128), KECCAK256)

    def read_system_contracts(self, depth: int) -> None:
        self.argument(0, push(depth), NUMBER, SUB)
        self.call(HISTORY, 32, gas=50_000)
        self.argument(0, push(depth), TIMESTAMP, SUB)
        self.call(BEACON_ROOTS, 32, gas=50_000)

    def write_slot(self, address: bytes, slot: int, clears: bool) -> None:
        """The value depends on all earlier results."""
        self.argument(1, *([push(0)] if clears else [push(RESULTS, self.end - RESULTS), KECCAK256]))
        self.argument(0, push(slot))
        self.call(address, 64)

    def act(self, random: Random, ballast: int) -> None:
        store = random.choice(STORES)
        match random.randrange(12):
            case 0 | 1:
                self.read_hash(random.choice(DEPTHS))
            case 2:
                self.read_slot(store, random.choice(SLOTS))
            case 3:
                self.read_account(store)
            case 4 | 5:
                self.write_slot(store, random.choice(SLOTS), clears=random.random() < 0.3)
            case 6:
                self.write_slot(STORE, random.randrange(2 * ballast), clears=random.random() < 0.3)
            case 7:
                self.call(random.choice(CHILDREN), 1)
            case 8:
                self.argument(0, push(random.randrange(len(CHILDREN))))
                self.call(FACTORY, 32, gas=800_000)
            case 9:
                self.read_system_contracts(random.choice(DEPTHS))
            case 10:
                address, size = random.choice(list(QUEUES.items()))
                self.code += in_memory(random.randbytes(size))
                self.call(address, size, value=10**6)
            case _:
                address, data = random.choice(precompile_calls())
                self.code += in_memory(data)
                self.call(address, len(data), gas=200_000)


def probe_code() -> bytes:
    """A contract for `eth_call` that returns everything that the transactions read."""
    script = Script()
    for depth in sorted(set(DEPTHS)):
        script.read_hash(depth)
    for depth in (1, 2, 12):
        script.read_system_contracts(depth)
    for store in STORES:
        script.read_account(store)
        for slot in SLOTS:
            script.read_slot(store, slot)
    return code(script.code, push(RESULTS, script.end - RESULTS), RETURN)


def allocation(ballast: int) -> dict:
    """`ballast` is the number of further slots in STORE."""

    def storage(count: int) -> dict:
        return {f"0x{slot:064x}": "0x" + keccak(encode(slot)).hex() for slot in range(count)}

    accounts = {sender(index)[1]: {"balance": hex(10**27)} for index in SENDERS}
    accounts[STORE] = {"code": STORE_CODE, "storage": storage(len(SLOTS) + ballast)}
    accounts |= {child: {"code": STORE_CODE, "storage": storage(20)} for child in CHILDREN[1:]}
    accounts |= {FACTORY: {"code": FACTORY_CODE}, PROBE: {"code": probe_code()}}
    return {
        address.hex(): {"balance": "0x1"} | one | ({"code": "0x" + one["code"].hex(), "nonce": "0x1"} if "code" in one else {})
        for address, one in accounts.items()
    }


def signature(account: int, message: bytes) -> list[int]:
    signed = sender(account)[0].sign_recoverable(keccak(message), hasher=None)
    return [signed[64], int.from_bytes(signed[:32], "big"), int.from_bytes(signed[32:64], "big")]


@dataclass(frozen=True)
class Wallet:
    """The nonces on one branch."""

    ballast: int
    nonces: dict[int, int] = field(default_factory=dict)

    def copy(self) -> "Wallet":
        return replace(self, nonces=dict(self.nonces))

    def next_nonce(self, account: int) -> int:
        self.nonces[account] = self.nonces.get(account, 0) + 1
        return self.nonces[account] - 1

    def transaction(self, random: Random, may_delegate: bool) -> bytes:
        account = random.choice(SENDERS)
        if may_delegate and random.random() < 0.15:
            return self.delegation(random, account)
        script = Script()
        for _ in range(random.randint(1, 5)):
            script.act(random, self.ballast)
        # The script runs as the initialization code of a contract that stays empty.
        data = code(script.code, push(RESULTS, script.end - RESULTS), LOG0)
        # Without a chain ID, it is valid in every fork.
        fields: list[Item] = [self.next_nonce(account), GAS_PRICE, GAS, b"", 10**7, data]
        parity, r, s = signature(account, encode(fields))
        return encode([*fields, 27 + parity, r, s])

    def delegation(self, random: Random, account: int) -> bytes:
        authority, target = random.choice(AUTHORITIES), random.choice([STORE, *CHILDREN, bytes(20)])
        choice: list[Item] = [CHAIN_ID, target, self.next_nonce(authority)]
        choice += signature(authority, b"\5" + encode(choice))
        data = random.choice(SLOTS).to_bytes(32, "big") + random.randbytes(32)
        fields: list[Item] = [CHAIN_ID, self.next_nonce(account), 1, GAS_PRICE, GAS, sender(authority)[1], 0, data, [], [choice]]
        return b"\4" + encode(fields + signature(account, b"\4" + encode(fields)))
