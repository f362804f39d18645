#!/usr/bin/env python3
"""Admission and sentries on real sockets, in network namespaces. Needs root.

    Tools/interop permissioning [--geth PATH] [--only PART,…]

allowlist   a Besu permissions file is edited, damaged, and changed with perm methods; a listed go-ethereum syncs; the run replays
operation   keystores of eth-account, a sender allowlist that is a mount point, and the backup of a running QBFT validator
sentries    a crawler finds no validator of `cluster --topology sentries`, and they propose in turn after losing a sentry each
"""

import json
import re
import subprocess
import sys
from pathlib import Path

import rlp
from eth_account import Account

from geth import RICH, SIGNER, genesis
from nodes import Network, Node, wait_for
from sites import FarNode, Site, run_parts, start_geth


def starling(network: Network, *arguments: str) -> str:
    return subprocess.run([network.starling, *arguments], check=True, capture_output=True, text=True).stdout


def refusal(node: FarNode, other: FarNode) -> str:
    wanted = other.call("admin_nodeInfo")["id"]
    return next((entry["reason"] for entry in node.call("starling_peerRefusals") if entry["id"] == wanted), "")


def error_of(node: FarNode, method: str, *parameters: object) -> str:
    request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
    answer = node.host.run("curl -s --noproxy '*' -H 'Content-Type: application/json' -d @- http://127.0.0.1:8545", request)
    return json.loads(answer)["error"]["message"]


def allowlist(network: Network) -> None:
    network.write("genesis.json", genesis(1, SIGNER, chainId=4242, terminalTotalDifficulty=2**63 - 1))
    sites, listed_key = [Site(network) for _ in range(3)], f"{network.folder}/listed.key"
    public_key = starling(network, "key", "generate", listed_key).split()[2]
    stranger = sites[2].host.node("stranger", "--nodiscover")
    urls = [f"enode://{public_key}@{sites[1].v4}:30303", stranger.at(sites[2].v4)]
    original = f'# Our network\nnodes-allowlist=["{urls[0]}"]\naccounts-allowlist=[]\n'
    file = Path(network.write("permissions_config.toml", original))
    options = ["--nodiscover", "--allowlist", str(file), "--http.api", "eth,admin,starling,perm", "--record", "run", "--record-keys"]
    node = sites[0].host.node("node", *options, "--miner.key", network.write("signer.key", SIGNER.key.hex()))
    target = wait_for(lambda: node.block("0x2"), "the node seals blocks")["hash"]
    if network.geth:
        listed = start_geth(network, sites[1], "--nodekey", listed_key, "--synctarget", target)
    else:
        listed = sites[1].host.node("listed", "--nodiscover", "--nodekey", listed_key)
    for other in (listed, stranger):
        other.call("admin_addPeer", node.at(sites[0].v4))
    wait_for(lambda: listed.height >= 2, f"{listed.name} syncs", 60)
    assert wait_for(lambda: refusal(node, stranger), "the stranger is refused", 20) == "it is not on the allowlist"
    assert not any(int(str(one["bytesReceived"]), 0) for one in stranger.call("starling_capabilities"))
    assert "it is not on the allowlist" in node.host.run(f"{network.starling} peers")
    network.ok(f"{listed.call('web3_clientVersion')} is listed and syncs; a stranger gets no capability message")

    file.write_text(original.replace('"]', '",\n"enode://12"]'))
    assert "permissions_config.toml:3" in node.says("keeping the previous allowlist")
    assert "permissions_config.toml:3" in error_of(node, "perm_addNodesToAllowlist", [urls[1]])
    assert node.call("perm_getNodesAllowlist") == urls[:1] and node.peer(listed)
    network.ok("a damaged file is reported with its line, and the previous list stays")

    file.write_text(original)
    node.call("admin_addPeer", urls[1])
    assert node.call("perm_addNodesToAllowlist", [urls[1]]) == "Success"
    wait_for(lambda: stranger.height > 0, "the former stranger syncs", 20)
    assert urls[1] in file.read_text() and file.read_text().startswith("# Our network")
    assert error_of(node, "perm_addNodesToAllowlist", [urls[1]]) == "Cannot add an existing node to allowlist"
    assert node.call("perm_removeNodesFromAllowlist", [urls[1]]) == "Success"
    wait_for(lambda: not node.peer(stranger), "the removed node is disconnected", 5)
    file.write_text("nodes-allowlist=[]\n")
    wait_for(lambda: node.peer_count() == 0, "an edit of the file disconnects the last peer", 5)
    assert node.call("starling_peerBans") == []
    network.ok("perm methods and edits of the file take effect at once")

    node.stop()
    assert "recording has stopped" not in node.text()
    starling(network, "replay", f"{node.folder}/run")
    network.ok("the recording replays")


def keystores(network: Network) -> list[str]:
    """Returns the options of a validator with an encrypted key."""
    password, own = network.write("password", "pass word \r\n"), Path(network.folder, "own.json")
    starling(network, "key", "encrypt", "--password", password, network.write("signer.key", SIGNER.key.hex()), str(own))
    assert Account.decrypt(own.read_text(), "pass word ") == SIGNER.key and own.stat().st_mode & 0o777 == 0o600
    foreign = network.write("foreign.json", json.dumps(Account.encrypt(SIGNER.key, "pass word ")))
    assert SIGNER.address in starling(network, "key", "show", "--password", password, foreign)
    network.ok("Starling and eth-account read each other's keystores")
    return ["--nodiscover", "--miner.key", foreign, "--password", password]


