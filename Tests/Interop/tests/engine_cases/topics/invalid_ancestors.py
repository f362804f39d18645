"""Branches with an invalid block below their tip, delivered by the consensus client or by a peer."""

from scripted_peers import BlockServer

from ..client import expect_status
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.defects import HEADER_DEFECTS, TRANSACTION_DEFECTS, invalid_branch

LENGTH = 10
# A header with a wrong number doesn't link to its parent, so it is a peer's fault and proves nothing about the chain.
DOWNLOADED_DEFECTS = [name for name in HEADER_DEFECTS | TRANSACTION_DEFECTS if name != "number"]


@case(fork=BOTH_FORKS, position=(1, 9, 10), defect=("state-root", "state-root-of-empty-block"))
def from_new_payload(nodes: Nodes, fork: str, position: int, defect: str) -> None:
    client = nodes.shared(fork)
    side, canonical = invalid_branch(client.head, LENGTH, position, defect), client.head.branch(LENGTH)
    client.extend(canonical)
    for block in side[: position - 1]:
        client.extend([block])
    latest_valid = side[position - 1].parent
    for block in side[position - 1 :]:
        expect_status(client.new_payload(block), "INVALID", latest_valid)
        expect_status(client.forkchoice(block), "INVALID", latest_valid)
    client.set_head(canonical[-1])


@case(fork=BOTH_FORKS, defect=DOWNLOADED_DEFECTS, reorg=(False, True))
def from_a_peer(nodes: Nodes, fork: str, defect: str, reorg: bool) -> None:
    client, position = nodes.shared(fork, "download"), 8
    side, canonical = invalid_branch(client.head, LENGTH, position, defect), client.head.branch(LENGTH)
    if reorg:
        client.extend(canonical)
    latest_valid = side[position - 1].parent
    with BlockServer(client.node.enode, side[-1]):
        expect_status(client.sync_to(side[-1]), "INVALID", latest_valid)
    expect_status(client.forkchoice(side[-1]), "INVALID", latest_valid)
    client.extend(canonical)
