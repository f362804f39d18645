#!/usr/bin/env python3
"""Restores, wipes and duplicates validators that run as processes, and overrides their wait (docs/guides/recovery.md).

signing.py PROGRAM [CHECK]...
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path

from nodes import Network, Node, wait_for

# Longer than a validator's start-up wait and a block period.
SILENCE = 5


class Validators(Network):
    def run(self, *arguments: str, status: int = 0) -> str:
        done = subprocess.run([self.starling, *arguments], capture_output=True, text=True, check=False, timeout=120)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def create(self, consensus: str, count: int) -> None:
        self.keys = [f"{self.folder}/key{index}" for index in range(count)]
        addresses = [re.findall(r"(?m)^address\s+(\S+)", self.run("key", "generate", key))[0] for key in self.keys]
        self.genesis = f"{self.folder}/genesis.json"
        settings = ["--consensus", consensus, "--block-time", "1", "--validators", ",".join(addresses)]
        self.run("genesis", "new", *settings, "--output", self.genesis)

    def start(self, name: str, *options: str, key: str | None = None, peer: Node | None = None) -> Node:
        options += ("--miner.key", key) if key else ()
        options += ("--staticnodes", peer.enode) if peer else ()
        return self.start_starling(name, self.genesis, "--nodiscover", "--nat", "none", "--metrics", *options)

    def rewind(self, node: Node, head: int) -> None:
        node.stop()
        self.run("db", "rewind", str(head), "--force", "--datadir", node.folder, "--genesis", self.genesis)


def page(node: Node, name: str, token: str = "") -> str:
    request = urllib.request.Request(f"http://127.0.0.1:{node.http}/{name}", headers={"Authorization": f"Bearer {token}"})
    try:
        return str(urllib.request.urlopen(request, timeout=30).read().decode())
    except urllib.error.HTTPError as response:
        return response.read().decode()


def advances(node: Node) -> None:
    height = node.height
    wait_for(lambda: node.height >= height + 2, f"{node.name} gets blocks", 60)


def waits(node: Node, advice: str = "validators resume") -> None:
    height = node.height
    time.sleep(SILENCE)
    assert node.height == height and advice in page(node, "health") and advice in node.text(), page(node, "health")


def override(network: Validators) -> None:
    network.create("qbft", 1)
    follower = network.start("follower")
    validator = network.start("validator", key=network.keys[0], peer=follower)
    wait_for(lambda: follower.height >= 4, "four blocks")
    output = network.run("validators", "resume", "--datadir", validator.folder)
    assert "isn't waiting" in output and ": no later block" in output, output
    assert "isn't a validator" in network.run("validators", "resume", "--datadir", follower.folder, status=1)
    Path(validator.folder, "starling.ipc").unlink()
    assert "a node runs in" in network.run("validators", "resume", "--datadir", validator.folder, status=1)
    for node in (validator, follower):
        network.rewind(node, 2)
    for node in (follower, validator):
        node.launch(node.command)
    waits(validator)
    result = json.loads(network.run("validators", "resume", "--datadir", validator.folder, "--json"))
    assert (result["outcome"], result["head"], [peer["head"] for peer in result["peers"]]) == ("resumed", 2, [2]), result
    assert result["signedHeight"] >= 4
    advances(follower)
    network.ok("the override lets a running validator sign")

    network.rewind(validator, 2)
    output = network.run("validators", "resume", "--datadir", validator.folder, "--force")
    assert "after its next start" in output and "in this directory" in output, output
    final = follower.block()
    validator.launch(validator.command)
    advances(follower)
    assert validator.block(final["number"]) == final
    network.ok("a stopped validator's override yields to a peer with later blocks")

    follower.stop()
    network.rewind(validator, 2)
    waits(validator.launch(validator.command))
    assert "--force" in network.run("validators", "resume", "--datadir", validator.folder, status=1)
    validator.stop()
    assert "--force" in network.run("validators", "resume", "--datadir", validator.folder, status=1)
    network.run("validators", "resume", "--datadir", validator.folder, "--force")
    advances(validator.launch(validator.command))
    network.rewind(validator, 2)
    waits(validator.launch(validator.command))
    network.ok("the override lets a stopped validator sign, once")


def second_nodes(network: Validators) -> None:
    network.create("qbft", 1)
    follower = network.start("follower")
    validator = network.start("validator", key=network.keys[0], peer=follower)
    advances(follower)
    Path(network.folder, "elsewhere").mkdir()
    copy = shutil.copy(network.keys[0], f"{network.folder}/elsewhere")
    for name, key, text in [("beside", network.keys[0], "has locked"), ("elsewhere-node", copy, "another node has signed")]:
        network.run("db", "backup", "--datadir", follower.folder, f"{network.folder}/backup-{name}")
        network.run("db", "restore", "--datadir", f"{network.folder}/{name}", f"{network.folder}/backup-{name}")
        for path in Path(network.folder, name).glob("nodekey*"):
            path.unlink()
        second = network.start(name, key=key, peer=follower)
        wait_for(lambda second=second, text=text: text in page(second, "health"), f"{name} notices the other node", 30)
        advances(second)
        assert not re.search(r"\bsealed\b", second.text()) and "doesn't sign" not in page(validator, "health")
        second.stop()
    network.ok("a second node on a key only follows, on the same machine and on another")

    for node in (validator, follower):
        node.stop()
    renamed = Path(network.keys[0]).rename(f"{network.folder}/renamed")
    waits(network.start("new-directory", key=str(renamed)), "--miner.resume-after 0")
    network.ok("a new data directory and a renamed key are not a new network")


def new_machines(network: Validators) -> None:
    network.create("qbft", 1)
    follower = network.start("follower")
    validator = network.start("validator", key=network.keys[0], peer=follower)
    advances(follower)

    def copy_key(name: str, source: str) -> str:
        Path(network.folder, name).mkdir()
        return str(shutil.copy(source, f"{network.folder}/{name}"))

    identity = ["--nodekey", copy_key("identity", f"{validator.folder}/nodekey")]
    replica = network.start("replica", *identity, key=copy_key("replica-key", network.keys[0]), peer=follower)
    waits(replica, "with this validator's ID")
    assert replica.height == 0 and replica.call("starling_status")["waitingToSign"]
    replica.stop()
    network.ok("a replica that its peers refuse starts no chain")

    network.run("db", "backup", "--datadir", validator.folder, f"{network.folder}/backup")
    network.run("db", "restore", "--datadir", f"{network.folder}/trial", f"{network.folder}/backup")
    assert "--force" in network.run("validators", "resume", "--datadir", f"{network.folder}/trial", status=1)
    trial = network.start("trial", peer=follower)
    advances(trial)
    original = validator.call("admin_nodeInfo")["id"]
    for node in (trial, validator, follower):
        node.stop()
    assert trial.launch([*trial.command, "--miner.key", network.keys[0]]).call("admin_nodeInfo")["id"] == original
    network.ok("a restored validator has its own node ID until it gets the validator key")

    chain = ["--genesis", network.genesis, f"{network.folder}/blocks"]
    network.run("db", "export", "--datadir", follower.folder, *chain)
    network.run("db", "import", "--datadir", f"{network.folder}/imported", *chain)
    waits(network.start("imported", key=copy_key("imported-key", network.keys[0])))
    network.ok("an imported chain with the key's seals is not a new network")

    secret = Path(network.keys[0]).read_text().strip()
    options = ["--genesis", network.genesis, "--datadir", f"{network.folder}/hex", "--port", "0", "--no-http", "--nodiscover"]
    assert "--miner.height-dir" in network.run("node", *options, "--mine", "--nodekeyhex", secret, status=1)
    inside = ["--miner.height-dir", f"{network.folder}/hex/signing"]
    assert "is inside the data directory" in network.run("node", *options, *inside, "--mine", "--nodekeyhex", secret, status=1)
    network.ok("a key without a place for its record is refused")


def clique(network: Validators) -> None:
    network.create("clique", 2)
    first = network.start("first", key=network.keys[0])
    second = network.start("second", key=network.keys[1], peer=first)
    wait_for(lambda: first.height >= 5, "five blocks")
    for node in (first, second):
        node.stop()
        shutil.rmtree(f"{node.folder}/chain")
    waits(first.launch(first.command), "to start the network over, restart with --miner.resume-after 0")
    assert "has vanished" in first.text()
    first.stop()
    for node in (first, second):
        node.launch([*node.command, "--miner.resume-after", "0"])
    advances(second)
    network.ok("a wiped Clique network starts over only on request")


def files(network: Validators) -> None:
    network.create("clique", 1)
    secret = f"{network.folder}/node/secret"
    node = network.start("node")
    node.stop()
    key = Path(node.folder, "nodekey")
    text = key.read_text()
    verify = ["db", "verify", "--datadir", node.folder, "--genesis", network.genesis]
    key.write_text(text[:9] + ("1" if text[9] == "0" else "0") + text[10:])
    assert "nodekey is damaged" in network.run(*verify, status=1)
    shutil.copy(network.keys[0], key)
    network.run(*verify)
    node.launch(node.command).stop()
    assert "nodekey" not in node.text() and "vanished" not in node.text(), node.text()
    network.ok("a replaced node key is accepted, and a damaged one is not")

    # `launch` takes the refusal of its probe for a node that isn't up yet.
    with Path(node.log).open("ab") as log:
        node.process = subprocess.Popen([*node.command, "--rpc.jwtsecret", secret], stdout=log, stderr=log)
    wait_for(lambda: "needs a token" in node.text(), "the node starts")
    for _ in range(20):
        page(node, "health", "wrong")
    token = network.run("token", "--rpc.jwtsecret", secret).split()[0]
    assert "starling_rpc_refused_tokens_total 20\n" in page(node, "metrics", token)
    wait_for(lambda: "has refused a token" in node.text(), "the refusal is logged")
    assert node.text().count("has refused a token") == 1 and "earlier tokens are invalid" in node.text()
    network.ok("a new secret is reported, and refused tokens are counted and logged once")


CHECKS: dict[str, Callable[[Validators], None]] = {
    check.__name__: check for check in (override, second_nodes, new_machines, clique, files)
}


def main(program: str, *names: str) -> None:
    for name in names or CHECKS:
        with tempfile.TemporaryDirectory() as folder, Validators(folder, program) as network:
            CHECKS[name](network)


if __name__ == "__main__":
    main(*sys.argv[1:])
