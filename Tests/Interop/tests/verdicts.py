#!/usr/bin/env python3
"""Commands that give a verdict must not exit with 0 when they haven't observed their goal.

verdicts.py PROGRAM [playbooks]      With `playbooks`, every shipped playbook runs on a cluster that mines no transaction.
"""

import json
import os
import select
import signal
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path

from clusters import RELEASES, Cluster, release, temporary_network
from nodes import wait_for

LOAD = """{ nodes: 1, seconds: 8, start_within: 1, blocks: { signers: 1, period: 1 },
            transactions: { per_second: 4, mix: "uniform", from: 1, until: 3 } }"""
# Its only node starts after the end.
NO_EVENTS = "{ nodes: 1, seconds: 1, start_within: 1, blocks: { signers: 1, period: 1 } }"
IDLE_PLUGIN = "from starling_consensus import *; serve(Consensus)"
ROOT = Path(__file__).resolve().parents[3]
PLAYBOOKS_WITH_STEPS = {path.stem for path in (ROOT / "Testnet/playbooks").glob("*.json5") if "steps:" in path.read_text()}
# No load offers this tip.
REFUSE_ALL = ["--", "--txpool.pricelimit", str(10**18)]


def expect(words, text, *statuses, directory=None):
    command = [os.path.abspath(sys.argv[1]), *words]
    done = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode in statuses and text in done.stdout, f"{words}: exit {done.returncode}\n{done.stdout}"


def playbook(name, options=REFUSE_ALL, text="the nodes accepted no transaction"):
    # A step that needs a block or a transaction fails before the load is judged.
    if name in PLAYBOOKS_WITH_STEPS:
        text = "a step has failed"
    with temporary_network(sys.argv[1]) as network:
        command = ["cluster", "run", name, "--datadir", network.folder + "/kept"]
        expect(command + options, text, 1, 4)
        expect(command, "already holds a chain", 1)
        network.ok(f"{name} fails ({text}), and refuses its used directory")


def unmet_goal(network):
    command = [network.starling, "cluster", "--nodes", "1", "--datadir", network.folder + "/goal", "--until-block", "100000"]
    for status, options in [(130, ["--maxpeers", "7"]), (1, [])]:
        with subprocess.Popen(command + options, stdout=subprocess.PIPE, text=True) as process:
            assert any(("http://" if options else "lacks: --maxpeers 7") in line for line in process.stdout)
            process.terminate() if options else process.stdout.close()
            assert process.wait(60) == status
    network.ok("an unmet --until-block fails, and a resumed cluster names the options that it lacks")


def resumed(network):
    """A stored block meets the goal of an idle chain, but not that of a halted one."""
    command = ["cluster", "--datadir", network.folder + "/resumed", "--until-block", "1"]
    expect([*command, "--nodes", "1", "--consensus", "qbft", "--block-time", "1"], "Every node has block 1", 0)
    expect([*command, "--timeout", "10", "--executable", release(network, "idle", RELEASES["idle"])], "hasn't grown", 1)
    genesis = json.loads(Path(network.folder, "resumed/genesis.json").read_text())
    genesis["config"]["qbft"]["emptyblockperiodseconds"] = 3600
    command[2] += "-idle"
    expect([*command, "--nodes", "1", "--genesis", network.write("idle.json", json.dumps(genesis))], "Every node has block 1", 0)
    expect([*command, "--timeout", "30"], "Every node has block 1", 0)
    network.ok("a resumed chain must grow if a block is due")


def background(network):
    dying = release(network, "dying", 'case "$*" in *node2*) exit 3;; esac')
    command = ["cluster", "--nodes", "2", "--datadir", network.folder + "/background", "--background", "--executable", dying]
    expect(command, "node2 died", 1)
    network.ok("a background cluster with a dead node fails")


def two_clusters(first):
    with temporary_network(sys.argv[1]) as network:
        second = Cluster(network, "--nodes", "2", "--validators", "1")
        expect(["cluster", "down"], "clusters are running; choose one with --cluster", 1)
        assert "Validators: node1-2\n" in first.run("status")
        assert [node["isValidator"] for node in json.loads(second.run("status", "--json"))["nodes"]] == [True, False]
        network.ok("a bare down stops neither of two clusters")


