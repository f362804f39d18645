"""A Merkle Patricia trie that only grows, for the roots in generated blocks (Yellow Paper, appendix D)."""

import os

from coding import encode, joined, keccak


class Trie:
    """Keys are hexadecimal digits, and none begins with another. Each node is a trie: a path, then a value or children."""

    __slots__ = ("cached", "children", "path", "value")

    def __init__(self, path: str = "", value: bytes = b"", children: dict[str, "Trie"] | None = None) -> None:
        self.path, self.value, self.children, self.cached = path, value, children, b""

    def put(self, key: str, value: bytes) -> None:
        self.cached = b""
        if not self.children and (not self.value or key == self.path):
            self.path, self.value = key, value
            return
        if not key.startswith(self.path):
            shared = os.path.commonprefix([key, self.path])
            rest = self.path[len(shared) :]
            self.children = {rest[0]: Trie(rest[1:], self.value, self.children)}
            self.path, self.value = shared, b""
        at = len(self.path)
        if key[at] in self.children:
            self.children[key[at]].put(key[at + 1 :], value)
        else:
            self.children[key[at]] = Trie(key[at + 1 :], value)

    def root(self) -> bytes:
        return keccak(self.encoded())

    def reference(self) -> bytes:
        """What the parent holds of this node."""
        self.cached = self.cached or referred(self.encoded())
        return self.cached

    def encoded(self) -> bytes:
        if not self.children:
            return encode([self.packed_path(2), self.value] if self.value else b"")
        references = [self.children[digit].reference() if digit in self.children else b"\x80" for digit in "0123456789abcdef"]
        node = joined([*references, b"\x80"])
        return joined([encode(self.packed_path(0)), referred(node)]) if self.path else node

    def packed_path(self, flag: int) -> bytes:
        return bytes.fromhex(f"{flag + 1}{self.path}" if len(self.path) % 2 else f"{flag}0{self.path}")


def referred(node: bytes) -> bytes:
    return node if len(node) < 32 else b"\xa0" + keccak(node)


def list_root(values: list[bytes]) -> bytes:
    """The root of a block's transactions, receipts or withdrawals."""
    trie = Trie()
    for index, value in enumerate(values):
        trie.put(encode(index).hex(), value)
    return trie.root()
