"""The node under test, and the steps that don't depend on the consensus.

Every step is valid in any state, so any part of a sequence can be left out.
"""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import threading
from collections import Counter
from collections.abc import Iterator
from random import Random

from .blocks import Block, data, fact
from .trees import Tree

# The errors by which a node says that it doesn't have a block or its state.
UNAVAILABLE = re.compile(r"not found|isn't stored|not available|isn't available|is not kept|being downloaded|unknown block")
DISCONNECTED = (OSError, http.client.HTTPException)


class Subject:
    def __init__(self, tree: Tree, counts: Counter) -> None:
        """`counts` receives the number of observations of each kind."""
        self.tree, self.counts = tree, counts
        self.node = tree.start("subject", "--cluster-member", "0/1")
        self.command = self.node.command
        self.head = tree.genesis
        # The blocks whose states the node must have.
        self.executed = {tree.genesis}
        self.reader_failures: list[BaseException] = []

    def deliver(self, block: Block, mode: str) -> None:
        """Sends a block and the ancestors that the node lacks."""
        raise NotImplementedError

    def missing(self, block: Block) -> list[Block]:
        branch = block.ancestors()
        return branch[max((index + 1 for index, one in enumerate(branch) if one in self.executed), default=0) :]

    def compare(self, block: Block, name: str, is_required: bool) -> bool:
        try:
            answer = self.node.call(*block.queries()[name])
        except RuntimeError as error:
            assert not is_required and UNAVAILABLE.search(str(error)), f"{name} of {block}: {error}"
            return False
        assert answer is not None or not is_required, f"{name} of {block}: null"
        assert answer is None or fact(name, answer) == block.facts[name], f"{name} of {block} differs from the reference"
        return answer is not None

    def check_head(self) -> None:
        found = self.node.block()
        assert found["hash"] == data(self.head.hash), f"the head is block {int(found['number'], 16)}, and not {self.head}"
        for name in self.head.facts:
            # After a snap sync, the node may lack the parent's state.
            self.counts["head answers"] += self.compare(self.head, name, name != "trace" or self.head.parent in self.executed)

    @contextlib.contextmanager
    def reading(self, random: Random) -> Iterator[None]:
        """Meanwhile queries random blocks on another thread."""
        done = threading.Event()

        def read() -> None:
            while not done.wait(0.002):
                blocks = sorted((one for one in list(self.executed) if one.parent), key=lambda one: (one.number, one.name))
                if blocks:
                    block = random.choice(blocks[-random.choice([3, 20, len(blocks)]) :])
                    try:
                        self.counts["concurrent answers"] += self.compare(block, random.choice(list(block.facts)), False)
                    except DISCONNECTED:
                        pass
                    except Exception as error:  # noqa: BLE001 (the main thread raises it)
                        self.reader_failures.append(error)

        thread = threading.Thread(target=read)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def perform(self, step: tuple) -> None:
        getattr(self, step[0])(*step[1:])
        if self.reader_failures:
            raise self.reader_failures[0]

    def launch(self, *options: str) -> None:
        self.node.launch([*self.command, *options])

    def restart(self, how: str, cache: int) -> None:
        self.node.kill() if how == "kill" else self.node.stop()
        self.launch("--cache", str(cache))
        self.counts["restarts"] += 1
        self.check_head()

    def kill_during(self, block: Block, seconds: float) -> None:
        """Kills the node while it imports, and then delivers the blocks again."""
        command = self.node.command
        timer = threading.Timer(seconds, self.node.process.kill)
        timer.start()
        try:
            self.interrupted_delivery(block)
        except DISCONNECTED:
            self.counts["interrupted imports"] += 1
        finally:
            timer.join()
        self.node.process.wait()
        self.node.launch(command)
        self.recover(block)

    def full_disk(self, block: Block, room: int) -> None:
        """The disk is full after `room` more bytes of an import. Then it is freed, and the blocks are delivered again."""
        failures = self.node.text().count("the disk is full")
        self.limit_disk(room)
        self.interrupted_delivery(block)
        self.limit_disk(None)
        self.recover(block)
        self.counts["full disks"] += self.node.text().count("the disk is full") > failures

    def interrupted_delivery(self, block: Block) -> None:
        """Sends the blocks that the node lacks. It may fail to import them, but must not call them invalid."""
        raise NotImplementedError

    def recover(self, block: Block) -> None:
        """Completes an interrupted delivery."""
        raise NotImplementedError

    def limit_disk(self, room: int | None) -> None:
        """Uses the fault injection of a cluster's nodes."""
        path = os.path.join(self.node.folder, "faults.json")
        with open(path + ".new", "w") as file:
            json.dump({"links": {}, "node": {"life": {"running": {}}, "skew": 0, "drift": 0, "room": room}}, file)
        os.replace(path + ".new", path)
        self.node.process.send_signal(signal.SIGURG)

    def rewind(self, depth: int) -> None:
        target = [self.tree.genesis, *self.head.ancestors()][max(0, self.head.number - depth)]
        if target in self.executed and target is not self.head:
            self.node.call("debug_setHead", hex(target.number))
            self.head = target
            self.counts["rewinds"] += 1
            self.check_head()

    def wipe(self) -> None:
        self.node.kill()
        shutil.rmtree(os.path.join(self.node.folder, "chain"))
        self.head, self.executed = self.tree.genesis, set()

    def finish(self) -> None:
        """Checks the logs of the whole chain, and the database."""
        self.check_head()
        branch = self.head.ancestors()
        if all(block in self.executed for block in branch):
            logs = self.node.call("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest"})
            expected = [log for block in branch for log in block.facts["receipts"][1]]
            assert fact("receipts", [{"logs": logs}])[1] == expected, "eth_getLogs differs from the reference's receipts"
        self.node.stop()
        command = [self.tree.network.starling, "db", "verify", "--datadir", self.node.folder, "--genesis", self.tree.genesis_file]
        verified = subprocess.run(command, capture_output=True, text=True, check=False)
        assert verified.returncode == 0, f"db verify: {verified.stdout[-300:]}{verified.stderr[-300:]}"
