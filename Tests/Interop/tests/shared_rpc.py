#!/usr/bin/env python3
"""Tokens behind the guide's nginx, with web3.py and Chromium; read-only access; and commands over IPC. Needs a network namespace.

    shared_rpc.py STARLING
"""

import json
import re
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import requests
from web3 import Web3
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from geth import CHAIN_ID, RICH, SIGNER, genesis
from nodes import Network, Node, free_port, wait_for

ROOT = Path(__file__).resolve().parents[3]
API = "web3,net,eth,txpool,admin,debug,trace,rpc,personal,testing,starling,perm,clique"
# Independent of the node's declarations: a new method must be refused, or be added here.
READING = re.compile(
    r"""(web3|net|txpool|trace|rpc)_.*|\w+_get[A-Z].*|admin_(nodeInfo|peers|datadir)|clique_(proposals|status)
    |debug_(trace.*|intermediateRoots|storageRangeAt)
    |eth_(chainId|blockNumber|syncing|mining|hashrate|accounts|config|capabilities|coinbase|sendRawTransaction(Sync)?|call|estimateGas
        |createAccessList|fillTransaction|simulateV1|baseFee|blobBaseFee|gasPrice|maxPriorityFeePerGas|feeHistory|(un)?subscribe|\w+Filter)
    |starling_(status|transactionStatus|capabilities|bandwidth|blockArrivals|peer\w+|discoveryTable|applications|query|history|validators)""",
    re.VERBOSE,
)


