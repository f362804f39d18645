"""The forkchoice state, and the block tags of JSON-RPC that follow it."""

from ..client import (
    INVALID_FORKCHOICE,
    Client,
    equal,
    expect_error,
    expect_status,
    poll,
)
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.blocks import unique_hash
from ..model.genesis import SCHEDULES


def has_tag(client: Client, tag: str) -> bool:
    try:
        return client.eth("getBlockByNumber", tag, False) is not None
    except RuntimeError:
        return False


@case(fork=BOTH_FORKS)
def latest_moves_only_with_forkchoice(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    [block] = client.head.branch(1)
    client.insert([block])
    client.expect_tag("latest", block.parent)
    equal(client.eth("blockNumber"), block.parent.number)
    equal(client.receipt_block(block.transactions[0]), None)
    client.set_head(block)
    equal(poll(lambda: client.receipt_block(block.transactions[0]), "a receipt"), block.hash)


@case(fork=BOTH_FORKS)
def safe_and_finalized_tags(nodes: Nodes, fork: str) -> None:
    client = nodes.fresh(SCHEDULES[fork])
    chain = client.head.branch(5)
    client.extend(chain[:2])
    assert not has_tag(client, "safe") and not has_tag(client, "finalized")
    # The last step reorgs the head and the safe block to a side chain.
    side = chain[2].branch(2)
    client.insert(chain[2:] + side)
    for finalized, safe, head in [chain[0:3], chain[1:4], chain[2:5], [chain[2], *side]]:
        client.set_head(head, safe=safe, finalized=finalized)
        client.expect_tag("safe", safe)
        client.expect_tag("finalized", finalized)


@case(fork=BOTH_FORKS, field=("head", "safe", "finalized"))
def block_of_another_branch(nodes: Nodes, fork: str, field: str) -> None:
    client = nodes.shared(fork)
    chain, side = client.head.branch(3), client.head.branch(3)
    client.extend(side + chain)
    state = {"head": chain[2], "safe": chain[1], "finalized": chain[0]}
    state[field] = side[chain.index(state[field])]
    expect_error(INVALID_FORKCHOICE, client.forkchoice, **state)
    client.set_head(chain[2])


@case(fork=BOTH_FORKS, field=("head", "safe", "finalized"), with_attributes=(False, True))
def unknown_block(nodes: Nodes, fork: str, field: str, with_attributes: bool) -> None:
    client = nodes.shared(fork)
    head = client.extend(client.head.branch(1))
    arguments = {"head": head, "attributes": head.attributes() if with_attributes else None, field: unique_hash()}
    if field == "head":
        expect_status(client.forkchoice(**arguments), "SYNCING")
    else:
        expect_error(INVALID_FORKCHOICE, client.forkchoice, **arguments)
    client.expect_tag("latest", head)
