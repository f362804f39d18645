"""How fast transactions and blocks spread in a network of real nodes, on links with 10 to 60 ms of delay.

A time runs from the submission until a node's subscription fires. For a block, it begins when that of its signer fires.
"""

import itertools
import json
import random
import re
import selectors
import socket
import statistics
import time
from collections import defaultdict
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
from nodes import Node, settle, wait_for

SHORTEST = "shortest paths"
HANDSHAKE = (
    b"GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
)
HASH = re.compile(rb'"(?:result|hash)":"0x([0-9a-f]{64})"')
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


CASES = [
    Case("a small transaction", most=2, most_bytes=1.3),
    Case("an 8 kB transaction", size=8_000, rate=5, most=4.5, most_bytes=1.1),
    Case("a small transaction, three peers", degree=3),
    Case("a small transaction, twenty peers", degree=20),
    Case("a small transaction, twenty peers, 50 TPS", degree=20, rate=50),
    Case("a small transaction, half go-ethereum", is_mixed=True),
]


@dataclass
class Spread:
    """For each item, the seconds until the nodes had it, ascending; and the bytes per item and node."""

    times: list[list[float]] = field(default_factory=list)
    bytes: list[float] = field(default_factory=list)

    def to_share(self, share: float) -> list[float]:
        return [times[max(0, round(share * len(times)) - 1)] for times in self.times]


