#!/usr/bin/env python3
"""Resumes a snap sync that an earlier release began, from a complete data directory of that release (Tests/Support/Formats/2-snap).

resume.py PROGRAM
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import Network, Node, wait_for

SAMPLE = Path(__file__).resolve().parents[2] / "Support/Formats/2-snap"
GENESIS = str(SAMPLE / "genesis.json")


def database(program: str, command: str, node: Node) -> str:
    arguments = [program, "db", command, "--genesis", GENESIS, "--datadir", node.folder]
    return subprocess.run(arguments, capture_output=True, text=True, check=True).stdout


def main(program: str) -> None:
    expected = json.loads((SAMPLE / "expected.json").read_text())
    with tempfile.TemporaryDirectory() as folder, Network(folder, program) as network:
        shutil.copytree(SAMPLE, folder, dirs_exist_ok=True)
        server = network.start_starling("complete", GENESIS, "--nodiscover")
        node = network.start_starling("interrupted", GENESIS, "--nodiscover", "--sync", "snap")
        wait_for(lambda: (node.call("eth_syncing") or {}).get("pivotBlock"), "the download resumes")
        node.stop()
        assert re.search(r"^staged_state +9 ", database(program, "stats", node), re.MULTILINE), "downloaded ranges were discarded"

        node.launch([*node.command, "--staticnodes", server.enode])
        wait_for(lambda: node.call("eth_syncing") is False, "the sync completes")
        proof = ("eth_getProof", expected["contract"], ["0x1", "0xfa0"], "latest")
        assert node.call(*proof) == server.call(*proof)
        for one in (node, server):
            assert (one.block()["hash"], one.block()["stateRoot"]) == (expected["head"], expected["stateRoot"])
            assert all(one.receipt(transaction)["status"] == "0x1" for transaction in expected["transactions"])
        for one in (node, server):
            one.stop()
            assert "4089 slots" in database(program, "verify", one)
        network.ok("a snap sync that the last release began is completed, and both databases verify")


if __name__ == "__main__":
    main(sys.argv[1])
