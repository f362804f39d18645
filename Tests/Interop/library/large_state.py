"""A proof-of-stake chain with many accounts and one large contract that changes in every block. go-ethereum builds it."""

import random

from eth_account import Account
from sha3 import keccak_256

from beacon import Beacon, Engine
from nodes import Node
from traffic import GWEI, KEYS, assemble

CHAIN_ID = 20_263
GAS_LIMIT = 300_000_000
# Every block calls this address with its beacon root (EIP-4788).
CONTRACT = "0x000F3df6D732807Ef1319fB7B8bB8522d0Beac02"
SLOTS_PER_BLOCK, ACCOUNTS_PER_BLOCK = 5_000, 1_000
# The input is a list of 4-byte slot numbers. Each slot is set to NUMBER << 64 | slot.
CODE = assemble(
    0x36,
    "next:", 0x80, 0x15, "end", 0x57,
    0x60, 4, 0x90, 0x03,
    0x80, 0x35, 0x60, 224, 0x1C,
    0x80, 0x43, 0x60, 64, 0x1B, 0x17, 0x90, 0x55,
    "next", 0x56,
    "end:",
)  # fmt: skip
SENDER = Account.from_key(KEYS[0])
FIRST_ACCOUNT = 4_096


def genesis() -> dict:
    forks = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london"
    config = {"chainId": CHAIN_ID, "terminalTotalDifficulty": 0, "shanghaiTime": 0, "cancunTime": 0}
    config |= {f"{fork}Block": 0 for fork in forks.split()}
    config["blobSchedule"] = {"cancun": {"target": 3, "max": 6, "baseFeeUpdateFraction": 3338477}}
    alloc = {CONTRACT: {"balance": "0x0", "nonce": "0x1", "code": "0x" + CODE.hex()}, SENDER.address: {"balance": hex(10**27)}}
    return {"config": config, "alloc": alloc, "timestamp": hex(1_700_000_000), "gasLimit": hex(GAS_LIMIT), "difficulty": "0x0"}


def in_trie_order(numbers: range, width: int) -> list[int]:
    """Inserting keys in this order touches few trie nodes per block, which builds the state ten times faster."""
    return sorted(numbers, key=lambda number: keccak_256(number.to_bytes(width, "big")).digest()[:8])


def withdrawal(index: int, account: int) -> dict:
    return {"index": hex(index), "validatorIndex": "0x1", "amount": "0x1", "address": f"0x{account:040x}"}


def write_slots(slots: list[int], nonce: int) -> str:
    data = b"".join(slot.to_bytes(4, "big") for slot in slots)
    fields = {"chainId": CHAIN_ID, "nonce": nonce, "to": CONTRACT, "gas": 30_000 * (len(slots) + 1), "gasPrice": GWEI, "data": data}
    return "0x" + bytes(SENDER.sign_transaction(fields).raw_transaction).hex()


class LargeChain(Beacon):
    """Continues from the head of `builder`, which must serve the `testing` namespace. Each new block changes 16 random accounts and 8 random slots."""

    latest: tuple[int, list]

    def __init__(self, builder: Node, accounts: int, slots: int) -> None:
        head = builder.block()
        super().__init__(genesis(), builder.block("0x0")["hash"], Engine(builder.engine, builder.secret, builder.address))
        self.head, self.time = head["hash"], int(head["timestamp"], 16)
        self.builder, self.accounts, self.slots = builder, accounts, slots
        self.random = random.Random(1)

    def attributes(self, moment: int) -> dict:
        accounts = (FIRST_ACCOUNT + self.random.randrange(self.accounts) for _ in range(16))
        return super().attributes(moment) | {
            "parentBeaconBlockRoot": "0x" + "".join(f"{self.random.randrange(self.slots):08x}" for _ in range(8)),
            "withdrawals": [withdrawal(index, account) for index, account in enumerate(accounts)],
        }

    def build(self, moment: int, parent: str | None = None, wait: float = 0.0) -> tuple[int, list]:
        self.latest = super().build(moment, parent, wait)
        return self.latest

    def grow(self, count: int) -> None:
        for _ in range(count):
            self.add_block()

    def add_busy_block(self) -> tuple[int, list]:
        """Adds a block of 200 transactions that write 5 random slots each. Returns the arguments for `tell`."""
        first = int(self.builder.call("eth_getTransactionCount", SENDER.address, "latest"), 16)
        transactions = [write_slots(self.random.sample(range(self.slots), 5), nonce) for nonce in range(first, first + 200)]
        self.time += 12
        attributes = self.attributes(self.time)
        payload = self.builder.call("testing_buildBlockV1", self.head, attributes, transactions, None)["executionPayload"]
        block = (3, [payload, [], attributes["parentBeaconBlockRoot"]])
        for engine in self.engines:
            self.tell(engine, *block)
        self.head = payload["blockHash"]
        return block

    def fill(self) -> None:
        """Creates the accounts and slots."""
        accounts = in_trie_order(range(FIRST_ACCOUNT, FIRST_ACCOUNT + self.accounts), 20)
        slots = in_trie_order(range(self.slots), 32)
        blocks = max(200, -(-self.accounts // ACCOUNTS_PER_BLOCK), -(-self.slots // SLOTS_PER_BLOCK))

        def share(keys: list[int], block: int) -> list[int]:
            return keys[len(keys) * block // blocks : len(keys) * (block + 1) // blocks]

        for block in range(blocks):
            self.time += 12
            withdrawals = [withdrawal(index, account) for index, account in enumerate(share(accounts, block))]
            transaction = write_slots(share(slots, block), nonce=block)
            attributes = self.attributes(self.time) | {"withdrawals": withdrawals}
            self.head = self.builder.call("testing_commitBlockV1", attributes, [transaction], None)
            if block % 250 == 0:
                print(f"building the state: block {block} of {blocks}", flush=True)
        self.grow(128)