class Subscribers:
    """A WebSocket subscription at each node. It notes when each hash is notified."""

    def __init__(self, nodes: list[Node], subject: str, stack: ExitStack) -> None:
        self.selector = stack.enter_context(selectors.DefaultSelector())
        self.arrivals: dict[bytes, dict[int, float]] = defaultdict(dict)
        self.sockets = [stack.enter_context(socket.create_connection(("127.0.0.1", node.http))) for node in nodes]
        self.rests = [b""] * len(nodes)
        for index, connection in enumerate(self.sockets):
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.sendall(HANDSHAKE)
            assert b" 101 " in connection.recv(4096), f"{nodes[index].name} refuses WebSocket"
            self.call(index, "eth_subscribe", subject)
            assert b'"result"' in connection.recv(4096), f"{nodes[index].name} refuses the subscription"
            self.selector.register(connection, selectors.EVENT_READ, index)

    def call(self, index: int, method: str, parameter: str) -> None:
        text = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": [parameter]}).encode()
        length = bytes([0x80 | len(text)]) if len(text) < 126 else b"\xfe" + len(text).to_bytes(2, "big")
        # A masked text frame; the mask is zero.
        self.sockets[index].sendall(b"\x81" + length + bytes(4) + text)

    def listen(self, end: float, is_done: Callable[[], bool] = lambda: False) -> None:
        while (left := end - time.monotonic()) > 0 and not is_done():
            for key, _ in self.selector.select(left):
                now, text = time.monotonic(), self.rests[key.data] + key.fileobj.recv(1 << 20)
                assert b'"error"' not in text, text
                for digest in HASH.findall(text):
                    self.arrivals[bytes.fromhex(digest.decode())].setdefault(key.data, now)
                self.rests[key.data] = text[-80:]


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
    def __init__(self, contenders: list[Contender], nodes: int, turns: int, seconds: float) -> None:
        self.contenders, self.size, self.turns, self.seconds = contenders, nodes, turns, seconds
        self.geth = next((one.title for one in contenders if one.is_geth), None)
        self.cases = [case for case in CASES if case.degree < nodes and (self.geth or not case.is_mixed)]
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

    def turn(self, nodes: list[Node], sent: Callable[[], int], load: list[tuple[float, int, bytes]], spread: Spread) -> None:
        with ExitStack() as stack:
            subscribers = Subscribers(nodes, "newPendingTransactions", stack)
            before, began, submitted = sent(), time.monotonic(), {}
            for at, index, raw in load:
                subscribers.listen(began + at)
                submitted[keccak(raw)] = time.monotonic()
                subscribers.call(index, "eth_sendRawTransaction", "0x" + raw.hex())

            def is_complete() -> bool:
                return all(len(subscribers.arrivals[digest]) == len(nodes) for digest in submitted)

            subscribers.listen(time.monotonic() + 60, is_complete)
            assert is_complete(), "a transaction hasn't reached all nodes within a minute"
            # Late announcements count too.
            time.sleep(1.2)
            spread.bytes.append((sent() - before) / len(load) / len(nodes))
            spread.times += [sorted(at - start for at in subscribers.arrivals[digest].values()) for digest, start in submitted.items()]

    def measure(self, case: Case, networks: dict[str, list[Node]]) -> dict[str, Spread]:
        graph, dice = Graph.random(self.size, case.degree, case.degree), random.Random(case.name)
        spreads = {title: Spread() for title in [*networks, SHORTEST]}
        with ExitStack() as stack:
            sent = {title: stack.enter_context(connected(nodes, graph)) for title, nodes in networks.items()}
            for number in range(self.turns + 1):
                load = self.transactions(case, dice)
                for title in order(list(networks), number):
                    self.turn(networks[title], sent[title], load, spreads[title] if number else Spread())
                spreads[SHORTEST].times += [graph.shortest(index) for _, index, _ in load if number]
        return spreads

    def figures(self) -> Iterator[Figure]:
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
        yield from self.blocks()

    def blocks(self) -> Iterator[Figure]:
        """One Clique signer seals the pooled transactions every second. Current go-ethereum has no Clique."""
        case = Case("a Clique block of pooled transactions", rate=20, most=2)
        key, address = chains.sender(10**6)
        config = {name: value for name, value in self.genesis["config"].items() if name.endswith("Block") or name == "chainId"}
        genesis = self.genesis | {"config": config | {"clique": {"period": 1, "epoch": 30_000}}, "difficulty": "0x1"}
        genesis |= {"extraData": "0x" + (bytes(32) + address + bytes(65)).hex(), "coinbase": "0x" + bytes(20).hex()}
        graph, spreads = Graph.random(self.size, case.degree, case.degree), {}
        for one in (one for one in self.contenders if not one.is_geth):
            self.senders, dice = itertools.count(), random.Random(case.name)
            with ExitStack() as stack:
                signer = ["--mine", "--miner.key", one.write("signer.key", key.to_hex())]
                nodes = [self.start(one, stack, genesis, *([] if index else signer), engine=False) for index in range(self.size)]
                stack.enter_context(connected(nodes, graph, settles=False))
                wait_for(lambda nodes=nodes: min(node.height for node in nodes) >= nodes[0].height - 1, "all nodes follow the signer")
                subscribers = Subscribers(nodes, "newHeads", stack)
                for _ in range(self.turns + 1):
                    began = time.monotonic()
                    for at, index, raw in self.transactions(case, dice):
                        subscribers.listen(began + at)
                        subscribers.call(index, "eth_sendRawTransaction", "0x" + raw.hex())
                complete = [times for times in subscribers.arrivals.values() if len(times) == self.size]
                assert complete, "no block has reached all nodes"
                spreads[one.title] = Spread([sorted(at - times[0] for at in times.values()) for times in complete])
        yield from self.rows(case, spreads | {SHORTEST: Spread([graph.shortest(0)])})

    def rows(self, case: Case, spreads: dict[str, Spread]) -> Iterator[Figure]:
        most = case.most and case.most * statistics.median(spreads[SHORTEST].to_share(1))
        half = Figure("propagation", f"{case.name}, to half of the nodes", least_ratio=1)
        whole = Figure("propagation", f"{case.name}, to all nodes", least_ratio=1, most=most)
        tail = Figure("propagation", f"{case.name}, to all nodes, 95th percentile", least_ratio=1)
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
            parts.append(text((476, 126 + 17 * row), title.replace("starling", "Starling"), "end", colour))
        head = '<svg xmlns="http://www.w3.org/2000/svg" width="520" height="200" font-family="sans-serif" font-size="12">'
        path.write_text("\n".join([head, *parts, "</svg>\n"]))
