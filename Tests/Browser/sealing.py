"""Builds Clique and QBFT headers with web3.py's libraries, independently of Starling and of the browser peer."""

from typing import NamedTuple

import rlp
from eth_keys import keys
from eth_utils import keccak

# Test keys by letter, in ascending order of their addresses.
KEYS = dict(zip("ABCDEF", sorted((keys.PrivateKey(bytes([n]) * 32) for n in range(1, 7)), key=lambda key: key.public_key.to_address())))
EMPTY_ROOT = keccak(rlp.encode(b""))
BFT_MIX_HASH = b"ctical byzantine fault tolerance"
FIELDS = {
    "parentHash": bytes(32),
    "sha3Uncles": keccak(rlp.encode([])),
    "miner": bytes(20),
    "stateRoot": EMPTY_ROOT,
    "transactionsRoot": EMPTY_ROOT,
    "receiptsRoot": EMPTY_ROOT,
    "logsBloom": bytes(256),
    "difficulty": 1,
    "number": 0,
    "gasLimit": 30_000_000,
    "gasUsed": 0,
    "timestamp": 0,
    "extraData": b"",
    "mixHash": bytes(32),
    "nonce": bytes(8),
}


class Header(NamedTuple):
    fields: dict
    hash: bytes

    @property
    def items(self):
        return list(self.fields.values())

    @property
    def encoded(self):
        return rlp.encode(self.items).hex()


def address(letter):
    return KEYS[letter].public_key.to_canonical_address()


def addresses(letters):
    return ["0x" + address(letter).hex() for letter in letters]


def digest(fields, extra_data):
    return keccak(rlp.encode(list((fields | {"extraData": extra_data}).values())))


def child_fields(parent):
    if parent is None:
        return FIELDS
    return FIELDS | {"parentHash": parent.hash, "number": parent.fields["number"] + 1, "timestamp": parent.fields["timestamp"] + 1}


def clique(parent, signer, difficulty=1, vote="", listed="", **changes):
    """A Clique header; the genesis header if `parent` is None. `vote` is like "+B", and `listed` names the signers in the extra data."""
    fields = child_fields(parent) | {"difficulty": difficulty}
    if vote:
        fields |= {"miner": address(vote[1]), "nonce": b"\xff" * 8 if vote[0] == "+" else bytes(8)}
    fields |= changes
    unsealed = bytes(32) + b"".join(map(address, listed))
    extra_data = unsealed + (KEYS[signer].sign_msg_hash(digest(fields, unsealed)).to_bytes() if signer else bytes(65))
    return Header(fields | {"extraData": extra_data}, digest(fields, extra_data))


def qbft(parent, validators, sealers="", proposer="A", vote="", round_number=0, **changes):
    """A QBFT header; the genesis header if `parent` is None."""
    fields = child_fields(parent) | {"miner": address(proposer), "mixHash": BFT_MIX_HASH} | changes
    start = [bytes(32), [address(letter) for letter in validators], [address(vote[1]), 0xFF * (vote[0] == "+")] if vote else []]
    seals = [KEYS[sealer].sign_msg_hash(digest(fields, rlp.encode([*start, round_number, []]))).to_bytes() for sealer in sealers]
    return Header(fields | {"extraData": rlp.encode([*start, round_number, seals])}, digest(fields, rlp.encode([*start, 0, []])))
