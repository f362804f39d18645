"""The input and output of every rule: a source tree, and findings."""

import os
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Literal

from source import SourceFile

MANIFEST = "Package.swift"
LAYER = re.compile(r'= layer\(\s*"(\w+)"(.*?)(?=\n    \]\)|= layer\(|\Z)', re.DOTALL)
MODULE = re.compile(
    r'(?:module|system|name:)\(?\s*"(\w+)"(?:,\s*(?:"""([^"]*)"""|"([^"]*)"|dependencies: dependencies\("(\w+)"\)))?'
)


@dataclass(frozen=True)
class Finding:
    """A violation of a rule. Only errors fail the check."""

    path: str
    line: int
    message: str
    severity: Literal["error", "warning"] = "error"

    def __str__(self) -> str:
        return f"{self.path}:{self.line}: {self.severity}: {self.message}"


@dataclass(frozen=True)
class Module:
    """A module's declaration in Package.swift."""

    layer: str
    name: str
    imports: set[str]
    line: int

    @property
    def directory(self) -> str:
        return f"Sources/{self.layer}/{self.name}"


class Project:
    """A source tree. All paths are relative to its root, and listings omit hidden files and directories."""

    def __init__(self, root: Path) -> None:
        self.root = root

    def exists(self, path: str) -> bool:
        return (self.root / path).exists()

    def text(self, path: str) -> str:
        """Returns a file's contents, or an empty string if there is no such file."""
        file = self.root / path
        return file.read_text(encoding="utf-8", errors="replace") if file.is_file() else ""

    def paths(self, directory: str, suffix: str = "") -> list[str]:
        """Lists a directory's files recursively, in sorted order."""
        paths = []
        for parent, directories, names in os.walk(self.root / directory):
            directories[:] = [name for name in directories if not name.startswith(".")]
            prefix = Path(parent).relative_to(self.root)
            paths += [f"{prefix}/{name}" for name in names if name.endswith(suffix) and not name.startswith(".")]
        return sorted(paths)

    def swift_files(self, directory: str) -> list[SourceFile]:
        return [SourceFile(path, self.text(path)) for path in self.paths(directory, ".swift")]

    @cached_property
    def sources(self) -> list[SourceFile]:
        return self.swift_files("Sources")

    @cached_property
    def tests(self) -> list[SourceFile]:
        return self.swift_files("Tests")

    @cached_property
    def examples(self) -> list[SourceFile]:
        return self.swift_files("Examples")

    def sources_in(self, *modules: str) -> list[SourceFile]:
        return [file for file in self.sources if file.module in modules]

    def sources_outside(self, *modules: str) -> list[SourceFile]:
        return [file for file in self.sources if file.module not in modules]

    @cached_property
    def manifest(self) -> str:
        return self.text(MANIFEST)

    @cached_property
    def layers(self) -> list[str]:
        """The names of the layers, lowest first."""
        return [match[1] for match in LAYER.finditer(self.manifest)]

    @cached_property
    def modules(self) -> dict[str, Module]:
        """The modules by name, in the order of Package.swift."""
        modules = {}
        for layer in LAYER.finditer(self.manifest):
            for match in MODULE.finditer(self.manifest, *layer.span(2)):
                imports = set(re.findall(r"\w+", match[2] or match[3] or match[4] or ""))
                modules[match[1]] = Module(layer[1], match[1], imports, line_of(match))
        return modules


Rule = Callable[[Project], Iterator[Finding]]


def line_of(match: re.Match[str]) -> int:
    return match.string.count("\n", 0, match.start()) + 1


def require_count(path: str, noun: str, count: int, minimum: int) -> Iterator[Finding]:
    """Prevents rules from passing vacuously after their inputs have moved or changed format."""
    if count < minimum:
        yield Finding(
            path, 1, f"found {count} {noun}, expected at least {minimum}; update Tools/Conventions if the layout changed"
        )


def stale_exception(rule_file: str, name: str) -> Finding:
    """Returns a warning that points to the exception for `name` in a rule's own source file."""
    file = Path(rule_file)
    entry = re.search(re.escape(f'"{name}":'), file.read_text(encoding="utf-8"))
    message = f"the exception for {name} is no longer needed; remove it"
    return Finding(f"Tools/Conventions/{file.name}", line_of(entry) if entry else 1, message, "warning")
