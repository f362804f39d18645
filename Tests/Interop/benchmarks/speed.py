"""What answers, transactions and state cost: beside go-ethereum and an older starling, in turns on the same chains.

    ./Tools/interop speed [--geth PATH] [--old PATH] [--rows headers,logs] [--quick]

Times are CPU time of the node's process without its start-up; rates are by the clock. Each is the median of five turns.
A ratio above 1 means that this starling is ahead. The run ends with an error if two programs give different answers.
"""

import itertools
import json
import operator
import os
import random
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass, replace

import gossiping
import heavy_blocks
import importing
import indexing
import pooling
import propagation
import reading
import serving
import validating
from calling import FILTERS, pending, read, search, submit
from chains import HOLDER_LOGS, Accounts, BusyBlocks, FullBlocks, History, transfers
from contenders import Contender, built, progress
from devp2p import GET_BODIES, GET_RECEIPTS, Peer
from figures import ROOT, Figure, Turn, command_line, in_turns, order, table, write
from nodes import Node, cpu_seconds, settle, wait_for

RESULTS = ROOT / "Tools/Benchmarks/Results/geth-serving.json"
CHART = ROOT / "docs/images/propagation.svg"
OURS, GETH, OLD = "starling", "go-ethereum", "old"
ROWS = ["headers", "bodies", "receipts", "logs", "accounts", "state", "blocks", "calls", "rpc", "gossip", "import", "cluster"]
ROWS += ["busy", "growth", "large", "heavy", "traces", "validator", "propagation", "drawn", "distant-sync", "pool"]
ROWS += ["amsterdam", "reorg"]


@dataclass(frozen=True)
class Sizes:
    history: History
    accounts: Accounts
    # A turn has this part of its usual number of items.
    share: float
    turns: int
    imported_blocks: int
    busy_blocks: int
    heavy: heavy_blocks.HeavyChain
    network_nodes: int
    # In a block of token transfers.
    transfers: int = 1_000


FULL = Sizes(History(100_000, 1024), Accounts(200_000), 1, 5, 256, 4_200, heavy_blocks.HeavyChain(3_000_000, 128, 96, 2), 24)
QUICK = Sizes(History(5_000, 128), Accounts(20_000), 0.2, 3, 8, 40, heavy_blocks.HeavyChain(100_000, 0, 8, 1), 8)


