#!/usr/bin/env python3
"""Reads blobs back from a development chain and from a proof-of-stake cluster, as a rollup does from anvil.

blobs.py PROGRAM
"""

import json
import sys
from urllib.request import Request, urlopen

from eth_account import Account

from clusters import Cluster, call, http, send_blob, temporary_network
from nodes import wait_for


def read_back(url, item, number):
    """`number` names the transaction's block: its slot, or on a development chain its block number."""
    (name,) = item["blobVersionedHashes"]
    blob = call(url, "anvil_getBlobByHash", name)
    assert len(blob) == 2 + (2 << 17) and int(blob, 16), blob
    assert call(url, "anvil_getBlobsByTransactionHash", item["hash"]) == [blob]
    assert call(url, "anvil_getBlobByHash", item["hash"]) is None
    route = f"{url}/eth/v1/beacon/blobs/"
    for block in [str(number), item["blockHash"], f"{item['blockNumber']}?versioned_hashes={item['hash']},{name}"]:
        assert http("GET", route + block)[2]["data"] == [blob]
    assert http("GET", f"{route}{item['blockHash']}?versioned_hashes={item['hash']}")[2]["data"] == []
    malformed = ["soon", f"{number}?versioned_hashes=0x12", "999999?versioned_hashes=0x12"]
    assert [http("GET", route + block)[0] for block in ["999999", *malformed]] == [404, 400, 400, 400]
    with urlopen(Request(route + item["blockHash"], headers={"Accept": "application/octet-stream, application/json;q=0.9"})) as ssz:
        assert ssz.read().hex() == blob[2:]
    start = int(call(url, "eth_getBlockByNumber", "0x0", False)["timestamp"], 16)
    assert http("GET", f"{url}/eth/v1/beacon/genesis")[2]["data"]["genesis_time"] == str(start) == str(call(url, "anvil_getGenesisTime"))


def development(network):
    node = network.new_node("dev")
    node.launch([network.starling, "dev", "--port", str(node.http)])
    url = f"http://127.0.0.1:{node.http}"
    kept = send_blob(network.starling, url)
    snapshot = call(url, "evm_snapshot")
    reverted = send_blob(network.starling, url)
    call(url, "evm_revert", snapshot)
    call(url, "anvil_mine", "0x100")
    read_back(url, kept, int(kept["blockNumber"], 16))
    assert call(url, "anvil_getBlobsByTransactionHash", reverted["hash"]) is None
    network.ok("dev serves a blob after a revert and 256 more blocks")


def proof_of_stake(network):
    options = ["--http.addr", "0.0.0.0", "--schedule-fork", "bpo1=1s", "--", "--record", "steps"]
    cluster = Cluster(network, "--consensus", "pos", "--nodes", "1", *options)
    url = cluster.info["nodes"][0]["rpc"]
    wait_for(lambda: call(url, "eth_blockNumber") != "0x0", "the first block")
    item = send_blob(network.starling, url)
    cluster.soon(f"final > {int(item['blockNumber'], 16)}")
    timestamp = int(call(url, "eth_getBlockByHash", item["blockHash"], False)["timestamp"], 16)
    read_back(url, item, timestamp - call(url, "anvil_getGenesisTime"))
    assert [http("GET", f"{url}/eth/v1/beacon/blobs/{tag}")[2]["finalized"] for tag in (item["blockHash"], "head")] == [True, False]
    cluster.run("add")
    url = json.loads(cluster.run("info"))["nodes"][1]["rpc"]
    assert "128 MiB" in call(url, "anvil_getBlobsByTransactionHash", item["hash"])
    assert http("GET", f"{url}/eth/v1/beacon/blobs/{item['blockHash']}")[0] == 404
    network.ok("a cluster serves a final blob, and a later node reports that it lacks it")


def refusal(network):
    info = Cluster(network, "--consensus", "qbft", "--nodes", "1").info
    fields = {"type": 3, "chainId": info["chainId"], "nonce": 0, "gas": 21_000, "to": info["accounts"][1]["address"]}
    fields |= dict.fromkeys(["maxFeePerGas", "maxPriorityFeePerGas", "maxFeePerBlobGas"], 10**10)
    signed = Account.sign_transaction(fields | {"blobVersionedHashes": ["0x01" + "00" * 31]}, info["accounts"][0]["privateKey"])
    message = call(info["nodes"][0]["rpc"], "eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
    assert message.startswith("transaction type not supported") and "--miner.blobs" in message, message
    network.ok("QBFT refuses a blob, and names the option that allows it")


if __name__ == "__main__":
    with temporary_network(sys.argv[1]) as running:
        development(running)
        proof_of_stake(running)
    with temporary_network(sys.argv[1]) as running:
        refusal(running)
