#!/usr/bin/env python3
"""starling keeps the chain of real go-ethereum: a private one with contracts, through all forks up to Amsterdam.

    ./Tools/interop follow --geth PATH     go-ethereum is the only peer, once for each version of eth
    ./Tools/interop network --geth PATH    three nodes of starling and two of go-ethereum find each other
    ./Tools/interop lists --geth PATH      a node without an EVM has go-ethereum's state, by the access lists of blocks

First the past is downloaded and compared, then the head is followed for some minutes, with reorganizations. It ends with an
error at the first difference, and if a connection was lost.
"""

import argparse
import random
import re
import tempfile
import time

from beacon import Beacon, Engine
from nodes import Network, wait_for
from traffic import CHAIN_ID, GAS_LIMIT, Traffic, genesis

VERSIONS = [69, 70, 71]
# The length of the chain before heads are followed.
BLOCKS = {"follow": 2000, "network": 2000, "lists": 1000}


def difference(theirs, ours, path=""):
    """The path of the first value of theirs that ours doesn't have; None if there is none."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        pairs = ((f"{path}.{key}", value, ours.get(key)) for key, value in theirs.items())
    elif isinstance(theirs, list) and isinstance(ours, list):
        if len(theirs) != len(ours):
            return f"{path}: {len(ours)} instead of {len(theirs)}"
        pairs = ((f"{path}[{index}]", *pair) for index, pair in enumerate(zip(theirs, ours)))
    else:
        return None if theirs == ours else f"{path}: {ours} instead of {theirs}"
    return next((found for found in (difference(*pair[1:], pair[0]) for pair in pairs) if found), None)


class Follow(Network):
    def __init__(self, options, folder):
        super().__init__(folder, options.starling, options.geth)
        self.options = options
        self.random = random.Random(7)
        # The state follows access lists from the genesis block on, so there must be lists from then on.
        forks = {"fork_blocks": 0} if options.what == "lists" else {}
        self.content = genesis(options.geth, options.blocks, **forks)
        self.genesis = self.write("genesis.json", self.content)

    def start_geth(self, name, *options, **settings):
        # The log names each disconnected peer with the reason.
        options += ("--miner.gaslimit", str(GAS_LIMIT), "--log.vmodule", "p2p=5")
        return super().start_geth(name, self.genesis, *options, network_id=CHAIN_ID, **settings)

    def make_chain(self, geth, empty=9):
        """The past: blocks with transactions, each after some without."""
        self.beacon = Beacon(self.content, geth.block("0x0")["hash"], Engine(geth.engine, geth.secret))
        self.traffic = Traffic(geth)
        sent = 0
        while geth.height < self.options.blocks:
            self.beacon.add_blocks(empty)
            if sent % 50 == 0:
                tx = self.traffic.deploy()
                self.beacon.add_block(wait=0.03)
                receipt = wait_for(lambda: geth.receipt(tx), f"the receipt of {tx}", 30)
                self.traffic.contracts.append(receipt["contractAddress"])
            sent += self.traffic.some()
            self.beacon.add_block(wait=0.03)
        self.ok(f"go-ethereum {self.geth_version()} has {geth.height} blocks with {sent} transactions")

    def compare(self, node, geth, first=0):
        """Compares all that both have of the chain, from a block on, with what else can be asked for."""
        head = geth.block()
        last = int(head["number"], 16)
        wait_for(lambda: node.block()["hash"] == head["hash"], f"{node.name} has go-ethereum's block {last}", 120)
        calls = [("eth_getBlockByNumber", hex(number), True) for number in range(first, last + 1)]
        blocks = geth.calls(calls)
        self.same(node, blocks, node.calls(calls))
        full = [("eth_getBlockReceipts", block["number"]) for block in blocks if block["transactions"]]

        def receipts():
            try:
                return node.calls(full)
            except RuntimeError:  # Not all of them are there yet.
                return None

        theirs = geth.calls(full)
        self.same(node, theirs, wait_for(receipts, f"{node.name} has all receipts", 60))
        count = sum(len(receipts) for receipts in theirs)
        lists = self.compare_access_lists(node, geth, first, last)
        found = self.compare_logs(node, geth, first, last)
        self.ok(
            f"{node.name}: {len(blocks)} blocks, {count} receipts, {lists} access lists and the {found} logs of "
            f"{self.options.filters} filters are go-ethereum's"
        )

    def same(self, node, theirs, ours):
        found = difference(theirs, ours)
        assert not found, f"{node.name} differs from go-ethereum: {found}"

    def compare_access_lists(self, node, geth, first, last):
        """By the Engine API, which has them. Peers have them from eth/71 on."""
        if node.eth < 71:
            return 0
        engines = [Engine(which.engine, which.secret) for which in (geth, node)]

        def bodies():
            ranges = [(hex(start), hex(min(200, last + 1 - start))) for start in range(max(first, 1), last + 1, 200)]
            theirs, ours = (
                [body for part in ranges for body in engine.call("engine_getPayloadBodiesByRangeV2", *part)]
                for engine in engines
            )
            return not difference(theirs, ours) and theirs

        same = wait_for(bodies, f"{node.name} has go-ethereum's access lists", 60)
        return sum(body["blockAccessList"] is not None for body in same)

    def compare_logs(self, node, geth, first, last):
        def some(choices):
            return self.random.choice([None, self.random.choice(choices), self.random.sample(choices, 2)])

        calls = []
        for _ in range(self.options.filters):
            start = self.random.randint(first, last)
            choice = {"fromBlock": hex(start), "toBlock": hex(min(last, start + self.random.choice([0, 50, 1000])))}
            contracts = self.traffic.contracts
            choice["address"] = some(contracts if len(contracts) > 1 else contracts * 2)
            choice["topics"] = [some(self.traffic.topics) for _ in range(self.random.randrange(3))]
            calls.append(("eth_getLogs", choice))
        # One by one: the answers of a batch can be too large together.
        theirs = [geth.call(*call) for call in calls]
        self.same(node, theirs, [node.call(*call) for call in calls])
        return sum(len(logs) for logs in theirs)

    def start_follower(self, name, eth, *options):
        # At this level the log names each lost peer.
        options += ("--eth-version", str(eth), "--verbosity", "4")
        node = self.start_starling(name, self.genesis, *options, engine=True)
        node.eth = eth
        return node

    def check_connections(self, since):
        """No connection that was open then has been lost."""
        for node in self.nodes:
            lines = node.text()[since.get(node, 0) :].splitlines()
            lost = [line for line in lines if re.search(r"peer \S+ disconnected|Removing p2p peer", line)]
            assert not lost, f"{node.name} has lost peers:\n" + "\n".join(lost)

    def follow_heads(self, nodes, geth):
        """Some minutes with a block every two seconds, and now and then a reorganization."""
        since = {node: len(node.text()) for node in self.nodes}
        first = geth.height
        end = time.monotonic() + 60 * self.options.minutes
        count = 0
        self.traffic.flood()
        while time.monotonic() < end:
            count += 1
            if count % 20 == 0:
                # The last two blocks are replaced by three.
                parent = geth.block(hex(geth.height - 2))["hash"]
                self.beacon.add_block(2, parent=parent)
                self.beacon.add_block(2)
            self.traffic.some()
            self.beacon.add_block(2, wait=0.3)
            time.sleep(1.5)
        for node in nodes:
            self.compare(node, geth, first - 1)
        self.check_connections(since)
        self.ok(f"{geth.height - first} new blocks in {self.options.minutes} minutes, and no connection was lost")

    def check_transactions(self, nodes, geth):
        """Transactions reach go-ethereum from starling, and starling from go-ethereum."""
        for node in nodes:
            tx = self.traffic.transfer(node)
            wait_for(lambda: geth.call("eth_getTransactionByHash", tx), f"go-ethereum has a transaction of {node.name}", 20)
            tx = self.traffic.transfer(geth)
            wait_for(lambda: tx in str(node.call("txpool_content")), f"{node.name} has a transaction of go-ethereum", 20)
            self.beacon.add_block(2, wait=0.3)
        self.ok("transactions go both ways")

    def run_follow(self):
        """go-ethereum is the only peer of each node."""
        geth = self.start_geth("geth")
        self.make_chain(geth)
        nodes = []
        for eth in VERSIONS:
            only = ["--nodiscover", "--staticnodes", geth.enode, "--unsafe-follow"]
            nodes.append(self.start_follower(f"starling-eth{eth}", eth, *only))
            self.compare(nodes[-1], geth)
        # Receipts of more than 10 MiB, which come next, can't be sent by eth/69.
        nodes.pop(0).stop()
        self.nodes = [node for node in self.nodes if node.process.poll() is None]
        self.finish(nodes, geth)

    def run_network(self):
        """Five nodes find each other; a consensus client tells both nodes of go-ethereum and one of starling."""
        geth = self.start_geth("geth-1")
        self.make_chain(geth)
        first = self.start_follower("starling-1", 71)
        other = self.start_geth("geth-2", bootnodes=first.enode)
        meeting = ["--bootnodes", first.enode, "--unsafe-follow"]
        nodes = [first] + [self.start_follower(f"starling-{index}", 71, *meeting) for index in (2, 3)]
        for node in nodes:
            geth.call("admin_addPeer", node.enode)
        self.beacon.engines += [Engine(node.engine, node.secret) for node in (other, first)]
        self.beacon.add_block(2)
        wait_for(lambda: other.block()["hash"] == self.beacon.head, "geth-2 has synced from the others", 120)
        self.ok(f"geth-2 has synced from {', '.join(other.peers())}")
        for node in nodes:
            self.compare(node, geth)
        wait_for(lambda: all(len(node.peers()) >= 3 for node in self.nodes), "each node has three peers at least", 60)
        self.finish(nodes, geth)

    def run_lists(self):
        """A node that executes nothing follows go-ethereum by eth/71, and has its state."""
        geth = self.start_geth("geth")
        self.make_chain(geth, empty=1)
        started = time.monotonic()
        only = ["--nodiscover", "--staticnodes", geth.enode, "--unsafe-follow"]
        node = self.start_follower("starling", 71, *only)
        self.wait_for_state(node, geth.block())
        self.ok(f"{node.name} has the state after {geth.height} blocks, {time.monotonic() - started:.1f} s after its start")
        self.ok(f"{self.compare_states(node, geth)} accounts are go-ethereum's")
        for _ in range(self.options.reorganizations):
            # The last blocks are replaced by more.
            depth = self.random.randint(1, 8)
            self.beacon.add_block(2, parent=geth.block(hex(geth.height - depth))["hash"])
            for _ in range(depth + 2):
                self.traffic.some()
                self.beacon.add_block(2, wait=0.1)
            count = self.compare_states(node, geth)
        self.ok(f"{self.options.reorganizations} reorganizations, after each {count} accounts are go-ethereum's")
        assert "can't advance to the chain head" not in node.text(), node.tail()

    def wait_for_state(self, node, head):
        """The node compares the state root of each block with the header, and has no state after a block if they differ."""

        def has_state():
            try:
                return node.call("eth_getBalance", "0x" + "00" * 20, {"blockHash": head["hash"]})
            except RuntimeError:  # It is on its way.
                return None

        wait_for(has_state, f"{node.name} has the state after go-ethereum's block {int(head['number'], 16)}", 180)

    def compare_states(self, node, geth):
        """Compares all accounts after the head and after two blocks before it; how many."""
        head = geth.block()
        last = int(head["number"], 16)
        self.wait_for_state(node, head)
        accounts = ["0x" + address for address in self.content["alloc"]] + self.traffic.contracts
        accounts += [account.address for account in self.traffic.accounts] + ["0x" + "fe" * 20, "0x" + "77" * 20]
        accounts += [f"0x{9_000 + index:040d}" for index in range(50)]
        slots = [hex(index) for index in range(20)]
        calls = []
        for number in (last, last - self.random.randint(1, 20), last - self.random.randint(21, 100)):
            for account in accounts:
                proved = slots if account in self.traffic.contracts else slots[:4]
                calls.append(("eth_getProof", account, proved, hex(number)))
                calls.append(("eth_getCode", account, hex(number)))
                calls.append(("eth_getTransactionCount", account, hex(number)))
                calls.append(("eth_getStorageAt", account, "0x3", hex(number)))
        self.same(node, geth.calls(calls), node.calls(calls))
        return len(accounts)

    def finish(self, nodes, geth):
        self.follow_heads(nodes, geth)
        if self.options.transactions:
            self.check_transactions(nodes, geth)


def main():
    parser = argparse.ArgumentParser(prog="interop", description=__doc__.split("\n")[0])
    parser.add_argument("what", choices=BLOCKS)
    parser.add_argument("--geth", required=True, metavar="PATH", help="go-ethereum, of 2026 or newer")
    parser.add_argument("--starling", required=True, metavar="PATH", help=argparse.SUPPRESS)
    parser.add_argument("--minutes", type=float, default=2, help="how long new heads are followed (%(default)s)")
    parser.add_argument("--blocks", type=int, help=f"the length of the chain before ({BLOCKS['follow']}; lists: {BLOCKS['lists']})")
    parser.add_argument("--filters", type=int, default=200, help="random filters for eth_getLogs (%(default)s)")
    parser.add_argument("--reorganizations", type=int, default=5, help="for lists: how many there are (%(default)s)")
    parser.add_argument("--transactions", action="store_true", help="send transactions from and to starling too")
    options = parser.parse_args()
    options.blocks = options.blocks or BLOCKS[options.what]
    with tempfile.TemporaryDirectory() as folder, Follow(options, folder) as run:
        getattr(run, f"run_{options.what}")()
    print("interop: passed")


if __name__ == "__main__":
    main()
