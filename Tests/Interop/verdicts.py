#!/usr/bin/env python3
"""Commands that give a verdict must not exit with 0 when they haven't observed their goal.

verdicts.py PROGRAM [playbooks]      With `playbooks`, every shipped playbook runs on a cluster that mines no transaction.
"""

import json
import signal
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path

from laboratory import Cluster, temporary_network
from membership import RELEASES, release

LOAD = """{ nodes: 1, seconds: 8, start_within: 1, blocks: { signers: 1, period: 1 },
            transactions: { per_second: 4, mix: "uniform", from: 1, until: 3 } }"""
# No load offers this tip.
REFUSE_ALL = ["--", "--txpool.pricelimit", str(10**18)]


def expect(words, text, *statuses):
    done = subprocess.run([sys.argv[1], *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode in statuses and text in done.stdout, f"{words}: exit {done.returncode}\n{done.stdout}"


def playbook(name, options=REFUSE_ALL, text="the nodes accepted no transaction"):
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


def halted(network):
    cluster = Cluster(network, "--nodes", "2", "--block-time", "86400s", "--consensus", "pos", "--", "--record", "steps", *REFUSE_ALL[1:])
    assert "only the genesis block" in cluster.run("assert", "agree", status=1)
    expect(["load", "--cluster", cluster.folder, "--tps", "2", "--duration", "1s", "--wait", "1s"], "acknowledged  0", 1)
    supervisor = network.programs[-1]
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
        names = sorted(path.stem for path in (Path(__file__).parents[2] / "Testnet/playbooks").glob("*.json5"))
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
    expect(["fuzz", "--consensus", "qbft", "--schedules", "0", "--validators", "4"], "0 schedules", 5)
    expect(["simulate", "steady", "--nodes", "3", "--duration", "1"], "inconclusive", 5)
    expect(["simulate", "twins", "--consensus", "qbft", "--seeds", "1..9"], "--seeds doesn't apply", 64)


if __name__ == "__main__":
    main()
