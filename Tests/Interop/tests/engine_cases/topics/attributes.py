"""Payload attributes and payload IDs."""

from ..client import (
    INVALID_ATTRIBUTES,
    UNKNOWN_PAYLOAD,
    equal,
    expect_error,
    expect_status,
)
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.blocks import Withdrawal, unique_hash

# Changes that make attributes invalid, as functions of the parent block.
INVALID = {
    "zero-timestamp": lambda _: {"timestamp": 0},
    "parent-timestamp": lambda parent: {"timestamp": parent["timestamp"]},
}
INVALID_IN_CANCUN = {
    "no-beacon-root": lambda _: {"parentBeaconBlockRoot": None},
    "no-withdrawals": lambda _: {"withdrawals": None},
    "no-prev-randao": lambda _: {"prevRandao": None},
}
WITHDRAWAL = Withdrawal(1, 2, b"\3" * 20, 4)


@case(fork=("cancun",), defect=INVALID_IN_CANCUN, syncing=(False, True))
@case(fork=BOTH_FORKS, defect=INVALID, syncing=(False, True))
def invalid(nodes: Nodes, fork: str, defect: str, syncing: bool) -> None:
    """The forkchoice state is processed before the attributes, and stays applied if they are rejected."""
    client = nodes.shared(fork)
    block = client.head.child()
    attributes = block.attributes(**(INVALID | INVALID_IN_CANCUN)[defect](block))
    if syncing:
        expect_status(client.forkchoice(block, attributes), "SYNCING")
    else:
        client.insert([block])
        expect_error(INVALID_ATTRIBUTES, client.forkchoice, block, attributes)
        client.expect_tag("latest", block)
    client.extend([block])


@case(fork=BOTH_FORKS)
def payload_id_depends_on_every_attribute(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    base = client.head.attributes()
    changes = [{}, {"timestamp": base["timestamp"] + 1}, {"prevRandao": unique_hash()}]
    changes.append({"suggestedFeeRecipient": b"\5" * 20})
    if fork == "cancun":
        base["withdrawals"] = [WITHDRAWAL]
        others = {"index": 9, "validatorIndex": 9, "address": b"\x09" * 20, "amount": 9}
        changes += [{"withdrawals": [WITHDRAWAL._replace(**{name: value})]} for name, value in others.items()]
        changes += [{"withdrawals": []}, {"withdrawals": [WITHDRAWAL] * 2}, {"parentBeaconBlockRoot": unique_hash()}]
    ids = [client.forkchoice(client.head, base | change)["payloadId"] for change in changes]
    assert len(set(ids)) == len(changes), ids
    equal(client.forkchoice(client.head, base | changes[-1])["payloadId"], ids[-1])


@case(version=range(1, 7))
def unknown_payload_id(nodes: Nodes, version: int) -> None:
    expect_error(UNKNOWN_PAYLOAD, nodes.shared("cancun").call, f"getPayloadV{version}", b"\x77" * 8)
