#!/usr/bin/env python3
"""Proof-of-stake clusters and nodes, used from outside. Run it in Tools/Testing/isolate, because it creates a network link."""

import argparse
import functools
import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from eth_account import Account
from eth_account.typed_transactions import base
from web3 import Web3
from websockets.sync.client import connect

from clusters import Cluster, temporary_network
from followers import Followers
from network_checks import NetworkChecks, finish
from nodes import (
    SNAP2_DELAY,
    VECTORS,
    Network,
    Node,
    free_port,
    metered_bytes,
    wait_for,
)

HOST: str = "10.79.0.1"
# Deploys a contract that returns 42.
INIT_CODE: str = "0x69602a60005260206000f3600052600a6016f3"
FEES: dict[str, int] = {"maxFeePerGas": 10**11, "maxPriorityFeePerGas": 10**9}


def client(url: str) -> Web3:
    return Web3(Web3.HTTPProvider(url))


def dapp(url: str, key: str) -> None:
    """Deploys a contract and sends a blob, with web3.py's default middleware."""
    # eth-account would load it several times, for seconds each.
    base.load_trusted_setup = functools.cache(base.load_trusted_setup)
    eth, account = client(url).eth, Account.from_key(key)

    def send(fields: dict, blobs: list[bytes] | None = None) -> dict:
        common = {"chainId": eth.chain_id, "nonce": eth.get_transaction_count(account.address), "gas": 1_000_000, **FEES}
        signed = account.sign_transaction(common | fields, blobs=blobs)
        receipt = eth.wait_for_transaction_receipt(eth.send_raw_transaction(signed.raw_transaction))
        assert receipt["status"] == 1, receipt
        return dict(receipt)

    contract = send({"data": INIT_CODE})["contractAddress"]
    assert int.from_bytes(eth.call({"to": contract})) == 42
    receipt = send({"type": 3, "to": contract, "maxFeePerBlobGas": 10**9}, [b"\0blob".ljust(1 << 17, b"\0")])
    block = eth.get_block(receipt["blockNumber"])
    assert block["blobGasUsed"] == 1 << 17 and block["difficulty"] == 0 and block["withdrawals"], block


def application(network: Network) -> None:
    """A genesis from ethereum-genesis-generator, a client in another network namespace, and a restart of the cluster."""
    genesis = VECTORS / "10-engine-traffic/consensoor-genesis.json"
    if not genesis.exists():
        print("SKIPPED: a generated genesis file: no vectors")
    options = ["--consensus", "pos", "--nodes", "2", "--http.addr", "0.0.0.0"]
    cluster = Cluster(network, *options, *(["--genesis", genesis] if genesis.exists() else []))
    url = cluster.info["nodes"][0]["rpc"]
    eth = client(url).eth
    wait_for(lambda: eth.block_number, "the first block", pause=0.05)
    network.ok("the first block, with slots of 1 s")
    script = f"""
        ip link add guest type veth peer name pos0 netns {os.getpid()}
        nsenter --net --target {os.getpid()} sh -ec 'ip address add {HOST}/24 dev pos0; ip link set pos0 up'
        ip address add 10.79.0.2/24 dev guest
        ip link set guest up
        exec "$@"
    """
    arguments = ["--dapp", f"http://{HOST}:{url.rsplit(':', 1)[1]}", cluster.info["accounts"][0]["privateKey"]]
    subprocess.run(["unshare", "--net", "sh", "-ec", script, "sh", sys.executable, __file__, network.starling, *arguments], check=True)
    network.ok("web3.py in another network namespace deploys a contract and sends a blob")
    head = eth.get_block("latest")
    network.programs[-1].terminate()
    assert network.programs.pop().wait() == 0
    (cluster.folder / "manifest.json").unlink(missing_ok=True)
    cluster = Cluster(network)
    cluster.soon(f"height > {head['number'] + 1} && agree")
    assert client(cluster.info["nodes"][1]["rpc"]).eth.get_block(head["number"])["hash"] == head["hash"]
    network.ok("a restarted cluster continues its chain")


