#!/usr/bin/env python3
"""Reorganizations, time travel and funding on clusters and on a development chain, as web3.py and a rollup node see them.

controls.py PROGRAM [PART]
"""

import functools
import hashlib
import json
import re
import sys
import time

import ckzg
from eth_account import Account
from eth_account.typed_transactions import base
from web3 import Web3
from web3.exceptions import ContractLogicError
from web3.middleware import ExtraDataToPOAMiddleware
from websockets.sync.client import connect

from clusters import Cluster, call, http, temporary_network
from nodes import wait_for

WEEK = 7 * 86_400
FEES = {"maxFeePerGas": 10**11, "maxPriorityFeePerGas": 10**9}


def client(url):
    web3 = Web3(Web3.HTTPProvider(url))
    web3.middleware_onion.inject(ExtraDataToPOAMiddleware, layer=0)
    return web3.eth


def mine(eth, fields):
    receipt = eth.wait_for_transaction_receipt(eth.send_transaction({"from": eth.accounts[0], **fields}), poll_latency=0.02)
    assert receipt["status"] == 1, receipt
    return receipt


def deploy(eth, code):
    return mine(eth, {"data": f"0x60{len(code) // 2:02x}8060095f395ff3{code}"})["contractAddress"]


def timelock(eth, until):
    """Deploys a contract that reverts before a time."""
    return deploy(eth, f"67{until:016x}4210600f57005b5f5ffd")


def is_locked(eth, contract):
    try:
        eth.call({"to": contract})
    except ContractLogicError:
        return True
    return False


def indexed(socket):
    """Reads the pending notifications. Returns an indexer's logs, each transaction's last block, and the transactions with removed logs."""
    logs, heights, removed = set(), {}, set()
    try:
        while True:
            log = json.loads(socket.recv(1))["params"]["result"]
            key = (log["blockHash"], log["transactionHash"])
            assert (key in logs) == log["removed"], (log, logs)
            heights[log["transactionHash"]] = int(log["blockNumber"], 16)
            (logs.remove if log["removed"] else logs.add)(key)
            if log["removed"]:
                removed.add(log["transactionHash"])
    except TimeoutError:
        return logs, heights, removed


def reorganization(cluster, nodes, *options, attempts=3):
    """An indexer follows the logs through a reorganization of three blocks.

    It may remove a log more than once, because a Clique block that is sealed meanwhile brings the old branch back.
    """
    eth = nodes[0]
    emitter = deploy(eth, "5f5fa0")
    cluster.soon("blocks >= 3")
    with connect(cluster.info["nodes"][3]["rpc"].replace("http", "ws")) as socket:
        socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_subscribe", "params": ["logs", {"address": emitter}]}))
        socket.recv(30)
        receipts = [mine(eth, {"to": emitter}) for _ in range(2)]
        result = cluster.run("reorg", "3", *options)
        cluster.soon("blocks >= 3 && pool == 0 && agree")
        logs, heights, removed = indexed(socket)
    for node in nodes:
        found = node.get_logs({"address": emitter, "fromBlock": 0})
        assert {(log["blockHash"].to_0x_hex(), log["transactionHash"].to_0x_hex()) for log in found} == logs, (found, logs)
    first = int(re.search(r"replaced blocks (\d+)", result)[1])
    if receipts[-1]["blockNumber"] < first:
        print(f"the chain had grown by three blocks before the command started: {result}", end="")
        assert attempts > 1
        return reorganization(cluster, nodes, *options, attempts=attempts - 1)
    assert all(node.get_block(receipts[-1]["blockNumber"])["hash"] != receipts[-1]["blockHash"] for node in nodes)
    sent = [receipt["transactionHash"].to_0x_hex() for receipt in receipts]
    assert list(heights) == sent and sent[-1] in removed, (heights, removed, sent)
    kept = [transaction for transaction in sent if not options or heights[transaction] < first]
    assert sorted(transaction for _, transaction in logs) == sorted(kept), (logs, heights, first)
    return sent[-1]


