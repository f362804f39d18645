"""A line-based parser for Swift declarations. It relies on the layout that `swift format` enforces."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple

TYPES = {"struct", "enum", "class", "actor", "protocol", "extension"}
KINDS = TYPES | {"func", "init", "var", "let", "case", "typealias", "associatedtype", "subscript"}
ACCESS_LEVELS = {"public", "package", "internal", "private", "fileprivate"}
MODIFIERS = ACCESS_LEVELS | {
    "static", "mutating", "final", "indirect", "lazy", "nonisolated", "consuming", "borrowing", "override", "weak",
    "unowned", "required", "convenience", "isolated", "prefix", "postfix", "nonmutating", "distributed",
}
INITIALS = {keyword[0] for keyword in KINDS | MODIFIERS} | {"@"}
KEYWORD_END = re.compile(r"[ (<?]")
# A member is indented by one level, or by two inside `#if`.
MAX_MEMBER_INDENT = 8


class Line(NamedTuple):
    """A source line without its indentation. Line numbers start at 1."""

    number: int
    indent: int
    text: str


@dataclass
class Declaration:
    """A type, an extension, a member or a global. `first` and `last` are line numbers, and include the body."""

    kind: str
    names: list[str]  # `case a, b` declares several.
    is_public: bool
    first: int
    last: int
    indent: int
    owner: "Declaration | None"

    @property
    def name(self) -> str:
        return self.names[0]

    @property
    def qualified_name(self) -> str:
        return self.qualify(self.name)

    @property
    def line_count(self) -> int:
        return self.last - self.first + 1

    @property
    def is_type(self) -> bool:
        return self.kind in TYPES

    @property
    def is_function(self) -> bool:
        return self.kind in ("func", "init")

    def qualify(self, name: str) -> str:
        """Prefixes `name` with the enclosing types."""
        return f"{self.owner.qualified_name}.{name}" if self.owner else name


def parse(code: Iterable[Line]) -> list[Declaration]:
    """Returns all declarations except local ones. A body ends at the next closing brace with the same indentation."""
    found: list[Declaration] = []
    scopes: list[Declaration] = []
    wrapped: Declaration | None = None  # Its signature may continue on the following lines.
    for line in code:
        number, indent, text = line
        if wrapped and wrapped.indent == indent:
            if text.startswith((")", "]", "{", "where ")):
                if text.endswith("{"):
                    scopes.append(wrapped)
                    wrapped = None
                else:
                    wrapped.last = number
                continue
            wrapped = None
        if text[0] == "}":
            if scopes and scopes[-1].indent == indent:
                scopes.pop().last = number
            continue
        if text[0] not in INITIALS or (wrapped and wrapped.indent < indent):
            continue
        while scopes and scopes[-1].indent >= indent:
            scopes.pop()
        owner = scopes[-1] if scopes else None
        if owner and (not owner.is_type or indent > owner.indent + MAX_MEMBER_INDENT):
            continue
        if declaration := parse_line(line, owner):
            found.append(declaration)
            if text.endswith("{"):
                scopes.append(declaration)
            elif not text.endswith("}"):
                wrapped = declaration
    return found


def parse_line(line: Line, owner: Declaration | None) -> Declaration | None:
    access = None
    keyword, rest = split_keyword(line.text)
    while keyword in MODIFIERS or keyword.startswith("@"):
        if access is None and keyword in ACCESS_LEVELS:
            access = keyword
        keyword, rest = split_keyword(rest)
    if keyword not in KINDS or (keyword == "case" and not (owner and owner.kind == "enum")):
        return None
    is_public = access == "public"
    if owner and (keyword == "case" or owner.kind == "protocol"):
        is_public = owner.is_public
    return Declaration(keyword, declared_names(keyword, rest), is_public, line.number, line.number, line.indent, owner)


def split_keyword(text: str) -> tuple[str, str]:
    """Returns the first word and the remaining text. Skips the word's arguments, as in `private(set)`."""
    keyword = KEYWORD_END.split(text, maxsplit=1)[0]
    rest = text[len(keyword) :]
    if not rest.startswith("("):
        return keyword, rest.lstrip()
    depth = 0
    for index, character in enumerate(rest):
        depth += (character == "(") - (character == ")")
        if depth == 0:
            return keyword, rest[index + 1 :].lstrip()
    return keyword, ""


def declared_names(kind: str, text: str) -> list[str]:
    """Extracts the names from the text that follows a declaration's keyword."""
    if kind in ("init", "subscript"):
        return [kind]
    if kind in ("case", "let", "var"):
        return binding_names(text)
    if kind == "extension" and text.startswith("["):
        return ["Dictionary" if ": " in text else "Array"]
    is_operator = kind == "func" and not re.match(r"[\w`]", text)
    return [re.split(r"[ (]" if is_operator else r"[ (:{<]", text, maxsplit=1)[0].replace("`", "")]


def binding_names(text: str) -> list[str]:
    """Returns the names in a list such as `a, b(Int, c: Int)`, or `_` for a tuple pattern."""
    names = [""]
    depth = 0
    in_name = True
    for character in text.replace("->", "-"):
        if character in '{"':
            break
        if character in "([<":
            depth += 1
            in_name = False
        elif character in ")]>":
            depth -= 1
        elif character == "," and depth == 0:
            names.append("")
            in_name = True
        elif character in " `":
            in_name = in_name and not names[-1]
        elif character in ":=":
            in_name = False
        elif in_name and depth == 0:
            names[-1] += character
    return [name for name in names if name] or ["_"]
