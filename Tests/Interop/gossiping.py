"""The cost of transaction gossip: scripted peers send a node the traffic of a busy network.

Transactions arrive as a Poisson process. Each link of a real network carries a transaction about once, so half of the peers
send each transaction to the node: a few in full, and the others as an announcement within the next 100 ms. A few other peers
send nothing, and record when the node forwards each transaction.
"""

import random
import selectors
import statistics
import time
from collections import defaultdict
from contextlib import ExitStack
from dataclasses import dataclass

from coding import content, encode, keccak, split
from devp2p import ANNOUNCEMENT, TRANSACTIONS, Peer
from nodes import Node

PEERS, OBSERVERS, PUSHERS = 50, 4, 4
SPREAD_SECONDS = 0.1
# A peer combines the announcements of one such interval into a message.
BATCH_SECONDS = 0.01


@dataclass(frozen=True)
class Message:
    time: float
    peer: int
    code: int
    payload: bytes
    # The hash of the transaction, if this is its first copy.
    introduces: bytes | None = None


@dataclass(frozen=True)
class Result:
    """CPU seconds per transaction, and the median seconds until a peer receives its announcement."""

    cpu: float
    delay: float


def script(transactions: list[bytes], rate: int, seed: int) -> list[Message]:
    """Returns the messages of all peers, ordered by time."""
    dice, now, messages = random.Random(seed), 0.0, []
    batches: dict[tuple[int, int], list[bytes]] = defaultdict(list)
    for raw in transactions:
        now += dice.expovariate(rate)
        first, *others = dice.sample(range(OBSERVERS, PEERS), PEERS // 2)
        messages.append(Message(now, first, TRANSACTIONS, encode([raw]), keccak(raw)))
        for index, peer in enumerate(others, 1):
            moment = now + dice.uniform(0, SPREAD_SECONDS)
            if index < PUSHERS:
                messages.append(Message(moment, peer, TRANSACTIONS, encode([raw])))
            else:
                batches[peer, int(moment / BATCH_SECONDS) + 1].append(raw)
    for (peer, interval), batch in batches.items():
        payload = encode([bytes(raw[0] for raw in batch), [len(raw) for raw in batch], [keccak(raw) for raw in batch]])
        # The peers' intervals aren't aligned.
        messages.append(Message((interval + peer / PEERS) * BATCH_SECONDS, peer, ANNOUNCEMENT, payload))
    return sorted(messages, key=lambda message: message.time)


class Audience:
    """Reads what the node sends. Only the observers decrypt it, so that this script keeps up."""

    def __init__(self, peers: list[Peer], selector: selectors.BaseSelector) -> None:
        self.peers, self.selector = peers, selector
        # For each observer, the times at which the node got the transactions that it hasn't forwarded yet.
        self.awaited: list[dict[bytes, float]] = [{} for _ in range(OBSERVERS)]
        self.delays: list[float] = []
        for index, peer in enumerate(peers):
            selector.register(peer, selectors.EVENT_READ, index)

    def read(self, timeout: float) -> bool:
        """Returns whether anything arrived."""
        ready = self.selector.select(timeout)
        for key, _ in ready:
            if key.data < OBSERVERS:
                self.observe(self.awaited[key.data], *self.peers[key.data].receive())
            else:
                assert self.peers[key.data].socket.recv(1 << 16), "the node has closed a connection"
        return bool(ready)

    def observe(self, awaited: dict[bytes, float], code: int, payload: bytes) -> None:
        if code == TRANSACTIONS:
            for item in split(payload):
                awaited.pop(keccak(content(item)), None)
        elif code == ANNOUNCEMENT:
            hashes = map(content, split(split(payload)[2]))
            self.delays += [time.monotonic() - awaited.pop(one) for one in hashes if one in awaited]


def gossip(node: Node, messages: list[Message]) -> Result:
    """Plays the messages. Fails unless every observer receives every transaction or its hash."""
    with ExitStack() as stack:
        enode = node.enode
        peers = [stack.enter_context(Peer(enode)) for _ in range(PEERS)]
        audience = Audience(peers, stack.enter_context(selectors.DefaultSelector()))
        # A node first announces its pool to new peers.
        while audience.read(0.6):
            pass
        began, before = time.monotonic(), node.cpu()
        for message in messages:
            while (remaining := began + message.time - time.monotonic()) > 0:
                audience.read(remaining)
            if message.introduces:
                audience.read(0)
                for awaited in audience.awaited:
                    awaited[message.introduces] = time.monotonic()
            peers[message.peer].send(message.code, message.payload)
        while any(audience.awaited):
            assert audience.read(10), f"{node.name} hasn't forwarded {max(map(len, audience.awaited))} transactions"
        count = sum(message.introduces is not None for message in messages)
        return Result((node.cpu() - before) / count, statistics.median(audience.delays))