def kurtosis(network: Network) -> None:
    """The flags that ethereum-package passes to go-ethereum."""
    command = [network.starling, "genesis", "new", "--consensus", "pos", "--chain-id", "3151908"]
    genesis = network.write("genesis.json", subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout)
    node, port, api = network.new_node("kurtosis"), free_port(), "admin,engine,net,eth,web3,debug,txpool"
    flags = f"""
        --override.genesis={genesis} --verbosity=3 --datadir={node.folder} --syncmode=full --miner.gasprice=1 --miner.gaslimit=60000000
        --http --http.addr=0.0.0.0 --http.port={node.http} --http.vhosts=* --http.corsdomain=* --http.api={api}
        --ws --ws.addr=0.0.0.0 --ws.port={port} --ws.api={api} --ws.origins=* --rpc.allow-unprotected-txs
        --authrpc.port={node.engine} --authrpc.addr=0.0.0.0 --authrpc.vhosts=* --authrpc.jwtsecret={node.secret}
        --metrics --metrics.addr=0.0.0.0 --metrics.port={free_port()}
        --nat=extip:127.0.0.1 --port={node.port} --discovery.port={node.port} --discovery.v4=false --discovery.v5=true
    """
    assert node.launch([network.starling, "node", *flags.split()]).enode
    with connect(f"ws://127.0.0.1:{port}", additional_headers={"Origin": "http://dapp.test"}) as socket:

        def call(method: str, *parameters: object) -> dict:
            socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}))
            return json.loads(socket.recv(60))

        assert call("eth_chainId")["result"] == hex(3151908) and call("eth_subscribe", "newHeads")["result"]
        assert call("engine_exchangeCapabilities", [])["error"]["code"] == -32601
    network.ok("a node runs with Kurtosis's flags, and serves the Engine API only with authentication")


class Load:
    """Sends transfers to every node, each from its own account."""

    def __init__(self, cluster: Cluster, nodes: list[Web3]) -> None:
        self.senders = [(node, Account.from_key(account["privateKey"])) for node, account in zip(nodes, cluster.info["accounts"])]
        self.cluster = cluster
        self.hashes: list = []

    def send(self) -> None:
        nonce = len(self.hashes) // len(self.senders)
        for node, account in self.senders:
            # From Amsterdam on, a new account costs state gas.
            fields = {"chainId": self.cluster.info["chainId"], "nonce": nonce, "gas": 300_000, "value": 1, **FEES}
            signed = account.sign_transaction(fields | {"to": f"0x{9000 + len(self.hashes):040d}"})
            self.hashes.append(node.eth.send_raw_transaction(signed.raw_transaction))

    def until(self, condition: str) -> None:
        command = [self.cluster.starling, "cluster", "assert", condition, "--cluster", self.cluster.folder]
        with subprocess.Popen(command) as assertion:
            while assertion.poll() is None:
                self.send()
                time.sleep(0.2)
        assert assertion.returncode == 0, (self.cluster.folder / "beacon.log").read_text()


def mixed(network: Network) -> None:
    """Three Starling nodes and go-ethereum cross from Prague to Osaka, split and heal. Then a fifth node snap-syncs."""
    forks = ["--fork", "prague", "--schedule-fork", "osaka=25s"]
    cluster = Cluster(network, "--consensus", "pos", "--nodes", "3", "--with", f"geth={os.environ['TEST_STARLING_GETH']}", *forks)
    cluster.soon("up == 4 && height >= 1 && peers >= 1")
    nodes = [client(node["rpc"]) for node in json.loads(cluster.run("status", "--json"))["nodes"]]
    eth, load = nodes[0].eth, Load(cluster, nodes)
    load.until("height >= 28 && final >= 1 within 150s")
    cluster.disrupt("partition node3,geth")
    load.until("blocks >= 1 && !agree within 150s")
    frozen = max(node.eth.get_block("finalized")["number"] for node in nodes)
    load.until(f"final <= {frozen} for 16s")
    assert "Finality stalled" in cluster.run("status")
    sides = [node.eth.get_block("latest") for node in (nodes[0], nodes[3])]
    network.ok(f"the partition forks the chain, and finality stays at block {frozen}")
    cluster.disrupt("clear")
    load.until("blocks >= 8 && agree within 150s")
    cluster.soon("pool == 0")
    last = eth.block_number
    cluster.soon(f"final(all) >= {last} && agree")
    assert "finalityStall" not in json.loads(cluster.run("status", "--json"))
    blocks = [eth.get_block(number) for number in range(1, last + 1)]
    assert sum(side in blocks for side in sides) == 1
    assert {tx for block in blocks for tx in block["transactions"]} == set(load.hashes)
    osaka = json.loads(Path(cluster.info["genesis"]).read_text())["config"]["osakaTime"]
    assert len({(block["miner"], block["timestamp"] >= osaka) for block in blocks if block["transactions"]}) == 8
    network.ok(f"all four proposed under both forks, and finalized {last} blocks with all {len(load.hashes)} transactions")
    # A shorter chain is executed instead.
    cluster.soon("height >= 80")
    cluster.run("add", "--sync", "snap")
    cluster.soon("up == 5 && lag <= 1 && agree && final(all) >= 80")
    added = json.loads(cluster.run("info"))["nodes"][-1]
    newcomer = client(added["rpc"])
    recipient = f"0x{9000:040d}"
    wait_for(lambda: newcomer.provider.make_request("eth_getBalance", [recipient, "latest"]).get("result") == "0x1", "the state")
    assert "error" in newcomer.provider.make_request("eth_getBalance", [recipient, "0x1"]), Path(added["log"]).read_text()
    assert "rejected" not in (log := (cluster.folder / "beacon.log").read_text()), log
    network.ok("a fifth node has the latest state without executing the first blocks")


