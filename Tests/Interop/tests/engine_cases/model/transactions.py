"""Signed legacy, EIP-1559 and blob transactions."""

from dataclasses import dataclass
from functools import cached_property

from chains import CHAIN_ID, sender
from coding import Item, encode, keccak

from .kzg import Blob, blob

GWEI = 10**9
LEGACY, DYNAMIC_FEE, BLOB = 0, 2, 3
TYPES = {"legacy": LEGACY, "dynamic-fee": DYNAMIC_FEE, "blob": BLOB}
# A contract that stores PREVRANDAO in the slot of the block number: PREVRANDAO NUMBER SSTORE.
RECORDER, RECORDER_CODE = b"\xaa" * 20, bytes.fromhex("444355")

# Every transaction that was signed, by its encoding. The model looks up the transactions of a built payload here.
SIGNED: dict[bytes, "Transaction"] = {}


@dataclass(frozen=True)
class Transaction:
    account: int
    nonce: int
    type: int = DYNAMIC_FEE
    to: bytes = RECORDER
    value: int = 0
    data: bytes = b""
    gas: int = 75_000
    max_fee: int = 30 * GWEI
    max_tip: int = 2 * GWEI
    max_blob_fee: int = 100
    # The arguments of `kzg.blob`. Only a blob transaction uses them.
    blob_ids: tuple[int, ...] = (1,)
    chain_id: int = CHAIN_ID
    has_valid_signature: bool = True

    @property
    def sender(self) -> bytes:
        return sender(self.account)[1]

    @property
    def blobs(self) -> list[Blob]:
        return [blob(k) for k in self.blob_ids] if self.type == BLOB else []

    @property
    def hash(self) -> bytes:
        return keccak(self.encoded)

    @property
    def prefix(self) -> bytes:
        """The type byte of the transaction and of its receipt (EIP-2718)."""
        return bytes([self.type]) if self.type else b""

    def tip(self, base_fee: int) -> int:
        return self.max_fee - base_fee if self.type == LEGACY else min(self.max_tip, self.max_fee - base_fee)

    def signature(self, fields: list[Item]) -> list[int]:
        signature = sender(self.account)[0].sign_recoverable(keccak(self.prefix + encode(fields)), hasher=None)
        r, s = int.from_bytes(signature[:32], "big"), int.from_bytes(signature[32:64], "big")
        return [signature[64], r, s if self.has_valid_signature else s - 1]

    @cached_property
    def fields(self) -> list[Item]:
        call = [self.gas, self.to, self.value, self.data]
        if self.type == LEGACY:
            fields = [self.nonce, self.max_fee, *call]
            parity, r, s = self.signature([*fields, self.chain_id, 0, 0])
            return [*fields, 35 + 2 * self.chain_id + parity, r, s]
        fields = [self.chain_id, self.nonce, self.max_tip, self.max_fee, *call, []]
        if self.type == BLOB:
            fields += [self.max_blob_fee, [one.versioned_hash for one in self.blobs]]
        return fields + self.signature(fields)

    @cached_property
    def encoded(self) -> bytes:
        encoded = self.prefix + encode(self.fields)
        SIGNED[encoded] = self
        return encoded

    @property
    def pooled(self) -> bytes:
        """The network encoding, which includes the blobs."""
        plain, blobs = self.encoded, self.blobs
        sidecar = [[one.data for one in blobs], [one.commitment for one in blobs], [one.proof for one in blobs]]
        return self.prefix + encode([self.fields, *sidecar]) if blobs else plain

    @property
    def body_item(self) -> Item:
        """The transaction as an item of a block body."""
        return self.encoded if self.type else self.fields