def starling(network: Network, *arguments: str) -> str:
    return subprocess.run([network.starling, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def start(network: Network, name: str, *options: str) -> Node:
    node = network.new_node(name)
    node.is_up = Path(node.folder, "starling.ipc").exists
    command = [network.starling, "node", "--genesis", network.write("genesis.json", genesis(1, SIGNER)), "--datadir", node.folder]
    command += ["--nodiscover", "--nat", "none", "--port", str(node.port), "--http.port", str(node.http)]
    Path(node.folder).mkdir(exist_ok=True)
    return node.launch([*command, "--miner.key", network.write(f"{node.folder}/signer.key", SIGNER.key.hex()), *options])


def start_nginx(network: Network, node: Node) -> str:
    location = re.search(r"```nginx\n(.*?)```", (ROOT / "docs/guides/shared-rpc.md").read_text(), re.DOTALL)[1]
    paths = "".join(f"{name}_temp_path {name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    port = free_port()
    server = f"server {{ listen 127.0.0.1:{port}; {location.replace('8545', str(node.http))} }}"
    settings = f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {paths} {server} }}"
    nginx = subprocess.check_output([ROOT / "Tests/Interop/nginx"], text=True).strip()
    network.programs.append(subprocess.Popen([nginx, "-e", "stderr", "-p", network.folder, "-c", network.write("nginx.conf", settings)]))
    wait_for(Path(network.folder, "nginx.pid").exists, "nginx listens")
    return f"http://127.0.0.1:{port}"


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": "Bearer " + token, "Content-Type": "application/json"}


def served(url: str, token: str, methods: list[str]) -> set[str]:
    """The methods that get as far as their parameters, which must be the same alone, in a batch, and over a WebSocket."""
    calls = [{"jsonrpc": "2.0", "id": name, "method": name, "params": [0] * 9} for name in methods]
    results = [[requests.post(url, json=call, headers=bearer(token)).json() for call in calls]]
    results.append(requests.post(url, json=calls, headers=bearer(token)).json())
    with connect(url.replace("http", "ws"), additional_headers=bearer(token)) as socket:
        socket.send(json.dumps(calls))
        results.append(json.loads(socket.recv(30)))
    assert results[0] == results[1] == results[2]
    return {result["id"] for result in results[0] if result["error"]["code"] != -32601}


def check_refusals(url: str, reading: str, full: str, brief: str) -> None:
    with connect(url.replace("http", "ws"), additional_headers=bearer(brief)) as socket:
        try:
            raise AssertionError(socket.recv(60))
        except ConnectionClosed as end:
            assert end.rcvd.reason == "token is expired", end
    wait_for(lambda: requests.get(url, headers=bearer(brief)).status_code == 401, "the token expires", 5)
    forged = full.rsplit(".", 1)[0] + "." + reading.rsplit(".", 1)[1]
    for headers in ({}, bearer(forged), bearer(brief)):
        responses = [requests.get(url + path, headers={**headers, "Accept": "text/html"}) for path in ("/", "/health", "/metrics")]
        responses.append(requests.post(url, json={}, headers=headers))
        responses.append(requests.get(url, headers={**headers, "Upgrade": "websocket", "Connection": "upgrade"}))
        assert all(response.status_code == 401 and "enode" not in response.text for response in responses), responses


def check_dashboard(network: Network, url: str, token: str) -> None:
    sys.path.append(str(ROOT / "Tests/Browser"))
    from browser import Browser

    with closing(Browser(network.folder)) as browser:
        browser.look(url, "This node needs a token")
        for typed, shown in (("wrong", "invalid token"), (token, "enode")):
            browser.ask("Input.insertText", text=typed)
            browser.ask("Input.dispatchKeyEvent", type="keyDown", key="Enter")
            browser.see(shown)


def check_tokens(network: Network) -> list[str]:
    secret, second = ["--rpc.jwtsecret", network.folder + "/secret"], free_port()
    node = start(network, "tokens", "--http.api", API, "--metrics", "--ws.port", str(second), *secret)
    url = start_nginx(network, node)
    reading, full = starling(network, "token", *secret), starling(network, "token", *secret, "--full")
    check_refusals(url, reading, full, starling(network, "token", *secret, "--days", "0.0001"))
    assert requests.post(f"http://127.0.0.1:{second}", json={}).status_code == 401
    network.ok("a missing, forged or expired token gets 401, and a WebSocket closes when its token expires")

    eth = Web3(Web3.HTTPProvider(url, request_kwargs={"headers": bearer(reading)})).eth
    signed = RICH[0].sign_transaction({"nonce": 0, "gas": 21_000, "gasPrice": 10**10, "to": SIGNER.address, "chainId": CHAIN_ID})
    assert eth.wait_for_transaction_receipt(eth.send_raw_transaction(signed.raw_transaction)).status == 1
    assert SIGNER.address in starling(network, "validators", "list", "--rpc", url, "--token-file", network.write("token", reading))
    check_dashboard(network, url, reading)
    network.ok("web3.py, a command and the dashboard work behind nginx")

    methods = re.findall(r"<code>(\w+)</code>", requests.get(url, headers=bearer(full)).text)
    assert served(url, full, methods) == set(methods) > {"debug_setHead", "clique_propose", "eth_call"}
    allowed = served(url, reading, methods)
    assert not (wrong := allowed ^ set(filter(READING.fullmatch, methods))), wrong
    batch = [{"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}]
    batch += [{"jsonrpc": "2.0", "method": "clique_propose", "params": [RICH[0].address, False]}]
    batch += [{"jsonrpc": "2.0", "id": 2, "method": "clique_proposals"}]
    assert [len(requests.post(url, json=batch, headers=bearer(token)).json()[1]["result"]) for token in (reading, full)] == [0, 1]
    network.ok(f"a read-only token reaches {len(allowed)} of {len(methods)} methods, none of which controls the node")
    return methods


def check_options(network: Network, methods: list[str]) -> None:
    node = start(network, "read-only", "--http.addr", "0.0.0.0", "--http.api", API, "--rpc.readonly")
    assert served(f"http://127.0.0.1:{node.http}", "none", methods) == set(filter(READING.fullmatch, methods))
    assert "can control" not in node.text()
    node = start(network, "single", "--http.addr", "0.0.0.0", "--http.api", "rpc,debug_setHead")
    assert served(f"http://127.0.0.1:{node.http}", "none", methods) == {"rpc_modules", "debug_setHead"}
    assert "can control this node with debug_setHead" in node.text()
    node = start(network, "closed", "--no-http")
    starling(network, "validators", "add", RICH[0].address, "--rpc", node.folder)
    assert RICH[0].address in starling(network, "validators", "list", "--rpc", node.folder + "/starling.ipc")
    network.ok("--rpc.readonly and single methods work, open control causes a warning, and a vote needs no HTTP")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory, Network(directory, sys.argv[1]) as nodes:
        check_options(nodes, check_tokens(nodes))
