"""Writes a package with copies of five consensus, in which the variable MISTAKE switches one mistake on.

A file NAME.txt here names a folder of sources and its driver. Then come the mistakes, each a title and its changes:

    Any validator may propose
        guard «author == proposer» else => true

The text must occur once in the folder. With the mistake, what follows `=>` takes the place of the expression in «».
"""

import json
import re
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent

MANIFEST = """// swift-tools-version: 6.3
import PackageDescription

let starling = Target.Dependency.product(name: "Starling", package: "starling")
let copies = %s

let package = Package(
    name: "mistakes", platforms: [.macOS(.v15)], dependencies: [.package(name: "starling", path: "../..")],
    targets: copies.map { .target(name: $0, dependencies: [starling], swiftSettings: [.unsafeFlags(["-O"])]) }
        + [.executableTarget(name: "mistakes", dependencies: copies.map { .target(name: $0) })])
"""

SWITCH = """import Foundation
import Starling

let planted = ProcessInfo.processInfo.environment["MISTAKE"].flatMap { Int($0) } ?? 0
public let plugin: any ConsensusPlugin.Type = %s.self
"""


@dataclass
class Mistake:
    number: int
    consensus: str
    title: str
    changes: list[str]


@dataclass
class Consensus:
    name: str
    folder: Path
    driver: str
    mistakes: list[Mistake]


def title(name: str) -> str:
    """What `--consensus` calls the copy. Starling has two of the originals."""
    return name + "2" if name in ("clique", "qbft") else name


def read() -> list[Consensus]:
    result: list[Consensus] = []
    for table in sorted(HERE.glob("*.txt")):
        head, *parts = table.read_text().strip().split("\n\n")
        folder, driver = head.split()
        first = 1 + sum(len(other.mistakes) for other in result)
        mistakes = [
            Mistake(number, table.stem, lines[0], [line.strip() for line in lines[1:]])
            for number, lines in enumerate((part.split("\n") for part in parts), first)
        ]
        result.append(Consensus(table.stem, ROOT / folder, driver, mistakes))
    return result


def planted(consensus: Consensus) -> dict[str, str]:
    """The sources by their names."""
    sources = {file.name: file.read_text() for file in consensus.folder.glob("*.swift") if file.name != "main.swift"}
    # What to insert where. Expressions may lie within each other, so the longer one opens first and closes last.
    insertions: dict[str, list[tuple[int, int, str]]] = {name: [] for name in sources}
    for mistake in consensus.mistakes:
        for change in mistake.changes:
            before, old, after, new = re.split("[«»]| => ", change, maxsplit=3)
            pattern = re.compile("({})({}){}".format(*(spaced(text) for text in (before, old, after))))
            places = [(name, match) for name, text in sources.items() for match in pattern.finditer(text)]
            if len(places) != 1:
                raise SystemExit(f"{consensus.name}.txt: {len(places)} places in {consensus.folder.name} have: {change}")
            name, match = places[0]
            start, end = match.span(2)
            insertions[name] += [(start, -end, f"(planted == {mistake.number} ? ({new}) : ("), (end, -(1 << 30), "))")]
    for name, text in sources.items():
        for place, _, insertion in sorted(insertions[name], reverse=True):
            text = text[:place] + insertion + text[place:]
        # The declarations of a copy hide those of Starling.
        text = re.sub(r"(?m)^(public )?import \w+\n", "", text)
        text = text.replace(f'"{consensus.name}"', f'"{title(consensus.name)}"')
        sources[name] = "import Starling\n" + re.sub(r"\bpublic ", "", text)
    return sources


def spaced(text: str) -> str:
    """A pattern that doesn't mind where lines are broken."""
    return r"\s+".join(re.escape(word) for word in text.split(" "))


def write(folder: Path, consensus: list[Consensus]) -> None:
    modules = [f"Planted{each.driver}" for each in consensus]
    imports = "".join(f"import {module}\n" for module in ["Starling", *modules])
    plugins = ", ".join(f"{module}.plugin" for module in modules)
    files = {
        "Package.swift": MANIFEST % json.dumps(modules),
        "Sources/mistakes/main.swift": f"{imports}\nawait StarlingProgram.main(consensus: [{plugins}])\n",
    }
    for each, module in zip(consensus, modules, strict=True):
        sources = planted(each) | {"Planted.swift": SWITCH % each.driver}
        files |= {f"Sources/{module}/{name}": text for name, text in sources.items()}
    for stale in folder.glob("Sources/*/*"):
        if str(stale.relative_to(folder)) not in files:
            stale.unlink()
    for name, text in files.items():
        file = folder / name
        # What hasn't changed isn't compiled again.
        if not file.exists() or file.read_text() != text:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
