"""Chain reorganizations through forkchoiceUpdated."""

from ..client import Client, equal, expect_status, poll
from ..fixtures import BOTH_FORKS, Nodes, case
from ..model.blocks import Block, to_json
from ..model.transactions import RECORDER, Transaction


def expect_inclusion(client: Client, transaction: Transaction, block: Block | None) -> None:
    expected = block and to_json(block.hash)
    poll(lambda: client.receipt_block(transaction) == expected, f"the receipt's block is {expected}")


@case(fork=BOTH_FORKS)
def storage_follows_the_head(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    siblings = client.head.branch(1) + client.head.branch(1)
    for block in siblings * 2:
        client.extend([block])
        equal(client.eth("getStorageAt", RECORDER, block.number, "latest"), block["prevRandao"])


@case(fork=BOTH_FORKS, sibling_has_it=(False, True), resend=(False, True))
def receipt_follows_the_head(nodes: Nodes, fork: str, sibling_has_it: bool, resend: bool) -> None:
    client = nodes.shared(fork)
    transaction = client.head.transaction(2)
    block, sibling = client.head.child([transaction]), client.head.child([transaction] if sibling_has_it else [])
    client.extend([block])
    expect_inclusion(client, transaction, block)
    client.extend([sibling])
    expect_inclusion(client, transaction, sibling if sibling_has_it else None)
    client.insert([block] if resend else [])
    client.set_head(block)
    expect_inclusion(client, transaction, block)


@case(fork=BOTH_FORKS)
def dropped_transaction_is_included_again(nodes: Nodes, fork: str) -> None:
    client = nodes.builder(fork)
    transaction, sibling = client.head.transaction(), client.head.child()
    client.send([transaction])
    expect_inclusion(client, transaction, client.produce())
    client.extend([sibling])
    poll(lambda: client.eth("getTransactionByHash", transaction.hash), "the transaction returns to the pool")
    expect_inclusion(client, transaction, client.produce())


@case(fork=BOTH_FORKS)
def back_to_an_ancestor(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    chain = client.head.branch(10)
    client.extend(chain[:5])
    for ancestor, block in zip(chain, chain[5:]):
        client.extend([block])
        client.set_head(ancestor)
        client.set_head(block)


@case(fork=BOTH_FORKS)
def side_payload_on_a_deep_ancestor(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    ancestor = client.extend(client.head.branch(1))
    side, chain = client.build(), ancestor.branch(11, transactions=50)
    client.extend(chain[:-1])
    client.set_head(ancestor)
    client.insert([side])
    client.extend(chain[-1:])


@case(fork=BOTH_FORKS)
def back_from_an_unavailable_branch(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    side, chain = client.head.branch(10), client.head.branch(10)
    client.extend(chain)
    expect_status(client.new_payload(side[-1]), "SYNCING ACCEPTED")
    expect_status(client.forkchoice(side[-1]), "SYNCING")
    client.produce()


@case(fork=BOTH_FORKS)
def build_in_the_middle_of_a_side_chain(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    side, chain = client.head.branch(5), client.head.branch(5)
    client.extend(chain)
    client.insert(side)
    client.insert([client.build(side[-2])])
    client.extend(chain[-1].branch(1))
