"""The progress of nodes that prune their history and keep shards of it."""

import re
from pathlib import Path

from nodes import Node, wait_for

KEPT = 128


def logged(node: Node, pattern: str) -> re.Match:
    def find() -> re.Match | None:
        has_ended = node.process.poll() is not None
        match = re.search(pattern, node.text())
        assert match or not has_ended, f"{node.name} has ended without '{pattern}'"
        return match

    return wait_for(find, f"{node.name} logs '{pattern}'", 300, 0.02)


def has_only_shards(node: Node) -> bool:
    """Whether a holder has stopped sharing the whole files that it downloaded."""
    return not any(Path(node.folder, "history/downloads").glob("*"))


def is_pruned(node: Node) -> bool:
    try:
        return node.block("0x1") is None
    except RuntimeError as error:
        return "4444" in str(error)
