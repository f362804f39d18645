#!/usr/bin/env python3
"""Tests the dashboard in headless Chromium: the network, a node, the chain, pagination, faults, a stall and a fork.

    python page.py PATH-OF-STARLING
"""

import json
import re
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from contextlib import closing, contextmanager
from pathlib import Path

from eth_account import Account

import views
from browser import Browser
from clusters import send_blob
from nodes import wait_for
from transfers import connect

REASON = "<img src=x onerror=document.title=1>"


def ask(page, request, **headers):
    """Sends a request to the cluster as its page does, and returns the status."""
    body = json.dumps(request).encode()
    call = urllib.request.Request(f"{page}cluster", body, {"Content-Type": "application/json", **headers})
    try:
        return urllib.request.urlopen(call, timeout=10).status
    except urllib.error.HTTPError as error:
        return error.code


def refuser():
    """Code that creates a contract which refuses all calls with REASON, as Solidity's `revert` does."""
    text = REASON.encode()
    answer = bytes.fromhex("08c379a0") + (32).to_bytes(32, "big") + len(text).to_bytes(32, "big") + text.ljust(64, b"\0")
    # CODECOPY of what follows the code, then REVERT.
    code = bytes.fromhex(f"60{len(answer):02x}600c60003960{len(answer):02x}6000fd") + answer
    return bytes.fromhex(f"60{len(code):02x}600c60003960{len(code):02x}6000f3") + code


def refused_call(cluster):
    """A contract, and the hash of a transaction that it has refused."""
    client = connect(cluster["nodes"][0]["rpc"])
    account = Account.from_key(cluster["accounts"][0]["privateKey"])

    def send(nonce, **fields):
        fields |= {"chainId": cluster["chainId"], "nonce": nonce, "gas": 500_000, "gasPrice": 20 * 10**9, "value": 0}
        signed = account.sign_transaction(fields)
        return client.eth.wait_for_transaction_receipt(client.eth.send_raw_transaction(signed.raw_transaction))

    contract = send(0, data=refuser())["contractAddress"]
    refusal = send(1, to=contract)
    assert refusal["status"] == 0
    return contract, refusal["transactionHash"].to_0x_hex()


def check_pagination(cluster, browser, page):
    """Sends 120 transfers in one batch, so that one of at most two blocks has more than a page of them."""
    account = Account.from_key(cluster["accounts"][1]["privateKey"])
    fields = {"chainId": cluster["chainId"], "gas": 21_000, "gasPrice": 20 * 10**9, "to": account.address, "value": 1}
    signed = [account.sign_transaction({**fields, "nonce": nonce}) for nonce in range(120)]
    client = connect(cluster["nodes"][0]["rpc"])
    client.provider.make_batch_request([("eth_sendRawTransaction", [one.raw_transaction.to_0x_hex()]) for one in signed])
    first = client.eth.wait_for_transaction_receipt(signed[-1].hash)["blockNumber"]
    # Clique often replaces its newest block.
    wait_for(lambda: client.eth.block_number >= first + 2, "the transfers are buried")
    height = client.eth.wait_for_transaction_receipt(signed[-1].hash)["blockNumber"]

    def shown(view):
        return [link.split("/")[-1].split("?")[0] for link in view.links if link.startswith("#/tx/")]

    forward = "document.querySelector('.pager button:last-child').click()"
    found = shown(browser.look(f"{page}#/account/{account.address}?at=node1", "Page 1"))
    for number in [2, 3]:
        browser.evaluate(forward)
        found += shown(browser.see(f"Page {number}"))
    assert found == [one.hash.to_0x_hex() for one in reversed(signed)], "each transaction is listed once, the newest first"

    blocks = [client.eth.get_block(number) for number in range(max(1, height - 3), height + 1)]
    block = max(blocks, key=lambda one: len(one["transactions"]))
    hashes = [one.to_0x_hex() for one in block["transactions"]]
    assert shown(browser.look(f"{page}#/block/{block['hash'].to_0x_hex()}?at=node1", f"1–50 of {len(hashes)}")) == hashes[:50]
    browser.evaluate(forward)
    assert shown(browser.see("51–")) == hashes[50:100]


def check_bft_round(browser):
    """The round in a QBFT header with four validators, a vote and no seals, for each RLP form of a number."""
    before = f"a0{'00' * 32}f854{('94' + '11' * 20) * 4}d794{'22' * 20}81ff"
    mix_hash = "0x" + b"ctical byzantine fault tolerance".hex()
    for encoded, expected in [("80", 0), ("03", 3), ("820100", 256)]:
        items = f"{before}{encoded}c0"
        block = json.dumps({"number": "0x5", "mixHash": mix_hash, "extraData": f"0xf8{len(items) // 2:02x}{items}"})
        assert browser.evaluate(f"import('/page/proposers.js').then((module) => module.round({block}))") == expected


