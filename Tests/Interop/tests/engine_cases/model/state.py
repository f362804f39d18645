"""The world state, and the effect of the few kinds of transactions that the cases send."""

from copy import copy
from dataclasses import dataclass, field, replace
from typing import Self

from coding import encode, keccak
from merkle import Trie

from .transactions import RECORDER, Transaction

GAS_PER_BLOB = 1 << 17


def updated(trie: Trie, key: bytes, value: bytes) -> Trie:
    """Returns a secure trie with a new value. It copies the nodes on the key's path and shares the rest."""
    root = node = copy(trie)
    path = rest = keccak(key).hex()
    while node.children and rest.startswith(node.path):
        node.children = dict(node.children)
        digit, rest = rest[len(node.path)], rest[len(node.path) + 1 :]
        if digit not in node.children:
            break
        node.children[digit] = copy(node.children[digit])
        node = node.children[digit]
    root.put(path, value)
    return root


@dataclass(frozen=True)
class Account:
    nonce: int = 0
    balance: int = 0
    code: bytes = b""
    storage: Trie = field(default_factory=Trie)


@dataclass
class State:
    accounts: dict[bytes, Account] = field(default_factory=dict)
    trie: Trie = field(default_factory=Trie)

    def copy(self) -> Self:
        return replace(self, accounts=dict(self.accounts))

    def __getitem__(self, address: bytes) -> Account:
        return self.accounts.get(address) or Account()

    def update(self, address: bytes, **fields: object) -> None:
        account = self.accounts[address] = replace(self[address], **fields)
        encoded = encode([account.nonce, account.balance, account.storage.root(), keccak(account.code)])
        self.trie = updated(self.trie, address, encoded)

    def credit(self, address: bytes, amount: int) -> None:
        if amount:
            self.update(address, balance=self[address].balance + amount)

    def store(self, address: bytes, slot: int, value: bytes) -> None:
        """Writes a storage slot. The value must not be zero, because the trie can't delete."""
        storage = updated(self[address].storage, slot.to_bytes(32, "big"), encode(value.lstrip(b"\0")))
        self.update(address, storage=storage)

    def apply(self, transaction: Transaction, header: dict, blob_fee: int) -> int:
        """Executes a transfer, a call of the recorder, or a creation whose code only stops. Returns the gas used."""
        assert transaction.nonce == self[transaction.sender].nonce, "the transaction's nonce is out of order"
        gas = 21_000 + 16 * len(transaction.data) - 12 * transaction.data.count(0)
        if transaction.to == RECORDER:
            before = self[RECORDER].storage.reference()
            self.store(RECORDER, header["blockNumber"], header["prevRandao"])
            gas += 4 + (2_200 if self[RECORDER].storage.reference() == before else 22_100)
        elif not transaction.to:
            self.update(keccak(encode([transaction.sender, transaction.nonce]))[12:], nonce=1)
            gas += 32_000 + (2 * -(-len(transaction.data) // 32) if "withdrawalsRoot" in header else 0)
        tip = transaction.tip(header["baseFeePerGas"])
        fee = gas * (header["baseFeePerGas"] + tip) + len(transaction.blobs) * GAS_PER_BLOB * blob_fee
        balance = self[transaction.sender].balance - fee - transaction.value
        self.update(transaction.sender, nonce=transaction.nonce + 1, balance=balance)
        self.credit(transaction.to, transaction.value)
        self.credit(header["feeRecipient"], gas * tip)
        return gas
