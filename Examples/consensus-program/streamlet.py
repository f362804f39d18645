#!/usr/bin/env python3
"""A consensus that is safe whatever the network does, as long as faulty validators have less than a third of the weight.

    python3 streamlet.py /tmp/streamlet.sock
    starling cluster --consensus program -- --consensus-program /tmp/streamlet.sock

It is Streamlet (Chan and Shi, 2020). Time is cut into slots, which validators lead in turn. The leader proposes a block on its
head, validators vote by their seals, and with those of a quorum the block joins the chain. Of three blocks in three slots in a
row, the second is final.

Why no height gets two final blocks: a validator votes once in a slot, and never for a lower block than before. Let b be final,
between a and c, and x another block as high as b. With each of a, b and c, x shares an honest voter. So x isn't of their slots.
It isn't of an earlier one, since a is lower and came later, nor of a later one, since c is higher.
"""

from bisect import bisect
from itertools import accumulate
from typing import Any

from starling_consensus import Block, Consensus, Message, serve


class Streamlet(Consensus):
    def on_started(self, record: Any, blocks: list[Block]) -> None:
        self.slot = max(1, self.period)
        self.last: Block = record or self.head  # The block of this validator's last vote.
        self.votes: dict[str, tuple[Block, str]] = {}  # Each validator's newest, with its seal.
        self.on_timer("slot")

    def leader(self, timestamp: int) -> str:
        """Each leads as many slots in a row as it weighs. So honest ones lead three in a row, whoever is silent."""
        ends = list(accumulate(self.weights.values()))
        return self.validators[bisect(ends, timestamp // self.slot % ends[-1])]

    def on_timer(self, name: str) -> None:
        start = self.now // 1000 // self.slot * self.slot
        self.timer("slot", (start + self.slot) * 1000 - self.now)
        if self.leader(start) == self.account and start >= self.head["timestamp"] + self.slot and not self.syncing:
            # The voters must receive and execute the block within the slot.
            self.build(self.head["hash"], start, time=self.slot * 250, size=self.slot * 2**18)

    def on_built(self, block: Block) -> None:
        self.send("proposal", block["hash"], body=True)

    def on_message(self, message: Message) -> None:
        author, block, seal = message["author"], message["block"], message["seal"]
        # Seals of different rounds don't add up, and Streamlet has only one.
        if block is None or message["round"] != 0:
            return
        if message["kind"] == "proposal" and message["body"] and block["timestamp"] % self.slot == 0:
            if author == block["author"] == self.leader(block["timestamp"]) and self.may_vote(block):
                self.judge(block["hash"])
        elif message["kind"] == "vote" and seal and block["number"] > self.head["number"]:
            self.count(author, block, seal)

    def may_vote(self, block: Block) -> bool:
        is_later = block["timestamp"] > self.last["timestamp"] and block["number"] >= self.last["number"]
        return is_later and self.account is not None

    def on_judged(self, block: Block) -> None:
        if self.may_vote(block):
            self.last = block
            self.save(block)  # The vote leaves only after this is on the disk.
            self.send("vote", block["hash"], seal=True)

    def count(self, author: str, block: Block, seal: str) -> None:
        if author in self.votes and self.votes[author][0]["timestamp"] >= block["timestamp"]:
            return
        self.votes[author] = (block, seal)
        seals = {voter: seal for voter, (voted, seal) in self.votes.items() if voted["hash"] == block["hash"]}
        if self.has_quorum(seals):
            self.commit(block["hash"], seals.values())

    def on_head(self) -> None:
        self.ancestors(self.head["hash"], 3)

    def on_ancestors(self, blocks: list[Block]) -> None:
        if len(blocks) == 3 and blocks[0]["timestamp"] - blocks[2]["timestamp"] == 2 * self.slot:
            self.declare_final(blocks[1]["hash"])


if __name__ == "__main__":
    serve(Streamlet)
