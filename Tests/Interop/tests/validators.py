#!/usr/bin/env python3
"""Validators on real sockets: how soon blocks are final, and what happens when validators die.

    python validators.py PATH-OF-STARLING [--nodes N] [--seconds N]

A cluster makes a block each second. As many validators are killed as may be faulty: it goes on. One more: it stands still, and says
so. They are started again: it goes on within ten seconds, and all nodes have the same blocks.
"""

import argparse
import datetime
import glob
import json
import os
import re
import signal
import subprocess
import tempfile
import time
import urllib.request

from faults import check_same, height
from nodes import wait_for

HEAD = re.compile(r"^(\S+Z) \w+ +head (\d+) ", re.MULTILINE)


class Cluster:
    def __init__(self, starling, folder, count):
        self.starling, self.folder = starling, folder
        self.path = os.path.join(folder, "cluster.json")
        command = [starling, "cluster", "--consensus", "qbft", "--block-time", "1", "--nodes", str(count)]
        command += ["--datadir", os.path.join(folder, "data"), "--json-file", self.path]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        wait_for(lambda: os.path.exists(self.path), "the cluster is up", 120)

    @property
    def nodes(self):
        with open(self.path) as file:
            return json.load(file)["nodes"]

    def control(self, action, node):
        folder = os.path.join(self.folder, "data")
        subprocess.run([self.starling, "cluster", action, "--datadir", folder, node["name"]], check=True, capture_output=True)

    def heads(self):
        """When each node has had each block, by the nodes' logs."""
        for path in sorted(glob.glob(os.path.join(self.folder, "data", "**", "*.log"), recursive=True)):
            with open(path, errors="replace") as log:
                for moment, number in HEAD.findall(log.read()):
                    yield path, int(number), datetime.datetime.fromisoformat(moment).timestamp()


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def measure(cluster, seconds):
    """The time from a block's timestamp, at which it may be proposed, to the moment at which a node has it for good."""
    first = max(height(node["rpc"]) for node in cluster.nodes) + 1
    started = time.monotonic()
    time.sleep(seconds)
    took = time.monotonic() - started
    last = height(cluster.nodes[0]["rpc"])
    print(f"{last - first + 1} blocks in {took:.0f} s")
    times = {}
    for number in range(first, last + 1):
        body = {"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": [hex(number), False]}
        request = urllib.request.Request(cluster.nodes[0]["rpc"], json.dumps(body).encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as response:
            times[number] = int(json.load(response)["result"]["timestamp"], 16)
    delays = [1000 * (moment - times[number]) for _, number, moment in cluster.heads() if number in times]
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
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(options.starling, folder, options.nodes)
        try:
            run(cluster, options, faulty)
        finally:
            cluster.process.send_signal(signal.SIGINT)
            cluster.process.wait(30)
    print(f"{options.nodes} validators: passed")


def run(cluster, options, faulty):
    nodes = cluster.nodes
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
    logs = glob.glob(os.path.join(cluster.folder, "data", "**", "*.log"), recursive=True)
    text = subprocess.run(["tail", "-n", "3", "-q", *sorted(logs)[:1]], capture_output=True, text=True, check=False).stdout
    print("    " + text.strip().replace("\n", "\n    "))
    started = time.monotonic()
    for node in victims:
        cluster.control("start", node)
    wait_for(lambda: height(rpc) > before, "the next block", 30, 0.05)
    took = time.monotonic() - started
    print(f"started again: the next block after {took:.1f} s")
    assert took < 10, "more than ten seconds"
    wait_for(lambda: min(height(node["rpc"]) or 0 for node in nodes) >= before + 5, "five blocks at all nodes", 60)
    check_same({"nodes": nodes}, before + 5)
    print(f"blocks 0 to {before + 5} are the same at all {len(nodes)} nodes")


if __name__ == "__main__":
    main()
