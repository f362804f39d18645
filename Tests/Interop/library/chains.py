"""Chains for measurements, as files that `starling db import` and `geth import` read. The same sizes give the same chain.

They have the rules of Shanghai and no seals. Their transactions are so simple that roots and gas are known without an EVM; each
program checks them when it imports the file.
"""

import itertools
import json
import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import coincurve

from coding import Item, encode, joined, keccak
from merkle import Trie, list_root

CHAIN_ID = 20_262
GAS_LIMIT = 30_000_000
# Too low to fall further, and no block is full enough to raise it.
BASE_FEE = 7
TIP = 10**9
FUNDS = 10**24
START = 1_700_000_000
SENDERS = 250
COINBASE = b"\xfe" * 20
NO_CODE, NO_OMMERS, EMPTY_ROOT = keccak(b""), keccak(b"\xc0"), Trie().root()

TRANSFERS = 40
# The number of transactions in a block of `FullBlocks`. Every fourth has a log.
FULL_BLOCK = 200
# Each tenth block has a log. It is of one of these contracts, and has one of these topics.
LOG_INTERVAL = 10
LOGGERS = [keccak(b"logger %d" % index)[12:] for index in range(100)]
TOPICS = [keccak(b"topic %d" % index) for index in range(97)]
# PUSH0 CALLDATALOAD PUSH0 PUSH0 LOG1
LOGGER_CODE, LOGGER_GAS = bytes.fromhex("5f355f5fa1"), 2 + 3 + 2 + 2 + 750

# A block of `BusyBlocks` has five calls of this contract. Each logs a transfer to 100 consecutive holders, from the highest down.
EMITTER, BATCHES, BATCH_LOGS = keccak(b"emitter")[12:], 5, 100
TRANSFER_TOPIC = keccak(b"Transfer(address,address,uint256)")
EMITTER_CODE = bytes.fromhex(f"60{BATCH_LOGS:02x}5b60019003805f3501805f5280197f{TRANSFER_TOPIC.hex()}60205fa380600257")
EMITTER_GAS = 6 + 1815 * BATCH_LOGS
# The number of logs of each holder, whatever the length of the chain.
HOLDER_LOGS = 10
CONTRACTS = dict.fromkeys(LOGGERS, LOGGER_CODE) | {EMITTER: EMITTER_CODE}

Logs = tuple[bytes, int]  # their RLP, their bloom filter
NO_LOGS = (b"\xc0", 0)
Transaction = tuple[bytes, int, Logs]  # its bytes, the gas that it uses, its logs


@cache
def sender(index: int) -> tuple[coincurve.PrivateKey, bytes]:
    """The key and the address of a funded account."""
    key = coincurve.PrivateKey(keccak(b"sender %d" % index))
    return key, keccak(key.public_key.format(False)[1:])[12:]


def signed(index: int, nonce: int, recipient: bytes, value: int, gas: int = 21_000, data: bytes = b"") -> bytes:
    fields = [encode(field) for field in (CHAIN_ID, nonce, TIP, 2 * TIP, gas, recipient, value, data, [])]
    signature = sender(index)[0].sign_recoverable(keccak(b"\2" + joined(fields)), hasher=None)
    parts = (signature[64:], signature[:32], signature[32:64])
    return b"\2" + joined(fields + [encode(part.lstrip(b"\0")) for part in parts])


