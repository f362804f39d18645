"""Runs each main use once on real processes: a testnet node, a dev chain, a local cluster and a custom consensus. Needs only Python.

    python main_uses.py PATH-OF-STARLING
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import Network, wait_for

DEBUG_WARNING = "this is a debug build"


def run(network, *command, status=0):
    done = subprocess.run(command, cwd=network.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == status, f"{command} exited with status {done.returncode}:\n{done.stdout}"
    return done.stdout


def testnet_node(network):
    """A node finds a private testnet through its bootnode, syncs, and keeps the chain across a restart."""
    key, genesis = Path(network.folder, "signerkey"), Path(network.folder, "genesis.json")
    address = re.search(r"address +(0x\w+)", run(network, network.starling, "key", "generate", key))[1]
    chain = ["--validators", address, "--chain-id", "76543", "--block-time", "1"]
    run(network, network.starling, "genesis", "new", *chain, "--output", genesis)
    validator = network.start_starling("validator", genesis, "--mine", "--miner.key", key)
    wait_for(lambda: validator.height >= 2, "the validator produces blocks")
    node = network.start_starling("node", genesis, "--bootnodes", validator.enode)
    height = validator.height + 1
    wait_for(lambda: node.height >= height, "the node follows the validator")
    expected = validator.block(hex(height))["hash"]
    validator.stop()
    node.stop()
    assert node.launch(node.command).block(hex(height))["hash"] == expected
    assert DEBUG_WARNING not in node.text()
    node.stop()
    network.ok("a testnet node syncs and restarts")


def dev_chain(network):
    node = network.new_node("dev")
    dev = [network.starling, "dev", "-p", str(node.http), "--datadir", node.folder, "--gas-limit", "9000000"]
    node.launch([*dev, "--timestamp", "1000", "--no-mining", "--silent"])
    account = node.call("eth_accounts")[0]
    sent = node.call("eth_sendTransaction", {"from": account, "to": account})
    pending = node.block("pending")
    assert node.height == 0 and pending["transactions"] == [sent], pending
    assert 1000 < int(pending["timestamp"], 16) < 100_000 and int(pending["gasLimit"], 16) == 9_000_000, pending
    node.call("evm_mine")
    node.stop()
    assert node.text() == ""
    assert "created with 1000" in run(network, *dev, "--timestamp", "2000", status=1)
    assert "remove one" in run(network, *dev, "-b", "1", "--no-mining", status=64)
    network.ok("a dev chain follows anvil's flags")


def cluster(network, program, *options):
    output = run(network, program, "cluster", "--block-time", "1", "--until-block", "3", "--timeout", "300", *options)
    assert "Every node has block 3" in output and DEBUG_WARNING not in output, output
    network.ok(f"a cluster of {program.name} reaches block 3")


def fuzzer(network, program):
    output = run(network, program, "fuzz", "--duration", "1", "--schedules", "2", status=5)
    assert (DEBUG_WARNING in output) == (program.parent.name == "debug"), output
    network.ok("the fuzzer runs, and warns about its speed only in a debug build")


def main():
    starling = Path(sys.argv[1]).resolve()
    lottery = starling.with_name("lottery")
    with tempfile.TemporaryDirectory() as directory, Network(directory, starling) as network:
        testnet_node(network)
        dev_chain(network)
        cluster(network, starling)
        cluster(network, lottery, "--consensus", "lottery")
        fuzzer(network, lottery)


if __name__ == "__main__":
    main()
