"""The time for an item at 500 peers, a pool of 500,000, 10 million accounts and a million blocks, and at a tenth of each.

    ./Tools/interop scale [--rows peers,pool] [--factor 0.1]

Times are CPU time of the node's process, and medians of five turns; an import runs once. The ratio is the time at a tenth to the
time at the whole, so 1 is flat. The first run with 10 million accounts needs 5 GB of memory to write their chain.
"""

import itertools
import resource
import selectors
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import serving
from calling import FILTERS, pending, search, submit
from chains import Accounts, History, transfers
from coding import split
from contenders import Contender, progress
from devp2p import ANNOUNCEMENT, TRANSACTIONS, Peer
from figures import Figure, Turn, command_line, in_turns, table, write
from nodes import Node, wait_for

WHOLE, TENTH = TITLES = ["whole", "a tenth"]
SIZES = {"peers": 500, "pool": 500_000, "accounts": 10_000_000, "blocks": 1_000_000}
ROUNDS = range(6)
# A quarter more still counts as flat: runs differ by as much.
FLAT = 0.8


def relay(node: Node, peers: list[Peer], transactions: list[bytes]) -> Turn:
    """Sends them by JSON-RPC, and waits until each peer has had each of them or its hash."""
    lacking, before = dict.fromkeys(peers, len(transactions)), node.cpu()
    submit(node, transactions, 100)
    with selectors.DefaultSelector() as selector:
        for peer in peers:
            selector.register(peer, selectors.EVENT_READ)
        while selector.get_map():
            ready = selector.select(30)
            assert ready, f"{len(selector.get_map())} peers of {node.name} haven't heard of all transactions"
            for peer in (key.fileobj for key, _ in ready):
                code, payload = peer.receive()
                if code in (TRANSACTIONS, ANNOUNCEMENT):
                    lacking[peer] -= len(split(payload if code == TRANSACTIONS else split(payload)[2]))
                if lacking[peer] <= 0:
                    selector.unregister(peer)
    return Turn((node.cpu() - before) / len(transactions))


class Scale:
    """Each method yields the figures of one size."""

    def __init__(self, contender: Contender, group: str, size: int) -> None:
        self.contender, self.group, self.sizes = contender, group, {WHOLE: size, TENTH: size // 10}

    def figure(self, name: str, goal: float | None = FLAT) -> Figure:
        size = f"a pool of {self.sizes[WHOLE]:,}" if self.group == "pool" else f"{self.sizes[WHOLE]:,} {self.group}"
        return Figure(self.group, f"{size}: {name}", least_ratio=goal)

    def served(self, name: str, nodes: dict[str, Node], questions: dict[str, serving.Question], count: int) -> Figure:
        def turn(title: str, number: int) -> Turn:
            with Peer(nodes[title].enode) as peer:
                return serving.serve(nodes[title], [peer], questions[title], count, 1, str(number))

        return in_turns(self.figure(name), TITLES, ROUNDS, turn)

    def peers(self, stack: ExitStack) -> Iterator[Figure]:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        database, nodes, peers = self.contender.database(Accounts(1000)), {}, {}
        for title, size in self.sizes.items():
            # A node keeps a part of its places for peers that it dials.
            nodes[title] = stack.enter_context(self.contender.node(database, "--maxpeers", str(2 * size + 10)))
            enode = nodes[title].enode
            peers[title] = [stack.enter_context(Peer(enode)) for _ in range(size)]

        def ask(title: str, number: int) -> Turn:
            return serving.serve(nodes[title], peers[title], serving.headers(nodes[title], 1), 1000, 8, str(number))

        yield in_turns(self.figure("a header served"), TITLES, ROUNDS, ask)
        stream = transfers()
        parts = [list(itertools.islice(stream, 500)) for _ in ROUNDS]
        # Each peer gets a transaction or its hash, so only the time for each peer can be flat.
        to_all, to_each = self.figure("a transaction taken and relayed", None), self.figure("the same for each peer")
        yield in_turns(to_all, TITLES, ROUNDS, lambda title, number: relay(nodes[title], peers[title], parts[number]))
        to_each.turns = {title: [seconds / self.sizes[title] for seconds in turns] for title, turns in to_all.turns.items()}
        yield to_each
        for title, node in nodes.items():
            assert node.peer_count() == self.sizes[title], f"{node.name} has dropped peers"

    def pool(self, stack: ExitStack) -> Iterator[Figure]:
        """The turns add the last transactions, a tenth of the smaller pool in all."""
        progress("signing transactions")
        transactions, step = list(itertools.islice(transfers(), self.sizes[WHOLE])), self.sizes[TENTH] // 10 // len(ROUNDS)
        nodes = {title: stack.enter_context(self.contender.node()) for title in TITLES}
        starts = {title: size - step * len(ROUNDS) for title, size in self.sizes.items()}
        for title, node in nodes.items():
            for start in range(0, starts[title], 50_000):
                progress(f"filling the pool, {title}: {start:,}")
                submit(node, transactions[start : min(start + 50_000, starts[title])], 100)

        def add(title: str, number: int) -> Turn:
            start = starts[title] + number * step
            return Turn(submit(nodes[title], transactions[start : start + step], 100)[1])

        yield in_turns(self.figure("a transaction added"), TITLES, ROUNDS, add)
        for title, node in nodes.items():
            wait_for(lambda node=node, title=title: pending(node) == self.sizes[title], f"{node.name} has kept all", 10)
            progress(f"the node with {self.sizes[title]:,} transactions: {node.memory():.0f} MiB at most")

    def imported(self, stack: ExitStack, chain: type[Accounts | History], figure: Figure) -> dict[str, Node]:
        nodes = {}
        for title, size in self.sizes.items():
            blocks, folder = self.contender.blocks(chain(size)), Path(stack.enter_context(tempfile.TemporaryDirectory()))
            progress(f"importing {blocks.name}")
            figure.add(title, self.contender.load(blocks, folder) / size)
            nodes[title] = stack.enter_context(self.contender.node(folder))
        return nodes

    def accounts(self, stack: ExitStack) -> Iterator[Figure]:
        made = self.figure("an account imported")
        nodes = self.imported(stack, Accounts, made)
        yield made
        questions = {title: serving.account_range(nodes[title], size) for title, size in self.sizes.items()}
        yield self.served("512 KiB of accounts served", nodes, questions, 25)

    def blocks(self, stack: ExitStack) -> Iterator[Figure]:
        made = self.figure("a block imported")
        nodes = self.imported(stack, History, made)
        yield made
        yield self.served("an old header served", nodes, {title: serving.headers(nodes[title], 1) for title in TITLES}, 1000)
        span = min(self.sizes[TENTH], 100_000)
        for kind in FILTERS:
            figure = self.figure(f"eth_getLogs by {kind} over {span:,}")
            yield in_turns(figure, TITLES, ROUNDS, lambda title, number, kind=kind: search(nodes[title], kind, span, number))


def main() -> None:
    parser = command_line("scale", __doc__, list(SIZES))
    parser.add_argument("--factor", type=float, default=1, help="of all sizes, from 0.02 to 1")
    options = parser.parse_args()
    if not 0.02 <= options.factor <= 1:
        parser.error("--factor must be from 0.02 to 1")
    figures = []
    with tempfile.TemporaryDirectory() as folder, Contender("starling", options.starling, folder, options.cache) as contender:
        for group in options.rows:
            with ExitStack() as stack:
                figures += getattr(Scale(contender, group, round(SIZES[group] * options.factor)), group)(stack)
    print(table(figures, TITLES, TENTH))
    if options.json:
        write(options.json, figures, WHOLE, TENTH)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
