"""TCP links with a fixed one-way delay each, relayed by a process of their own, and the graphs that they form."""

import heapq
import itertools
import math
import multiprocessing
import random
import select
import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

MIN_DELAY, MAX_DELAY = 0.01, 0.06
# A segment and its acknowledgement each have these headers of IPv4 and TCP.
HEADER_BYTES, SEGMENT_BYTES = 52, 1448


@dataclass(frozen=True)
class Graph:
    """The one-way delay of each link, in seconds, by the numbers of its two nodes."""

    size: int
    delays: dict[tuple[int, int], float]

    @classmethod
    def random(cls, size: int, degree: int, seed: int) -> "Graph":
        """Returns a connected graph in which all nodes have this many links. It begins as a ring, and then links swap their ends."""
        dice = random.Random(seed)
        steps = [*range(1, degree // 2 + 1), *([size // 2] if degree % 2 else [])]
        links = {frozenset((node, (node + step) % size)) for node in range(size) for step in steps}
        while True:
            for _ in range(20 * len(links)):
                (a, b), (c, d) = (dice.sample(link, 2) for link in dice.sample(sorted(map(sorted, links)), 2))
                swapped = {frozenset((a, c)), frozenset((b, d))}
                if len({a, b, c, d}) == 4 and not swapped & links:
                    links = links - {frozenset((a, b)), frozenset((c, d))} | swapped
            graph = cls(size, {(a, b): dice.uniform(MIN_DELAY, MAX_DELAY) for a, b in sorted(map(sorted, links))})
            if max(graph.shortest(0)) < math.inf:
                return graph

    def shortest(self, origin: int) -> list[float]:
        """The times of the shortest paths from a node to each node."""
        times = [0 if node == origin else math.inf for node in range(self.size)]
        for _, ((a, b), delay) in itertools.product(range(self.size), self.delays.items()):
            times[a] = min(times[a], times[b] + delay)
            times[b] = min(times[b], times[a] + delay)
        return times

    def finality(self, proposer: int, validators: int) -> list[float]:
        """The earliest time at which each node can have a quorum of commits, if the first nodes are the validators."""
        paths = [self.shortest(index) for index in range(validators)]
        times, quorum = paths[proposer], math.ceil(2 * validators / 3)
        for _ in ("prepare", "commit") if validators > 1 else ():
            times = [sorted(times[voter] + paths[voter][node] for voter in range(validators))[quorum - 1] for node in range(self.size)]
        return times


def relay(listeners: dict[socket.socket, tuple[tuple[str, int], float]], counter: multiprocessing.Value) -> None:
    """Forwards each listener's connections to its address, after its delay."""
    poller = select.epoll()
    accepting = {listener.fileno(): listener for listener in listeners}
    ends: dict[int, tuple[socket.socket, socket.socket, float]] = {}
    queue: list[tuple[float, int, socket.socket, bytes]] = []
    order = itertools.count()
    for number in accepting:
        poller.register(number, select.EPOLLIN)
    while True:
        # The timeout of `select` is finer than that of epoll.
        select.select([poller], [], [], max(0, queue[0][0] - time.monotonic()) if queue else None)
        for number, _ in poller.poll(0):
            if number in accepting:
                address, delay = listeners[accepting[number]]
                pair = accepting[number].accept()[0], socket.create_connection(address)
                for near, far in (pair, pair[::-1]):
                    near.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    ends[near.fileno()] = near, far, delay
                    poller.register(near, select.EPOLLIN)
                continue
            near, far, delay = ends[number]
            data = b""
            with suppress(OSError):
                data = near.recv(1 << 18)
            if not data:
                poller.unregister(near)
            counter.value += len(data) + 2 * HEADER_BYTES * math.ceil(len(data) / SEGMENT_BYTES)
            heapq.heappush(queue, (time.monotonic() + delay, next(order), far, data))
        while queue and queue[0][0] <= time.monotonic():
            _, _, far, data = heapq.heappop(queue)
            with suppress(OSError):
                far.sendall(data) if data else far.shutdown(socket.SHUT_WR)


@contextmanager
def relayed(
    graph: Graph, ports: list[int], hosts: list[str] | None = None
) -> Iterator[tuple[dict[tuple[int, int], int], multiprocessing.Value]]:
    """Yields the port that each link's first node must dial, and a counter of all bytes, with estimated TCP/IP headers.

    With the `hosts` of nodes that aren't on loopback, it listens on all addresses.
    """
    listeners = {link: socket.create_server(("" if hosts else "127.0.0.1", 0)) for link in graph.delays}
    addresses = list(zip(hosts or ["127.0.0.1"] * len(ports), ports, strict=True))
    counter = multiprocessing.RawValue("q", 0)
    targets = {listener: (addresses[link[1]], graph.delays[link]) for link, listener in listeners.items()}
    process = multiprocessing.get_context("fork").Process(target=relay, args=(targets, counter), daemon=True)
    process.start()
    try:
        yield {link: listener.getsockname()[1] for link, listener in listeners.items()}, counter
    finally:
        process.kill()
        process.join()
        for listener in listeners.values():
            listener.close()
