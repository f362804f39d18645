"""A scripted eth/68 peer that has one branch of a tree."""

import threading

from coding import encode
from devp2p import ETH
from scripted_peers import BlockServer

from .blocks import Block

NEW_BLOCK = ETH + 7


class BranchPeer(BlockServer):
    """It announces its branch only by pushing blocks. The node downloads the ancestors that it lacks."""

    eth_version = 68

    def __init__(self, enode: str, tip: Block) -> None:
        self.sending = threading.Lock()
        super().__init__(enode, tip)

    def announce(self, tip: Block) -> None:
        pass

    def send(self, code: int, payload: bytes) -> None:
        with self.sending:
            super().send(code, payload)

    def push(self, block: Block) -> None:
        self.send(NEW_BLOCK, encode([[block.header, *block.body], block.total_difficulty]))
