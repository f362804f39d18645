"""Overloads a line of nodes at the end that is farthest from its only validator.

    ./Tools/interop overload [--nodes 8] [--minutes 5] [--factor 1.5] [--geth PATH] [--keep DIRECTORY]

`starling load` offers --factor times the transfers that full blocks can hold. With --geth, go-ethereum is the only link
between the two halves of the line. The run passes if every accepted transaction is mined afterwards, no node records an
offence, go-ethereum keeps both connections, and memory levels off: no node's peak in the last quarter of the load is a
tenth above its earlier peak. A run of less than five minutes is too short to judge memory.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Any

from beacon import Engine
from nodes import Network, Node, wait_for
from resources import OFFENCES, growth, metric, watch

BLOCK_SECONDS, BLOCK_TRANSFERS = (2, 30_000_000 // 21_000)
NO_BLOCK = "0x" + "00" * 32


def attach(entry: dict[str, Any], folder: str) -> Node:
    """A client for a node of the cluster."""
    node = Node(entry["name"], folder)
    node.http = int(entry["rpc"].rsplit(":", 1)[1])
    return node


def insert_geth(network: Network, manifest: dict[str, Any], left: Node, right: Node, done: threading.Event) -> Node:
    """Replaces the link between two nodes by go-ethereum, and acts as its consensus client."""
    genesis = json.loads(Path(manifest["genesis"]).read_text())
    genesis["config"]["terminalTotalDifficulty"] = 2**63 - 1
    geth = network.start_geth("geth", network.write("geth.json", genesis), network_id=manifest["networkId"])
    for one, other in (left, right), (right, left):
        one.call("admin_removeTrustedPeer", other.enode)
        one.call("admin_removePeer", other.enode)
        one.call("admin_addTrustedPeer", geth.enode)
        geth.call("admin_addPeer", one.enode)
    wait_for(lambda: geth.peer_count() == 2 and left.peer_count() == 2 and right.peer_count() == 2, "the new links")

    def lead() -> None:
        engine, told = (Engine(geth.engine, geth.secret), None)
        while not done.wait(0.1):
            head = left.call("eth_getHeaderByNumber", "latest")["hash"]
            if head != told:
                state = {"headBlockHash": head, "safeBlockHash": NO_BLOCK, "finalizedBlockHash": NO_BLOCK}
                engine.call("engine_forkchoiceUpdatedV1", state, None)
                told = head

    threading.Thread(target=lead, daemon=True).start()
    return geth


def run(given: argparse.Namespace, folder: str) -> bool:
    path, report = (Path(folder, "manifest.json"), Path(folder, "report.json"))
    seconds, rate = (round(60 * given.minutes), round(given.factor * BLOCK_TRANSFERS / BLOCK_SECONDS))
    command = [given.starling, "cluster", "--nodes", str(given.nodes), "--validators", "1", "--topology", "line", "--metrics"]
    command += ["--datadir", f"{folder}/cluster", "--http.port", "0", "--json-file", str(path)]
    command += ["--fork", "london", "--", "--http.api", "admin,eth,net,txpool,starling,web3"] if given.geth else []
    done = threading.Event()
    with Network(folder, geth=given.geth) as network:
        network.programs.append(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        manifest = json.loads(wait_for(lambda: path.exists() and path.read_text(), "the cluster starts"))
        entries = manifest["nodes"]
        nodes = [attach(entry, folder) for entry in entries]
        wait_for(lambda: nodes[-1].height >= 2, "blocks reach the far end")
        middle = nodes[given.nodes // 2 - 1 : given.nodes // 2 + 1]
        geth = insert_geth(network, manifest, middle[0], middle[1], done) if given.geth else None
        links = geth and sorted(peer["network"]["localAddress"] for peer in geth.call("admin_peers"))
        command = [given.starling, "load", "--rpc", entries[-1]["rpc"], "--json", "--tps", str(rate), "--duration", f"{seconds}s"]
        with report.open("w") as file, subprocess.Popen([*command, "--wait", "600s"], stdout=file, stderr=subprocess.DEVNULL) as load:
            samples, _ = watch(load, [entry["pid"] for entry in entries], seconds)
        done.set()
        result = json.loads(report.read_text())
        offences = sum(metric(entry, OFFENCES) for entry in entries)
        repeated = sum(metric(entry, "starling_pool_rebroadcast_transactions_total") for entry in entries)
        # A new connection would have another local port.
        is_linked = not geth or links == sorted(peer["network"]["localAddress"] for peer in geth.call("admin_peers"))
    grown = growth([sample for sample in samples if sample.seconds <= seconds])
    print(f"offered       {rate} a second for {seconds} s")
    print(f"accepted      {result['acknowledged']}; refused at first {result['refused']}")
    print(f"mined         {result['included']} after {result['seconds']:.0f} s; lost {result['lost']}")
    print(f"rebroadcast   {repeated}")
    print(f"offences      {offences}")
    if geth:
        print(f"go-ethereum   {'kept both connections' if is_linked else 'lost a connection'}")
    print(f"memory        {100 * grown:+.0f} % in the last quarter" + ("" if seconds >= 300 else "; too short to judge"))
    is_mined = result["acknowledged"] > 0 and result["lost"] == 0
    return is_mined and offences == 0 and is_linked and (seconds < 300 or grown <= 0.1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["overload"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--geth", metavar="PATH")
    parser.add_argument("--nodes", type=int, default=8, choices=range(4, 65), metavar="NODES")
    parser.add_argument("--minutes", type=float, default=5)
    parser.add_argument("--factor", type=float, default=1.5)
    parser.add_argument("--keep", type=Path, metavar="DIRECTORY", help="keep the data and logs in this new directory")
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        if given.keep:
            given.keep.mkdir(parents=True)
        passes = run(given, str(given.keep or folder))
    print("passes" if passes else "fails")
    sys.exit(0 if passes else 1)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