def operation(network: Network) -> None:
    chain = genesis(1, SIGNER, chainId=4242, qbft={"blockperiodseconds": 1, "requesttimeoutseconds": 4})
    del chain["config"]["clique"]
    chain["mixHash"] = "0x" + b"ctical byzantine fault tolerance".hex()
    chain["extraData"] = "0x" + rlp.encode([bytes(32), [bytes.fromhex(SIGNER.address[2:])], [], 0, []]).hex()
    genesis_file, keys, host = network.write("genesis.json", chain), keystores(network), Site(network).host
    file, mounted = network.write("permissions.toml", "nodes-allowlist=[]\naccounts-allowlist=[]\n"), network.write("mounted.toml", "")
    node = FarNode("node", host)
    container = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$1" "$2"; shift 2; exec "$@"', "sh", file, mounted]
    options = ["--allowlist", mounted, "--accounts-allowlist", mounted, "--metrics", "--record", "run", "--record-keys"]
    node.launch([*host.prefix, *container, network.starling, "node", "--genesis", genesis_file, "--datadir", node.folder, *keys, *options])
    sender = RICH[0].address.lower()
    signed = RICH[0].sign_transaction({"chainId": 4242, "nonce": 0, "gas": 21000, "gasPrice": 10**10, "to": SIGNER.address})
    raw = signed.raw_transaction.to_0x_hex()
    assert error_of(node, "eth_sendRawTransaction", raw) == "Sender account not authorized to send transactions"
    assert node.call("perm_addAccountsToAllowlist", [sender]) == node.call("perm_addNodesToAllowlist", [node.enode]) == "Success"
    assert node.call("perm_getAccountsAllowlist") == [sender] and sender in Path(file).read_text()
    sent = node.call("eth_sendRawTransaction", raw)
    wait_for(lambda: node.call("eth_getTransactionReceipt", sent) and node.height > 1, "the transaction is mined", 20)
    Path(file).write_text("nodes-allowlist=[]\naccounts-allowlist=[]\n")
    wait_for(lambda: node.call("perm_getAccountsAllowlist") == [], "the file is reloaded", 5)
    network.ok("only listed senders are accepted, and the perm methods write to a mounted file")

    alerts = (Path(__file__).parents[3] / "Testnet/monitoring/starling-alerts.yml").read_text()
    named = set(re.findall(r"(?:qbft|starling_validator)_\w+", alerts)) - {"qbft_status"}
    assert named and named <= set(node.get("/metrics").split())
    assert [entry["address"] for entry in node.call("qbft_getSignerMetrics")] == [SIGNER.address.lower()]
    network.ok("the metrics of the validator alerts exist")

    backup, enode, height = f"{network.folder}/backup", node.enode, node.height
    starling(network, "db", "backup", "--datadir", node.folder, backup)
    node.stop()
    assert "warning" not in node.text(), node.text()
    starling(network, "replay", f"{node.folder}/run")
    starling(network, "db", "verify", "--genesis", genesis_file, "--datadir", backup)
    starling(network, "db", "restore", "--datadir", f"{network.folder}/restored", backup)
    restored = host.node("restored", *keys)
    assert restored.enode == enode and restored.call("eth_getTransactionReceipt", sent)
    starling(network, "validators", "resume", "--datadir", restored.folder, "--force")
    wait_for(lambda: restored.height > height + 2, "the restored validator produces blocks", 20)
    network.ok("a validator resumes from a backup that was taken while it ran")


def sentries(network: Network) -> None:
    manifest, folder = Path(network.folder, "cluster.json"), f"{network.folder}/cluster"
    command = ["cluster", "--topology", "sentries", "--consensus", "qbft", "--datadir", folder, "--json-file", str(manifest)]
    network.programs.append(subprocess.Popen([network.starling, *command], stdout=subprocess.DEVNULL))
    members = json.loads(wait_for(lambda: manifest.exists() and manifest.read_text(), "the cluster starts", 90))["nodes"]
    nodes = [Node(member["name"], network.folder) for member in members]
    for node, member in zip(nodes, members):
        node.http = int(member["rpc"].rsplit(":", 1)[1])
    validators, public = nodes[:4], nodes[4:]
    wait_for(lambda: all(one.peer_count() == 8 for one in public) and validators[0].height > 0, "the network forms", 90)
    assert [one.peer_count() for one in validators] == [2] * 4

    for version in ("discv4", "discv5"):
        found = Path(network.folder, f"{version}.json")
        starling(network, version, "crawl", "--bootnodes", members[4]["enr"], str(found))
        seen = [one.call("admin_nodeInfo")["id"] in found.read_text() for one in nodes]
        assert seen == [False] * 4 + [True] * 8, seen
    network.ok("crawlers of discv4 and discv5 find all 8 sentries, and no validator")

    for sentry in public[::2]:
        starling(network, "cluster", "disrupt", "kill", sentry.name, "--cluster", folder)
    first = validators[0].height + 2
    wait_for(lambda: all(one.height >= first + 8 for one in validators), "the chain continues", 90)
    proposers = [validators[0].block(hex(number))["miner"] for number in range(first, first + 8)]
    assert len(set(proposers)) == 4 and proposers[:4] == proposers[4:], proposers
    network.ok("with one sentry each, all 4 validators propose in turn")


if __name__ == "__main__":
    try:
        run_parts("permissioning", __doc__, allowlist, operation, sentries, uses_geth=True)
    except KeyboardInterrupt:
        sys.exit(130)