class Amsterdam:
    """A cluster of three Starling nodes and go-ethereum, and a second go-ethereum that follows it and accepts connections."""

    def __init__(self, network: Network, *options: str) -> None:
        self.network = network
        network.geth = os.environ["TEST_STARLING_GETH"]
        network.start_seconds = 120
        self.cluster = Cluster(network, "--consensus", "pos", "--nodes", "3", "--with", f"geth={network.geth}", *options)
        self.genesis = json.loads(Path(self.cluster.info["genesis"]).read_text())
        self.fork_time = self.genesis["config"]["amsterdamTime"]
        self.members = self.cluster.info["nodes"]
        self.follower, self.follower_metrics = self.start_geth("follower")
        self.cluster.soon("up == 4 && height >= 1 && peers >= 1")
        self.validators = [client(node["rpc"]) for node in self.status()]
        self.eth = self.validators[0].eth
        self.load = Load(self.cluster, self.validators)
        self.followers = Followers(self.members[0]["rpc"], self.genesis["config"])
        self.followers.add(self.follower)

    def status(self) -> list[dict]:
        return json.loads(self.cluster.run("status", "--json"))["nodes"]

    def start_geth(self, name: str, *options: str) -> tuple[Node, int]:
        """Returns a node whose only peers are the cluster's Starling nodes, and the port of its metrics."""
        port, info = free_port(), self.cluster.info
        metrics = ["--metrics", "--metrics.addr", "127.0.0.1", "--metrics.port", str(port)]
        node = self.network.start_geth(name, info["genesis"], *metrics, *options, network_id=info["networkId"])
        for member in self.members:
            node.call("admin_addPeer", member["enode"])
        wait_for(lambda: node.peer_count() == len(self.members), f"{name} has its peers")
        return node, port

    def under_load(self, condition: Callable[[], object], what: str, seconds: float = 300, pause: float = 0.2) -> None:
        def step() -> object:
            self.followers.check()
            self.load.send()
            return condition()

        wait_for(step, what, seconds, pause)

    def has_state(self, node: Node) -> bool:
        """Whether the node has executed a recent block. A node can have the head's block before its state."""
        try:
            number = node.height
            return number >= self.eth.block_number - 2 and node.call("eth_getBalance", f"0x{9000:040d}", hex(number)) == "0x1"
        except RuntimeError:
            return False

    def run(self, crosses: bool, age: int = 0) -> None:
        """`age` is the least time from the fork to the start of the new nodes."""
        processes = [node["pid"] for node in self.status()]
        assert len(set(processes) - {None}) == 4 and (time.time() < self.fork_time) == crosses, "the nodes started too late"
        with self.followers:
            self.under_load(lambda: self.eth.get_block("latest")["timestamp"] >= self.fork_time, "the fork")
            # go-ethereum downloads the state of 64 blocks before the head.
            height = self.eth.block_number + 80
            self.under_load(lambda: self.eth.block_number >= height and self.has_state(self.follower), "80 Amsterdam blocks")
            self.under_load(lambda: time.time() > self.fork_time + age, "the fork's age", age + 60, 5)
            self.check_proposers({False, True} if crosses else {True})
            newcomers = [self.sync_starling(), self.sync_geth()]
            self.check_agreement([self.follower, *newcomers])
            self.check_network(newcomers)
        self.check_snap2()
        assert [node["pid"] for node in self.status()] == processes
        assert "rejected" not in (log := (self.cluster.folder / "beacon.log").read_text()), log
        self.network.ok("no node has restarted, or rejected an Engine API call")

    def check_proposers(self, forks: set[bool]) -> None:
        blocks = [self.eth.get_block(number) for number in range(1, self.eth.block_number + 1)]
        found = {(block["miner"], "blockAccessListHash" in block) for block in blocks if block["transactions"]}
        assert {fork for _, fork in found} == forks and len(found) == 4 * len(forks), (self.cluster.folder / "beacon.log").read_text()
        self.network.ok(f"all four validators proposed transactions {'before and after' if len(forks) == 2 else 'under'} Amsterdam")

    def snap_sync(self, node: Node, server: str, port: int, direction: str, version: int) -> None:
        """`port` has the metrics of the go-ethereum node at one end, for which the requests go in `direction`."""

        def requests() -> dict[int, int]:
            return {each: size for each in (1, 2) if (size := metered_bytes(port, f"{direction}/snap/{each}/0x00"))}

        assert node.height == 0 and not requests()
        self.followers.add(node, after="safe")
        self.under_load(lambda: self.has_state(node), f"{node.name} has the state")
        assert {name.partition("/")[0] for name in node.peers()} == {server}, node.peers()
        assert list(requests()) == [version], f"bytes of account range requests by snap version: {requests()}"
        # A node that had executed the chain would have this state.
        assert "error" in client(f"http://127.0.0.1:{node.http}").provider.make_request("eth_getBalance", [f"0x{9000:040d}", "0x8"])
        self.network.ok(f"{node.name} has synced only from {server}, over snap/{version}")

    def sync_starling(self) -> Node:
        options = ["--networkid", str(self.cluster.info["networkId"]), "--sync", "snap", "--nodiscover", "--staticnodes", self.follower.enode]
        node = self.network.start_starling("new-starling", self.cluster.info["genesis"], *options, engine=True)
        self.snap_sync(node, "Geth", self.follower_metrics, "ingress", 2)
        return node

    def sync_geth(self) -> Node:
        version = 2 if time.time() > self.fork_time + SNAP2_DELAY else 1
        node, port = self.start_geth("new-geth", "--syncmode", "snap")
        self.snap_sync(node, "starling", port, "egress", version)
        return node

    def check_agreement(self, nodes: list[Node]) -> None:
        self.cluster.soon("pool == 0")
        last = self.eth.block_number
        self.cluster.soon(f"final(all) >= {last} && agree")
        blocks = [self.eth.get_block(number) for number in range(1, last + 1)]
        assert {tx for block in blocks for tx in block["transactions"]} == set(self.load.hashes)
        balances = [("eth_getBalance", f"0x{9000 + index:040d}", "latest") for index in range(len(self.load.hashes))]
        for node in nodes:
            wait_for(lambda node=node: node.height >= last, f"{node.name} has block {last}")
            assert node.block(hex(last))["hash"] == blocks[-1]["hash"].to_0x_hex()
            assert set(node.calls(balances)) == {"0x1"}, node.name
        self.network.ok(f"all seven nodes have block {last}, and the effects of all {len(balances)} transactions")

    def check_network(self, listed: list[Node]) -> None:
        checks = NetworkChecks(self.network)
        url = checks.publish_records("amsterdam", [node.call("admin_nodeInfo")["enr"] for node in (self.follower, *listed)])
        output = finish(checks.start_check("check", self.members[0]["enode"], url, self.genesis), 0)
        # The last seven columns are the steps from TCP to snap.
        for name in ("starling", "Geth"):
            assert re.search(rf"^{name}( +\d+){{2}}( +[1-9]\d*){{7}}$", output, re.MULTILINE), f"no {name} node has passed every step"
        self.network.ok("Tools/check-network passes, with nodes of both clients")

    def check_snap2(self) -> None:
        for member in self.members:
            hello = subprocess.run([self.network.starling, "rlpx", "ping", member["enode"]], stdout=subprocess.PIPE, text=True, check=True)
            assert "snap/2" in hello.stdout, f"{member['name']} doesn't offer snap/2:\n{hello.stdout}"
        self.network.ok("the cluster's Starling nodes offer snap/2")


