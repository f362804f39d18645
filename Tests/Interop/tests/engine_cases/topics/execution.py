"""Valid payloads in unusual orders."""

from ..client import expect_status
from ..fixtures import BOTH_FORKS, Nodes, case


@case(fork=BOTH_FORKS)
def canonical_payloads_again(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    chain = client.head.branch(10)
    client.extend(chain)
    client.insert(chain)
    client.expect_tag("latest", chain[-1])


@case(fork=BOTH_FORKS, announced=(False, True))
def payloads_before_one_forkchoice(nodes: Nodes, fork: str, announced: bool) -> None:
    client, recipient = nodes.shared(fork), b"\x51" * 20
    chain = [client.head]
    for _ in range(10):
        chain.append(chain[-1].child([chain[-1].transaction(skip=n, to=recipient, value=1000) for n in range(5)]))
    if announced:
        expect_status(client.forkchoice(chain[-1]), "SYNCING")
    client.insert(chain[1:])
    if not announced:
        client.expect_tag("latest", chain[0])
        client.expect_balances(chain[0], [recipient])
    client.set_head(chain[-1])
    client.expect_balances(chain[-1], [recipient])
    client.produce()


@case(fork=BOTH_FORKS, winner=("first", "last"))
def many_siblings(nodes: Nodes, fork: str, winner: str) -> None:
    client = nodes.shared(fork)
    siblings = [client.head.branch(1)[0] for _ in range(80)]
    client.insert(siblings)
    client.set_head(siblings[0 if winner == "first" else -1])


@case(fork=BOTH_FORKS)
def child_before_parent(nodes: Nodes, fork: str) -> None:
    client = nodes.shared(fork)
    parent, child = client.head.branch(2)
    expect_status(client.forkchoice(parent), "SYNCING")
    expect_status(client.new_payload(child), "SYNCING ACCEPTED")
    expect_status(client.forkchoice(child), "SYNCING")
    client.extend([parent, child])
