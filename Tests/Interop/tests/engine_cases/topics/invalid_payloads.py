"""Payloads with a correct hash and one defect."""

from ..client import Client, equal, expect_status
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.blocks import Block, unique_hash
from ..model.defects import CANCUN_DEFECTS, DEFECTS, HEADER_DEFECTS, TRANSACTION_DEFECTS
from ..model.transactions import TYPES

SYNCING = (False, True)


def expect_not_valid(status: dict, latest_valid: Block) -> None:
    """Checks the status of a block that a node may reject, or may leave undecided because it lacks data."""
    if status["status"] == "INVALID":
        expect_status(status, "INVALID", status["latestValidHash"] and latest_valid)
    else:
        expect_status(status, "SYNCING ACCEPTED")


def check_rejection(client: Client, defect: str, transaction_type: str, syncing: bool) -> None:
    [parent] = client.head.branch(1)
    valid = parent.child([parent.transaction(type=TYPES[transaction_type])])
    invalid = DEFECTS[defect](valid)
    if syncing:
        expect_status(client.forkchoice(parent), "SYNCING")
        expect_not_valid(client.new_payload(invalid), parent)
        expect_not_valid(client.forkchoice(invalid, invalid.attributes()), parent)
    client.extend([parent])
    expect_status(client.new_payload(invalid), "INVALID", parent)
    expect_not_valid(client.forkchoice(invalid, invalid.attributes()), parent)
    equal(client.eth("getBlockByHash", invalid.hash, False), None)
    expect_not_valid(client.new_payload(invalid.child()), parent)
    client.expect_tag("latest", parent)
    client.extend([valid])


@case(fork=BOTH_FORKS, defect=HEADER_DEFECTS, syncing=SYNCING)
def header(nodes: Nodes, fork: str, defect: str, syncing: bool) -> None:
    check_rejection(nodes.shared(fork), defect, "dynamic-fee", syncing)


@case(defect=CANCUN_DEFECTS, kind=("dynamic-fee", "blob"), syncing=SYNCING)
def cancun_header(nodes: Nodes, defect: str, kind: str, syncing: bool) -> None:
    check_rejection(nodes.shared("cancun"), defect, kind, syncing)


@case(fork=("cancun",), kind=("blob",), defect=TRANSACTION_DEFECTS, syncing=SYNCING)
@case(fork=BOTH_FORKS, kind=("dynamic-fee",), defect=TRANSACTION_DEFECTS, syncing=SYNCING)
@case(fork=BOTH_FORKS, kind=("legacy",), defect=[one for one in TRANSACTION_DEFECTS if one != "tip"], syncing=SYNCING)
def transaction(nodes: Nodes, fork: str, kind: str, defect: str, syncing: bool) -> None:
    check_rejection(nodes.shared(fork), defect, kind, syncing)


@case(fork=BOTH_FORKS)
def unknown_parent_is_not_invalid(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    [valid] = client.head.branch(1)
    orphan = valid.changed(parentHash=unique_hash())
    expect_status(client.new_payload(orphan), "SYNCING ACCEPTED")
    expect_status(client.forkchoice(orphan, orphan.attributes()), "SYNCING")
    client.extend([valid])


@case(fork=("cancun",), defect=("beacon-root",))
@case(fork=BOTH_FORKS, defect=("state-root",))
def building_continues_on_the_parent(nodes: Nodes, fork: str, defect: str) -> None:
    client = nodes.shared(fork)
    parent = client.extend(client.head.branch(1))
    expect_status(client.new_payload(DEFECTS[defect](parent.branch(1)[0])), "INVALID", parent)
    client.produce()
