#!/usr/bin/env python3
"""A consensus client drives a node of starling by the Engine API: 200 blocks, a reorganization, invalid payloads, and wrong
tokens.

    python engine.py PATH-OF-STARLING
"""

import hashlib
import os
import socket
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from eth_account import Account

from beacon import Beacon, Engine, EngineError, token
from nodes import Network, wait_for
from transfers import sign

BLOCKS = 200
CHAIN_ID = 20_263
RECIPIENT = "0x" + "55" * 20
RICH = Account.from_key("0x" + "42" * 32)
FORKS = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london".split()
GENESIS = {
    "config": {
        "chainId": CHAIN_ID,
        "terminalTotalDifficulty": 0,
        "shanghaiTime": 0,
        **{f"{fork}Block": 0 for fork in FORKS},
    },
    "timestamp": hex(int(time.time()) - 12 * BLOCKS),
    "gasLimit": hex(30_000_000),
    "difficulty": "0x0",
    "alloc": {RICH.address[2:].lower(): {"balance": hex(10**24)}},
}


def check_tokens(engine):
    """All the ways in which a token can be wrong."""
    now = int(time.time())
    body = {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId", "params": []}
    good = token(engine.secret, {"iat": now})
    wrong = {
        "none": None,
        "another scheme": f"Basic {good}",
        "no signature": f"Bearer {good.rsplit('.', 1)[0]}",
        "another secret": f"Bearer {token(bytes(32), {'iat': now})}",
        "another algorithm": f"Bearer {token(engine.secret, {'iat': now}, 'HS512', hashlib.sha512)}",
        "no algorithm": f"Bearer {token(engine.secret, {'iat': now}, 'none')}",
        "no time": f"Bearer {token(engine.secret, {})}",
        "too old": f"Bearer {token(engine.secret, {'iat': now - 70})}",
        "of the future": f"Bearer {token(engine.secret, {'iat': now + 70})}",
        "expired": f"Bearer {token(engine.secret, {'iat': now, 'exp': now - 1})}",
    }
    for name, authorization in wrong.items():
        status, _ = engine.post(body, authorization)
        assert status == 401, f"a token that is wrong ({name}) has status {status}"
    status, _ = engine.post(body, f"Bearer {good}")
    assert status == 200, f"the right token has status {status}"
    return len(wrong)


def run(network):
    node = network.start_starling("node", network.write("genesis.json", GENESIS), "--nodiscover", "--transfers-only", engine=True)
    engine = Engine(node.engine, node.secret)
    network.ok(f"{check_tokens(engine)} wrong tokens are refused")
    beacon = Beacon(GENESIS, node.block("0x0")["hash"], engine)
    sent = 0
    for number in range(BLOCKS):
        if number % 10 == 0:
            signed = sign(None, CHAIN_ID, RICH, sent, sent % 3, RECIPIENT, 10**9)
            node.call("eth_sendRawTransaction", "0x" + bytes(signed.raw_transaction).hex())
            sent += 1
        payload = beacon.add_block()
        assert len(payload["transactions"]) == (number % 10 == 0), payload
        if number == BLOCKS // 2:
            beacon.safe = beacon.finalized = payload["blockHash"]
    assert node.height == BLOCKS and int(node.call("eth_getBalance", RECIPIENT), 16) == sent * 10**9
    network.ok(f"{BLOCKS} blocks with {sent} transfers are built, valid, and the chain")

    # The last three blocks are replaced by two. Their transfer returns to the pool, and is in the next block.
    old, parent = beacon.head, node.block(hex(BLOCKS - 3))["hash"]
    beacon.add_block(parent=parent)
    beacon.add_block()
    assert node.height == BLOCKS - 1 and node.block()["hash"] == beacon.head != old
    answer = engine.call("engine_forkchoiceUpdatedV2", beacon.state(old), None)
    assert answer["payloadStatus"]["status"] == "VALID" and node.block()["hash"] == old, answer
    network.ok("a reorganization to a shorter branch, and back")

    beacon.time += 12
    _, [payload] = beacon.build(beacon.time)
    for change in ({"stateRoot": "0x" + "11" * 32}, {"gasUsed": "0x5208"}, {"blockHash": "0x" + "22" * 32}):
        status = engine.call("engine_newPayloadV2", {**payload, **change})
        assert status["status"] == "INVALID", status
    try:
        engine.call("engine_newPayloadV3", payload, [], "0x" + "00" * 32)
        raise AssertionError("a payload of another fork was taken")
    except EngineError as error:
        assert error.code == -32602, error
    status = engine.call("engine_newPayloadV2", payload)
    assert status["status"] == "VALID", status
    network.ok("invalid payloads are refused")


def check_start_order(network):
    """JSON-RPC opens after the Engine API. A pipe as the secret's file suspends the start before the Engine API."""
    secret = os.path.join(network.folder, "ordered.jwt")
    os.mkfifo(secret)
    with ThreadPoolExecutor() as pool:
        start = pool.submit(network.start_starling, "ordered", network.write("genesis.json", GENESIS), "--nodiscover", engine=True)
        pipe = wait_for(lambda: open_pipe(secret), "the node reads its secret")
        with socket.socket() as probe:
            is_open = probe.connect_ex(("127.0.0.1", network.nodes[-1].http)) == 0
        os.write(pipe, b"11" * 32)
        os.close(pipe)
        start.result()
    assert not is_open, "JSON-RPC answers before the Engine API is ready"
    network.ok("JSON-RPC opens last")


def open_pipe(path):
    try:
        return os.open(path, os.O_WRONLY | os.O_NONBLOCK)
    except OSError:
        return None


def main():
    with tempfile.TemporaryDirectory() as folder, Network(folder, sys.argv[1]) as network:
        run(network)
        check_start_order(network)
    print("interop with a consensus client: passed")


if __name__ == "__main__":
    main()
