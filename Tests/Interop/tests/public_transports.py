#!/usr/bin/env python3
"""QUIC and browser tabs on a network with public addresses, in namespaces. Needs root, and takes about four minutes.

    Tools/interop public-transports [--nodes N]

One node is the validator, three in four have QUIC, one is behind a NAT, and all prune their history. The nodes find each other by
discovery. Then a node restarts, a new one joins, and Chromium connects to a pruned node.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from geth import SIGNER, genesis
from nodes import Network, wait_for
from sites import FarNode, Site

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Browser"))
from tabs import Chromium

QUIC = ["--quic.port", "30304"]
FOLLOW = """
    const { BrowserPeer } = await import(options.url + "peer.js");
    const peer = new BrowserPeer(options);
    await peer.connect();
    const first = peer.head.number;
    while (peer.head.number === first) await new Promise((resume) => setTimeout(resume, 50));
    return peer.head.number;"""


def transports(node: FarNode) -> dict[str, str]:
    return {peer["id"]: peer["network"]["transport"] for peer in node.call("admin_peers")}


def run(network: Network, count: int) -> None:
    network.write("genesis.json", genesis(1, SIGNER, chainId=4242, terminalTotalDifficulty=2**63 - 1))
    sites = [Site(network) for _ in range(count)]

    def start(name: str, site: Site, *options: str) -> FarNode:
        address = [] if site.kind else ["--nat", f"extip:{site.v4}"]
        return site.host.node(name, "--history", "128", "--maxpeers", "20", *address, *options)

    nodes = [start("validator", sites[0], *QUIC, "--miner.key", network.write("signer.key", SIGNER.key.hex()))]
    boot = ["--bootnodes", nodes[0].call("admin_nodeInfo")["enr"]]
    nodes.append(start("gateway", sites[1], *boot, *QUIC, "--browser.port", "8600"))
    nodes += [start(f"node{index}", sites[index], *boot, *(QUIC if index % 4 != 3 else [])) for index in range(2, count)]
    hidden = start("hidden", Site(network, "port-restricted"), *boot, *QUIC)
    has_quic = {node.call("admin_nodeInfo")["id"]: "--quic.port" in node.command for node in nodes}
    wait_for(lambda: all(node.height >= 140 for node in [*nodes, hidden]), "all nodes reach block 140", 400, 2)

    sessions = [
        (has_quic[own] and has_quic[other], transport)
        for own, node in zip(has_quic, nodes)
        for other, transport in transports(node).items()
        if other in has_quic
    ]
    assert all(transport == "tcp" for both, transport in sessions if not both)
    share = sessions.count((True, "quic")) / sum(both for both, _ in sessions)
    assert share > 0.5, f"only {share:.0%} of the sessions between QUIC nodes use it"
    network.ok(f"{count} public nodes follow the chain; {share:.0%} of the sessions between QUIC nodes use QUIC")

    # A node that has found itself unreachable needs TCP connections, so that peers can introduce it for hole punching.
    assert hidden.reach()["reachable"] is False, hidden.reach()
    for node in nodes:
        node.call("admin_removePeer", hidden.enode)

    def dialed() -> set[str]:
        peers = [peer for peer in hidden.call("admin_peers") if has_quic.get(peer["id"]) and not peer["network"]["inbound"]]
        return {peer["network"]["transport"] for peer in peers}

    wait_for(lambda: dialed() == {"tcp"}, "the node dials QUIC nodes over TCP")
    network.ok("a node behind a NAT dials its new peers over TCP")

    record, target = nodes[2].call("admin_nodeInfo")["enr"], nodes[2]
    target.stop()
    target.launch(target.command)
    late = start("late", Site(network), *QUIC, "--nodiscover", "--sync", "snap", "--staticnodes", record)
    height = nodes[0].height
    wait_for(lambda: late.height >= height and late.call("eth_syncing") is False, "the new node syncs from a pruned peer")
    assert list(transports(late).values()) == ["quic"]
    network.ok("a new node syncs over QUIC from a pruned node, with a record from before that node's restart")

    wait_for(lambda: "pruned" in nodes[1].host.run(BODY_REQUEST), "the gateway has pruned block 1")
    # Browsers offer WebTransport only to a secure context, such as a page from localhost.
    site = Path(network.folder, "site")
    site.mkdir()
    (site / "index.html").write_text("<!doctype html><title>Another site</title>")
    server = ThreadingHTTPServer(("127.0.0.1", 8000), partial(SimpleHTTPRequestHandler, directory=site))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    genesis_hash = nodes[0].block("0x0")["hash"]
    with Chromium(network.folder, reachable=sites[1].v4) as browser:
        for transport in ("websocket", "webtransport"):
            tab = browser.new_tab().open("http://127.0.0.1:8000/")
            options = {"url": f"http://{sites[1].v4}:8600/", "genesisHash": genesis_hash, "transport": transport}
            assert tab.run(FOLLOW, options=options) > height
            assert transport in transports(nodes[1]).values()
    network.ok("Chromium follows a pruned node at a public address, over WebSocket and WebTransport")
    assert not [event for node in nodes for event in node.call("starling_peerEvents", 1000) if event["event"] == "offence"]


BODY_REQUEST = """curl -s --noproxy '*' -H 'Content-Type: application/json' http://127.0.0.1:8545 \
    -d '{"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": ["0x1", true]}'"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["public-transports"])
    parser.add_argument("--starling", required=True, type=os.path.abspath)
    parser.add_argument("--nodes", type=int, default=48)
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv, "--inside"])
    subprocess.run(["sh", "-ec", "ip link set lo up; sysctl -qw net.ipv4.ip_forward=1"], check=True)
    with tempfile.TemporaryDirectory() as folder, Network(folder, options.starling) as network:
        run(network, options.nodes)


if __name__ == "__main__":
    main()
