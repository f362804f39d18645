#!/usr/bin/env python3
"""Tests the browser peer and its demo page in headless Chromium, against real nodes.

    python peer.py PATH-OF-STARLING [--transport NAME] [--screenshot FILE]
"""

import argparse
import base64
import json
import re
import subprocess
import tempfile
import urllib.request
from pathlib import Path

import rlp
from eth_utils import keccak

import peer_crypto
import peer_rules
from nodes import Network, free_port, wait_for
from sealing import KEYS, addresses, clique
from tabs import INSECURE_HOST, Chromium

TRANSPORTS = {"websocket": "WebSocket", "webtransport": "WebTransport"}
MARKUP = "<img src=x onerror=document.title=1>"
SENDER_KEY, SENDER = KEYS["F"].to_hex(), addresses("F")[0]
DEMO_PEER = 'const { peer } = await import("/demo.js");'

# Connects a second peer in the tab. Returns its head, its lowest block and the time that it took, or its error.
CONNECT = """
    const { BrowserPeer } = await import("/peer.js");
    const peer = new BrowserPeer(options);
    const started = performance.now();
    try {
        await peer.connect();
        return { head: peer.head.number, first: peer.headers.at(-1).number, milliseconds: performance.now() - started };
    } catch (error) {
        return { error: error.message };
    } finally {
        peer.close();
    }"""

# Connects with counting wrappers around the default cryptography, and then with a `recover` that returns a wrong key.
INJECT = """
    const [{ BrowserPeer }, { keccak256 }, { secp256k1 }] = await Promise.all(
        ["peer", "keccak", "secp256k1"].map((name) => import(`/${name}.js`)));
    const used = new Set();
    const traced = (library) => Object.fromEntries(Object.entries(library).map(
        ([name, method]) => [name, (...inputs) => (used.add(name), method(...inputs))]));
    const connect = async (options) => {
        const peer = new BrowserPeer({ genesisHash, ...options });
        return peer.connect().then(() => null, (error) => error.message).finally(() => peer.close());
    };
    const errors = [await connect({ keccak256: traced(keccak256), secp256k1: traced(secp256k1) })];
    errors.push(await connect({ secp256k1: { ...secp256k1, recover: () => new Uint8Array(64) } }));
    return [[...used].sort(), errors];"""

# Sends enough transactions for a trie with several levels. Returns the hash of the last one and its block's number.
SEND_MANY = """
    const sent = Array.from({ length: 20 }, () => peer.sendTransaction({ privateKey, to, value: 1 })).at(-1);
    return [sent.hash, (await sent.wait()).number];"""

# Asks for a block's transactions from a mock node that responds with other ones.
WRONG_BODY = """
    const [{ fetchTransactionHashes }, { createSuite }] = await Promise.all([import("/transactions.js"), import("/suite.js")]);
    const eth = { transactions: async () => [Uint8Array.of(2, 0xc0)] };
    return fetchTransactionHashes(createSuite(), eth, peer.headers.find((header) => header.gasUsed)).catch((error) => error.message);"""

# Reads an account from a mock node whose proof belongs to another trie.
WRONG_PROOF = """
    const [{ Snap }, { createSuite }, { encode }] = await Promise.all(["snap", "suite", "rlp"].map((name) => import(`/${name}.js`)));
    const [snap, suite, address] = [new Snap(), createSuite(), new Uint8Array(20)];
    const leaf = encode([Uint8Array.of(0x20, ...suite.hash(address)), encode([5, 5, 0, 0])]);
    snap.opened((id, [requestID]) => snap.received(id + 1, encode([requestID, [], [leaf]])));
    return snap.account(suite, peer.head.stateRoot, address).catch((error) => error.message);"""

# Returns whether an offer is attributed to its signer: unchanged, with another description, for another tab, on another chain.
SIGNALS = """
    const [{ SignalCodec, OFFER }, { createSuite }, { randomBytes, fromText }, { encode, decode }] = await Promise.all(
        ["signal", "suite", "bytes", "rlp"].map((name) => import(`/${name}.js`)));
    const key = randomBytes(32);
    const [sender, recipient, other, foreign] = [[randomBytes(32), "01"], [key, "01"], [randomBytes(32), "01"], [key, "02"]].map(
        ([privateKey, chain]) => new SignalCodec(createSuite(), privateKey, chain));
    const offer = sender.encode({ kind: OFFER, recipient: recipient.address, linkID: "00".repeat(16), sdp: "original" });
    const changed = decode(offer);
    changed[0][4] = fromText("changed");
    return [recipient.decode(offer), recipient.decode(encode(changed)), other.decode(offer), foreign.decode(offer)].map(
        (message) => message?.sender === sender.address);"""

