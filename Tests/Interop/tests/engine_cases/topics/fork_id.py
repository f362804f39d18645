"""The fork ID in the Status message (EIP-2124, EIP-6122), with forks at and around the genesis timestamp."""

import zlib

from coding import encode
from scripted_peers import Observer

from ..client import equal
from ..fixtures import Nodes, case
from ..model.blocks import Block
from ..model.genesis import Schedule


def fork_id(genesis: Block, head: Block) -> bytes:
    times = sorted({time for time in head.schedule.times if time > genesis["timestamp"]})
    passed = b"".join(time.to_bytes(8, "big") for time in times if time <= head["timestamp"])
    upcoming = next((time for time in times if time > head["timestamp"]), 0)
    return encode([zlib.crc32(genesis.hash + passed).to_bytes(4, "big"), upcoming])


@case(genesis_time=(0,), fork_times=[(0, 0), (1, 2)])
@case(genesis_time=(1,), fork_times=[(0, 1), (1, 1), (1, 2), (2, 2)])
def status(nodes: Nodes, genesis_time: int, fork_times: tuple[int, int]) -> None:
    client = nodes.fresh(Schedule(fork_times, start=genesis_time))
    for _ in range(2):
        with Observer(client.node.enode) as peer:
            equal(peer.status[3], fork_id(client.genesis, client.head))
        client.extend([client.head.child([], client.head.attributes(seconds=1))])
