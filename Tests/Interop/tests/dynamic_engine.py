#!/usr/bin/env python3
"""Runs `starling chaos` behind sentries with a consensus plugin that changes its validator set and orders transactions.

    python Tests/Interop/tests/dynamic_engine.py STARLING [SEEDS]    # SEEDS as in `chaos --seeds`; default: 1..2
    python Tests/Interop/tests/dynamic_engine.py --serve SOCKET      # only the plugin, for --consensus program-dynamic
"""

import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "Examples/consensus-program"))

from starling_consensus import serve
from streamlet import Streamlet


def observe(name, block):
    sys.stdout.write(f"{name} {block}\n")  # A single write, because each node has its own thread.


class DynamicStreamlet(Streamlet):
    """Streamlet that alternately removes and adds one validator. All weights must be 1.

    Streamlet can't finalize an epoch's last block before the next set votes. However, only two sets ever exist, and any two
    of their quorums share an honest validator if less than a third of the smaller set is Byzantine.
    """

    def on_started(self, record, blocks):
        # Every block names this validator, so that a node can restart while it is removed.
        self.target = self.head["content"] if self.head["number"] else self.validators[-1]
        self.previous, self.reordered, self.proposal = self.head, None, None
        self.had_target = self.target in self.weights
        super().on_started(record, blocks)

    def on_head(self):
        has_target = self.target in self.weights
        if has_target != self.had_target and self.head["parent"] == self.previous["hash"]:  # Reorgs don't count.
            assert self.head["number"] % self.epoch_length == 0, "the validators changed within an epoch"
            observe("additions" if has_target else "removals", self.head["hash"])
        self.previous, self.had_target = self.head, has_target
        super().on_head()

    def on_timer(self, name):
        self.start = self.now // 1000 // self.slot * self.slot
        self.timer("slot", (self.start + self.slot) * 1000 - self.now)
        if self.leader(self.start) == self.account and self.start > self.head["timestamp"] and not self.syncing:
            self.pool()

    def on_pool(self, transactions):
        """Takes one transaction per sender in turn, by descending address, until the block is full."""
        turns, ranks = Counter(), {}
        for transaction in transactions:
            turns[transaction["from"]] += 1
            ranks[transaction["hash"]] = (turns[transaction["from"]], -int(transaction["from"], 16))
        self.positions = {transaction["hash"]: index for index, transaction in enumerate(transactions)}
        self.chosen, skipped, gas, size = [], set(), self.head["gas_limit"], 512 * 1024
        for transaction in sorted(transactions, key=lambda item: ranks[item["hash"]]):
            if transaction["from"] in skipped or transaction["gas"] > gas or transaction["size"] > size:
                skipped.add(transaction["from"])
            else:
                self.chosen.append(transaction)
                gas, size = gas - transaction["gas"], size - transaction["size"]
        self.propose()

    def propose(self):
        vote = {"account": self.target, "weight": int(self.target not in self.weights)}
        self.build(self.head["hash"], self.start, self.target, transactions=[item["hash"] for item in self.chosen], vote=vote)

    def on_built(self, block):
        positions = [self.positions[item["hash"]] for item in self.chosen]
        if positions != sorted(positions):
            self.reordered = block["hash"]
        super().on_built(block)

    def on_message(self, message):
        author, block = message["author"], message["block"]
        if message["to"] not in (None, self.account):
            observe("misdelivered", message["signed"])
        if block is None or author not in self.weights:
            return
        if message["kind"] == "proposal" and block["parent"] != self.head["hash"]:
            self.proposal = message
            self.fetch(block["parent"])
        else:
            super().on_message(message)

    def may_vote(self, block):
        return self.account in self.weights and block["content"] == self.target and super().may_vote(block)

    def on_judged(self, block):
        if self.may_vote(block):
            self.last = block
            self.save(block)
            self.send("vote", block["hash"], seal=True, to=block["author"])  # Only the proposer collects seals.

    def on_done(self, request, block):
        if request == "commit" and block == self.reordered:
            observe("reordered", block)
        elif request == "fetch" and self.proposal and self.proposal["block"]["parent"] == block:
            observe("fetched", block)
            super().on_message(self.proposal)

    def on_failed(self, request, block, error):
        index = self.failed_index
        if index is not None and index < len(self.chosen):
            self.chosen[index:] = [item for item in self.chosen[index:] if item["from"] != self.chosen[index]["from"]]
            self.propose()


def main(starling, seeds="1..2"):
    with tempfile.TemporaryDirectory() as directory:
        socket, log = Path(directory, "engine.sock"), Path(directory, "engine.log")
        with log.open("w") as output, subprocess.Popen([sys.executable, "-u", __file__, "--serve", socket], stdout=output) as plugin:
            try:
                deadline = time.monotonic() + 30
                while "listens" not in log.read_text():
                    if plugin.poll() is not None or time.monotonic() > deadline:
                        sys.exit("FAILED: the plugin didn't start")
                    time.sleep(0.05)
                command = [Path(starling).resolve(), "chaos", "--consensus", "program-dynamic", "--consensus-program", socket]
                command += ["--topology", "sentries", "--seeds", seeds, "--duration", "6m", "--jobs", "1", "--no-shrink"]
                status = subprocess.run(command, cwd=directory, check=False).returncode
            finally:
                plugin.terminate()
        counts = Counter(line.split()[0] for line in set(log.read_text().splitlines()[1:]))
    print("Observed:", ", ".join(f"{count} {name}" for name, count in sorted(counts.items())) or "nothing")
    checks = {
        f"chaos exited with status {status}": status == 0,
        "no validator was removed": counts["removals"],
        "no validator was added": counts["additions"],
        "no committed block's order differed from the pool's": counts["reordered"],
        "a plugin received a message for another validator": not counts["misdelivered"],
    }
    if failures := [failure for failure, passed in checks.items() if not passed]:
        sys.exit("FAILED: " + "; ".join(failures))


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    if sys.argv[1] == "--serve":
        del sys.argv[1]
        serve(DynamicStreamlet)
    else:
        main(*sys.argv[1:])
