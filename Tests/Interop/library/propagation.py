"""How fast transactions, blocks and topic messages spread in a network of real nodes, on links with 10 to 60 ms of delay.

A time runs from the submission until a node's subscription fires. For a Clique block, it begins when that of its signer fires.
For a QBFT block, it begins at the block's timestamp, and so includes the three rounds of messages between four validators.
"""

import itertools
import json
import random
import statistics
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import chains
import importing
from coding import keccak
from contenders import Contender, progress
from delayed_links import Graph, relayed
from figures import Figure, order
from listeners import CAPABILITY, Listeners, Subscribers, TopicPlugins
from nodes import Node, settle, wait_for

SHORTEST = "shortest"
# The bytes of a transaction without data.
PLAIN_BYTES = 118


@dataclass(frozen=True)
class Case:
    name: str
    degree: int = 6
    size: int = 180
    rate: int = 10
    # The most time to all nodes, as a multiple of the shortest paths.
    most: float | None = None
    # The most bytes, as a multiple of go-ethereum's.
    most_bytes: float | None = None
    is_mixed: bool = False
    # The most time to all nodes for 95 of 100 items, as a multiple of the shortest paths.
    most_tail: float | None = None
    # The seed of the graph; by default the degree.
    graph: int | None = None


CASES = [
    Case("a small transaction", most=2, most_bytes=1.3),
    Case("an 8 kB transaction", size=8_000, rate=5, most=4.5, most_bytes=1.1),
    Case("a small transaction, three peers", degree=3),
    Case("a small transaction, twenty peers", degree=20),
    Case("a small transaction, twenty peers, 50 TPS", degree=20, rate=50),
    Case("a small transaction, half go-ethereum", is_mixed=True),
]


def drawn_cases(seed: int, count: int) -> list[Case]:
    """Returns cases with random sizes, degrees and graphs."""
    dice = random.Random(seed)
    shapes = [(round(100 * 40 ** dice.random()), dice.randint(3, 12), dice.getrandbits(32)) for _ in range(count)]
    return [
        Case(f"{size} bytes, {degree} peers", degree, size, rate=3, most=2, most_bytes=1.3, most_tail=3, graph=graph)
        for size, degree, graph in sorted((max(size, PLAIN_BYTES), degree, graph) for size, degree, graph in shapes)
    ]


@dataclass
class Spread:
    """For each item, the seconds until the nodes had it, ascending; and the bytes per item and node."""

    times: list[list[float]] = field(default_factory=list)
    bytes: list[float] = field(default_factory=list)

    def to_share(self, share: float) -> list[float]:
        return [times[max(0, round(share * len(times)) - 1)] for times in self.times]


@contextmanager
def connected(nodes: list[Node], graph: Graph, settles: bool = True) -> Iterator[Callable[[], int]]:
    """Links the nodes, and yields a function that returns the bytes sent so far."""
    with relayed(graph, [node.port for node in nodes]) as (ports, counter):
        names = [node.enode.partition("@")[0] for node in nodes]
        dials = [(nodes[a], f"{names[b]}@127.0.0.1:{port}") for (a, b), port in ports.items()]
        for node, url in dials:
            node.call("admin_addPeer", url)
        wait_for(lambda: sum(node.peer_count() for node in nodes) == 2 * len(dials), "all links are up")
        if settles:
            settle(*nodes)
        yield lambda: counter.value
        for node, url in dials:
            node.call("admin_removePeer", url)
    wait_for(lambda: not any(node.peer_count() for node in nodes), "all links are down")


