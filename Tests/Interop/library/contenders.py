"""The programs that are measured, and their nodes on generated chains."""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from beacon import ZERO, Engine
from chains import CHAIN_ID, Chain, genesis
from delayed_links import Graph, relayed
from nodes import Network, Node, Stopwatch, settle, wait_for

# Both have these options. With them, neither drops a transaction that a measurement sends.
POOL = ["--txpool.globalslots", "1000000", "--txpool.accountslots", "4096"]
# The cache that go-ethereum has on the main network.
GETH_CACHE = ["--cache", "4096"]


def progress(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


def built(product: str) -> str:
    """Builds a program of this package, and returns its path."""
    return subprocess.check_output([Path(__file__).resolve().parents[3] / "Tools/build", product], text=True).splitlines()[-1]


def cached(path: Path, make: Callable[[Path], None]) -> Path:
    """Makes the file or folder unless it is there. An interrupted run leaves no part of it."""
    if not path.exists():
        progress(f"making {path.name}")
        path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=path.parent) as folder:
            make(Path(folder, path.name))
            if not path.exists():
                Path(folder, path.name).rename(path)
    return path


def keep(node: Node, folder: Path) -> None:
    """Stops the node, and copies its directory. go-ethereum loses its recent state if it is killed while it writes its journal."""
    node.stop(600)
    assert node.process.returncode == 0, f"{node.name} hasn't stopped cleanly"
    shutil.copytree(node.folder, folder)


def has_state(node: Node, head: dict) -> bool:
    """Whether a block is the node's head, and the node has its state."""
    try:
        return node.block()["hash"] == head["hash"] and bool(node.call("eth_getBalance", head["miner"], head["number"]))
    except RuntimeError:
        return False


class Contender(Network):
    """One column of a table: a program, with the nodes that it runs."""

    def __init__(self, title: str, program: str, folder: str, cache: Path, is_geth: bool = False) -> None:
        program = shutil.which(program) or sys.exit(f"interop: {program} is no program")
        super().__init__(tempfile.mkdtemp(dir=folder), program, program)
        self.title, self.program, self.cache, self.is_geth = title, program, cache, is_geth
        self.genesis = self.write("genesis.json", genesis())
        # A genesis file with large contracts takes long to load.
        self.start_seconds = 120

    @property
    def build(self) -> str:
        """A name that changes with the program."""
        return f"{'geth' if self.is_geth else 'starling'}-{hashlib.sha256(Path(self.program).read_bytes()).hexdigest()[:8]}"

    def blocks(self, chain: Chain) -> Path:
        """The file of a chain. Its name changes with the code that writes it."""
        version = hashlib.sha256(Path(__file__).with_name("chains.py").read_bytes()).hexdigest()[:8]
        return cached(self.cache / f"{chain.name}-{version}.rlp", chain.write)

    def load(self, blocks: Path, folder: Path, *options: str) -> float:
        """Imports blocks, and returns the CPU time for that. The options are Starling's."""
        commands = [["db", "import", "--genesis", self.genesis, "--datadir", folder, *options, blocks]]
        if self.is_geth:
            commands = [["--datadir", folder, "init", self.genesis], ["--datadir", folder, *GETH_CACHE, "import", blocks]]
        before = os.times()
        for command in commands:
            done = subprocess.run([self.program, *command], capture_output=True, text=True, check=False)
            assert done.returncode == 0, f"{self.title} doesn't import {blocks}:\n{done.stderr[-2000:]}"
        after = os.times()
        return after.children_user + after.children_system - before.children_user - before.children_system

    def database(self, chain: Chain, *options: str) -> Path:
        """The folder that this very build has made of the chain."""
        blocks = self.blocks(chain)
        name = f"{blocks.stem}{''.join(options)}-{self.build}"

        def make(folder: Path) -> None:
            self.load(blocks, folder, *options)
            self.complete(folder)

        return cached(self.cache / name, make)

    def complete(self, folder: Path) -> None:
        """Lets a node do what an import leaves to it: go-ethereum takes minutes for its index of logs."""
        with self.node(folder) as node:
            shutil.rmtree(folder)
            keep(node, folder)

    @contextmanager
    def node(self, database: Path | None = None, *options: str, genesis: dict | None = None) -> Iterator[Node]:
        """An idle node on a copy of the database, or at the genesis block. Its start-up is complete."""
        name = f"{self.title} {len(self.nodes) + 1}".replace(" ", "-")
        path = self.write(f"{name}.json", genesis) if genesis else self.genesis
        if database:
            shutil.copytree(database, Path(self.folder, name))
        if self.is_geth:
            node = self.start_geth(name, path, *GETH_CACHE, *POOL, *options, network_id=CHAIN_ID)
        else:
            node = self.start_starling(name, path, "--nodiscover", *POOL, *options, engine=True)
        try:
            settle(node)
            yield node
        finally:
            node.stop()
            shutil.rmtree(node.folder)

    def sync_seconds(self, server: Node, delay: float) -> float:
        """The time of a full sync from one server, over a link with this delay in each direction."""
        head = server.block()
        mode = ["--syncmode", "full"] if self.is_geth else ["--sync", "full", "--http.api", "admin,eth,net"]
        with self.node(None, *mode) as node, relayed(Graph(2, {(0, 1): delay}), [0, server.port]) as (ports, _):
            node.call("admin_addPeer", f"{server.enode.partition('@')[0]}@127.0.0.1:{ports[0, 1]}")
            wait_for(node.peers, f"{node.name} has a peer", 30, 0.05)
            # The peer is listed before its Status has arrived.
            time.sleep(10 * delay)
            start = time.monotonic()
            choice = {"headBlockHash": head["hash"], "safeBlockHash": ZERO, "finalizedBlockHash": ZERO}
            Engine(node.engine, node.secret).call("engine_forkchoiceUpdatedV2", choice, None)
            wait_for(lambda: has_state(node, head), f"{node.name} has executed the chain", 120, 0.1)
            return time.monotonic() - start

    @contextmanager
    def fetched(self, server: Node) -> Iterator[tuple[Node, float]]:
        """A new node that has snap-synced to the server's head, and the CPU time of that sync."""
        head = server.block()
        with self.node(None, *(["--syncmode", "snap"] if self.is_geth else ["--staticnodes", server.enode])) as node:
            if self.is_geth:
                node.call("admin_addPeer", server.enode)
            # go-ethereum asks its peers for the head at once, or never.
            wait_for(node.peers, f"{node.name} has a peer", 30, 0.05)
            watch = Stopwatch(node)
            assert node.height == 0, f"{node.name} has synced before the measurement"
            choice = {"headBlockHash": head["hash"], "safeBlockHash": ZERO, "finalizedBlockHash": ZERO}
            Engine(node.engine, node.secret).call("engine_forkchoiceUpdatedV2", choice, None)
            wait_for(lambda: has_state(node, head), f"{node.name} has the state", 1800)
            settle(node)
            yield node, watch.cpu(node)
