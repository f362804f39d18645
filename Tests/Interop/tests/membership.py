#!/usr/bin/env python3
"""Seeded sequences of changes to a cluster. After each step the chain advances, and a command that failed has said what it left.

membership.py PROGRAM FIRST-SEED LAST-SEED [JOBS]
membership.py PROGRAM rollbacks      Rollbacks that the sequences don't reach.
"""

import json
import os
import random
import re
import select
import signal
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from clusters import RELEASES, Cluster, release, temporary_network
from nodes import wait_for

STATE = re.compile("Nothing was changed|was removed again|remains in the cluster|isn't stored|previous settings|No node was removed")


class Sequence:
    def __init__(self, network, seed):
        self.network, self.seed, self.random = network, seed, random.Random(seed)
        self.has_forced = False
        self.consensus = ["clique", "qbft", "pos"][seed % 3]
        self.releases = {name: release(network, name, fragment) for name, fragment in RELEASES.items()}
        self.cluster = Cluster(network, "--consensus", self.consensus, "--nodes", str(self.random.randint(1, 4)))

    def nodes(self):
        return json.loads(self.cluster.run("status", "--json"))["nodes"]

    def settings(self):
        return {node["name"]: node["executable"] for node in self.nodes()}

    def validator(self):
        return self.random.choice([node["name"] for node in self.nodes() if "validator" in node])

    def change(self, *words, status=None, disturb=None):
        """Runs a command. `disturb` gets its process once it has begun."""
        before = self.settings()
        command = [self.network.starling, "cluster", *words, "--cluster", self.cluster.folder]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            said = process.stdout.readline()
            if disturb and words[0] == "add":
                # Sometimes wait until the vote has begun.
                said += "".join(process.stdout.readline() for _ in range(self.random.choice([0, 2])))
            if disturb:
                disturb(process)
            said += process.stdout.read()
        print(f"seed {self.seed} {self.consensus}: {' '.join(words)}: exit {process.returncode}: {said.splitlines()[-1]}", flush=True)
        assert status in (None, process.returncode), said
        if process.returncode:
            assert STATE.search(said), said
            assert disturb == self.kill or self.settings() == before, said
        return said

    def kill(self, _=None):
        pids = [node["pid"] for node in self.nodes() if "pid" in node]
        supervisor = self.network.programs.pop()
        supervisor.kill()
        supervisor.wait()
        wait_for(lambda: not any(list(Path(f"/proc/{pid}/task").glob("*/fd/0")) for pid in pids), "the nodes have exited")

    def add(self):
        self.change("add", *self.random.choice([[], ["--validator"], ["--validator"]]), status=0)

    def remove(self):
        """A vote can remove any validator but the last, unless --force has left an absent one in the set."""
        name, options = self.validator(), self.random.choice([[], ["--force"]])
        is_last = sum("validator" in node for node in self.nodes()) == 1
        self.has_forced |= bool(options)
        self.change("remove", name, *options, status=1 if is_last else None if self.has_forced else 0)

    def restart(self):
        self.change("restart", self.random.choice(["all", self.validator()]), "--executable", self.releases["good"], status=0)

    def bad_binary(self):
        words = self.random.choice([["add", "--validator"], ["restart", "validators"]])
        self.change(*words, "--executable", self.releases[self.random.choice(["crashing", "idle"])], "--timeout", "15", status=1)

    def interrupt(self):
        self.change("add", "--validator", status=130, disturb=lambda process: process.send_signal(signal.SIGINT))

    def abandon(self):
        """The cluster rolls back the upgrade of a command that was killed when a node had stopped, or had started again."""
        before = self.settings()
        words = ["restart", "validators", "--executable", self.releases["idle"], "--cluster", self.cluster.folder]
        first = next(node for node in self.nodes() if "validator" in node)
        with (
            os.fdopen(os.pidfd_open(first["pid"])) as node,
            subprocess.Popen([self.network.starling, "cluster", *words], stdout=subprocess.DEVNULL) as process,
        ):
            has_exited = select.select([node], [], [], 120)[0]
            process.kill()
        assert has_exited
        self.cluster.soon(f"up == {len(before)} && blocks >= 2")
        with subprocess.Popen([self.network.starling, "cluster", *words], stdout=subprocess.DEVNULL) as process:
            wait_for(lambda: self.settings() != before, "the restart has begun")
            process.kill()
        # The next command must not take the abandoned binary for a proven one.
        self.cluster.run("restart", first["name"])
        assert self.settings() == before

    def kill_and_resume(self):
        words = self.random.choice([None, ["restart", "validators", "--executable", self.releases["idle"]], ["add", "--validator"]])
        before, said = self.settings(), ""
        if words:
            said = self.change(*words, status=1, disturb=self.kill)
        else:
            self.kill()
        (self.cluster.folder / "manifest.json").unlink()
        self.cluster = Cluster(self.network)
        if self.settings() != before:
            # The vote had begun.
            assert "remains in the cluster" in said, said
            self.cluster.soon("blocks >= 2 && agree")
            self.change("remove", self.nodes()[-1]["name"], status=0)

    def run(self):
        steps = [self.add, self.remove, self.remove, self.restart, self.bad_binary, self.interrupt, self.abandon, self.kill_and_resume]
        self.random.shuffle(steps)
        self.cluster.soon("blocks >= 2 && agree")
        for step in steps:
            step()
            self.cluster.soon(f"up == {len(self.nodes())} && blocks >= 3 && agree")
        if self.consensus != "clique":
            self.cluster.soon(f"final > {max(node['height'] for node in self.nodes())}")


def run(seed):
    with temporary_network(sys.argv[1]) as network:
        Sequence(network, seed).run()
        network.ok(f"seed {seed}")


def rollbacks(network):
    """node2 looks healthy but signs no block, and its binary refuses a database that the next release has opened."""
    marker = f"{network.folder}/migrated"
    old = release(network, "old", f'case "$*" in *node2*) [ -e {marker} ] && exit 3; {RELEASES["idle"]};; esac')
    new = release(network, "new", f"touch {marker}; {RELEASES['idle']}")
    cluster = Cluster(network, "--nodes", "3", "--executable", old)
    cluster.soon("up == 3 && blocks >= 1")

    def nodes():
        return json.loads(cluster.run("status", "--json"))["nodes"]

    said = cluster.run("remove", "node1", "--force", "--timeout", "5", status=1)
    assert "waiting for blocks without node1" in said and "Nothing was changed" in said, said
    assert nodes()[0]["name"] == "node1" and nodes()[0]["state"] != "stopped"
    cluster.soon("up == 3 && blocks >= 3")
    network.ok("a forced removal that halts the chain is rolled back")

    said = cluster.run("restart", "node2", "--executable", new, "--timeout", "5", status=1)
    assert "node2 runs with the new settings, because the previous ones fail" in said, said
    assert [(node["executable"], node["state"]) for node in nodes()] == [(old, "up"), (new, "up"), (old, "up")]
    assert new in (cluster.folder / "cluster.json").read_text().replace("\\/", "/"), "a resumed cluster must run the new binary too"
    network.ok("a node keeps a failed upgrade that has migrated its database")


def main():
    if sys.argv[2:] == ["rollbacks"]:
        with temporary_network(sys.argv[1]) as network:
            rollbacks(network)
        return
    first, last, jobs = map(int, [*sys.argv[2:], 1][:3])
    with ProcessPoolExecutor(jobs) as pool:
        assert list(pool.map(run, range(first, last + 1))), "no seed has run"


if __name__ == "__main__":
    main()