def crossing(network: Network, age: int = 0) -> None:
    """The network crosses Amsterdam under load. Then a new node of each client snap-syncs from the other, and the network check passes."""
    Amsterdam(network, "--fork", "osaka", "--schedule-fork", "amsterdam=60s").run(crosses=True, age=age)


def past_fork(network: Network) -> None:
    """The same with a fork so old that go-ethereum insists on snap/2. Its clock can't be advanced, so the chain begins after the fork."""
    command = [network.starling, "genesis", "new", "--consensus", "pos", "--schedule-fork", "amsterdam=1h"]
    genesis = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    genesis["config"]["amsterdamTime"] = int(time.time()) - 2 * SNAP2_DELAY
    Amsterdam(network, "--genesis", network.write("template.json", genesis)).run(crosses=False)


CASES: dict[str, Callable[[Network], None]] = {
    "kurtosis": kurtosis,
    "application": application,
    "mixed": mixed,
    "crossing": crossing,
    "past-fork": past_fork,
    "crossing-hour": functools.partial(crossing, age=SNAP2_DELAY),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("starling")
    choices = f"of {', '.join(CASES)}. All but the first two need TEST_STARLING_GETH, and the last takes over an hour."
    parser.add_argument("--only", default="kurtosis,application", help=choices)
    parser.add_argument("--dapp", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.dapp:
        dapp(*options.dapp)
        return
    for name in options.only.split(","):
        with temporary_network(options.starling) as network:
            CASES[name](network)


if __name__ == "__main__":
    main()