class Comparison:
    """The rows. Each method yields its figures."""

    def __init__(self, contenders: list[Contender], sizes: Sizes, rows: list[str], floor: str | None) -> None:
        self.contenders = {contender.title: contender for contender in contenders}
        self.titles, self.sizes, self.rows, self.floor = list(self.contenders), sizes, rows, floor
        self.rounds = range(sizes.turns + 1)
        self.network: propagation.Benchmark | None = None
        self.unsaved: list[Figure] = []

    def count(self, usual: int) -> int:
        return round(usual * self.sizes.share)

    def run(self) -> Iterator[Figure]:
        groups = [(ROWS[:4], self.history), (ROWS[4:6], self.state), (ROWS[6:8], self.reads)]
        groups += [(["rpc"], self.rpc), (["gossip"], self.gossip), (["import", "amsterdam"], self.imports), (["reorg"], self.reorgs)]
        groups += [(["cluster"], self.cluster), (["busy"], self.busy), (["growth"], self.growth), (["traces"], self.traces)]
        groups += [(["large", "heavy"], self.large_state), (["validator"], self.validator), (["propagation"], self.propagation)]
        groups += [(["drawn"], self.drawn), (["distant-sync"], self.distant_sync), (["pool"], self.pool)]
        for names, rows in groups:
            if set(names) & set(self.rows):
                yield from rows()

    def served(
        self, nodes: dict[str, Node], name: str, question: serving.Question, count: int, goal: float | None
    ) -> Iterator[Figure]:
        for in_flight in question.flights:
            figure = Figure("serving", name if in_flight == 1 else f"{name}, {in_flight} requests at a time", least_ratio=goal)

            def turn(title: str, number: int, in_flight: int = in_flight) -> Turn:
                node, seed = nodes[title], f"{name} {in_flight} {number}"
                with Peer(node.enode) as peer:
                    return serving.serve(node, [peer], question, self.count(count), in_flight, seed)

            yield in_turns(figure, self.titles, self.rounds, turn, question.agree)

    def history(self) -> Iterator[Figure]:
        chain = self.sizes.history
        with ExitStack() as stack:
            nodes = {title: stack.enter_context(one.node(one.database(chain))) for title, one in self.contenders.items()}
            ours = nodes[OURS]
            if "headers" in self.rows:
                yield from self.served(nodes, "1 header", serving.recent_header(ours), 1000, 1.5)
                yield from self.served(nodes, "1 old header", serving.headers(ours, 1), 1000, None)
                yield from self.served(nodes, "192 headers", serving.headers(ours, 192), 200, 2)
            if "bodies" in self.rows:
                yield from self.served(nodes, "64 bodies of 40 transfers", serving.blocks(ours, GET_BODIES, chain.full), 100, 1.3)
            if "receipts" in self.rows:
                yield from self.served(nodes, "64 receipts", serving.blocks(ours, GET_RECEIPTS, chain.full), 100, None)
            if "logs" in self.rows:
                yield from (self.logs(nodes, kind) for kind in FILTERS)

    def logs(self, nodes: dict[str, Node], kind: str) -> Figure:
        blocks = self.sizes.history.blocks
        figure = Figure("logs", f"eth_getLogs by {kind} over {blocks:,} blocks", most=0.05)

        def turn(title: str, number: int) -> Turn:
            return search(nodes[title], kind, blocks, number)

        return in_turns(figure, self.titles, self.rounds, turn, operator.eq)

    def state(self) -> Iterator[Figure]:
        """Each program fetches the state from this starling, and serves what it has fetched."""
        chain, ours = self.sizes.accounts, self.contenders[OURS]
        with ours.node(ours.database(chain)) as server:
            if "accounts" in self.rows:
                with ExitStack() as stack:
                    progress("fetching the state")
                    nodes = {title: stack.enter_context(one.fetched(server))[0] for title, one in self.contenders.items()}
                    question = serving.account_range(server, chain.count)
                    yield from self.served(nodes, "512 KiB of accounts", question, 25, 2)

            def turn(title: str, _: int) -> Turn:
                with self.contenders[title].fetched(server) as (_node, cpu):
                    return Turn(cpu / chain.count)

            if "state" in self.rows:
                yield in_turns(Figure("state", "an account fetched and stored"), self.titles, self.rounds[1:], turn)

    def reads(self) -> Iterator[Figure]:
        # Two workloads read each of their old blocks once.
        chain, ours = FullBlocks(2 * len(self.rounds) * self.count(reading.OLD_BLOCKS)), self.contenders[OURS]
        workloads = reading.state_reads() if "calls" in self.rows else []
        if "blocks" in self.rows:
            with ours.node(ours.database(chain)) as node:
                workloads = reading.block_reads(node, chain) + workloads
        with ExitStack() as stack:
            nodes = {title: stack.enter_context(one.node(one.database(chain))) for title, one in self.contenders.items()}
            yield from self.measured(nodes, workloads)

    def measured(self, nodes: dict[str, Node], workloads: list[reading.Workload]) -> Iterator[Figure]:
        settle(*nodes.values())
        for workload in workloads:
            parts = [list(itertools.islice(workload.requests, self.count(workload.count))) for _ in self.rounds]

            def turn(title: str, number: int, parts: list = parts, connections: int = workload.connections) -> Turn:
                return read(nodes[title], parts[number], connections)

            figure = Figure("reads", workload.name, least_ratio=workload.goal)
            yield in_turns(figure, list(nodes), self.rounds, turn, operator.eq)

    def searches(self, nodes: dict[str, Node], chain: BusyBlocks) -> Iterator[Figure]:
        workloads = indexing.log_searches(chain)
        for node in nodes.values():
            (answer,) = read(node, [next(workloads[0].requests)]).answers
            assert len(json.loads(answer)[0]["result"]) == HOLDER_LOGS, f"{node.name} doesn't find a holder's logs"
            settle(node)
            indexing.reset_peak_memory(node)
        yield from self.measured(nodes, workloads)
        peaks = {title: [node.memory() * 2**20] for title, node in nodes.items()}
        yield Figure("reads", f"peak memory while searching {chain.blocks:,} busy blocks", is_bytes=True, turns=peaks)

    def busy(self) -> Iterator[Figure]:
        chain = BusyBlocks(self.sizes.busy_blocks)
        with ExitStack() as stack:
            nodes = {title: stack.enter_context(one.node(one.database(chain))) for title, one in self.contenders.items()}
            yield from self.searches(nodes, chain)
            yield from self.measured(nodes, indexing.block_hashes())

    def growth(self) -> Iterator[Figure]:
        """This starling alone, as an archive node of a chain ten times as long."""
        chain, ours = BusyBlocks(10 * self.sizes.busy_blocks), self.contenders[OURS]
        database = ours.database(chain, "--state-history=all")
        with ours.node(database) as node:
            yield from self.searches({OURS: node}, chain)
            yield from self.measured({OURS: node}, indexing.old_balances(chain))
        sizes = indexing.table_bytes(ours, database)
        for name in ("receipts", "log_index", "state_history", "state_index"):
            yield Figure("disk", f"table {name} per busy block", is_bytes=True, turns={OURS: [sizes[name] / chain.blocks]})

    def traces(self) -> Iterator[Figure]:
        chain = importing.TokenChain(self.sizes.imported_blocks, self.sizes.transfers)
        untraced = len(self.rounds) * self.count(indexing.UNTRACED_BLOCKS)
        with ExitStack() as stack, open(chain.payloads(self.contenders[OURS])) as file:
            branches = [json.loads(line) for line in itertools.islice(file, 1 + untraced + indexing.FEE_BLOCKS)]
            nodes = {}
            for title, one in self.contenders.items():
                nodes[title] = stack.enter_context(one.node(None, "--http.api", "eth,net,debug", genesis=chain.genesis()))
                chain.import_branches(nodes[title], branches)
            blocks = [parameters[0] for ((_, parameters),) in branches]
            yield from self.measured(nodes, indexing.traces_and_fees(blocks, blocks[1 : 1 + untraced]))

    def rpc(self) -> Iterator[Figure]:
        stream, total = transfers(), 0
        with ExitStack() as stack:
            nodes = {title: stack.enter_context(one.node()) for title, one in self.contenders.items()}
            kinds = (("in batches of 100", 100, 2000, 3, None), ("one by one", 1, 1000, None, 1.2))
            for name, batch, count, goal, cpu_goal in kinds:
                parts = [list(itertools.islice(stream, self.count(count))) for _ in self.rounds]
                cost = Figure("transactions", f"a transaction by JSON-RPC, {name}", least_ratio=cpu_goal)

                def turn(title: str, number: int, parts: list = parts, batch: int = batch, cost: Figure = cost) -> Turn:
                    seconds, cpu = submit(nodes[title], parts[number], batch)
                    if number > 0:
                        cost.add(title, cpu)
                    return Turn(seconds)

                rate = Figure("transactions", f"transactions by JSON-RPC, {name}", least_ratio=goal, is_rate=True)
                yield from (in_turns(rate, self.titles, self.rounds, turn), cost)
                total += sum(map(len, parts))
            for node in nodes.values():
                wait_for(lambda node=node: pending(node) == total, f"{node.name} has all {total} in its pool", 10)

    def gossip_turn(self, title: str, rate: int, seed: int, has_txids: bool = False) -> gossiping.Result:
        """Each turn has a new node. One with a pool would push fewer transactions, because its new peers lack earlier nonces."""
        one = self.contenders[title]
        count = gossiping.WARM_UP_SECONDS * rate + self.count(5 * rate)
        messages = gossiping.script(list(itertools.islice(transfers(), count)), rate, seed)
        with one.node(one.database(Accounts(1000)), "--maxpeers", "200") as node:
            # go-ethereum ignores transactions until a consensus client has confirmed its head.
            beacon = importing.beacon_of(node)
            beacon.engines[0].call("engine_forkchoiceUpdatedV2", beacon.state(), None)
            settle(node)
            return gossiping.gossip(node, messages, has_txids)

    def gossip(self) -> Iterator[Figure]:
        for rate, goal in ((20, 2.5), (200, 3.5)):
            cost = Figure("gossip", f"a transaction gossiped at {rate} TPS", least_ratio=goal)
            delay = Figure("gossip", f"announcement delay at {rate} TPS")
            sent = Figure("gossip", f"bytes sent per transaction at {rate} TPS", is_bytes=True)
            for number in self.rounds[1:]:
                for title in order(self.titles, number):
                    result = self.gossip_turn(title, rate, number)
                    cost.add(title, result.cpu)
                    delay.add(title, result.delay)
                    sent.add(title, result.sent_bytes)
            progress(f"gossip at {rate} TPS measured")
            yield from (cost, delay, sent)
        # Only Starling has st.txids/1.
        sent = Figure("gossip", "bytes sent per transaction at 200 TPS, with txids", most=1500, is_bytes=True)
        for number in self.rounds[1:]:
            sent.add(OURS, self.gossip_turn(OURS, 200, number, has_txids=True).sent_bytes)
        yield sent

    def pool(self) -> Iterator[Figure]:
        """go-ethereum doesn't keep these transactions across a restart, so only Starling restarts."""
        count = self.count(50_000)
        cost = Figure("pool", f"announcing a pool of {count:,} to a new peer", least_ratio=1.5)
        answer = Figure("pool", f"a restart with a pool of {count:,}, until the Engine API answers", most=1)
        complete = Figure("pool", f"a restart with a pool of {count:,}, until the pool is complete")
        with ExitStack() as stack:
            nodes = {title: stack.enter_context(one.node()) for title, one in self.contenders.items()}
            for node in nodes.values():
                pooling.fill(node, count)
            settle(*nodes.values())

            def turn(title: str, _: int) -> Turn:
                cpu, announced = pooling.announce(nodes[title])
                assert announced == count or title == GETH, f"{title} announces {announced} of {count} transactions"
                progress(f"{title} has announced {announced:,} transactions")
                return Turn(cpu)

            yield in_turns(cost, self.titles, self.rounds[1:4], turn)
            for title, _ in itertools.product((one for one in self.titles if one != GETH), self.rounds[1:4]):
                for figure, seconds in zip((answer, complete), pooling.restart(nodes[title], count), strict=True):
                    figure.add(title, seconds)
        yield from (answer, complete)

    def imports(self) -> Iterator[Figure]:
        chain = importing.TokenChain(self.sizes.imported_blocks, self.sizes.transfers)
        if "import" in self.rows:
            yield from self.imported("a block of pooled transactions", chain, 3.3, is_pooled=True)
            yield from self.imported("a block of unknown transactions", chain, 2.5)
            yield from self.imported("a block that doesn't grow the state", replace(chain, period=4), 2.5)
        if "amsterdam" in self.rows:
            chain = replace(chain, is_amsterdam=True)
            yield from self.imported("an Amsterdam block of pooled transactions", chain, 3.3, is_pooled=True)
            yield from self.imported("an Amsterdam block of unknown transactions", chain, 2.5)

    def reorgs(self) -> Iterator[Figure]:
        for name, depth in (("a reorg of one block", 1), ("a reorg of ten blocks", 10)):
            rounds = max(1, self.sizes.imported_blocks // 64 // depth)
            yield from self.imported(name, importing.TokenChain(8 * rounds * depth, self.sizes.transfers, reorg_depth=depth), 2.5)

    def imported(self, name: str, chain: importing.TokenChain, cpu_goal: float, is_pooled: bool = False) -> Iterator[Figure]:
        """Each of eight turns imports the next eighth of the chain. If it has reorgs, only those are measured."""
        cost = Figure("import", f"{name}, CPU time", least_ratio=cpu_goal)
        elapsed = Figure("import", f"{name}, elapsed time", least_ratio=2)
        with ExitStack() as stack, open(chain.payloads(self.contenders[OURS])) as file:
            nodes = {title: stack.enter_context(one.node(genesis=chain.genesis())) for title, one in self.contenders.items()}
            deployment = json.loads(next(file))
            for node in nodes.values():
                chain.import_branches(node, [deployment])
            for number in range(8):
                runs = [
                    [json.loads(line) for line in itertools.islice(file, chain.reorg_depth + 1)]
                    for _ in range(chain.blocks // 8 // (chain.reorg_depth or 1))
                ]
                for title in order(self.titles, number):
                    times = []
                    for *replaced, branch in runs:
                        if replaced:
                            chain.import_branches(nodes[title], replaced)
                        times.append(chain.import_branches(nodes[title], [branch], is_pooled))
                    for figure, values in zip((elapsed, cost), zip(*times, strict=True), strict=True):
                        figure.add(title, statistics.mean(values))
        for title, turns in cost.turns.items():
            progress(f"{cost.name} of {title} by turn, in ms: " + " ".join(f"{1e3 * one:.0f}" for one in turns))
        yield from (cost, elapsed)

    def large_state(self) -> Iterator[Figure]:
        """A turn imports an eighth of the blocks of random changes, or one block of another kind."""
        chain = self.sizes.heavy
        payloads = chain.payloads(self.contenders[OURS])
        with ExitStack() as stack, open(payloads) as file:
            nodes = {
                title: stack.enter_context(one.node(chain.database(one, payloads), *heavy_blocks.CACHE, genesis=chain.genesis()))
                for title, one in self.contenders.items()
            }
            for kind, lines in itertools.groupby(map(json.loads, file), operator.itemgetter(0)):
                if kind == heavy_blocks.FILL:
                    continue
                blocks, is_random = list(lines), kind in (heavy_blocks.WARM_UP, heavy_blocks.RANDOM)
                if not is_random and "heavy" not in self.rows:
                    return
                name = "a block of random changes in a large state" if is_random else f"200 million gas of {kind}"
                cost = Figure("import", f"{name}, CPU time", least_ratio=2 if is_random else 1 / 1.5)
                elapsed = Figure("import", f"{name}, elapsed time", least_ratio=1.3)
                size = len(blocks) // 8 if is_random else 1
                for number, start in enumerate(range(0, len(blocks), size)):
                    for title in order(self.titles, number):
                        seconds, cpu = chain.import_blocks(nodes[title], blocks[start : start + size])
                        elapsed.add(title, seconds)
                        cost.add(title, cpu)
                progress(f"{kind}: " + ", ".join(f"{title} {cost.text(title)} of CPU time" for title in self.titles))
                if not is_random:
                    yield cost
                elif kind == heavy_blocks.RANDOM:
                    # Compactions fall into only some turns, which a median would hide.
                    cost.turns = {title: [statistics.mean(turns)] for title, turns in cost.turns.items()}
                    yield from (cost, elapsed)

    def validator(self) -> Iterator[Figure]:
        starlings = [one for one in self.contenders.values() if not one.is_geth]
        yield from validating.figures(starlings, self.floor or built("starling-bench-floor"), self.sizes.turns, max(6, self.count(20)))

    def propagation(self) -> Iterator[Figure]:
        sizes = self.sizes
        self.network = propagation.Benchmark(list(self.contenders.values()), sizes.network_nodes, sizes.turns, 3 * sizes.share)
        yield from self.network.figures()

    def drawn(self) -> Iterator[Figure]:
        """Propagation with sizes, degrees and graphs that differ in each run. They aren't saved.

        Transactions that overlap in a dense graph saturate a machine with two cores, which raises the 95th percentile.
        """
        sizes, seed = self.sizes, int(os.environ.get("TEST_STARLING_SEED") or random.getrandbits(32))
        progress(f"drawing cases with TEST_STARLING_SEED={seed}")
        cases = propagation.drawn_cases(seed, 6)
        network = propagation.Benchmark(list(self.contenders.values()), sizes.network_nodes, 3, 5 * sizes.share, cases)
        self.unsaved = list(network.transaction_figures())
        yield from self.unsaved

    def distant_sync(self) -> Iterator[Figure]:
        blocks, ours = self.count(10_000), self.contenders[OURS]
        with ours.node(ours.database(History(blocks, blocks, transfers=1))) as server:
            figure = Figure("sync", "a block of one transfer, from a peer 200 ms away", least_ratio=2)

            def turn(title: str, _: int) -> Turn:
                return Turn(self.contenders[title].sync_seconds(server, 0.1) / blocks)

            yield in_turns(figure, self.titles, self.rounds[1:4], turn)

    def cluster(self) -> Iterator[Figure]:
        """All that the nodes do while the load lasts counts, blocks and the load's questions too."""
        titles = [title for title in self.titles if title != GETH]
        with ExitStack() as stack:
            clusters = {title: stack.enter_context(validating.cluster(self.contenders[title])) for title in titles}

            def turn(title: str, _: int) -> Turn:
                nodes = clusters[title]
                # Just below half of a block's gas, so the base fee stays.
                command = [self.contenders[OURS].program, "load", "--tps", "700", "--duration", f"{self.count(4)}s", "--json"]
                command += ["--rpc", ",".join(node["rpc"] for node in nodes)]
                before = sum(cpu_seconds(node["pid"]) for node in nodes)
                done = subprocess.run(command, capture_output=True, text=True, check=False)
                seconds = sum(cpu_seconds(node["pid"]) for node in nodes) - before
                # With status 2, a busy machine has sent fewer.
                assert done.returncode in (0, 2), f"the load on {title} has failed:\n{done.stdout}{done.stderr}"
                return Turn(seconds / len(nodes) / json.loads(done.stdout)["included"])

            figure = Figure("transactions", "a transaction at a node of a cluster of 4", most=100e-6)
            yield in_turns(figure, titles, self.rounds[1:], turn)


def main() -> None:
    parser = command_line("speed", __doc__, ROWS)
    parser.add_argument("--geth", metavar="PATH", help="go-ethereum, of 2026 or newer")
    parser.add_argument("--old", metavar="PATH", help="an earlier starling, for a further column")
    parser.add_argument("--floor", metavar="PATH", help="the path of starling-bench-floor; by default it is built")
    parser.add_argument("--quick", action="store_true", help="small chains, and three short turns")
    parser.add_argument("--transfers", type=int, metavar="COUNT", help="in a block of import, amsterdam, reorg and traces (1000)")
    parser.add_argument("--save", action="store_true", help="write them to Tools/Benchmarks/Results; needs --geth")
    options = parser.parse_args()
    if options.save and (options.quick or options.transfers or not options.geth):
        parser.error("--save needs --geth, and doesn't go with --quick or --transfers")
    sizes = QUICK if options.quick else FULL
    sizes = replace(sizes, transfers=options.transfers or sizes.transfers)
    programs = {OURS: options.starling, GETH: options.geth, OLD: options.old}
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        contenders = [Contender(title, path, folder, options.cache, title == GETH) for title, path in programs.items() if path]
        for contender in contenders:
            stack.enter_context(contender)
        comparison = Comparison(contenders, sizes, options.rows, options.floor)
        figures = list(comparison.run())
    print(table(figures, comparison.titles + ([propagation.SHORTEST] if any(one.group == "propagation" for one in figures) else []), GETH))
    if options.json:
        write(options.json, figures, OURS, GETH)
    if options.save:
        write(RESULTS, [one for one in figures if one not in comparison.unsaved], OURS, GETH, keep=True)
        if comparison.network:
            comparison.network.draw(CHART)
        subprocess.run([sys.executable, ROOT / "Tools/Benchmarks/page.py"], check=True)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
