#!/usr/bin/env python3
"""Tools/check-network passes on a proof-of-stake network, and names the cause of each failure.

    Tools/Testing/isolate PYTHON Tests/Interop/tests/network_check.py PATH-OF-STARLING

It changes the firewall, so it needs a network namespace. go-ethereum takes part if TEST_STARLING_GETH is its path.
"""

import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from unittest.mock import Mock

from eth_account import Account

from beacon import Beacon, Engine
from clusters import temporary_network
from network_checks import TOOLS, NetworkChecks, finish
from nodes import Network, Node, free_port, wait_for

BLOCKS: int = 80
SENDER = Account.from_key("0x" + "01" * 32)
# Init code that emits a log.
LOGGING_CODE: str = "0x602a60206000a1"
# The firewall drops a protocol for the processes of its group.
GROUPS: dict[str, int] = {"udp": 61_001, "tcp": 61_002}


class Testnet(NetworkChecks):
    """A chain that ends now, with nodes that have its state and nodes that don't. Discovery doesn't connect the two groups."""

    def __init__(self, network: Network) -> None:
        super().__init__(network)
        self.genesis = json.loads(self.starling("genesis", "new", "--consensus", "pos", "--fund", SENDER.address).stdout)
        began = int(time.time()) - 12 * BLOCKS
        self.genesis["timestamp"] = hex(began)
        self.genesis["config"]["osakaTime"] = began + 120
        # More than one range has, so that the range needs its proof.
        self.genesis["alloc"] |= {f"{0x10000 + index:040x}": {"balance": "0x1"} for index in range(1_200)}
        self.path = network.write("genesis.json", self.genesis)

    def start(self) -> None:
        start = self.network.start_starling
        self.listed = start("listed", self.path, "--nodiscover", engine=True)
        self.bootnode = start("bootnode", self.path, engine=True)
        self.unlisted = [start("unlisted", self.path, "--bootnodes", self.bootnode.enode, engine=True)]
        if self.network.geth:
            chain_id = self.genesis["config"]["chainId"]
            self.unlisted.append(self.network.start_geth("geth", self.path, network_id=chain_id, bootnodes=self.bootnode.enode))
        head = self.build_chain([self.listed, self.bootnode, *self.unlisted])
        # These nodes download blocks without executing them.
        options = ["--checkpoint", head, "--staticnodes", self.listed.enode]
        self.stateless = [start("stateless-0", self.path, *options)]
        self.stateless.append(start("stateless-1", self.path, *options, "--bootnodes", self.stateless[0].enode))
        wait_for(lambda: all(node.height == BLOCKS for node in self.stateless), "the nodes without state have the blocks")
        for bootnode, count in ((self.bootnode, len(self.unlisted)), (self.stateless[0], 1)):
            wait_for(lambda node=bootnode, count=count: len(live_nodes(node)) >= count, f"{bootnode.name} knows the others")

    def build_chain(self, nodes: list[Node]) -> str:
        engines = [Engine(node.engine, node.secret) for node in nodes]
        beacon = Beacon(self.genesis, nodes[0].block("0x0")["hash"], engines[0], engines[1:], executing=len(engines))
        fields = {"chainId": self.genesis["config"]["chainId"], "gas": 200_000, "gasPrice": 10**11, "data": LOGGING_CODE}
        for number in range(BLOCKS):
            if number % 8 == 0:
                signed = SENDER.sign_transaction(fields | {"nonce": number // 8})
                nodes[0].call("eth_sendRawTransaction", "0x" + signed.raw_transaction.hex().removeprefix("0x"))
            beacon.add_block()
        return beacon.head

    def publish(self, name: str, *nodes: Node) -> str:
        return self.publish_records(name, [node.call("admin_nodeInfo")["enr"] for node in nodes])

    def check(self, name: str, bootnode: str, url: str, genesis: dict | None = None, group: int | None = None) -> subprocess.Popen:
        return self.start_check(name, bootnode, url, genesis or self.genesis, group)


def live_nodes(node: Node) -> set[str]:
    return {entry["address"] for entry in node.call("starling_discoveryTable") if entry["live"]}


def install_firewall(dns_port: int) -> None:
    """Drops the packets on arrival, so that their sender gets no error."""
    marks = "; ".join(f"meta skgid {group} {protocol} dport != {dns_port} meta mark set 1" for protocol, group in GROUPS.items())
    rules = f"""table inet check {{
        chain out {{ type filter hook output priority 0; {marks}; }}
        chain in {{ type filter hook input priority 0; meta mark 1 drop; }}
    }}\n"""
    subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)


def expect_failure(network: Network, process: subprocess.Popen, step: str, cause: str) -> None:
    failed = re.findall(r"^FAILED (.{11})(.*)\n +\S", finish(process, 1), re.MULTILINE)
    assert [(title.strip(), text.startswith(cause)) for title, text in failed] == [(step, True)], failed
    network.ok(f"only the {step} step fails: {cause}")


def expect_success(testnet: Testnet, bootnode: str, url: str) -> None:
    # DNS, discovery, and the seven steps of a sample. The bootnode is sampled, but doesn't count as discovered.
    rows = [r"^starling +1 +1( +3){7}$", *([r"^Geth +0( +1){8}$"] if testnet.network.geth else [])]
    # Every run must pass, but it doesn't wait for a further node that a loaded machine has starved.
    for attempt in range(3):
        output = finish(testnet.check(f"passing-{attempt}", bootnode, url), 0)
        if all(re.search(row, output, re.MULTILINE) for row in rows):
            break
    else:
        raise AssertionError("a node is missing from the table")
    assert f"blocks {BLOCKS - 63} to {BLOCKS}" in output, "the check must not need the older headers"
    assert int(re.findall(r"(\d+) accounts of block", output)[0]) in range(100, 1_200)
    assert output.split()[-1] == testnet.listed.block(hex(BLOCKS - 8))["hash"]
    testnet.network.ok("the check passes with every client, from the last 64 blocks")


def expect_clean_interruption(network: Network, process: subprocess.Popen) -> None:
    children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
    assert "Checking" in process.stdout.readline() and "dialed" in process.stdout.readline()
    commands = wait_for(lambda: children.read_text().split(), "the check runs a command", pause=0.01)
    process.send_signal(signal.SIGINT)
    output = finish(process, 130)
    assert "Interrupted" in output and "Traceback" not in output
    assert not any(os.path.exists(f"/proc/{command}") for command in commands)
    network.ok("Ctrl-C ends the check and its commands")


def expect_plain_names(network: Network) -> None:
    from report import client_name

    assert client_name("::x\x1b[2J\n##[y]\u202e" + "z" * 99) == "x?[2J?##?y]?zzz..."
    network.ok("a client's name can't control the terminal or a workflow's log")


def expect_public_remedies(network: Network) -> None:
    """States that are likely on a public network, and too large or too slow for a local one."""
    from observations import Finding, Observations, Peer, Sample
    from verdict import results

    def peer(**outcomes: str) -> Peer:
        findings = {step: Finding(outcome, "") for step, outcome in ({"connection": "passed"} | outcomes).items()}
        return Peer("", [Sample(None, "00000000", findings, frozenset(), None, None, None)])

    syncing = peer(handshake="passed", forkId="passed", headers="absent")
    peers = {"syncing": syncing, "full-0": peer(handshake="full"), "full-1": peer(handshake="full")}
    found = {result.step: result for result in results(Observations(Mock(forks={}), peers))}
    assert found["headers"].remedy.startswith("Most peers were full"), found
    assert "longer --timeout" in found["dns"].remedy, found
    network.ok("full peers and a slow resolver are told from faults")


def main() -> None:
    sys.path.insert(0, str(TOOLS / "NetworkCheck"))
    with temporary_network(os.path.abspath(sys.argv[1])) as network:
        network.geth = os.environ.get("TEST_STARLING_GETH")
        network.start_seconds = 120
        testnet = Testnet(network)
        testnet.start()
        network.ok(f"the nodes have {BLOCKS} blocks")
        install_firewall(testnet.names.port)
        # Like Sepolia's bootnodes, the URL has no TCP port.
        bootnode = f"{testnet.bootnode.enode.partition('@')[0]}@127.0.0.1:0?discport={testnet.bootnode.port}"
        url = testnet.publish("synced", testnet.listed)
        # Without discovery, the list must have the second peer that confirms the head.
        pair = testnet.publish("pair", testnet.listed, testnet.unlisted[0])
        limited = testnet.starling("dns", "sync", pair, "--server", f"127.0.0.1:{testnet.names.port}", "--limit", "1")
        assert limited.stdout.count("enr:") == 1, limited
        stateless = testnet.publish("stateless", testnet.stateless[1])
        outdated = testnet.genesis | {"config": testnet.genesis["config"] | {"osakaTime": None}}
        gone = f"{bootnode.partition('@')[0]}@127.0.0.1:{free_port()}"
        expect_success(testnet, bootnode, url)
        # These mostly wait, so they run concurrently.
        failing = [
            (testnet.check("no-udp", bootnode, pair, group=GROUPS["udp"]), "discovery", "UDP is blocked"),
            (testnet.check("no-tcp", bootnode, url, group=GROUPS["tcp"]), "TCP", "TCP is blocked"),
            (testnet.check("outdated", bootnode, url, outdated), "fork ID", "wrong fork ID"),
            (testnet.check("no-state", testnet.stateless[0].enode, stateless), "snap", "peers without state"),
            (testnet.check("no-dns", bootnode, url.replace("@synced", "@missing")), "DNS", "DNS failure"),
            (testnet.check("no-bootnode", gone, pair), "discovery", "the bootnodes are outdated"),
        ]
        expect_clean_interruption(network, testnet.check("interrupted", bootnode, url, group=GROUPS["tcp"]))
        for process, step, cause in failing:
            expect_failure(network, process, step, cause)
        expect_plain_names(network)
        expect_public_remedies(network)


if __name__ == "__main__":
    main()
