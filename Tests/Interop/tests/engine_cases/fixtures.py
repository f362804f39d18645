"""The registry of cases, and the nodes that they run against."""

import itertools
import socket
from collections.abc import Callable, Iterable
from functools import partial

from chains import CHAIN_ID
from nodes import Network, Node

from .client import Client, poll
from .model.genesis import SCHEDULES, Schedule

# The forks on which the fork-independent cases run: the first and the last one of the model.
BOTH_FORKS = ("paris", "cancun")
CASES: dict[str, Callable[["Nodes"], None]] = {}


def case(**axes: Iterable) -> Callable:
    """Registers a function once for each combination of the values of its parameters."""

    def register(function: Callable) -> Callable:
        name = f"{function.__module__.rsplit('.', 1)[1]}.{function.__name__}"
        for values in itertools.product(*axes.values()):
            arguments = dict(zip(axes, values))
            label = ",".join(f"{key}={value}".replace(" ", "") for key, value in arguments.items())
            CASES[f"{name}[{label}]" if label else name] = partial(function, **arguments)
        return function

    return register


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Nodes:
    """Starts nodes on demand. They are go-ethereum's if the network has a path for it."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.kept: dict[tuple, Client] = {}
        # The nodes that the current case has requested.
        self.used: list[Client] = []

    def launch(self, schedule: Schedule, sync: str | None) -> Node:
        network, mode = self.network, ["--syncmode", sync] if sync else []
        name = f"node-{len(network.nodes)}"
        genesis = network.write(f"{name}.json", schedule.genesis())
        if network.geth:
            node = network.start_geth(name, genesis, *mode, network_id=CHAIN_ID)
        else:
            node = network.start_starling(name, genesis, *mode, "--nodiscover", "--http.api", "admin,eth,net", engine=True)
        poll(lambda: node.is_up() and is_listening(node.engine), "the Engine API starts")
        return node

    def fresh(self, schedule: Schedule, sync: str | None = None) -> Client:
        """Returns a node at the genesis block, which is stopped after the case. `sync` overrides the sync mode."""
        try:
            node = self.launch(schedule, sync)
        except AssertionError as error:
            # Another worker may have picked the same free port.
            if "in use" not in str(error):
                raise
            node = self.launch(schedule, sync)
        # go-ethereum updates its pool and fills a payload in the background, with no way to poll for either.
        self.used.append(Client(node, schedule, build_seconds=0.1 if self.network.geth else 0))
        return self.used[-1]

    def shared(self, schedule: Schedule | str, purpose: str = "import") -> Client:
        """Returns a node that earlier cases may have used. A case continues from its head and finalizes nothing."""
        key = (SCHEDULES.get(schedule, schedule), purpose)
        if key in self.kept:
            self.used.append(self.kept[key])
        else:
            self.kept[key] = self.fresh(key[0])
        return self.kept[key]

    def builder(self, fork: str) -> Client:
        """Returns a shared node with an empty transaction pool. A case must leave the pool empty."""
        return self.shared(fork, "build")

    def release(self, has_failed: bool) -> None:
        """Ends a case. After a failure its shared nodes are discarded too, so that other cases are unaffected."""
        if has_failed:
            self.kept = {key: client for key, client in self.kept.items() if client not in self.used}
        for client in self.used:
            if client not in self.kept.values():
                client.node.kill()
        self.used = []
