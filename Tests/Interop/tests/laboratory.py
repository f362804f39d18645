#!/usr/bin/env python3
"""Faults, assertions, playbooks and other clients in clusters of real processes, by the commands that people type.

With --geth, go-ethereum takes part in a playbook with a partition.
"""

import argparse
import json
import os
import subprocess
from pathlib import Path
from xml.etree import ElementTree

from clusters import Cluster, http, temporary_network
from figures import ROOT
from nodes import wait_for

NEVER_HEALED = """{
    nodes: 2, seconds: 20, start_within: 1, blocks: { signers: 1, period: 1 },
    transactions: { per_second: 5, from: 3, until: 8 },
    faults: [{ kind: "partition", at: 0, nodes: 2 }],
    expect: [
        { at: 1, that: "blocks(1) >= 2 within 19s" },
        { at: 18, that: "lag <= 1 within 2s" },
    ],
}"""


def faults(network, cluster):
    """Each node but the signer has a fault of its own."""
    info = json.loads(cluster.run("join-info", "other"))
    guest = network.start_starling("other", info["genesis"], "--nodiscover", "--staticnodes", info["staticNodes"][0])
    cluster.soon("height >= 2 && agree")
    wait_for(lambda: guest.height >= 2, "the other client follows through its proxy")
    for fault in ["isolate 2,3,other", "wipe 3 --duration 1s", "skew 4 --by -10m", "disk 5", "pause 6"]:
        cluster.disrupt(fault)
    cluster.soon("lag(2,4,5) >= 6 && height(3) == 0 && up == 5")
    cluster.run("assert", f"height(1) >= {guest.height + 4}")
    assert "disrupt clear pause1" in cluster.run("resume", "6", status=1)
    assert "at node2-5" in cluster.run("assert", "lag < 3", status=1)
    assert "no node '9'" in cluster.run("assert", "lag(9) < 3", status=64)
    network.ok("each fault holds its node back")
    stuck = guest.height
    cluster.disrupt("clear")
    cluster.soon("lag(1-6) <= 1 && agree")
    wait_for(lambda: guest.height > stuck + 4, "the other client catches up")
    network.ok("all recover")
    assert "add --force" in cluster.run("disrupt", "wipe", "all", status=1) and "No active faults" in cluster.disrupt("")
    network.ok("a script can't wipe all nodes of a kept chain unasked")


def disruptoor(network, cluster):
    url = cluster.info["disruptoor"] + "/v1/state"
    state = {"partitions": [], "isolations": [{"name": "alone", "target": {"node-index": 2}}], "shaping": []}
    _, tag, _ = http("GET", url)
    assert http("PUT", cluster.info["page"].split("#")[0] + "v1/state", state)[0] == 409, "it needs the key"
    assert http("PUT", url, state, Origin="http://other.example")[0] == 403
    assert [http("PUT", url, state, **{"If-Match": tag})[0] for _ in range(2)] == [200, 412]
    assert http("PUT", url, {"isolations": [{"name": "all", "target": "all"}]})[0] == 400
    assert http("GET", url)[2] == state and "alone  partition: node2" in cluster.disrupt("")
    assert http("POST", url + "/clear")[2]["isolations"] == []
    network.ok("the HTTP interface of disruptoor")


def playbook(network):
    path, report = network.write("never.json5", NEVER_HEALED), Path(network.folder) / "report.xml"
    for command in [["simulate"], ["cluster", "run", "--datadir", network.folder + "/played"]]:
        done = subprocess.run([network.starling, *command, path, "--junit", report], capture_output=True, text=True, check=False)
        assert done.returncode == 1 and "assertion failed: never.json5:7;" in done.stdout, done.stdout + done.stderr
        failed = [case.get("name") for case in ElementTree.parse(report).findall(".//testcase[failure]")]
        assert {"no acknowledged transaction is lost", "never.json5:7: lag <= 1 within 2s"} <= set(failed), failed
    network.ok("simulator and processes name the same broken line")


def with_geth(network, geth):
    """go-ethereum waits 60 s for a header that it has requested from the paused node, so it gets that much longer to catch up."""
    text = (ROOT / "Testnet/playbooks/split-validators.json5").read_text()
    recovery = "agree && lag <= 2 && blocks >= 3 within 30s"
    assert recovery in text
    ours = "agree(1-7) && lag(1-7) <= 2 && blocks(1-7) >= 3 within 30s"
    both = f'{ours}" }}, {{ at: 40, that: "{recovery.replace("30s", "90s")}'
    patient = network.write("patient.json5", text.replace("seconds: 78", "seconds: 138").replace(recovery, both))
    subprocess.run([network.starling, "cluster", "run", patient, "--with", f"geth={geth}"], check=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=["faults", "laboratory"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--geth", default=os.environ.get("TEST_STARLING_GETH"))
    options = parser.parse_args()
    with temporary_network(options.starling) as network:
        playbook(network)
        cluster = Cluster(network, "--nodes", "6", "--validators", "1")
        faults(network, cluster)
        disruptoor(network, cluster)
    if options.geth:
        with temporary_network(options.starling) as network:
            with_geth(network, options.geth)


if __name__ == "__main__":
    main()
