#!/usr/bin/env python3
"""Proof-of-stake clusters and nodes, used from outside. Run it in Tools/Testing/isolate, because it creates a network link."""

import argparse
import functools
import json
import os
import subprocess
import sys
import time
from pathlib import Path

from eth_account import Account
from eth_account.typed_transactions import base
from web3 import Web3
from websockets.sync.client import connect

from clusters import Cluster, temporary_network
from nodes import VECTORS, Network, free_port, wait_for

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

    def until(self, condition: str) -> None:
        command = [self.cluster.starling, "cluster", "assert", condition, "--cluster", self.cluster.folder]
        with subprocess.Popen(command) as assertion:
            while assertion.poll() is None:
                nonce = len(self.hashes) // len(self.senders)
                for node, account in self.senders:
                    fields = {"chainId": self.cluster.info["chainId"], "nonce": nonce, "gas": 21_000, "value": 1, **FEES}
                    signed = account.sign_transaction(fields | {"to": f"0x{9000 + len(self.hashes):040d}"})
                    self.hashes.append(node.eth.send_raw_transaction(signed.raw_transaction))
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("starling")
    parser.add_argument("--only", default="kurtosis,application", help="of kurtosis, application and mixed, which needs TEST_STARLING_GETH")
    parser.add_argument("--dapp", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.dapp:
        dapp(*options.dapp)
        return
    for name in options.only.split(","):
        with temporary_network(options.starling) as network:
            {"kurtosis": kurtosis, "application": application, "mixed": mixed}[name](network)


if __name__ == "__main__":
    main()
