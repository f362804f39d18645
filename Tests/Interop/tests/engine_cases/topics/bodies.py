"""getPayloadBodiesByRange and getPayloadBodiesByHash."""

from concurrent.futures import ThreadPoolExecutor
from functools import cache

from beacon import Engine

from ..client import INVALID_PARAMS, TOO_LARGE, Client, equal, expect_error
from ..fixtures import Nodes, case
from ..model.blocks import Block, unique_hash
from ..model.genesis import Schedule
from .withdrawals import withdrawals, withdrawing_branch

SCHEDULE = Schedule.at_blocks(17)
RANGES = [(1, 1), (1, 8), (16, 2), (17, 16), (1, 32), (31, 3), (32, 2), (33, 1), (33, 32), (2**64 - 1, 1)]


@cache
def chain() -> list[Block]:
    """Returns 32 blocks, with Shanghai from block 17 on. Blocks 1 and 32 are empty."""
    first = Block.genesis(SCHEDULE).child()
    middle = withdrawing_branch(first, 30, withdrawals(0x1000))
    return [first, *middle, middle[-1].child()]


def server(nodes: Nodes) -> Client:
    """Returns a node with that chain, and with a longer side chain that responses by range must ignore."""
    client = nodes.shared(SCHEDULE, "bodies")
    if client.head is client.genesis:
        client.extend(chain())
        client.insert(chain()[-2].branch(3))
    return client


def bodies(start: int, count: int) -> list[dict]:
    return [block.payload_body for block in chain()[start - 1 :][:count]]


@case(span=RANGES)
def by_range(nodes: Nodes, span: tuple[int, int]) -> None:
    equal(server(nodes).call("getPayloadBodiesByRangeV1", *span), bodies(*span))


@case(span=[(0, 1), (1, 0), (1, 1 << 20)])
def invalid_range(nodes: Nodes, span: tuple[int, int]) -> None:
    expect_error(TOO_LARGE if all(span) else INVALID_PARAMS, server(nodes).call, "getPayloadBodiesByRangeV1", *span)


@case(version=(1, 2))
def by_hash(nodes: Nodes, version: int) -> None:
    """Unknown blocks are null in any position, and so is the access list of a block before Amsterdam."""
    client, blocks, extra = server(nodes), chain(), {"blockAccessList": None} if version == 2 else {}
    for request in ([], blocks, [None, blocks[20], None, blocks[3], blocks[3], None], [None] * 3):
        hashes = [block.hash if block else unique_hash() for block in request]
        expected = [block and block.payload_body | extra for block in request]
        equal(client.call(f"getPayloadBodiesByHashV{version}", hashes), expected)


@case()
def concurrent_requests(nodes: Nodes) -> None:
    node = server(nodes).node

    def request(start: int) -> None:
        equal(Engine(node.engine, node.secret).call("engine_getPayloadBodiesByRangeV1", hex(start), "0x20"), bodies(start, 32))

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(request, range(1, 33)))
