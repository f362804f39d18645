#!/usr/bin/env python3
"""Validators on real sockets: how soon blocks are final, and what happens when validators die.

    python validators.py PATH-OF-STARLING [--nodes N] [--seconds N]

A cluster makes a block each second. As many validators are killed as may be faulty: it goes on. One more: it stands still, and says
so. They are started again: it goes on within ten seconds, and all nodes have the same blocks.
"""

import argparse
import datetime
import json
import os
import re
import signal
import subprocess
import time
import urllib.request

from clusters import Cluster, temporary_network
from faults import check_same, height
from nodes import wait_for

HEAD = re.compile(r"^(\S+Z) \w+ +head (\d+) ", re.MULTILINE)


def heads(cluster):
    """When each node has had each block, by the nodes' logs."""
    for node in cluster.info["nodes"]:
        with open(node["log"], errors="replace") as log:
            for moment, number in HEAD.findall(log.read()):
                yield int(number), datetime.datetime.fromisoformat(moment).timestamp()


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def measure(cluster, seconds):
    """The time from a block's timestamp, at which it may be proposed, to the moment at which a node has it for good."""
    nodes = cluster.info["nodes"]
    first = max(height(node["rpc"]) for node in nodes) + 1
    started = time.monotonic()
    time.sleep(seconds)
    took = time.monotonic() - started
    last = height(nodes[0]["rpc"])
    print(f"{last - first + 1} blocks in {took:.0f} s")
    times = {}
    for number in range(first, last + 1):
        body = {"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": [hex(number), False]}
        request = urllib.request.Request(nodes[0]["rpc"], json.dumps(body).encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as response:
            times[number] = int(json.load(response)["result"]["timestamp"], 16)
    delays = [1000 * (moment - times[number]) for number, moment in heads(cluster) if number in times]
    values = ", ".join(f"p{share} {percentile(delays, share / 100):.0f} ms" for share in (50, 95, 99))
    print(f"final after the timestamp, at all nodes: {values}")
    spans = [times[number + 1] - times[number] for number in range(first, last)]
    print(f"time between blocks: {sum(spans) / len(spans):.3f} s, {max(spans)} s at most")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling")
    parser.add_argument("--nodes", type=int, default=4)
    parser.add_argument("--seconds", type=int, default=30)
    options = parser.parse_args()
    faulty = (options.nodes - 1) // 3
    with temporary_network(options.starling) as network:
        run(Cluster(network, "--consensus", "qbft", "--nodes", str(options.nodes)), options, faulty)
    print(f"{options.nodes} validators: passed")


def run(cluster, options, faulty):
    nodes = cluster.info["nodes"]
    rpc = nodes[0]["rpc"]
    wait_for(lambda: (height(rpc) or 0) >= 3, "the first blocks", 30)
    measure(cluster, options.seconds)
    victims = nodes[-faulty - 1 :]
    for node in victims[1:]:
        os.kill(node["pid"], signal.SIGKILL)
    before = height(rpc)
    wait_for(lambda: height(rpc) >= before + 5, "five blocks without as many validators as may be faulty", 30)
    print(f"{faulty} killed: it goes on")
    os.kill(victims[0]["pid"], signal.SIGKILL)
    time.sleep(3)
    before = height(rpc)
    time.sleep(12)
    assert height(rpc) == before, "there are blocks without a quorum"
    print(f"{faulty + 1} killed: it stands still at block {before}")
    text = subprocess.run(["tail", "-n", "3", "-q", nodes[0]["log"]], capture_output=True, text=True, check=False).stdout
    print("    " + text.strip().replace("\n", "\n    "))
    started = time.monotonic()
    for node in victims:
        cluster.run("start", node["name"])
    wait_for(lambda: height(rpc) > before, "the next block", 30, 0.05)
    took = time.monotonic() - started
    print(f"started again: the next block after {took:.1f} s")
    assert took < 10, "more than ten seconds"
    wait_for(lambda: min(height(node["rpc"]) or 0 for node in nodes) >= before + 5, "five blocks at all nodes", 60)
    check_same({"nodes": nodes}, before + 5)
    print(f"blocks 0 to {before + 5} are the same at all {len(nodes)} nodes")


if __name__ == "__main__":
    main()
