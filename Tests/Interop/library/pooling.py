"""The cost of a large pool: announcing it to a new peer, and restoring it after a restart."""

import itertools
import select
import time

from beacon import Engine
from calling import pending, submit
from chains import transfers
from coding import content, split
from devp2p import ANNOUNCEMENT, Peer
from nodes import Node, wait_for

# A node that has sent nothing for this long has finished.
SILENCE_SECONDS = 1


class Listener(Peer):
    """Counts the announced transactions, including those that arrive during the handshake."""

    announced = 0

    def receive(self) -> tuple[int, bytes]:
        code, payload = super().receive()
        if code == ANNOUNCEMENT:
            self.announced += len(content(split(payload)[0]))
        return code, payload


def fill(node: Node, count: int) -> None:
    submit(node, list(itertools.islice(transfers(), count)), 100)
    wait_for(lambda: pending(node) == count, f"{node.name} has {count} transactions in its pool", 60)


def announce(node: Node) -> tuple[float, int]:
    """Returns the node's CPU time for a new peer, and the number of transactions that it announces."""
    enode, before = node.enode, node.cpu()
    with Listener(enode) as peer:
        while select.select([peer], [], [], SILENCE_SECONDS)[0]:
            peer.receive()
        assert peer.announced > 0, f"{node.name} announces nothing"
        return node.cpu() - before, peer.announced


def restart(node: Node, count: int) -> tuple[float, float]:
    """Returns the seconds from a start until the Engine API answers, and until the pool is complete."""
    node.stop()
    began = time.monotonic()
    node.launch(node.command, 600)
    Engine(node.engine, node.secret).call("engine_exchangeCapabilities", [])
    answered = time.monotonic() - began
    wait_for(lambda: pending(node) == count, f"{node.name} has restored its pool", 600, 0.05)
    return answered, time.monotonic() - began