def interrupted_probe(network, cluster):
    """Ctrl-C ends a binary that hangs in --version, including its children."""
    hanging, pid = Path(network.write("hanging", '#!/bin/sh\nsleep 100 &\necho $! > "$0.pid"\nwait\n')), Path(network.folder, "hanging.pid")
    hanging.chmod(0o755)
    for words in [["add", "--cluster", cluster.folder, "--executable"], ["--executable"], ["run", "split-validators", "--upgrade-to"]]:
        pid.write_text("")
        with subprocess.Popen([network.starling, "cluster", *words, hanging], stderr=subprocess.PIPE, text=True) as process:
            with os.fdopen(os.pidfd_open(int(wait_for(pid.read_text, "the binary is running")))) as child:
                process.send_signal(signal.SIGINT)
                assert select.select([child], [], [], 20)[0], f"{words}: the binary was left running"
            assert "Nothing was changed" in process.stderr.read() and process.wait() == 130
    network.ok("an interrupted command leaves no process of a hanging binary")


def failing_seed(network):
    """The validators' consensus plugin never proposes a block."""
    socket = Path(network.folder, "idle.sock")
    network.programs.append(subprocess.Popen([sys.executable, "-c", IDLE_PLUGIN, socket], cwd=ROOT / "Examples/consensus-program"))
    wait_for(socket.exists, "the plugin listens")
    command = ["chaos", "--seeds", "1", "--nodes", "4", "--no-shrink", "--consensus-program", socket]
    expect(command, "0 of 1 playbooks pass", 1, directory=network.folder)
    assert Path(network.folder, "chaos-1.json5").exists()
    network.ok("chaos fails with a failing seed, and saves its playbook")


def halted(network):
    cluster = Cluster(network, "--nodes", "2", "--block-time", "86400s", "--consensus", "pos", "--", "--record", "steps", *REFUSE_ALL[1:])
    assert "only the genesis block" in cluster.run("assert", "agree", status=1)
    expect(["load", "--cluster", cluster.folder, "--tps", "2", "--duration", "1s", "--wait", "1s"], "acknowledged  0", 1)
    supervisor = network.programs[-1]
    two_clusters(cluster)
    interrupted_probe(network, cluster)
    supervisor.send_signal(signal.SIGSTOP)
    try:
        assert f"process {supervisor.pid}, which doesn't respond" in cluster.run("down", status=1)
    finally:
        supervisor.send_signal(signal.SIGCONT)
    cluster.run("down")
    # What a crash just after the first entry, the header, leaves of a recording.
    recording, cut = (cluster.folder / "node1/steps").read_bytes(), cluster.folder / "node1/cut"
    end = 26 + int.from_bytes(recording[18:22], "little")
    cut.write_bytes(recording[:17] + b"\0" + recording[18:end] + bytes(8))
    expect(["replay", cut], "nothing was compared", 1)
    expect(["replay", cluster.folder / "node1/steps", "--until", "100000000"], "ends before step", 1)
    network.ok("assert, load and replay fail with nothing to check, and a suspended cluster still counts")


def main():
    if sys.argv[2:] == ["playbooks"]:
        names = sorted(path.stem for path in (ROOT / "Testnet/playbooks").glob("*.json5"))
        with ProcessPoolExecutor(4) as pool, temporary_network(sys.argv[1]) as network:
            assert list(pool.map(playbook, names))
            idle = ["--executable", release(network, "idle", RELEASES["idle"])]
            assert list(pool.map(partial(playbook, options=idle, text="transactions aren't in the chain"), names))
        return
    with temporary_network(sys.argv[1]) as network:
        playbook(network.write("load.json5", LOAD))
        unmet_goal(network)
        resumed(network)
        background(network)
        halted(network)
        failing_seed(network)
        expect(["simulate", network.write("empty.json5", NO_EVENTS), "--twice"], "all 0 events", 5)
    expect(["fuzz", "--consensus", "qbft", "--schedules", "0", "--validators", "4"], "0 schedules", 5)
    expect(["simulate", "steady", "--nodes", "3", "--duration", "1"], "inconclusive", 5)
    expect(["simulate", "twins", "--consensus", "qbft", "--seeds", "1..9"], "--seeds doesn't apply", 64)
    for option, mode in [(["--twice"], ["--seeds", "1..2"]), (["--compare", "a"], ["--twice"]), (["--json"], ["--compare", "a"])]:
        expect(["simulate", "steady", *option, *mode], f"{option[0]} doesn't apply to {mode[0]}", 64)


if __name__ == "__main__":
    main()
