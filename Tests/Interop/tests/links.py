#!/usr/bin/env python3
"""Delay, loss and bandwidth from one node to another: by `starling cluster disrupt`, and by the kernel's means.

The second network has namespaces, wirefilter, nftables and tc. It needs root, and the packages vde-switch, vde-wirefilter,
nftables and iproute2. All runs inside a network namespace of its own.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import socket
import statistics
import subprocess
import sys
import time
import urllib.request

import rlp
from eth_account import Account
from eth_keys import keys
from eth_utils import keccak
from web3 import Web3

from clusters import Cluster, temporary_network
from nodes import wait_for

DELAY_MS, LOSS_PERCENT, KILOBYTES = 100, 20, 250
SENDER, RECEIVER = "10.77.0.1", "10.77.0.2"


def call(folder, method, *parameters):
    """By the node's Unix socket, which no fault touches."""
    return Web3.IPCProvider(f"{folder}/starling.ipc").make_request(method, parameters)["result"]


def block_delay(first, second):
    """The median time of ten empty blocks from one node to the other, in ms."""
    height = int(call(first, "eth_blockNumber"), 16)
    wait_for(lambda: int(call(second, "eth_blockNumber"), 16) >= height + 15, "blocks arrive", pause=1)
    made = {block["hash"]: block["arrivalMs"] for block in call(first, "starling_blockArrivals", "0x40")}
    arrived = call(second, "starling_blockArrivals", "0xa")
    return statistics.median(block["arrivalMs"] - made[block["hash"]] for block in arrived if block["hash"] in made)


def bandwidth(first, url, info):
    """The kB/s that the second node reads from its socket while 3 MB of transactions reach it."""

    def received():
        with urllib.request.urlopen(url + "/metrics") as response:
            return float(re.search(r"^starling_tcp_received_bytes_total (\S+)", response.read().decode(), re.MULTILINE)[1])

    account, before = Account.from_key(info["accounts"][0]["privateKey"]), received()
    for nonce in range(60):
        fields = {"chainId": info["chainId"], "nonce": nonce, "gas": 2_100_000, "gasPrice": 10**11, "to": account.address}
        signed = account.sign_transaction(fields | {"data": os.urandom(50_000)})
        call(first, "eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
    wait_for(lambda: received() > before + 300_000, "bytes arrive")
    start, count = time.monotonic(), received()
    time.sleep(6)
    return (received() - count) / (time.monotonic() - start) / 1000


def loss(near, far, count=1000):
    """The percentage of discv4 pings from the second node's address that get no pong."""
    key, answered = keys.PrivateKey(os.urandom(32)), set()
    ends = [[socket.inet_aton(host), port, port] for host, port in (near, far)]
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind(near)
        udp.setblocking(False)
        for number in range(count + 20):
            body = b"\x01" + rlp.encode([4, *ends, int(time.time()) + 20, number])
            signed = key.sign_msg(body).to_bytes() + body
            if number < count:
                udp.sendto(keccak(signed) + signed, far)
            time.sleep(0.06)  # A node answers one address only so often.
            with contextlib.suppress(BlockingIOError):
                while packet := udp.recv(1280):
                    if packet[97] == 2:
                        answered.add(rlp.decode(packet[98:])[1])
    return 100 - 100 * len(answered) / count


def by_cluster(cluster):
    first, second = cluster.info["nodes"]
    cluster.soon("peers == 1")
    cluster.disrupt(f"link 1 2 --delay {DELAY_MS}ms")
    found = [block_delay(first["datadir"], second["datadir"])]
    cluster.disrupt(f"link 1 2 --one-way --bandwidth {KILOBYTES}KB/s")
    found.append(bandwidth(first["datadir"], second["rpc"], cluster.info))
    cluster.run("stop", "2")
    cluster.disrupt(f"link 1 2 --one-way --loss {LOSS_PERCENT}%")
    return [*found, loss(*[("127.0.0.1", int(node["enode"].rsplit(":", 1)[1])) for node in (second, first)])]


def by_kernel(network, info):
    def start(*command):
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        network.programs.append(subprocess.Popen(command, stdin=subprocess.PIPE, **quiet))
        return network.programs[-1]

    def run(command):
        subprocess.run(command.split(), check=True)

    host, hub = start("unshare", "-n", "cat").pid, network.folder + "/hub"
    there = f"nsenter -t {host} -n "
    start("vde_switch", "--hub", "--tap", "far", "--sock", hub)
    wait_for(lambda: os.path.exists(hub + "/ctl"), "the switch runs", 10)
    start("wirefilter", "-v", f"{hub}:tap://near", "-d", str(DELAY_MS))
    wait_for(lambda: {"near", "far"} <= {name for _, name in socket.if_nameindex()}, "the wire is there", 10)
    run(f"ip link set far netns {host}")
    for prefix, device, address in [(there, "far", SENDER), ("", "near", RECEIVER)]:
        for command in [f"addr add {address}/24 dev {device}", f"link set {device} up", "link set lo up"]:
            run(f"{prefix}ip {command}")
    first, second, old = network.folder + "/first", network.folder + "/second", info["nodes"][0]
    node = [network.starling, "node", "--genesis", info["genesis"], "--metrics", "--datadir"]
    sealing = ["--nodekey", old["datadir"] + "/nodekey", "--mine", "--miner.key", shutil.copy(old["datadir"] + "/signerkey", network.folder)]
    start(*there.split(), *node, first, "--addr", SENDER, *sealing)
    wait_for(lambda: os.path.exists(first + "/starling.ipc"), "the first node is up")
    receiver = start(*node, second, "--addr", RECEIVER, "--staticnodes", old["enode"].split("@")[0] + f"@{SENDER}:30303")
    wait_for(lambda: call(first, "admin_peers"), "they are peers")
    found = [block_delay(first, second)]
    run(f"{there}tc qdisc add dev far root tbf rate {KILOBYTES}kbps burst 5000 latency 1s")
    found.append(bandwidth(first, "http://127.0.0.1:8545", info))
    receiver.terminate()
    receiver.wait()
    run("nft add table ip lossy")
    run("nft add chain ip lossy input { type filter hook input priority 0 ; }")
    run(f"nft add rule ip lossy input ip saddr {SENDER} numgen random mod 100 < {LOSS_PERCENT} drop")
    return [*found, loss((RECEIVER, 30303), (SENDER, 30303))]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=["links"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv, "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with temporary_network(options.starling) as network:
        cluster = Cluster(network, "--nodes", "2", "--validators", "1", "--metrics")
        print("measuring the cluster's faults (90 s)", flush=True)
        ours = by_cluster(cluster)
        print("measuring the kernel's (90 s)", flush=True)
        theirs = by_kernel(network, json.loads(cluster.run("info")))
    print(f"{'':28}{'asked':>8}{'cluster':>9}{'kernel':>9}")
    asked = {"a block's delay, ms": DELAY_MS, "bytes of a session, kB/s": KILOBYTES, "lost datagrams, %": LOSS_PERCENT}
    for (name, wanted), one, other in zip(asked.items(), ours, theirs):
        print(f"{name:28}{wanted:8}{one:9.1f}{other:9.1f}")
    assert all(abs(one / wanted - 1) < 0.2 for one, wanted in zip(ours, asked.values())), "a figure is off by a fifth"


if __name__ == "__main__":
    main()
