"""The checks of newPayload that need no parent block, and so apply while the node is syncing too."""

from ..client import INVALID_PARAMS, Client, expect_error, expect_status
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.blocks import Block, unique_hash
from ..model.genesis import SCHEDULES
from ..model.kzg import blob
from ..model.transactions import BLOB

# Wrong lists of versioned hashes, as functions of the right one.
WRONG_HASHES = {
    "last-missing": lambda hashes: hashes[:-1],
    "one-more": lambda hashes: [*hashes, blob(9).versioned_hash],
    "reversed": lambda hashes: hashes[::-1],
    "duplicate": lambda hashes: [*hashes, hashes[-1]],
    "other-blob": lambda hashes: [*hashes[:-1], blob(9).versioned_hash],
    "other-version": lambda hashes: [*hashes[:-1], b"\2" + hashes[-1][1:]],
    "empty": lambda _: [],
}


def parent_block(client: Client, syncing: bool) -> Block:
    """Returns the head, or an announced block that the node lacks."""
    client.extend(client.head.branch(1))
    if not syncing:
        return client.head
    missing = client.head.child()
    expect_status(client.forkchoice(missing), "SYNCING")
    return missing


def rejection(block: Block) -> str:
    # Shanghai replaced INVALID_BLOCK_HASH with INVALID. Consensus clients accept both from V1.
    return "INVALID INVALID_BLOCK_HASH" if block.version == 1 else "INVALID"


@case(fork=SCHEDULES, syncing=(False, True), side_chain=(False, True))
def wrong_block_hash(nodes: Nodes, fork: str, syncing: bool, side_chain: bool) -> None:
    client = nodes.shared(fork)
    parent = parent_block(client, syncing)
    block, wrong = (parent.parent if side_chain else parent).child(), unique_hash()
    expect_status(client.new_payload(block, blockHash=wrong), rejection(block))
    expect_status(client.new_payload(block.child().changed(parentHash=wrong)), "SYNCING ACCEPTED INVALID")


@case(fork=BOTH_FORKS, syncing=(False, True))
def block_hash_equals_parent_hash(nodes: Nodes, fork: str, syncing: bool) -> None:
    client = nodes.shared(fork)
    block = parent_block(client, syncing).child()
    expect_status(client.new_payload(block, blockHash=block.parent.hash), rejection(block))
    client.extend([block.parent, block])


@case(encoded=("0x", "0x02c0"), syncing=(False, True))
def undecodable_transaction(nodes: Nodes, encoded: str, syncing: bool) -> None:
    client = nodes.shared("cancun")
    expect_status(client.new_payload(parent_block(client, syncing).child(), transactions=[encoded]), "INVALID")


@case(change=(*WRONG_HASHES, "null", "without-blobs"), syncing=(False, True))
def versioned_hashes(nodes: Nodes, change: str, syncing: bool) -> None:
    client = nodes.shared("cancun")
    parent = parent_block(client, syncing)
    block = parent.child([parent.transaction(type=BLOB, blob_ids=(1, 2)), parent.transaction(1, type=BLOB, blob_ids=(3,))])
    if change == "null":
        expect_error(INVALID_PARAMS, client.call, "newPayloadV3", block.payload, None, block["parentBeaconBlockRoot"])
    elif change == "without-blobs":
        expect_status(client.new_payload(parent.child(), block.versioned_hashes), "INVALID")
    else:
        expect_status(client.new_payload(block, WRONG_HASHES[change](block.versioned_hashes)), "INVALID")
    # The block itself is valid, so the node must not have cached the rejection.
    client.extend([parent, block])
