"""A new node syncs from another node to the head that its consensus client announces."""

import contextlib
from functools import cache

from ..client import Client, equal, expect_status
from ..fixtures import Nodes, case
from ..model.blocks import Block
from ..model.genesis import Schedule
from ..model.transactions import RECORDER
from .withdrawals import withdrawals, withdrawing_branch

# The blocks that activate Shanghai and Cancun, the chain's length, the withdrawal recipients, and whether there are
# transactions. The long chain exceeds the distance between the head and the pivot block of snap sync.
CHAINS = {
    "shanghai-at-genesis": ((0,), 2, 1, True),
    "shanghai-at-1": ((1,), 2, 1, True),
    "shanghai-at-1-no-transactions": ((1,), 2, 1, False),
    "shanghai-at-2": ((2,), 3, 16, True),
    "shanghai-at-2-no-transactions": ((2,), 3, 16, False),
    "long": ((2, 100), 160, 16, True),
}


@cache
def blocks_of(chain: str) -> list[Block]:
    forks, length, accounts, busy = CHAINS[chain]
    genesis = Block.genesis(Schedule.at_blocks(*forks))
    return withdrawing_branch(genesis, length, withdrawals(0x1000, accounts=accounts), busy=busy)


def source_of(nodes: Nodes, schedule: Schedule, blocks: list[Block]) -> Client:
    source = nodes.shared(schedule, "source")
    if source.head is not blocks[-1]:
        # go-ethereum stops executing payloads that are more than 128 blocks ahead of its head.
        for start in range(0, len(blocks), 32):
            source.extend(blocks[start : start + 32])
    return source


@case(chain=("shanghai-at-2", "long"), mode=("full",))
@case(chain=CHAINS, mode=("snap",))
def from_another_node(nodes: Nodes, chain: str, mode: str) -> None:
    forks, length, _, busy = CHAINS[chain]
    schedule, blocks = Schedule.at_blocks(*forks), blocks_of(chain)
    source, sink, head = source_of(nodes, schedule, blocks), nodes.fresh(schedule, mode), blocks[-1]
    sink.node.call("admin_addPeer", source.node.enode)
    expect_status(sink.sync_to(head), "VALID", head)
    sink.expect_tag("latest", head)
    sink.expect_balances(head, head.state.accounts)
    equal(sink.eth("getStorageAt", RECORDER, 1, "latest"), blocks[0]["prevRandao"] if busy else bytes(32))
    equal(sink.call("getPayloadBodiesByRangeV1", 1, length), [block.payload_body for block in blocks])
    sink.extend(head.branch(1))


@case()
def replaces_an_old_state(nodes: Nodes) -> None:
    """A node that is far behind downloads a whole new state in place of its old one."""
    schedule, blocks = Schedule.at_blocks(*CHAINS["long"][0]), blocks_of("long")
    source, sink, old, head = source_of(nodes, schedule, blocks), nodes.fresh(schedule, "snap"), blocks[9], blocks[-1]
    sink.extend(blocks[:10])
    sink.expect_balances(old, old.state.accounts)
    sink.node.call("admin_addPeer", source.node.enode)
    expect_status(sink.sync_to(head), "VALID", head)
    sink.expect_balances(head, head.state.accounts)
    # Execution would have kept the state history.
    with contextlib.suppress(RuntimeError):
        sink.expect_balances(old, old.state.accounts, 10)
        raise AssertionError("the old state is still there")
    sink.extend(head.branch(1))
