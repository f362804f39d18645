#!/usr/bin/env python3
"""Upgrades a QBFT network one node at a time, while a browser tab on each node follows the chain and chats over a topic.

    "$(Tests/Interop/python)" Tests/Browser/rolling_upgrade.py PATH-OF-OLDER-STARLING PATH-OF-STARLING
"""

import argparse
import subprocess
import tempfile
from pathlib import Path

from nodes import Network, wait_for
from peer import (
    SENDER,
    check_follows,
    check_no_offences,
    check_transfer,
    open_demo,
    start_node,
)
from sealing import KEYS, addresses
from tabs import Chromium

VALIDATORS = "ABCD"


def start_validators(network):
    command = [network.starling, "genesis", "new", "--consensus", "qbft", "--block-time", "1", "--alloc", f"{SENDER}={10**20}"]
    command += ["--validators", ",".join(addresses(VALIDATORS))]
    genesis = network.write("genesis.json", subprocess.run(command, capture_output=True, text=True, check=True).stdout)
    nodes = []
    for name in VALIDATORS:
        key = network.write(f"{name}.key", KEYS[name].to_bytes().hex())
        peers = ["--staticnodes", ",".join(node.enode for node in nodes)] if nodes else []
        nodes.append(start_node(network, name, genesis, ["websocket"], "--miner.key", key, *peers))
    return nodes


def open_tab(tab, node):
    """Without direct links, a message between two tabs must cross their nodes."""
    return open_demo(tab, node.url + "?direct=off")


def check_network(tabs, nodes, stage):
    for node in nodes:
        wait_for(lambda node=node: sum(name != "Starling/browser" for name in node.peers()) == len(nodes) - 1, f"{node.name} is connected")
    for tab, node in zip(tabs, nodes, strict=True):
        check_follows(tab, node)
    for sender, node in zip(tabs, nodes, strict=True):
        text = f"from {node.name} {stage}"
        sender.submit("#chat", text=text)
        for receiver in tabs:
            if receiver is not sender:
                assert receiver.expect("#messages", f"{text}via the node").count(text) == 1


def run(network, browser, new):
    nodes = start_validators(network)
    tabs = [open_tab(browser.new_tab(), node) for node in nodes]
    check_network(tabs, nodes, "before the upgrade")
    for tab, node in zip(tabs, nodes, strict=True):
        old_version = node.call("admin_nodeInfo")["name"]
        node.stop()
        node.launch([new, *node.command[1:]])
        assert node.call("admin_nodeInfo")["name"] != old_version, "both programs have the same version"
        check_follows(tab, node)
        # The changelog tells users to reload their tabs.
        check_transfer(open_tab(tab, node), node)
        check_network(tabs, nodes, f"after the upgrade of {node.name}")
        network.ok(f"{node.name} is upgraded at block {node.height}; all tabs follow the chain and reach each other")
    for node in nodes:
        check_no_offences(node)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path)
    parser.add_argument("new", type=Path)
    options = parser.parse_args()
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory,
        Chromium(directory) as browser,
        Network(directory, str(options.old.resolve())) as network,
    ):
        run(network, browser, str(options.new.resolve()))
    print("rolling upgrade: passed")


if __name__ == "__main__":
    main()
