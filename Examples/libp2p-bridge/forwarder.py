"""The bridge's queues and duplicate filter. They do no I/O, so a simulation can run them."""

import hashlib
from collections import OrderedDict, deque
from collections.abc import Callable
from enum import Enum

# Messages per second in each direction. With the largest messages, that stays below the 4 MiB/s that Starling peers allow.
RATE = 100
MAX_MESSAGE_BYTES = 32_768
MAX_QUEUED = 2_000
MEMORY_SECONDS = 600
MAX_REMEMBERED = 2 * (RATE * MEMORY_SECONDS + MAX_QUEUED)


class Side(Enum):
    STARLING = "Starling"
    LIBP2P = "libp2p"


class Forwarder:
    """Queues each message for the other network, once.

    Messages are identified by their content. Gossipsub identifies them by publisher and sequence number instead, so a message that
    returns from the other network would look new to it.
    """

    def __init__(self, report: Callable[[str], None]) -> None:
        self.report = report
        self.queues: dict[Side, deque[bytes]] = {side: deque() for side in Side}
        self.seen: OrderedDict[bytes, float] = OrderedDict()

    def received(self, message: bytes, source: Side, now: float) -> None:
        while self.seen and (next(iter(self.seen.values())) < now - MEMORY_SECONDS or len(self.seen) >= MAX_REMEMBERED):
            self.seen.popitem(last=False)
        target = Side.LIBP2P if source is Side.STARLING else Side.STARLING
        if hashlib.sha256(message).digest() in self.seen:
            return
        if len(message) > MAX_MESSAGE_BYTES:
            self.report(f"a message has {len(message)} bytes; the limit is {MAX_MESSAGE_BYTES}")
        elif len(self.queues[target]) >= MAX_QUEUED:
            self.report(f"{MAX_QUEUED} messages already wait for {target.value}; check that it has a subscriber")
        else:
            self.remember(message, now)
            self.queues[target].append(message)

    def next_for(self, target: Side, now: float) -> bytes | None:
        if not self.queues[target]:
            return None
        message = self.queues[target].popleft()
        # The echo follows the publication, however long the message was queued.
        self.remember(message, now)
        return message

    def remember(self, message: bytes, now: float) -> None:
        digest = hashlib.sha256(message).digest()
        self.seen[digest] = now
        self.seen.move_to_end(digest)