def check(cluster, browser):
    page, key = cluster["page"].split("#key=")
    network = browser.look(page, "4 nodes agree on block", "Clique · 4 signers", "propagation", "Head age", " turn")
    assert network.elements["circle"] >= 4, "the network is drawn"

    contract, call = refused_call(cluster)
    for base in [page, cluster["nodes"][1]["rpc"] + "/"]:
        found = browser.look(f"{base}#/tx/{call}", "Failed in block", REASON)
        assert "img" not in found.elements, "the text of a contract stays text"
    browser.look(f"{page}#/account/{contract}", f"Contract {contract[:8].lower()}", "Balance 0 ETH", "144 bytes")
    browser.look(f"{page}#/block/1", "Block 1", "previous", "Proposer node", "Not final")
    head = connect(cluster["nodes"][0]["rpc"]).eth.block_number - 1
    browser.look(f"{page}#/block/{head}", f"Block {head} propagation", "Reached 4 of 4 nodes", "Received from")
    node = browser.look(cluster["nodes"][0]["rpc"], "Block", "starling/node2", "Upload since startup", "Chain ID 13370")
    assert "#/chain" in node.links
    check_pagination(cluster, browser, page)
    check_bft_round(browser)

    assert ask(page, {"fault": {"kind": "kill", "nodes": ["1"]}, "key": "other"}) == 409
    browser.look(cluster["page"], "Faults", "inject")
    typed = "document.querySelector('.faults input').value = '4'; document.querySelector('.faults form button').click()"
    browser.ask("Runtime.evaluate", expression=typed)
    browser.see("partition: node4 | the others", "node4 is cut off", "blocked link")
    assert browser.evaluate("document.querySelectorAll('.borders path').length") == 1, "the partition is drawn"
    browser.ask("Runtime.evaluate", expression="document.querySelector('.faults li button').click()")
    browser.see("partition: node4 | the others lasted")
    assert browser.evaluate("document.querySelectorAll('.faults li').length") == 0, "the fault ends"

    wish = {"command": "stop", "node": "node3", "key": key}
    assert ask(page, wish, Origin="http://evil.example") == 403
    assert ask(page, {**wish, "key": "other"}) == 409
    assert ask(page, wish) == 200
    browser.look(page, "3 of 4 nodes agree", "node3 is stopped", "node3 stopped active for")
    assert ask(page, {**wish, "node": "node4"}) == 200
    stalled = browser.see("Chain stalled at block", "Clique needs 3 of 4 signers, but only 2 are running (node3-4 stopped)")
    assert "agree" not in stalled.text and "node1 stalled" in stalled.text, stalled.text


def check_fork(cluster, browser):
    """Under proof of stake, both sides of a partition keep producing blocks."""

    def control(*arguments):
        directory = Path(cluster["genesis"]).parent
        subprocess.run([sys.argv[1], "cluster", *arguments, "--cluster", directory], stdout=subprocess.DEVNULL, check=True)

    browser.look(cluster["page"], "4 nodes agree on block")
    # Once they are cut off from the bootnode, node3 and node4 can no longer discover each other.
    wait_for(lambda: connect(cluster["nodes"][2]["rpc"]).net.peer_count == 3, "node3 has all others as peers")
    control("disrupt", "partition", "3,4")
    view = browser.see("Chain forked after block", "node3 and node4 are cut off and on another branch", "Forks 1 unresolved")
    ancestor = int(re.search(r"forked after block (\d+)", view.text).group(1))
    sides = [connect(cluster["nodes"][index]["rpc"]).eth for index in (0, 2)]
    assert [len({side.get_block(number)["hash"] for side in sides}) for number in (ancestor, ancestor + 1)] == [1, 2]
    members = "[...document.querySelectorAll('.leaf .members')].map((list) => list.textContent)"
    wait_for(lambda: browser.evaluate(members) == ["node1node2", "node3node4"], "each branch lists its nodes")
    wait_for(lambda: browser.evaluate("document.querySelector('h1').textContent").startswith("Finality stalled"), "the headline")
    assert browser.evaluate("[...document.querySelectorAll('th.delay, th.round')].map((cell) => cell.offsetWidth)") == [0, 0]
    control("disrupt", "clear")
    browser.see("4 nodes agree on block", "latest at", "the others lasted")

    control("add")
    browser.see("5 nodes agree on block")
    control("remove", "node1")
    browser.see("4 nodes agree on block", "node5 is up")
    browser.look(cluster["page"].split("#")[0] + "#/node/node5", "starling/node5")
    assert browser.evaluate("document.querySelector('h1').textContent") == "node5"


def check_blob(cluster, browser):
    page, url = cluster["page"].split("#")[0], cluster["nodes"][1]["rpc"]
    item = send_blob(sys.argv[1], url)
    browser.look(f"{page}#/tx/{item['hash']}?at=node2", "Transaction with 1 blob", item["blobVersionedHashes"][0], "Blob fee 131,072 wei")
    browser.look(f"{page}#/block/{int(item['blockNumber'], 16)}?at=node2", "Blobs 1", "next Final")


@contextmanager
def running_cluster(*options):
    """Runs a cluster of four nodes, and yields its manifest."""
    with tempfile.TemporaryDirectory() as folder:
        manifest = Path(folder) / "cluster.json"
        command = [sys.argv[1], "cluster", "--nodes", "4", "--block-time", "1", "--json-file", manifest, *options]
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        try:
            wait_for(manifest.exists, "the cluster is up")
            yield json.loads(manifest.read_text())
        finally:
            process.send_signal(signal.SIGINT)
            process.wait(60)


def main():
    with tempfile.TemporaryDirectory() as folder, closing(Browser(folder)) as browser:
        views.check_all(browser)
        with running_cluster() as cluster:
            check(cluster, browser)
        with running_cluster("--consensus", "pos") as cluster:
            check_fork(cluster, browser)
            check_blob(cluster, browser)
    print("browser: passed")


if __name__ == "__main__":
    main()
