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
from dataclasses import dataclass, replace

from coding import content, encode, keccak, split
from devp2p import ANNOUNCEMENT, NEW_IDS, TRANSACTIONS, Peer
from nodes import Node
from short_ids import ID_BYTES, short_id

PEERS, OBSERVERS, PUSHERS = 50, 4, 4
SPREAD_SECONDS = 0.1
# A peer combines the announcements of one such interval into a message.
BATCH_SECONDS = 0.01
# The first messages are not measured.
WARM_UP_SECONDS = 1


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
    """CPU seconds and bytes sent per transaction, and the median seconds until a peer receives its announcement."""

    cpu: float
    sent_bytes: float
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


def with_short_ids(messages: list[Message], ids: dict[bytes, bytes]) -> list[Message]:
    """Replaces the announcements by those of st.txids/1. A run is shorter than the window, so nothing is acknowledged."""
    positions: dict[int, int] = defaultdict(int)

    def shortened(message: Message) -> Message:
        batch = [ids[content(item)] for item in split(split(message.payload)[2])]
        payload = encode([positions[message.peer], 0, b"".join(batch)])
        positions[message.peer] += len(batch)
        return replace(message, code=NEW_IDS, payload=payload)

    return [shortened(message) if message.code == ANNOUNCEMENT else message for message in messages]


class Audience:
    """Reads what the node sends. Only the observers decrypt it, so that this script keeps up."""

    def __init__(self, peers: list[Peer], selector: selectors.BaseSelector, ids: dict[bytes, bytes]) -> None:
        self.peers, self.selector = peers, selector
        self.hashes = {one: transaction_hash for transaction_hash, one in ids.items()}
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
                self.peers[key.data].discard()
        return bool(ready)

    def observe(self, awaited: dict[bytes, float], code: int, payload: bytes) -> None:
        if code == TRANSACTIONS:
            for item in split(payload):
                awaited.pop(keccak(content(item)), None)
        elif code in (ANNOUNCEMENT, NEW_IDS):
            field = split(payload)[2]
            if code == ANNOUNCEMENT:
                hashes = list(map(content, split(field)))
            else:
                ids = content(field)
                hashes = [self.hashes[ids[start : start + ID_BYTES]] for start in range(0, len(ids), ID_BYTES)]
            self.delays += [time.monotonic() - awaited.pop(one) for one in hashes if one in awaited]


def play(messages: list[Message], audience: Audience, began: float) -> None:
    """Sends each message at its time after `began`."""
    for message in messages:
        while (remaining := began + message.time - time.monotonic()) > 0:
            audience.read(remaining)
        if message.introduces:
            audience.read(0)
            for awaited in audience.awaited:
                awaited[message.introduces] = time.monotonic()
        audience.peers[message.peer].send(message.code, message.payload)


def gossip(node: Node, messages: list[Message], has_txids: bool = False) -> Result:
    """Plays the messages. Fails unless every observer receives every transaction or its hash."""
    with ExitStack() as stack:
        enode = node.enode
        peers = [stack.enter_context(Peer(enode, has_txids)) for _ in range(PEERS)]
        hashes = [message.introduces for message in messages if message.introduces]
        ids = {one: short_id(salt, one) for one in hashes} if (salt := peers[0].salt) else {}
        if ids:
            messages = with_short_ids(messages, ids)
        audience = Audience(peers, stack.enter_context(selectors.DefaultSelector()), ids)
        # The node's work for the new sessions isn't measured.
        while audience.read(0.6):
            pass
        began = time.monotonic()
        play([message for message in messages if message.time < WARM_UP_SECONDS], audience, began)
        audience.delays.clear()
        cpu_before, bytes_before = node.cpu(), sum(peer.received_bytes for peer in peers)
        measured = [message for message in messages if message.time >= WARM_UP_SECONDS]
        play(measured, audience, began)
        while any(audience.awaited):
            assert audience.read(10), f"{node.name} hasn't forwarded {max(map(len, audience.awaited))} transactions"
        cpu = node.cpu() - cpu_before
        while audience.read(0.1):
            pass
        sent_bytes = sum(peer.received_bytes for peer in peers) - bytes_before
        count = sum(message.introduces is not None for message in measured)
        return Result(cpu / count, sent_bytes / count, statistics.median(audience.delays))