# Acts as a node that pushes a message, announces it and two others, sends one of those in parts, and has lost the rest. Its last
# message is for an ended subscription. Returns what the tab sent after its Subscribe, and what it delivered.
ANNOUNCEMENTS = """
    const [{ Topics }, { createSuite }, { encode }, { fromText, toText, toHex }] = await Promise.all(
        ["topics", "suite", "rlp", "bytes"].map((name) => import(`/${name}.js`)));
    const [suite, sent, delivered] = [createSuite(), [], []];
    const topics = new Topics(suite);
    const unsubscribe = topics.subscribe("t", (content) => delivered.push(toText(content)));
    topics.opened((id, item) => sent.push([id, toHex(encode(item)).slice(2)]));
    const items = ["old", "new", "bad"].map((text) => [suite.hash(fromText(`t\\0${text}`)).subarray(0, 16), 3]);
    const messages = [
        [0, [[[9, "t", 0, 0]]]], [4, [0, "old", 1]], [5, [0, items]], [10, [0, "ne", 0, 3, 1]], [10, [0, "w", 2, 3, 1]],
        [7, [0, [items[2][0]]]], [8, [0, [[items[2][0], 1]]]]];
    for (const [id, item] of messages) topics.received(id, encode(item));
    unsubscribe();
    topics.received(4, encode([0, "end", 1]));
    return [sent.slice(1), delivered];"""

# Publishes 300 messages of 16 KiB to a mock node. Returns how many were accepted, and how many were sent before and after a Credit.
CREDIT = """
    const [{ Topics }, { createSuite }, { encode }] = await Promise.all(["topics", "suite", "rlp"].map((name) => import(`/${name}.js`)));
    const topics = new Topics(createSuite());
    let sent = 0;
    topics.subscribe("t", () => {});
    topics.opened((id) => (sent += id === 4));
    topics.received(0, encode([[[9, "t", 0, 0]]]));
    const counts = [Array.from({ length: 300 }, () => topics.publish("t", new Uint8Array(16384))).filter(Boolean).length, sent];
    topics.received(2, encode([2 * (16384 + 512)]));
    return [...counts, sent];"""

# Publishes 40 messages of 16 KiB, which is more than a connection's credit, from one peer to another. Returns how many arrive.
BURST = """
    const { BrowserPeer } = await import("/peer.js");
    const peers = [new BrowserPeer({ genesisHash }), new BrowserPeer({ genesisHash })];
    const received = new Set();
    for (const peer of peers) {
        peer.subscribe("browser/signal", (content) => content.length === 16384 && received.add(content[0]));
        await peer.connect();
    }
    for (let number = 0; number < 40; number++) peers[0].publish("browser/signal", new Uint8Array(16384).fill(number));
    for (const end = performance.now() + 60_000; received.size < 40 && performance.now() < end; ) {
        await new Promise((resolve) => setTimeout(resolve, 50));
    }
    for (const peer of peers) peer.close();
    return received.size;"""


def start_node(network, name, genesis, transports, *options):
    port = free_port()
    quic = ["--quic.port", str(free_port())] if "webtransport" in transports else []
    api = ["--http.api", "eth,net,admin,starling,clique,qbft"]
    node = network.start_starling(name, genesis, "--nodiscover", "--browser.port", str(port), *quic, *api, *options)
    node.url = f"http://127.0.0.1:{port}/"
    with urllib.request.urlopen(node.url + "node.json", timeout=30) as response:
        node.info = json.load(response)
    return node


def start_validator(network, consensus, transports):
    command = [network.starling, "genesis", "new", "--consensus", consensus, "--block-time", "1", "--validators", addresses("A")[0]]
    genesis = subprocess.run([*command, "--alloc", f"{SENDER}={10**20}"], capture_output=True, text=True, check=True).stdout
    key = network.write("A.key", KEYS["A"].to_bytes().hex())
    return start_node(network, consensus, network.write(f"{consensus}.json", genesis), transports, "--miner.key", key)


