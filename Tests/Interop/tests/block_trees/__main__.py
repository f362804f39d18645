"""Delivers random trees of blocks to a node in random ways, and compares its verdicts, receipts and states with a reference.

The reference is a fresh node that imports one branch in order. Even seeds use the Engine API, and odd ones Clique.

    python=$(Tests/Interop/python coincurve cramjam safe-pysha3)
    PYTHONPATH=Tests/Interop/tests $python -m block_trees --starling .build/release/starling --seconds 60
"""

import argparse
import itertools
import sys
import tempfile
import time
from collections import Counter
from random import Random

from beacon import EngineError
from nodes import Network

from .deliveries import CliqueSubject, EngineSubject, sequence
from .subject import DISCONNECTED
from .trees import CliqueTree, EngineTree, Tree

KINDS = [(EngineTree, EngineSubject), (CliqueTree, CliqueSubject)]
# A run that has observed none of these fails. Rarer ones are required once it has this many verdicts.
REQUIRED = {
    0: ["verdicts", "side blocks", "reorgs", "head answers", "concurrent answers"],
    2_000: ["invalid blocks", "downloaded blocks", "rewinds", "interrupted imports", "full disks", "snap syncs"],
}
SHRINK_SECONDS = 120


def failure_of(tree: Tree, kind: type, steps: list[tuple], counts: Counter) -> tuple[str, int, str] | None:
    """Performs the steps on a new node. Returns the failure, the number of steps up to it, and the end of the node's log."""
    subject, done = kind(tree, counts), 0
    try:
        with subject.reading(Random(len(steps))):
            for done, step in enumerate(steps, 1):
                subject.perform(step)
        subject.perform(("finish",))
    except (AssertionError, RuntimeError, EngineError, *DISCONNECTED) as error:
        return f"{type(error).__name__}: {error}", done, subject.node.tail(8)
    finally:
        tree.discard(subject.node)
    return None


def shrink(tree: Tree, kind: type, steps: list[tuple], failure: tuple[str, int, str]) -> tuple[list[tuple], tuple[str, int, str]]:
    """Leaves out ever shorter runs of steps while the sequence still fails."""
    end, steps = time.monotonic() + SHRINK_SECONDS, steps[: failure[1]]
    size = max(1, len(steps) // 2)
    while size:
        at = 0
        while at < len(steps) and time.monotonic() < end:
            shorter = steps[:at] + steps[at + size :]
            if found := failure_of(tree, kind, shorter, Counter()):
                steps, failure = shorter[: found[1]], found
            else:
                at += size
        size //= 2
    return steps, failure


def run(options: argparse.Namespace, seed: int, counts: Counter) -> bool:
    tree_kind, kind = KINDS[seed % len(KINDS)]
    with tempfile.TemporaryDirectory() as directory, Network(directory, options.starling, options.geth) as network:
        random = Random(seed)
        print(f"seed {seed}: ", end="", flush=True)
        tree = tree_kind(network, random)
        tree.grow()
        steps = sequence(tree, kind, random)
        print(f"{len(tree.blocks)} blocks on {len(tree.tips)} branches, {len(steps)} steps", flush=True)
        if not (failure := failure_of(tree, kind, steps, counts)):
            return True
        print(f"FAIL seed {seed}, step {failure[1]}: {failure[0]}\nshrinking", flush=True)
        steps, (why, _, log) = shrink(tree, kind, steps, failure)
        forks = ", ".join(f"{name} {value}" for name, value in tree.config.items() if name.endswith(("Block", "Time")) and value)
        print(f"{log}\nforks: {forks or 'all at genesis'}")
        print("branches: " + ", ".join(f"{block} on {block.parent}" for block in tree.blocks if block.parent.name[-1] != block.name[-1]))
        print("\n".join("    " + " ".join(map(str, step)) for step in steps))
        print(f"FAIL seed {seed}, after these {len(steps)} steps: {why}\nTo repeat it: --seed {seed} --blocks 1")
        return False


def main() -> None:
    parser = argparse.ArgumentParser(prog="block_trees", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--starling", metavar="PATH", required=True, help="the starling binary to test")
    parser.add_argument("--geth", metavar="PATH", help="use this go-ethereum binary as the reference")
    parser.add_argument("--seed", type=int, default=0, help="the first seed (default: 0)")
    limit = parser.add_mutually_exclusive_group()
    limit.add_argument("--seconds", type=int, default=60, help="after a seed of each kind, begin none after this time (default: 60)")
    limit.add_argument("--blocks", type=int, help="instead, continue until the node has executed this many blocks")
    options = parser.parse_args()
    counts, end = Counter(), time.monotonic() + options.seconds
    for seed in itertools.count(options.seed):
        if not run(options, seed, counts):
            sys.exit(1)
        if counts["verdicts"] >= options.blocks if options.blocks else time.monotonic() >= end and seed - options.seed + 1 >= len(KINDS):
            break
    print(", ".join(f"{count} {name}" for name, count in counts.most_common()))
    required = [name for verdicts, names in REQUIRED.items() if counts["verdicts"] >= verdicts for name in names]
    if unseen := [name for name in required if not counts[name]]:
        sys.exit(f"FAIL: the run has observed no {', no '.join(unseen)}")
    print(f"block trees: seeds {options.seed} to {seed} passed")


if __name__ == "__main__":
    main()
