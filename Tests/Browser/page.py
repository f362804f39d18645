#!/usr/bin/env python3
"""What is in the page after its scripts have run, in headless Chromium: the network, a node, and the chain.

    python page.py PATH-OF-STARLING
"""

import json
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from eth_account import Account

from browser import Browser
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


def check(cluster, browser):
    page, key = cluster["page"].split("#key=")
    network = browser.look(page, "4 nodes agree on block", "The way of block", "made it")
    assert network.elements["circle"] >= 4, "the network is drawn"

    contract, call = refused_call(cluster)
    for base in [page, cluster["nodes"][1]["rpc"] + "/"]:
        found = browser.look(f"{base}#/tx/{call}", "Failed in block", REASON)
        assert "img" not in found.elements, "the text of a contract stays text"
    browser.look(f"{page}#/account/{contract}", "A contract", "144 bytes")
    browser.look(f"{page}#/block/1", "Block 1", "previous")
    node = browser.look(cluster["nodes"][0]["rpc"], "Block", "starling/node2", "Sent since the start")
    assert "#/chain" in node.links

    assert ask(page, {"fault": {"kind": "kill", "nodes": ["1"]}, "key": "other"}) == 409
    browser.look(cluster["page"], "Faults", "begin")
    typed = "document.querySelector('.faults input').value = '4'; document.querySelector('.faults form button').click()"
    browser.ask("Runtime.evaluate", expression=typed)
    browser.see("partition: node4 | the others")
    browser.ask("Runtime.evaluate", expression="document.querySelector('.faults li button').click()")
    wait_for(lambda: "the others" not in browser.see().text, "the fault ends")

    wish = {"command": "stop", "node": "node3", "key": key}
    assert ask(page, wish, Origin="http://evil.example") == 403
    assert ask(page, {**wish, "key": "other"}) == 409
    assert ask(page, wish) == 200
    browser.look(page, "3 of 4 nodes agree", "node3 is stopped")


def main():
    with tempfile.TemporaryDirectory() as folder:
        manifest = Path(folder) / "cluster.json"
        command = [sys.argv[1], "cluster", "--nodes", "4", "--block-time", "1", "--json", manifest]
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        try:
            wait_for(manifest.exists, "the cluster is up")
            browser = Browser(folder)
            try:
                check(json.loads(manifest.read_text()), browser)
            finally:
                browser.close()
        finally:
            process.send_signal(signal.SIGINT)
            process.wait(60)
    print("browser: passed")


if __name__ == "__main__":
    main()