def start_forger(network, transports):
    """Starts a node that serves a Clique chain of signer A, in which block 3 is sealed by B.

    Its genesis file has the same genesis block, but names no consensus, so that the node imports blocks without checking their seals.
    """
    headers = [clique(None, "", listed="A")]
    for signer in "AABA":
        headers.append(clique(headers[-1], signer, 2 if signer == "A" else 1))
    config = {"chainId": 1337, "homesteadBlock": 0, "eip150Block": 0, "eip155Block": 0, "eip158Block": 0}
    fields = {"difficulty": "0x1", "gasLimit": hex(headers[0].fields["gasLimit"]), "extraData": "0x" + headers[0].fields["extraData"].hex()}
    genesis = network.write("forger.json", {"config": config, "alloc": {}, **fields})
    directory = Path(network.folder)
    (directory / "forged.rlp").write_bytes(b"".join(rlp.encode([header.items, [], []]) for header in headers[1:]))
    command = [network.starling, "db", "import", "--unexecuted", "--genesis", genesis, "--datadir", directory / "forger"]
    subprocess.run([*command, directory / "forged.rlp"], stdout=subprocess.DEVNULL, check=True)
    node = start_node(network, "forger", genesis, transports, "--unsafe-follow")
    assert node.block()["hash"] == "0x" + headers[-1].hash.hex()
    return node


def open_demo(tab, url):
    tab.open(url).expect("#state", "following")
    return tab


def check_follows(tab, node):
    """The tab verifies a block that doesn't exist yet, and agrees with the node about it."""
    number = node.height + 1
    wait_for(lambda: tab.run(DEMO_PEER + "return peer.head.number") >= number, f"the tab has block {number}", 60, 0.05)
    block_hash = node.block(hex(number))["hash"]
    assert tab.run(DEMO_PEER + "return peer.headers.find((header) => header.number === number).hash", number=number) == block_hash
    tab.expect("#headers", block_hash[:10])


def check_transfer(tab, node):
    nonce = int(node.call("eth_getTransactionCount", SENDER, "latest"), 16)
    recipient = f"0x{0xAA00 + nonce:040x}"
    tab.submit("#transfer", privateKey=SENDER_KEY, to=recipient, amount="1.5")
    number = int(re.search(r"mined in block (\d+)", tab.expect("#transactions", "mined in block")).group(1))
    receipt = node.receipt(tab.run("return document.querySelector('#transactions .hex').title"))
    assert int(receipt["blockNumber"], 16) == number, receipt
    assert int(node.call("eth_getBalance", recipient, "latest"), 16) == 15 * 10**17


def check_no_offences(node):
    """No tab has committed an offence, including those that have left."""
    nodes = {peer["id"] for peer in node.call("admin_peers") if peer["name"] != "Starling/browser"}
    events = [event for event in node.call("starling_peerEvents", 1000) if event.get("id") not in nodes]
    kinds = {event["event"] for event in events}
    assert "connected" in kinds and "offence" not in kinds, events


def check_transport(network, tab, node, transport):
    label = f"{node.name} over {TRANSPORTS[transport]}"
    open_demo(tab, f"{node.url}?transport={transport}")
    assert tab.text("#transport") == TRANSPORTS[transport]
    result = tab.run(CONNECT, options={"genesisHash": node.info["genesisHash"], "transport": transport})
    assert result.get("head", 0) > 0 and result["first"] == 0, result
    network.ok(f"{label}: verified blocks 1 to {result['head']} within {result['milliseconds']:.0f} ms of connect()")
    check_transfer(tab, node)
    check_follows(tab, node)
    check_no_offences(node)
    network.ok(f"{label}: follows new blocks, gets a transaction mined, and commits no offence")


def check_forgery(tab, forger, transport):
    body = """
        const { BrowserPeer } = await import(module);
        const peer = new BrowserPeer({ ...options, consensus: { name: "clique", period: 1, epoch: 30000 } });
        const rejected = [];
        peer.addEventListener("rejected", ({ detail }) => rejected.push(detail.message));
        await peer.connect().catch(() => {});
        const result = [peer.head?.number, peer.status.state, rejected];
        peer.close();
        return result;"""
    result = tab.run(body, module=forger.url + "peer.js", options={"genesisHash": forger.info["genesisHash"], "transport": transport})
    assert result == [2, "disconnected", ["block 3 was rejected: it is not sealed by an authorized signer"]], result