def controls(network, consensus):
    cluster = Cluster(network, "--consensus", consensus)
    nodes = [client(node["rpc"]) for node in cluster.info["nodes"]]
    eth, stranger = nodes[0], Account.create().address
    assert len(eth.accounts) == 20
    cluster.run("fund", stranger, "2.5")
    assert [node.get_balance(stranger) for node in nodes] == [25 * 10**17] * 4
    lock = timelock(eth, int(time.time()) + WEEK - 1)
    assert is_locked(eth, lock)
    cluster.run("advance-time", "7d")
    assert not any(is_locked(node, lock) for node in nodes)
    network.ok(f"{consensus}: an address is funded, and a timelock of seven days is released")
    if consensus == "qbft":
        assert "instant finality" in cluster.run("reorg", "1", status=1)
    else:
        reorganization(cluster, nodes)
        dropped = reorganization(cluster, nodes, "--drop")
        assert call(cluster.info["nodes"][0]["rpc"], "starling_transactionStatus", dropped)["status"] == "dropped"
        mine(eth, {"to": stranger})
        network.ok(f"{consensus}: an indexer ends with the right logs, with and without --drop")
    if consensus == "pos":
        assert "is finalized" in cluster.run("reorg", "14", status=1)
    cluster.run("restart", "2")
    cluster.run("add")
    cluster.soon("blocks >= 2 && agree && up == 5")
    assert not any(json.loads(path.read_text()) for path in cluster.folder.glob("*/blame.json"))
    network.programs[-1].terminate()
    assert network.programs.pop().wait() == 0
    (cluster.folder / "manifest.json").unlink(missing_ok=True)
    cluster = Cluster(network)
    cluster.soon("blocks >= 2 && agree && up == 5")
    assert abs(client(cluster.info["nodes"][4]["rpc"]).get_block("latest")["timestamp"] - time.time() - WEEK) < 60
    network.ok(f"{consensus}: the time lasts through restart, add and resuming, and nobody is penalized")


def check_proofs(sidecar):
    """The consensus specification's verify_blob_kzg_proof and verify_blob_sidecar_inclusion_proof."""
    blob, commitment, proof = (bytes.fromhex(sidecar[name][2:]) for name in ("blob", "kzg_commitment", "kzg_proof"))
    assert ckzg.verify_blob_kzg_proof(blob, commitment, proof, base.load_trusted_setup(base.TRUSTED_SETUP, 0))
    node, position = hashlib.sha256(commitment + bytes(16)).digest(), 221_184 + int(sidecar["index"])
    for depth, text in enumerate(sidecar["kzg_commitment_inclusion_proof"]):
        sibling = bytes.fromhex(text[2:])
        node = hashlib.sha256(sibling + node if position >> depth & 1 else node + sibling).digest()
    assert "0x" + node.hex() == sidecar["signed_block_header"]["message"]["body_root"]