class Benchmark:
    def __init__(self, contenders: list[Contender], nodes: int, turns: int, seconds: float, cases: list[Case] = CASES) -> None:
        self.contenders, self.size, self.turns, self.seconds = contenders, nodes, turns, seconds
        self.geth = next((one.title for one in contenders if one.is_geth), None)
        self.cases = [case for case in cases if case.degree < nodes and (self.geth or not case.is_mixed)]
        self.spreads: dict[str, dict[str, Spread]] = {}
        # Each transaction has its own sender, because no block takes it out of the pools.
        self.senders = itertools.count()
        self.genesis = json.loads(chains.genesis())
        count = sum(self.count(case) for case in self.cases) * (turns + 1)
        self.genesis["alloc"] |= {chains.sender(index)[1].hex(): {"balance": hex(chains.FUNDS)} for index in range(count)}

    def count(self, case: Case) -> int:
        return round(case.rate * self.seconds)

    def start(self, one: Contender, stack: ExitStack, genesis: dict, *options: str, engine: bool = True) -> Node:
        name = f"{one.title} {len(one.nodes) + 1}".replace(" ", "-")
        path = one.write(f"{name}.json", genesis)
        if one.is_geth:
            node = one.start_geth(name, path, "--maxpeers", "100", network_id=chains.CHAIN_ID, has_websocket=True)
        else:
            node = one.start_starling(name, path, "--nodiscover", "--http.api", "admin,eth,net", *options, engine=engine)
        stack.callback(node.stop)
        if engine:
            # go-ethereum ignores transactions until a consensus client has confirmed its head.
            beacon = importing.beacon_of(node)
            beacon.engines[0].call("engine_forkchoiceUpdatedV2", beacon.state(), None)
        return node

    def transactions(self, case: Case, dice: random.Random) -> list[tuple[float, int, bytes]]:
        """Returns the time, the node and the bytes of each submission."""
        times = itertools.accumulate(dice.expovariate(case.rate) for _ in range(self.count(case)))
        data = case.size - PLAIN_BYTES
        return [
            (at, dice.randrange(self.size), chains.signed(next(self.senders), 0, bytes(20), 1, 21_000 + 40 * data, dice.randbytes(data)))
            for at in times
        ]

    def turn(self, listeners: Listeners, sent: Callable[[], int], load: list[tuple[float, int, bytes]], spread: Spread) -> None:
        before, submitted = sent(), self.submit(listeners, load)

        def is_complete() -> bool:
            return all(len(listeners.arrivals[digest]) == self.size for digest in submitted)

        listeners.listen(time.monotonic() + 60, is_complete)
        assert is_complete(), "not all nodes have everything after a minute"
        # Late announcements count too.
        time.sleep(1.2)
        spread.bytes.append((sent() - before) / len(load) / self.size)
        spread.times += [sorted(at - start for at in listeners.arrivals[digest].values()) for digest, start in submitted.items()]

    @staticmethod
    def submit(listeners: Listeners, load: list[tuple[float, int, bytes]]) -> dict[bytes, float]:
        """Returns the time of each submission, by its hash."""
        began, submitted = time.monotonic(), {}
        for at, index, item in load:
            listeners.listen(began + at)
            submitted[keccak(item)] = time.monotonic()
            listeners.submit(index, item)
        return submitted

    def measure(self, case: Case, networks: dict[str, list[Node]]) -> dict[str, Spread]:
        graph, dice = Graph.random(self.size, case.degree, case.graph or case.degree), random.Random(case.name)
        spreads = {title: Spread() for title in [*networks, SHORTEST]}
        with ExitStack() as stack:
            sent = {title: stack.enter_context(connected(nodes, graph)) for title, nodes in networks.items()}
            for number in range(self.turns + 1):
                load = self.transactions(case, dice)
                for title in order(list(networks), number):
                    with ExitStack() as subscriptions:
                        self.turn(Subscribers(networks[title], subscriptions), sent[title], load, spreads[title] if number else Spread())
                spreads[SHORTEST].times += [sorted(graph.shortest(index)) for _, index, _ in load if number]
        return spreads

    def transaction_figures(self) -> Iterator[Figure]:
        ours = self.contenders[0].title
        with ExitStack() as stack:
            networks = {one.title: [self.start(one, stack, self.genesis) for _ in range(self.size)] for one in self.contenders}
            for case in self.cases:
                if case.is_mixed:
                    # The column of go-ethereum alone is that of the first case, which has the same graph.
                    mixed = [networks[self.geth if index % 2 else ours][index] for index in range(self.size)]
                    spreads = self.measure(case, {ours: mixed}) | {self.geth: self.spreads[CASES[0].name][self.geth]}
                else:
                    spreads = self.measure(case, networks)
                self.spreads[case.name] = spreads
                yield from self.rows(case, spreads)

    def figures(self) -> Iterator[Figure]:
        yield from self.transaction_figures()
        yield from self.blocks(Case("a Clique block of pooled transactions", rate=20, most=2), 1)
        yield from self.blocks(Case("a final QBFT block of pooled transactions", rate=20, most=2), 4)
        yield from self.topic(Case("a topic message", most=2))

    def blocks(self, case: Case, validators: int) -> Iterator[Figure]:
        """The first nodes are the validators. Current go-ethereum has neither consensus."""
        keys, addresses = zip(*(chains.sender(10**6 + index) for index in range(validators)), strict=True)
        genesis, graph = chains.sealed_genesis(self.genesis, list(addresses)), Graph.random(self.size, case.degree, case.degree)
        spreads = {SHORTEST: Spread([sorted(graph.finality(proposer, validators)) for proposer in range(validators)])}
        for one in (one for one in self.contenders if not one.is_geth):
            self.senders, dice = itertools.count(), random.Random(case.name)
            with ExitStack() as stack:
                options = [["--mine", "--miner.key", one.write(f"{key.to_hex()[:8]}-{validators}.key", key.to_hex())] for key in keys]
                nodes = [self.start(one, stack, genesis, *own, engine=False) for own in options + [[]] * (self.size - validators)]
                stack.enter_context(connected(nodes, graph, settles=False))
                height = nodes[0].height + 3
                wait_for(lambda nodes=nodes, height=height: min(node.height for node in nodes) >= height, "all nodes follow the chain")
                subscribers = Subscribers(nodes, stack, "newHeads")
                for _ in range(self.turns + 1):
                    self.submit(subscribers, self.transactions(case, dice))
                spreads[one.title] = Spread()
                for digest, times in subscribers.arrivals.items():
                    if len(times) == self.size:
                        timestamp = int(nodes[0].call("eth_getBlockByHash", "0x" + digest.hex(), False)["timestamp"], 16)
                        start = times[0] if validators == 1 else timestamp - time.time() + time.monotonic()
                        spreads[one.title].times.append(sorted(at - start for at in times.values()))
                assert spreads[one.title].times, "no block has reached all nodes"
        yield from self.rows(case, spreads)

    def topic(self, case: Case) -> Iterator[Figure]:
        graph, spreads = Graph.random(self.size, case.degree, case.degree), {}
        for one in (one for one in self.contenders if not one.is_geth):
            self.senders, dice = itertools.count(), random.Random(case.name)
            spreads |= {one.title: Spread(), SHORTEST: Spread()}
            with ExitStack() as stack:
                paths = [f"{one.folder}/{index}.sock" for index in range(self.size)]
                nodes = [self.start(one, stack, self.genesis, "--capability", f"{CAPABILITY}/1@{path}") for path in paths]
                plugins = TopicPlugins(paths, stack)
                sent = stack.enter_context(connected(nodes, graph))
                for number in range(self.turns + 1):
                    load = self.transactions(case, dice)
                    self.turn(plugins, sent, load, spreads[one.title] if number else Spread())
                    spreads[SHORTEST].times += [sorted(graph.shortest(index)) for _, index, _ in load if number]
        yield from self.rows(case, spreads)

    def rows(self, case: Case, spreads: dict[str, Spread]) -> Iterator[Figure]:
        shortest = statistics.median(spreads[SHORTEST].to_share(1))
        most, most_tail = (factor and factor * shortest for factor in (case.most, case.most_tail))
        half = Figure("propagation", f"{case.name}, to half of the nodes", least_ratio=1)
        whole = Figure("propagation", f"{case.name}, to all nodes", least_ratio=1, most=most)
        tail = Figure("propagation", f"{case.name}, to all nodes, 95th percentile", least_ratio=1, most=most_tail)
        sent = Figure("propagation", f"{case.name}, bytes per node", least_ratio=case.most_bytes and 1 / case.most_bytes, is_bytes=True)
        for title, spread in spreads.items():
            half.turns[title] = spread.to_share(0.5)
            whole.turns[title] = spread.to_share(1)
            tail.add(title, sorted(whole.turns[title])[int(0.95 * len(spread.times))])
            if spread.bytes:
                sent.turns[title] = spread.bytes
        progress(f"{whole.name}: " + ", ".join(f"{title} {whole.text(title)}" for title in spreads))
        yield from (figure for figure in (half, whole, tail, sent) if figure.turns)

    def draw(self, path: Path) -> None:
        """Writes an SVG chart of the share of the nodes that a small transaction has reached, by the median time."""
        spreads = {title: spread for title, spread in self.spreads[CASES[0].name].items() if title != "old"}
        curves = {title: [statistics.median(times) for times in zip(*spread.times, strict=True)] for title, spread in spreads.items()}
        end = (int(max(max(curve) for curve in curves.values()) * 20) + 1) / 20

        def point(seconds: float, share: float) -> tuple[int, int]:
            return round(50 + 430 * seconds / end), round(170 - 140 * share)

        def text(at: tuple[int, int], words: str, anchor: str, colour: str = "#444") -> str:
            return f'<text x="{at[0]}" y="{at[1]}" text-anchor="{anchor}" fill="{colour}">{words}</text>'

        parts = ['<rect width="520" height="200" fill="#fff"/>', text((50, 16), "Nodes that have a small transaction", "start")]
        for share in (0, 0.5, 1):
            parts.append(f'<path d="M50 {point(0, share)[1]}H480" stroke="#ddd"/>')
            parts.append(text((44, point(0, share)[1] + 4), f"{share:.0%}", "end"))
        step = 50 if end <= 0.35 else 100 if end <= 0.8 else 500
        parts += [text((point(ms / 1000, 0)[0], 188), f"{ms} ms", "middle") for ms in range(0, round(end * 1000) + 1, step)]
        for row, (title, curve) in enumerate(curves.items()):
            colour = "#888" if title == SHORTEST else "#c2571a" if title == self.geth else "#1b6ac9"
            points = " ".join("{},{}".format(*point(at, (index + 1) / self.size)) for index, at in enumerate(curve))
            parts.append(f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2"/>')
            parts.append(text((476, 126 + 17 * row), {"starling": "Starling", SHORTEST: "shortest paths"}.get(title, title), "end", colour))
        head = '<svg xmlns="http://www.w3.org/2000/svg" width="520" height="200" font-family="sans-serif" font-size="12">'
        path.write_text("\n".join([head, *parts, "</svg>\n"]))