def check_options(tab, node):
    genesis_hash = node.info["genesisHash"]
    used, errors = tab.run(INJECT, genesisHash=genesis_hash)
    assert used == ["create", "publicKey", "recover", "sharedSecret", "sign"], used
    assert errors[0] is None and "block 1 was rejected" in errors[1], errors
    assert "has the genesis block" in tab.run(CONNECT, options={"genesisHash": "0x" + "11" * 32})["error"]
    checkpoint = {"hash": node.block("0x2")["hash"]}
    if node.name == "clique":
        assert "lists no signers" in tab.run(CONNECT, options={"genesisHash": genesis_hash, "checkpoint": checkpoint})["error"]
        checkpoint["validators"] = addresses("A")
    result = tab.run(CONNECT, options={"genesisHash": genesis_hash, "checkpoint": checkpoint})
    assert result.get("first") == 2 and result["head"] > 2, result


def check_bodies(tab, node):
    transaction, number = tab.run(DEMO_PEER + SEND_MANY, privateKey=SENDER_KEY, to=addresses("E")[0])
    assert int(node.receipt(transaction)["blockNumber"], 16) == number
    assert "doesn't match its transactions root" in tab.run(DEMO_PEER + WRONG_BODY)


def check_accounts(tab, node):
    """After a reload, the page continues with the account's nonce, also for two transfers at once."""
    nonce = int(node.call("eth_getTransactionCount", SENDER, "latest"), 16)
    assert nonce > 0
    open_demo(tab, node.url)
    for amount in ("1", "2"):
        tab.submit("#transfer", privateKey=SENDER_KEY, amount=amount)
    wait_for(lambda: tab.text("#transactions").count("mined in block") == 2, "both transfers are mined", 60, 0.05)
    read = DEMO_PEER + "const { nonce, balance } = await peer.getAccount(address); return [nonce, `0x${balance.toString(16)}`]"
    assert tab.run(read, address=SENDER) == [nonce + 2, node.call("eth_getBalance", SENDER, "latest")]
    for number in range(16):
        assert tab.run(read, address=f"0x{0xBB00 + number:040x}") == [0, "0x0"]
    tab.submit("#transfer", amount="1000")
    tab.expect("#transactions", "insufficient funds")
    assert "doesn't match the state root" in tab.run(DEMO_PEER + WRONG_PROOF)


def check_saved_checkpoint(tab, node):
    key = f"checkpoint {node.info['genesisHash']}"
    lowest = DEMO_PEER + "return peer.headers.at(-1).number"
    # A tab that started at the genesis block has all headers, up to the HISTORY limit of chain.js.
    missing = lowest + " - Math.max(0, peer.head.number - 128)"
    saved = wait_for(lambda: tab.run("return JSON.parse(localStorage.getItem(key))", key=key), "a checkpoint is saved")
    assert open_demo(tab, node.url).run(lowest) >= saved["number"] > 0
    tab.expect("#anchor", "Resumed at block")
    # Damaged storage, and a checkpoint from before a reset of the chain.
    for text, note in [("{", "Trusted genesis"), (json.dumps(saved | {"hash": "0x" + "11" * 32}), "checkpoint was discarded")]:
        assert open_demo(tab, node.url + "?checkpoint=off").run(missing) == 0
        tab.run("localStorage.setItem(key, text)", key=key, text=text)
        assert open_demo(tab, node.url).run(missing) == 0
        tab.expect("#anchor", note)


def check_validator_change(network, tab, node):
    """A's vote adds B. With two validators, no block is valid unless B takes part."""
    key = network.write("B.key", KEYS["B"].to_bytes().hex())
    genesis = str(Path(network.folder) / f"{node.name}.json")
    network.start_starling(f"{node.name}-B", genesis, "--nodiscover", "--miner.key", key, "--staticnodes", node.enode)
    node.call("clique_propose" if node.name == "clique" else "qbft_proposeValidatorVote", addresses("B")[0], True)
    tab.expect("#validators", "2")
    tab.expect("#headers", addresses("B")[0][:10])
    assert tab.run(DEMO_PEER + "return peer.validators") == addresses("AB")
    assert tab.text("#rejection") == ""


def check_topic_messages(tab):
    """The tab returns all credit, requests only what it lacks, acknowledges everything, and sends within its own credit."""
    wanted = [keccak(b"t\0" + text)[:16] for text in (b"new", b"bad")]
    expected: list[tuple[int, list[object]]] = [(3, [9, 16384]), (2, [515]), (2, [96]), (6, [9, wanted]), (9, [9, 515, 0])]
    expected += [(2, [514]), (2, [513]), (9, [9, 515, 0]), (9, [9, 515, 0]), (2, [32]), (9, [9, 0, 1]), (1, [0, []]), (2, [515])]
    assert tab.run(ANNOUNCEMENTS) == [[[code, rlp.encode(item).hex()] for code, item in expected], ["old", "new"]]
    assert tab.run(CREDIT) == [32 + 249, 32, 34]


