"""The model of a Swift source file: its lines of code, imports, declarations and identifiers."""

import re
from collections import Counter
from collections.abc import Iterable
from functools import cached_property

from declarations import Declaration, Line, parse

# Any non-ASCII character counts as part of an identifier.
IDENTIFIER = re.compile(r"[0-9A-Za-z_\x80-\U0010ffff]+")
IMPORT = re.compile(
    r"(?:(?:public|internal|package|private|@\S+) +)*import +"
    r"(?:(?:struct|class|enum|protocol|func|typealias|var|let|actor) +)?(\w+)"
)


class SourceFile:
    """A Swift file in `Sources/LAYER/MODULE` or `Tests/LAYER/MODULE`, or in a subdirectory of `Examples` or `Tools`."""

    def __init__(self, path: str, text: str) -> None:
        parts = path.split("/")
        self.path = path
        self.name = parts[-1]
        self.module = parts[2] if parts[0] in ("Sources", "Tests") and len(parts) > 3 else parts[1]
        self.text = text

    @cached_property
    def lines(self) -> list[str]:
        """All lines, without their indentation."""
        return [line.lstrip(" ") for line in self.text.removesuffix("\n").split("\n")] if self.text else []

    @cached_property
    def code(self) -> list[Line]:
        """All lines except blank lines, comment lines and the contents of multiline strings."""
        code = []
        in_string = False
        for number, (text, indented) in enumerate(zip(self.lines, self.text.split("\n")), 1):
            if in_string:
                in_string = not text.startswith('"""')
            elif text and not text.startswith("//"):
                code.append(Line(number, len(indented) - len(text), text))
                in_string = text.endswith('"""')
        return code

    @cached_property
    def declarations(self) -> list[Declaration]:
        return parse(self.code)

    @cached_property
    def imports(self) -> dict[str, int]:
        """The line number of each imported module. Starling's modules are named by their directories."""
        lines = {match[1]: line.number for line in self.code_with("import ") if (match := IMPORT.match(line.text))}
        return {name.removeprefix("Starling") or name: number for name, number in lines.items()}

    @cached_property
    def identifiers(self) -> list[str]:
        """Every word outside comments. Strings are included, because they can contain interpolations."""
        code = "\n".join(line.partition(" //")[0] for line in self.lines if not line.startswith("//"))
        return IDENTIFIER.findall(code)

    def code_with(self, text: str) -> list[Line]:
        """Returns the lines of code that contain `text`."""
        return [line for line in self.code if text in line.text] if text in self.text else []


def count_identifiers(files: Iterable[SourceFile]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for file in files:
        counts.update(file.identifiers)
    return counts
