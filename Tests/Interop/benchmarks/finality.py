"""QBFT's time to finality on links of 2 Mbit/s, idle and while each validator serves a sync. Needs root.

Four validators are behind routers that buffer a second of traffic, 10 to 60 ms apart. Finality time is measured from a block's timestamp
until all of them have it as their head. It runs once with CUBIC and once with BBR. The goal is twice the idle time, and no round change.
"""

import itertools
import json
import random
import socket
import statistics
import time
from collections.abc import Iterator
from contextlib import ExitStack

import chains
from coding import decode
from delayed_links import Graph, relayed
from listeners import HASH, Listeners
from nodes import Network, wait_for
from sites import PORT, FarNode, Site, run_parts

VALIDATORS, SECONDS = 4, 30
# The history has this many transactions of this size. It takes longer to sync than a measurement lasts.
TRANSACTIONS, DATA_BYTES = 120, 100_000
LINK = "root tbf rate 2mbit burst 5000 latency 1s"


class Heads(Listeners):
    """Subscriptions to new blocks, over the nodes' Unix sockets."""

    def __init__(self, nodes: list[FarNode], stack: ExitStack) -> None:
        super().__init__([socket.socket(socket.AF_UNIX) for _ in nodes], stack)
        for connection, node in zip(self.sockets, nodes, strict=True):
            connection.connect(node.path)
            connection.sendall(b'{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}\n')

    def hashes(self, index: int, data: bytes) -> Iterator[bytes]:
        self.rests[index] = data[-80:]
        return (bytes.fromhex(digest.decode()) for digest in HASH.findall(data))


def measure(title: str, validators: list[FarNode]) -> tuple[float, int]:
    """Prints a row, and returns the median time and the number of blocks that needed a round change."""
    with ExitStack() as stack:
        heads = Heads(validators, stack)
        heads.listen(time.monotonic() + SECONDS)
    offset, times, changes = time.time() - time.monotonic(), [], 0
    for digest, arrivals in heads.arrivals.items():
        if len(arrivals) == len(validators):
            block = validators[0].call("eth_getBlockByHash", "0x" + digest.hex(), False)
            times.append(max(arrivals.values()) + offset - int(block["timestamp"], 16))
            changes += bool(decode(bytes.fromhex(block["extraData"][2:]))[3])
    assert len(times) > 2, f"only {len(times)} blocks reached all validators"
    median, tail = statistics.median(times), statistics.quantiles(times, n=20, method="inclusive")[-1]
    print(f"{title:16}{len(times):3} blocks, median {1000 * median:5.0f} ms, p95 {1000 * tail:5.0f} ms, {changes} round changes", flush=True)
    return median, changes


def fill(node: FarNode) -> None:
    """Adds blocks whose bodies don't compress."""
    dice = random.Random(1)
    for index in range(TRANSACTIONS):
        raw = chains.signed(index, 0, bytes(20), 1, 21_000 + 40 * DATA_BYTES, dice.randbytes(DATA_BYTES))
        last = node.call("eth_sendRawTransaction", "0x" + raw.hex())
    wait_for(lambda: node.receipt(last) and node.call("txpool_status")["pending"] == "0x0", "the history is sealed")


def compare(network: Network, control: str) -> None:
    keys, addresses = zip(*(chains.sender(10**6 + index) for index in range(VALIDATORS)), strict=True)
    network.write("genesis.json", chains.sealed_genesis(json.loads(chains.genesis()), list(addresses)))
    sites, validators = [Site(network, "full-cone") for _ in keys], []
    for index, (site, key) in enumerate(zip(sites, keys, strict=True)):
        site.host.run(f"ip route change default via 192.168.1.1 congctl {control}")
        sealing = ["--mine", "--miner.key", network.write(f"{index}.key", key.to_hex())]
        validators.append(site.host.node(f"validator{index}", "--nodiscover", *sealing))
    dice = random.Random(1)
    graph = Graph(VALIDATORS, {link: dice.uniform(0.01, 0.06) for link in itertools.combinations(range(VALIDATORS), 2)})
    with relayed(graph, [PORT] * VALIDATORS, [site.v4 for site in sites]) as (ports, _):
        for (near, far), port in ports.items():
            validators[near].call("admin_addPeer", validators[far].at(f"11.{sites[far].number}.0.1", port))
        wait_for(lambda: min(node.height for node in validators) >= 2, "the validators seal")
        fill(validators[0])
        filled = validators[0].height
        wait_for(lambda: min(node.height for node in validators) > filled, "all validators have the history")
        for site in sites:
            site.router.run(f"tc qdisc add dev wan {LINK}; tc qdisc add dev lan {LINK}")
        idle, _ = measure(f"{control}, idle", validators)
        followers = [
            Site(network).host.node(f"follower{index}", "--nodiscover", "--sync", "full", "--staticnodes", node.at(site.v4))
            for index, (site, node) in enumerate(zip(sites, validators, strict=True))
        ]
        wait_for(lambda: all(node.peers() for node in followers), "the followers connect")
        before = [sent_bytes(site) for site in sites]
        busy, changes = measure(f"{control}, serving", validators)
        use = min(sent_bytes(site) - count for site, count in zip(sites, before, strict=True)) * 8 / 2e6 / SECONDS
    print(f"{'':16}{busy / idle:.1f} times the idle time; the least busy uplink was {use:.0%} full", flush=True)
    assert use > 0.5, "a validator hasn't served a sync throughout"
    assert busy <= 2 * idle and not changes, "the goal is missed"


def sent_bytes(site: Site) -> int:
    return json.loads(site.router.run("tc -s -j qdisc show dev wan"))[0]["bytes"]


def cubic(network: Network) -> None:
    compare(network, "cubic")


def bbr(network: Network) -> None:
    compare(network, "bbr")


if __name__ == "__main__":
    run_parts("finality", __doc__, cubic, bbr)