def check_topics(first, second, node):
    """The second tab isn't a secure context, so it has neither WebTransport nor WebCrypto."""
    open_demo(second, node.url.replace("127.0.0.1", INSECURE_HOST) + "?direct=off")
    assert second.run("return [isSecureContext, 'subtle' in crypto]") == [False, False]
    assert second.text("#transport") == "WebSocket"
    for sender, receiver, text in [(second, first, MARKUP), (first, second, "hello")]:
        sender.submit("#chat", text=text)
        receiver.expect("#messages", f"{text}via the node")
    assert first.run("return document.querySelectorAll('img').length") == 0


def check_direct_link(first, second, node, screenshot):
    assert first.run(SIGNALS) == [True, False, False, False]
    open_demo(second, node.url)
    for tab in (first, second):
        tab.expect("#link-count", "1")
    second.submit("#chat", text="This message takes both paths.")
    first.expect("#messages", "takes both paths")
    check_follows(first, node)
    assert first.text("#messages").count("takes both paths") == 1
    check_no_offences(node)
    if screenshot:
        first.request("Page.bringToFront")
        first.request("Emulation.setDeviceMetricsOverride", width=1280, height=1000, deviceScaleFactor=1, mobile=False)
        Path(screenshot).write_bytes(base64.b64decode(first.request("Page.captureScreenshot")["data"]))
    node.stop()
    for sender, receiver, text in [(first, second, "The node has stopped."), (second, first, "Still here.")]:
        sender.expect("#state", "connecting")
        sender.submit("#chat", text=text)
        receiver.expect("#messages", f"{text}direct link")


def run(network, browser, transports, screenshot):
    validators = [start_validator(network, consensus, transports) for consensus in ("clique", "qbft")]
    forger = start_forger(network, transports)
    tab, other_tab = browser.new_tab(), browser.new_tab()
    open_demo(tab, validators[0].url)
    assert tab.text("#transport") == TRANSPORTS[transports[-1]], "the page prefers WebTransport"
    assert "Unaudited" in tab.text("header")
    peer_crypto.check_all(tab)
    network.ok("known answers: Keccak-256, SHA-256, AES, secp256k1, EIP-8, RLP and EIP-1559")
    peer_rules.check_clique_votes(tab)
    peer_rules.check_clique(tab)
    peer_rules.check_qbft(tab)
    network.ok("Clique and QBFT rules, votes and a reorg")
    # This page has another origin than the module, so that CORS is tested too.
    other_tab.open(Path(network.write("application.html", "<!doctype html>")).as_uri())
    for transport in transports:
        check_forgery(other_tab, forger, transport)
        network.ok(f"rejects a forged header over {TRANSPORTS[transport]}")
    for node in validators:
        for transport in transports:
            check_transport(network, tab, node, transport)
        check_options(tab, node)
        check_validator_change(network, tab, node)
        network.ok(f"{node.name}: injected cryptography, a checkpoint and a validator change")
    check_saved_checkpoint(tab, node)
    check_accounts(tab, node)
    network.ok("resumes from a saved checkpoint, and reads nonces with proofs")
    check_bodies(tab, node)
    network.ok("checks a body against its transactions root")
    check_topic_messages(tab)
    assert tab.run(BURST, genesisHash=node.info["genesisHash"]) == 40
    network.ok("topic messages follow the flow control of topics/2")
    check_topics(tab, other_tab, node)
    network.ok("two tabs chat through the node, one of them from plain HTTP")
    check_direct_link(tab, other_tab, node, screenshot)
    network.ok("two tabs chat over WebRTC after the node has stopped")
    node.launch(node.command)
    tab.expect("#state", "following")
    network.ok("reconnects when the node restarts")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling")
    parser.add_argument("--transport", choices=TRANSPORTS, help="test only this transport")
    parser.add_argument("--screenshot", help="write a PNG of the demo page to this file")
    options = parser.parse_args()
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory,
        Chromium(directory) as browser,
        Network(directory, options.starling) as network,
    ):
        run(network, browser, [options.transport] if options.transport else list(TRANSPORTS), options.screenshot)
    print("browser peer: passed")


if __name__ == "__main__":
    main()
