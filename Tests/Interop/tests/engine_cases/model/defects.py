"""Ways to make a block invalid while its hash stays correct. Each expects a block with one call of the recorder."""

from collections.abc import Callable
from dataclasses import replace

from chains import CHAIN_ID, FUNDS

from .blocks import Block, unique_hash
from .state import GAS_PER_BLOB

Defect = Callable[[Block], Block]


def in_transaction(**fields: object) -> Defect:
    return lambda block: replace(block, transactions=[replace(block.transactions[0], **fields)])


def empty_with_wrong_state_root(block: Block) -> Block:
    return block.parent.child().changed(stateRoot=unique_hash())


HEADER_DEFECTS: dict[str, Defect] = {
    "state-root": lambda block: block.changed(stateRoot=unique_hash()),
    "state-root-of-empty-block": empty_with_wrong_state_root,
    "receipts-root": lambda block: block.changed(receiptsRoot=unique_hash()),
    "number": lambda block: block.changed(blockNumber=block.number - 1),
    "gas-limit": lambda block: block.changed(gasLimit=2 * block["gasLimit"]),
    "gas-used": lambda block: block.changed(gasUsed=block["gasUsed"] - 1),
    "timestamp": lambda block: block.parent.child(block.transactions, block.parent.attributes(seconds=0)),
    "prev-randao": lambda block: block.changed(prevRandao=unique_hash()),
    "missing-transaction": lambda block: replace(block, transactions=[]),
}
TRANSACTION_DEFECTS: dict[str, Defect] = {
    "signature": in_transaction(has_valid_signature=False),
    "nonce": lambda block: in_transaction(nonce=block.transactions[0].nonce + 1)(block),
    "fee-cap": in_transaction(max_fee=0, max_tip=0),
    "tip": in_transaction(max_tip=31 * 10**9),
    "gas": in_transaction(gas=20_999),
    "value": in_transaction(value=2 * FUNDS),
    "chain-id": in_transaction(chain_id=CHAIN_ID + 1),
}
CANCUN_DEFECTS: dict[str, Defect] = {
    "beacon-root": lambda block: block.changed(parentBeaconBlockRoot=unique_hash()),
    "blob-gas-plus-one": lambda block: block.changed(blobGasUsed=block["blobGasUsed"] + 1),
    "blob-gas-plus-one-blob": lambda block: block.changed(blobGasUsed=block["blobGasUsed"] + GAS_PER_BLOB),
    "excess-blob-gas": lambda block: block.changed(excessBlobGas=block["excessBlobGas"] + 1),
}
DEFECTS = HEADER_DEFECTS | TRANSACTION_DEFECTS | CANCUN_DEFECTS


def invalid_branch(ancestor: Block, length: int, position: int, defect: str) -> list[Block]:
    """Returns descendants of which the one at `position`, counted from 1, is invalid."""
    chain = ancestor.branch(position)
    chain[-1] = DEFECTS[defect](chain[-1])
    return chain + chain[-1].branch(length - position)
