"""The ways in which blocks reach the node under test, and random sequences of them."""

import contextlib
import time
from collections import Counter, defaultdict
from random import Random

from beacon import Engine, EngineError

from .blocks import Block, data
from .peers import BranchPeer
from .subject import Subject
from .trees import EngineTree, Tree, poll

# A node snap-syncs only a chain that is longer than the distance to its pivot block.
MIN_SNAP_HEIGHT = 80
# A node ignores pushed blocks that are further from its head, more of them at once, and a signer's further blocks at one height.
NEAR_HEAD, MAX_PUSHES, MAX_SIBLINGS = range(-7, 65), 32, 4


class EngineSubject(Subject):
    """A node that a consensus client drives."""

    tree: EngineTree
    MODES = ("each", "batch", "side", "side")
    # How many blocks a step delivers, and how far above the lowest undelivered block it may begin.
    LENGTHS, LEADS = (1, 1, 2, 3, 5, 20), (2, 6, 1_000)

    def __init__(self, tree: EngineTree, counts: Counter) -> None:
        super().__init__(tree, counts)
        self.engine = Engine(self.node.engine, self.node.secret)

    def send(self, block: Block) -> str:
        version, parameters = block.payload
        answer = self.engine.call(f"engine_newPayloadV{version}", *parameters)
        is_valid = block in self.tree.blocks
        assert answer["status"] != ("INVALID" if is_valid else "VALID"), f"{block} gets {answer['status']}: {answer['validationError']}"
        # After a snap sync, older blocks are VALID too, but the node lacks their states.
        if answer["status"] == "VALID" and block not in self.executed and block.parent in self.executed:
            self.counts["verdicts"] += 1
            self.counts["side blocks"] += block.parent is not self.head
            self.executed.add(block)
        return answer["status"]

    def deliver(self, block: Block, mode: str) -> None:
        """The head follows each block, the last one, or none."""
        for one in self.missing(block):
            status = self.send(one)
            assert status == "VALID" or one.parent not in self.executed, f"{one} gets {status}"
            if mode == "each":
                self.set_head(one)
        if mode == "batch":
            self.set_head(block)

    def set_head(self, block: Block) -> None:
        if block in self.executed:
            status = self.tree.choose(self.engine, block)
            assert status["status"] == "VALID", f"the head {block} gets {status}"
            self.counts["reorgs"] += self.head not in [self.tree.genesis, *block.ancestors()]
            self.head = block
            self.check_head()

    def orphan(self, block: Block) -> None:
        """Sends one block, whatever the node knows of its parent."""
        self.send(block)

    def invalid(self, block: Block, seed: int) -> None:
        if block.parent in self.executed:
            twin = self.tree.invalid_twin(block, Random(seed))
            assert (status := self.send(twin)) == "INVALID", f"{twin} gets {status}"
            self.counts["invalid blocks"] += 1

    def interrupted_delivery(self, block: Block) -> None:
        for one in self.missing(block):
            self.send(one)
        with contextlib.suppress(EngineError):
            if block in self.executed:
                assert self.tree.choose(self.engine, block)["status"] != "INVALID", f"the head {block} is INVALID"

    def recover(self, block: Block) -> None:
        def is_chosen() -> bool:
            self.interrupted_delivery(block)
            return self.node.block()["hash"] == data(block.hash)

        # A kill may have left a request half done.
        self.engine.connection.close()
        if all(one.parent in self.executed for one in self.missing(block)[:1]):
            poll(is_chosen, f"{block} becomes the head")
            self.set_head(block)

    def snap_sync(self, block: Block, keeps_state: bool) -> None:
        """Syncs from a fresh node. Afterwards only the state of that block is known to be there."""
        if block.number < MIN_SNAP_HEIGHT:
            return
        # A node that has executed more would execute the rest too.
        if keeps_state and all(one.number < block.number // 3 for one in self.executed):
            self.node.stop()
            self.executed = set()
        else:
            self.wipe()
        self.launch("--sync", "snap")
        syncs = self.node.text().count(" is synced")
        with self.tree.fresh(block, is_geth=bool(self.tree.network.geth)) as server:
            self.node.call("admin_addPeer", server.enode)
            poll(self.node.peer_count, "the server is connected")
            poll(lambda: self.tree.choose(self.engine, block)["status"] == "VALID", f"a snap sync to {block}")
            poll(lambda: self.node.call("eth_syncing") is False, "the history is complete")
            self.node.call("admin_removePeer", server.enode)
        self.counts["snap syncs"] += self.node.text().count(" is synced") > syncs
        self.executed.add(block)
        self.set_head(block)

    @staticmethod
    def own_step(random: Random, delivered: list[Block], upcoming: Block) -> tuple:
        match random.randrange(12):
            case 0:
                return "snap_sync", upcoming, random.random() < 0.5
            case 1 | 2:
                return "orphan", upcoming
        return "set_head", random.choice(delivered[-random.choice([1, 5, 30, len(delivered)]) :])


class CliqueSubject(Subject):
    """A node that follows the heaviest chain of its peers."""

    MODES = ("gossip", "gossip", "download")
    # Branches must stay close, because the node ignores those that fall behind.
    LENGTHS, LEADS = (1, 1, 1, 2, 2, 3, 6), (0, 1, 3)

    def __init__(self, tree: Tree, counts: Counter) -> None:
        super().__init__(tree, counts)
        self.by_hash = {data(block.hash): block for block in [tree.genesis, *tree.blocks]}
        self.siblings: dict[tuple, set[bytes]] = defaultdict(set)

    def push(self, peer: BranchPeer, block: Block) -> bool:
        """Returns whether the node is obliged to check the block, even if it isn't better than the head."""
        peer.push(block)
        self.siblings[block.number, block.signer].add(block.hash)
        return block.number - self.head.number in NEAR_HEAD and len(self.siblings[block.number, block.signer]) <= MAX_SIBLINGS

    def bad_blocks(self) -> set[str]:
        rejected = {one["hash"] for one in self.node.call("debug_getBadBlocks")}
        assert not (valid := [self.by_hash[one] for one in rejected if one in self.by_hash]), f"{valid[0]} is rejected"
        return rejected

    def is_stored(self, block: Block) -> bool:
        self.bad_blocks()
        return self.node.call("eth_getBlockByHash", data(block.hash), False) is not None

    def deliver(self, block: Block, mode: str) -> None:
        """Pushes each block, or only the last one, so that the node downloads the others."""
        missing = self.missing(block)
        if not missing:
            return
        with BranchPeer(self.node.enode, block) as peer:
            obliged = [self.push(peer, one) for one in (missing[-MAX_PUSHES:] if mode == "gossip" else [block])]
            if not obliged[-1] and block.total_difficulty <= self.head.total_difficulty:
                return
            poll(lambda: self.is_stored(block), f"{block} is imported")
        self.executed.update(missing)
        self.counts["verdicts"] += len(missing)
        self.counts["downloaded blocks"] += len(missing) - len(obliged)
        head = self.by_hash[self.node.block()["hash"]]
        assert head.total_difficulty >= max(block.total_difficulty, self.head.total_difficulty), f"{head} isn't the best block"
        self.counts["side blocks"] += len(missing) * (head is not block)
        self.counts["reorgs"] += self.head not in [self.tree.genesis, *head.ancestors()]
        self.head = head
        self.check_head()

    def invalid(self, block: Block, seed: int) -> None:
        if block.parent in self.executed:
            twin = self.tree.invalid_twin(block, Random(seed))
            with BranchPeer(self.node.enode, block.parent) as peer:
                if self.push(peer, twin):
                    poll(lambda: data(twin.hash) in self.bad_blocks() or self.is_stored(twin), f"{twin} is checked")
                    assert not self.is_stored(twin), f"{twin} is accepted"
                    self.counts["invalid blocks"] += 1

    def interrupted_delivery(self, block: Block) -> None:
        try:
            peer = BranchPeer(self.node.enode, block)
        except AssertionError as error:
            raise ConnectionError from error
        with peer:
            self.push(peer, block)
            time.sleep(0.05)
            self.bad_blocks()

    def recover(self, block: Block) -> None:
        self.head = self.by_hash[self.node.block()["hash"]]
        self.deliver(block, "download")

    @staticmethod
    def own_step(random: Random, delivered: list[Block], upcoming: Block) -> tuple:
        return "deliver", upcoming, "download"


def sequence(tree: Tree, subject: type[EngineSubject | CliqueSubject], random: Random) -> list[tuple]:
    """Steps that deliver the whole tree. The branches advance in turns, so that several of them grow at the same heights."""
    waiting = [tip.ancestors() for tip in tree.tips]
    delivered: list[Block] = []
    steps: list[tuple] = []
    while waiting := [rest for branch in waiting if (rest := [block for block in branch if block not in delivered])]:
        lowest = min(branch[0].number for branch in waiting)
        branch = random.choice([one for one in waiting if one[0].number <= lowest + random.choice(subject.LEADS)])
        blocks = branch[: random.choice(subject.LENGTHS)]
        match random.randrange(40) if delivered else 39:
            case 0:
                steps.append(("restart", random.choice(["stop", "kill"]), random.choice([8, 8, 64])))
            case 1:
                steps.append(("kill_during", blocks[-1], round(random.uniform(0, 0.002 * len(blocks)), 4)))
            case 2 | 3:
                steps.append(("full_disk", blocks[-1], random.randrange(1, 20_000 * len(blocks))))
            case 4 | 5:
                steps.append(("rewind", random.choice([1, 2, 5, 70, 140])))
            case 6 | 7 | 8 | 9:
                steps.append(("invalid", blocks[0], random.randrange(1_000)))
            case number if number < 20:
                steps.append(subject.own_step(random, delivered, blocks[-1]))
            case _:
                steps.append(("deliver", blocks[-1], random.choice(subject.MODES)))
                delivered += blocks
    return [("restart", "stop", random.choice([8, 64])), *steps]
