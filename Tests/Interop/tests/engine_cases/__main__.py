"""Runs the Engine API and sync cases against real nodes."""

import argparse
import importlib
import itertools
import multiprocessing
import pkgutil
import signal
import sys
import tempfile
import traceback
from multiprocessing.sharedctypes import Synchronized

from nodes import Network

from . import topics
from .fixtures import CASES, Nodes


def run(name: str, nodes: Nodes, is_verbose: bool) -> bool:
    """Runs one case and returns whether it passed."""
    try:
        CASES[name](nodes)
    except Exception as error:  # noqa: BLE001 (any error fails this case only)
        frame = [one for one in traceback.extract_tb(error.__traceback__) if one.filename.startswith(topics.__path__[0])][-1]
        print(f"FAIL {name}, line {frame.lineno}: {type(error).__name__}: {error}", flush=True)
        if is_verbose:
            traceback.print_exc()
            for client in nodes.used:
                print(f"--- {client.node.name}\n{client.node.tail(30)}", flush=True)
        nodes.release(has_failed=True)
        return False
    nodes.release(has_failed=False)
    return True


def topic_of(name: str) -> str:
    return name.split(".")[0]


def add(counter: Synchronized, amount: int) -> int:
    """Increments a shared counter and returns its previous value."""
    with counter.get_lock():
        counter.value += amount
        return counter.value - amount


def work(options: argparse.Namespace, groups: list[list[str]], next_group: Synchronized, passed: Synchronized) -> None:
    with tempfile.TemporaryDirectory() as directory, Network(directory, options.starling, options.geth) as network:
        nodes = Nodes(network)
        while (index := add(next_group, 1)) < len(groups):
            results = [run(name, nodes, options.verbose) for name in groups[index]]
            add(passed, sum(results))
            if all(results):
                network.ok(f"{topic_of(groups[index][0])}: {len(results)} cases")
        for client in nodes.kept.values():
            client.node.kill()


def main() -> None:
    parser = argparse.ArgumentParser(prog="engine_cases", description=__doc__)
    parser.add_argument("--starling", metavar="PATH", help="the starling binary to test")
    parser.add_argument("--geth", metavar="PATH", help="test this go-ethereum binary instead, to check the expectations")
    parser.add_argument("--only", metavar="NAME", action="append", help="run the cases whose name contains NAME")
    parser.add_argument("--jobs", metavar="COUNT", type=int, default=2, help="topics to run in parallel (default: 2)")
    parser.add_argument("--list", action="store_true", help="print the names of the cases")
    parser.add_argument("--verbose", action="store_true", help="print a traceback and the node logs for each failure")
    options = parser.parse_args()
    for module in pkgutil.iter_modules(topics.__path__):
        importlib.import_module(f"{topics.__name__}.{module.name}")
    names = [name for name in sorted(CASES, key=topic_of) if any(part in name for part in options.only or [""])]
    if not names:
        parser.error("--only matches no case; see --list")
    if options.list:
        print("\n".join(names))
        return
    if not options.starling and not options.geth:
        parser.error("--starling or --geth is required")
    # Each worker has its own nodes, and takes the next topic when it has finished one.
    groups = [list(group) for _, group in itertools.groupby(names, topic_of)]
    context = multiprocessing.get_context("fork")
    next_group, passed = context.Value("i", 0), context.Value("i", 0)
    workers = [context.Process(target=work, args=(options, groups, next_group, passed)) for _ in range(options.jobs)]
    for worker in workers:
        worker.daemon = True
        worker.start()
    # At exit, daemon processes are terminated, and they stop their nodes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    for worker in workers:
        worker.join()
    print(f"Engine API cases: {passed.value} of {len(names)} passed")
    sys.exit(0 if passed.value == len(names) else 1)


if __name__ == "__main__":
    main()