def rollup(network):
    """Makes op-node's requests: the slot comes from the block's timestamp, the genesis time and the slot time."""
    base.load_trusted_setup = functools.cache(base.load_trusted_setup)
    cluster = Cluster(network, "--consensus", "pos", "--nodes", "3")
    url = cluster.info["nodes"][0]["rpc"]
    eth, account = client(url), Account.from_key(cluster.info["accounts"][0]["privateKey"])
    fields = {"type": 3, "chainId": eth.chain_id, "gas": 21_000, "to": account.address, "maxFeePerBlobGas": 10**9, **FEES}
    blobs = [bytes([0, 1 + nonce]).ljust(1 << 17, b"\0") for nonce in range(3)]
    signed = [account.sign_transaction(fields | {"nonce": nonce}, blobs=[blob]) for nonce, blob in enumerate(blobs)]
    cluster.run("stop", "3")
    cluster.soon("blocks >= 3")
    for transaction, control in zip(signed, ["reorg 2", "advance-time 1h", "start 3"]):
        eth.wait_for_transaction_receipt(eth.send_raw_transaction(transaction.raw_transaction), poll_latency=0.02)
        cluster.run(*control.split())
    cluster.soon("blocks >= 2 && pool == 0")

    def get(path):
        status, _, body = http("GET", f"{url}/eth/v1/{path}")
        return body["data"] if body else status

    assert get("node/version")["version"]
    genesis, seconds = int(get("beacon/genesis")["genesis_time"]), int(get("config/spec")["SECONDS_PER_SLOT"])
    found, slots = [], []
    for block in (eth.get_block(number, True) for number in range(eth.block_number + 1)):
        slots.append((block["timestamp"] - genesis) // seconds)
        names = [name.to_0x_hex() for item in block["transactions"] for name in item.get("blobVersionedHashes", [])]
        data = get(f"beacon/blobs/{slots[-1]}" + (f"?versioned_hashes={','.join(names)}" if names else ""))
        sidecars = get(f"beacon/blob_sidecars/{slots[-1]}")
        assert [sidecar["blob"] for sidecar in sidecars] == data
        assert all(sidecar["signed_block_header"]["message"]["slot"] == str(slots[-1]) for sidecar in sidecars)
        found += sidecars
    assert [sidecar["blob"] for sidecar in found] == ["0x" + blob.hex() for blob in blobs]
    for sidecar, transaction in zip(found, signed):
        assert sidecar["kzg_commitment"][2:] in transaction.raw_transaction.hex()
        check_proofs(sidecar)
    assert http("GET", f"{url}/eth/v1/beacon/blob_sidecars/head")[2]["version"] == "electra"
    twice = account.sign_transaction(fields | {"nonce": 3}, blobs=[blobs[0]] * 2)
    mined = eth.wait_for_transaction_receipt(eth.send_raw_transaction(twice.raw_transaction), poll_latency=0.02)
    route = f"beacon/blobs/{mined['blockHash'].to_0x_hex()}?versioned_hashes="
    name = eth.get_transaction(mined["transactionHash"])["blobVersionedHashes"][0].to_0x_hex()
    assert [len(get(route + names)) for names in (name, f"{name},{name}")] == [1, 2]
    missed = sorted(set(range(slots[-1])) - set(slots))
    assert len(missed) > 3_000 and {get(f"beacon/blobs/{slot}") for slot in [*missed[:5], missed[-1], 2**64 - 1]} == {404}
    network.ok("a rollup reads every blob through missed slots, a reorganization and an advance of time")


def development(network):
    node = network.new_node("dev")
    flags = "--prune-history --steps-tracing --balance 7 --base-fee 0 --gas-price 0 --slots-in-an-epoch 2 --derivation-path m/44'/60'/0'"
    node.launch([network.starling, "dev", "--port", str(node.http), *flags.split()])
    url = f"http://127.0.0.1:{node.http}"
    eth = client(url)
    wait_for(lambda: eth.accounts, "the accounts")
    assert eth.get_balance(eth.accounts[0]) == 7 * 10**18 and eth.get_block(0)["baseFeePerGas"] == 0
    assert eth.accounts[0] != "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"

    def heights():
        return [eth.get_block(tag)["number"] for tag in ["latest", "safe", "finalized"]]

    call(url, "anvil_mine", 40)
    assert heights() == [40, 38, 36]
    emitter = deploy(eth, "5f5fa0")
    receipt = mine(eth, {"to": emitter})
    raw = eth.get_raw_transaction(receipt["transactionHash"]).to_0x_hex()
    call(url, "anvil_mine", 2)
    old = [eth.get_block(number)["hash"] for number in range(42, 45)]
    assert call(url, "anvil_reorg", 3, [[raw, 1], [{"from": eth.accounts[1], "to": emitter}, 2]]) is None
    assert heights() == [44, 42, 40] and not set(old) & {eth.get_block(number)["hash"] for number in range(42, 45)}
    assert [log["blockNumber"] for log in eth.get_logs({"fromBlock": 0})] == [43, 44]
    assert "0: expected a block index below 1" in call(url, "anvil_reorg", {"depth": 1, "txBlockPairs": [[raw, 1]]})
    head = eth.get_block("latest")["hash"]
    assert "nonce too low" in call(url, "anvil_reorg", 1, [[raw, 0]]) and eth.get_block("latest")["hash"] == head
    gap = {"from": eth.accounts[2], "to": emitter, "nonce": "0x9"}
    assert "wasn't mined" in call(url, "anvil_reorg", 1, [[gap, 0]]) and eth.get_block("latest")["hash"] == head
    assert "exceeds" in call(url, "anvil_rollback", 45)
    assert call(url, "anvil_rollback", 10) is None and heights() == [34, 32, 30]
    assert mine(eth, {"to": emitter})["blockNumber"] == 35
    network.ok("dev takes anvil's flags, lags in finality, reorganizes and rolls back")


if __name__ == "__main__":
    parts = {name: functools.partial(controls, consensus=name) for name in ["clique", "pos", "qbft"]}
    for name, part in (parts | {"rollup": rollup, "dev": development}).items():
        if name in (sys.argv[2:] or [name]):
            with temporary_network(sys.argv[1]) as running:
                part(running)
