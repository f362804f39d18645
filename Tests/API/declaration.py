"""A public declaration, and its one-line form in the baseline."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

TYPES = ("struct", "enum", "class", "actor", "protocol")
KINDS = (*TYPES, "typealias", "associatedtype", "func", "init", "subscript", "var", "case", "macro", "conforms", "import")
DEFAULT = " = default"


@dataclass(frozen=True)
class Declaration:
    """A baseline line, `PATH [MODIFIER...] KIND [SIGNATURE]`. For example:

        Peer struct
        Peer conforms Sendable
        Peer.id settable var NodeID
        Peer.send mutating func (_: [UInt8], urgent: Bool = default) throws(SendError) -> Int
        Shape.area requirement var Int
        Chain import

    An `import` line is a re-export. Releases before the typed baseline recorded only names and labels, with a question mark for a
    default value: `Peer.send(_:urgent?:)`. Such a line has no kind.
    """

    path: str
    modifiers: frozenset[str] = frozenset()
    kind: str = ""
    signature: str = ""

    @staticmethod
    def parse(line: str) -> Declaration:
        path, *words = line.split(" ")
        if not words:
            path, parenthesis, labels = path.partition("(")
            return Declaration(path, signature=parenthesis + labels)
        at = next(index for index, word in enumerate(words) if word in KINDS)
        return Declaration(path, frozenset(words[:at]), words[at], " ".join(words[at + 1 :]))

    def __str__(self) -> str:
        if not self.kind:
            return self.path + self.signature
        return " ".join([self.path, *sorted(self.modifiers), self.kind, self.signature]).rstrip()

    @property
    def owner(self) -> str:
        """The path of the enclosing type, which is empty at the top level. A conformance belongs to the conforming type."""
        if self.kind == "conforms":
            return self.path
        match = re.match(r"(\w+\.)*", self.path)
        return match[0][:-1] if match else ""

    @property
    def name(self) -> str:
        return self.path[len(self.owner) + 1 :] if self.owner else self.path

    @property
    def is_requirement(self) -> bool:
        return "requirement" in self.modifiers

    def split(self) -> tuple[str, list[str] | None, str]:
        """Splits the signature into the generic clause, the parameters (None without a parameter list) and the remainder."""
        if not self.kind and self.signature:
            return "", [label.replace("?", DEFAULT) for label in self.signature[1:-1].split(":")[:-1]], ""
        if self.kind not in ("func", "init", "subscript", "case", "macro"):
            return "", None, self.signature
        head, parameters, start = "", [], 0
        for at, depth in punctuation(self.signature):
            character = self.signature[at]
            if character == "(" and depth == 0:
                head, start = self.signature[:at], at + 1
            elif start and (character, depth) in ((",", 1), (")", 0)):
                if parameter := self.signature[start:at].strip():
                    parameters.append(parameter)
                start = at + 1
                if character == ")":
                    return head, parameters, self.signature[start:]
        return "", None, self.signature


def punctuation(text: str) -> Iterator[tuple[int, int]]:
    """Yields the position and the nesting depth of each bracket and comma outside of string literals."""
    stack: list[str] = []
    for match in re.finditer(r'"(?:\\.|[^"\\])*"|->|\.\.<|(?:^|(?<=[\w?]))<|[>()\[\]{},]', text):
        token = match[0]
        if token in ("(", "[", "{", "<"):
            yield match.start(), len(stack)
            stack.append(token)
        elif token in (")", "]", "}") or (token == ">" and stack[-1:] == ["<"]):
            stack.pop()
            yield match.start(), len(stack)
        elif token == ",":
            yield match.start(), len(stack)