def transfers() -> Iterator[bytes]:
    """Transfers for a pool, by all senders in turn, on a chain without transactions."""
    for number in itertools.count():
        yield signed(number % SENDERS, number // SENDERS, keccak(encode(number))[12:], 1)


def encoded_logs(logs: list[Item]) -> Logs:
    bloom = 0
    for digest in map(keccak, {value for address, topics, _ in logs for value in (address, *topics)}):
        for at in (0, 2, 4):
            bloom |= 1 << (int.from_bytes(digest[at : at + 2], "big") & 2047)
    return encode(logs), bloom


def first_holder(group: int) -> int:
    return int.from_bytes(keccak(b"holders %d" % group)[12:], "big")


def batch_logs(group: int) -> Logs:
    """The emitter's logs. The sender of each transfer is the complement of its recipient, so it is as rare."""
    first = first_holder(group)
    holders = reversed(range(first, first + BATCH_LOGS))
    words = (((~holder).to_bytes(32, "big", signed=True), holder.to_bytes(32, "big")) for holder in holders)
    return encoded_logs([[EMITTER, [TRANSFER_TOPIC, source, holder], holder] for source, holder in words])


class Builder:
    """Makes one block after the other, and keeps their state."""

    def __init__(self) -> None:
        self.random = random.Random(1)
        self.nonces: Counter[bytes] = Counter()
        self.balances: Counter[bytes] = Counter()
        self.state = Trie()
        for index in range(SENDERS):
            self.pay(sender(index)[1], FUNDS)
        for address, code in CONTRACTS.items():
            self.state.put(keccak(address).hex(), encode([0, 0, EMPTY_ROOT, keccak(code)]))
        self.number, self.withdrawn, self.root = -1, 0, self.state.root()
        self.head = bytes(32)
        self.block()

    def pay(self, address: bytes, amount: int) -> None:
        self.balances[address] += amount
        self.state.put(keccak(address).hex(), encode([self.nonces[address], self.balances[address], EMPTY_ROOT, NO_CODE]))

    def send(self, recipient: bytes, value: int, gas: int, data: bytes = b"") -> bytes:
        index = self.random.randrange(SENDERS)
        address = sender(index)[1]
        self.nonces[address] += 1
        self.pay(address, -value - gas * (BASE_FEE + TIP))
        self.pay(COINBASE, gas * TIP)
        return signed(index, self.nonces[address] - 1, recipient, value, gas, data)

    def transfer(self) -> Transaction:
        recipient, value = keccak(encode(self.random.randrange(1000)))[12:], self.random.randrange(1, 10**15)
        self.pay(recipient, value)
        return self.send(recipient, value, 21_000), 21_000, NO_LOGS

    def log(self) -> Transaction:
        address, topic = self.random.choice(LOGGERS), self.random.choice(TOPICS)
        return self.call(address, topic, LOGGER_GAS, encoded_logs([[address, [topic], b""]]))

    def call(self, contract: bytes, data: bytes, execution_gas: int, logs: Logs) -> Transaction:
        gas = 21_000 + execution_gas + sum(16 if byte else 4 for byte in data)
        return self.send(contract, 0, gas, data), gas, logs

    def withdrawal(self) -> bytes:
        """One that makes an account."""
        address, gwei = self.random.randbytes(20), self.random.randrange(1, 10**9)
        self.state.put(keccak(address).hex(), encode([0, gwei * 10**9, EMPTY_ROOT, NO_CODE]))
        self.withdrawn += 1
        return encode([self.withdrawn - 1, 1, address, gwei])

    def block(self, transactions: tuple[Transaction, ...] = (), withdrawals: tuple[bytes, ...] = ()) -> bytes:
        self.number += 1
        gas, bloom, receipts, roots = 0, 0, [], [EMPTY_ROOT] * 3
        for _, used, (logs, bits) in transactions:
            gas += used
            bloom |= bits
            receipts.append(b"\2" + joined([encode(1), encode(gas), encode(bits.to_bytes(256, "big")), logs]))
        if transactions or withdrawals:
            roots = [list_root(values) for values in ([one[0] for one in transactions], receipts, list(withdrawals))]
            self.root = self.state.root()
        randao = keccak(self.head) if self.number else bytes(32)
        header = encode([
            self.head, NO_OMMERS, COINBASE, self.root, *roots[:2], bloom.to_bytes(256, "big"), 0,
            self.number, GAS_LIMIT, gas, START + 12 * self.number, b"", randao, bytes(8), BASE_FEE, roots[2],
        ])  # fmt: skip
        self.head = keccak(header)
        return joined([header, encode([one[0] for one in transactions]), b"\xc0", joined(list(withdrawals))])


def genesis() -> str:
    forks = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london"
    config = {"chainId": CHAIN_ID, "terminalTotalDifficulty": 0, "shanghaiTime": 0}
    config |= {f"{fork}Block": 0 for fork in forks.split()}
    alloc = {sender(index)[1].hex(): {"balance": hex(FUNDS)} for index in range(SENDERS)}
    alloc |= {address.hex(): {"balance": "0x0", "code": "0x" + code.hex()} for address, code in CONTRACTS.items()}
    header = {"timestamp": hex(START), "gasLimit": hex(GAS_LIMIT), "difficulty": "0x0", "baseFeePerGas": hex(BASE_FEE)}
    return json.dumps({"config": config, "coinbase": "0x" + COINBASE.hex(), "extraData": "0x", "alloc": alloc} | header)


def sealed_genesis(base: dict, validators: list[bytes]) -> dict:
    """Clique for one validator, and QBFT for several."""
    config = {name: value for name, value in base["config"].items() if name.endswith("Block") or name == "chainId"}
    sealed = base | {"config": config, "difficulty": "0x1", "coinbase": "0x" + bytes(20).hex()}
    if len(validators) == 1:
        config["clique"] = {"period": 1, "epoch": 30_000}
        return sealed | {"extraData": "0x" + (bytes(32) + validators[0] + bytes(65)).hex()}
    config["qbft"] = {"blockperiodseconds": 1, "requesttimeoutseconds": 4}
    extra = encode([bytes(32), sorted(validators), [], 0, []])
    return sealed | {"extraData": "0x" + extra.hex(), "mixHash": "0x" + b"ctical byzantine fault tolerance".hex()}


@dataclass(frozen=True)
class History:
    """A long chain with logs. Its last `full` blocks have transfers in place of them."""

    blocks: int
    full: int = 0
    transfers: int = TRANSFERS

    @property
    def name(self) -> str:
        return f"history-{self.blocks}-{self.full}-{self.transfers}"

    def write(self, path: Path) -> None:
        builder = Builder()
        with open(path, "wb") as file:
            for number in range(1, self.blocks + 1):
                if number > self.blocks - self.full:
                    file.write(builder.block(tuple(builder.transfer() for _ in range(self.transfers))))
                else:
                    file.write(builder.block(() if number % LOG_INTERVAL else (builder.log(),)))


@dataclass(frozen=True)
class Accounts:
    """A chain whose withdrawals make accounts. Empty blocks follow: a node fetches the state of a block before the head."""

    count: int

    @property
    def name(self) -> str:
        return f"accounts-{self.count}"

    def write(self, path: Path) -> None:
        builder = Builder()
        with open(path, "wb") as file:
            for count in [min(1000, self.count - made) for made in range(0, self.count, 1000)] + [0] * 140:
                withdrawals = tuple(builder.withdrawal() for _ in range(count))
                file.write(builder.block(withdrawals=withdrawals))


@dataclass(frozen=True)
class FullBlocks:
    """A chain whose first `old` blocks and whose head are full. The empty blocks between them make the first ones old."""

    old: int

    @property
    def name(self) -> str:
        return f"full-blocks-{self.old}"

    def write(self, path: Path) -> None:
        builder = Builder()
        with open(path, "wb") as file:
            for count in [FULL_BLOCK] * self.old + [0] * 256 + [FULL_BLOCK]:
                transactions = tuple(builder.transfer() if index % 4 else builder.log() for index in range(count))
                file.write(builder.block(transactions))


@dataclass(frozen=True)
class BusyBlocks:
    """A chain with 500 logs and 1,000 distinct topics in each block, which saturate its bloom filter."""

    blocks: int

    @property
    def name(self) -> str:
        return f"busy-blocks-{self.blocks}"

    @property
    def groups(self) -> int:
        return self.blocks * BATCHES // HOLDER_LOGS

    def write(self, path: Path) -> None:
        builder = Builder()
        calls = [(first_holder(group).to_bytes(32, "big"), batch_logs(group)) for group in range(self.groups)] * HOLDER_LOGS
        builder.random.shuffle(calls)
        with open(path, "wb") as file:
            for at in range(0, len(calls), BATCHES):
                transactions = tuple(builder.call(EMITTER, data, EMITTER_GAS, logs) for data, logs in calls[at : at + BATCHES])
                file.write(builder.block(transactions))


Chain = History | Accounts | FullBlocks | BusyBlocks
