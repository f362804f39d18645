"""Reads the public declarations of compiled modules with the toolchain's swift-symbolgraph-extract.

Symbol graphs don't show raw values, `~Copyable`, names that start with an underscore, or the inner type of `some P<some Q>`, so changes
to these go undetected.
"""

import json
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from declaration import DEFAULT, KINDS, Declaration

JSON = dict[str, Any]
# The modifiers that affect callers. All others, such as `final` and `@inlinable`, may change.
MODIFIERS = {"static", "mutating", "consuming", "nonisolated", "prefix", "postfix", "@MainActor"}
# The compiler infers these conformances, and lists them inconsistently.
IMPLICIT = {"Copyable", "Escapable", "BitwiseCopyable", "SendableMetatype"}
# Symbol graphs omit re-exports, so they are read from the sources.
REEXPORT = re.compile(r"^@_exported\s+(?:@\w+\s+)*(?:public\s+)?import (?:[a-z]+ )?([\w.]+)", re.MULTILINE)


class ToolError(Exception):
    """A module isn't built, or a tool failed."""


def output(*command: str | Path, stdin: str = "") -> str:
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    if result.returncode:
        raise ToolError(f"{Path(command[0]).name} {' '.join(map(str, command[1:3]))} failed:\n{result.stderr[:2000]}")
    return result.stdout


@cache
def toolchain() -> tuple[Path, str]:
    """Returns the toolchain's directory of executables, and the target triple."""
    info = json.loads(output("swiftc", "-print-target-info"))
    return Path(info["paths"]["runtimeResourcePath"]).parents[1] / "bin", info["target"]["triple"]


def build_flags(build: Path, modules: list[str]) -> list[str]:
    """Returns the search paths and C module maps with which SwiftPM compiled the modules."""
    description = build / "description.json"
    if not description.exists():
        raise ToolError(f"{description} is missing. Run `./Tools/test --only build` first, or pass --build.")
    pairs: list[tuple[str, str]] = []
    for command in json.loads(description.read_text())["swiftCommands"].values():
        if command["moduleName"] in modules:
            pairs.append(("-I", command["importPath"]))
            arguments = iter(command["otherArguments"])
            for flag in arguments:
                if flag in ("-I", "-Xcc"):
                    value = next(arguments)
                    if value == "-I":  # -Xcc -I -Xcc DIRECTORY
                        next(arguments)
                        value += next(arguments)
                    pairs.append((flag, value))
    return [word for pair in dict.fromkeys(pairs) for word in pair]


def swift_modules(sources: Path) -> dict[str, Path]:
    """Returns the directory of each Swift module in `sources`/LAYER."""
    return {path.name: path for path in sorted(sources.glob("*/*")) if any(path.rglob("*.swift"))}


def extract(modules: dict[str, Path], flags: list[str]) -> dict[str, set[Declaration]]:
    """Returns the public declarations, conformances and re-exports of each module."""
    texts = {module: "\n".join(file.read_text() for file in path.rglob("*.swift")) for module, path in modules.items()}
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        graphs = dict(zip(modules, pool.map(lambda module: read_graph(module, texts[module], flags), modules), strict=True))
    symbols = {symbol["identifier"]["precise"]: symbol for graph in graphs.values() for symbol in graph["symbols"]}
    paths = {identifier: ".".join(symbol["pathComponents"]) for identifier, symbol in symbols.items()}
    types = {paths[identifier]: symbol for identifier, symbol in symbols.items()}
    ends = {edge[end] for graph in graphs.values() for edge in conformances(graph) for end in ("source", "target")}
    paths |= demangle(sorted(ends - paths.keys()))

    surface: dict[str, set[Declaration]] = {}
    for module, graph in graphs.items():
        found = surface[module] = set()
        requirements = {edge["source"] for edge in graph["relationships"] if edge["kind"] == "requirementOf"}
        for symbol in graph["symbols"]:
            owner = types.get(".".join(symbol["pathComponents"][:-1]), {})
            found.add(declaration(symbol, owner, symbol["identifier"]["precise"] in requirements))
        for edge in conformances(graph):
            if paths[edge["target"]] not in IMPLICIT:
                condition = where(edge.get("swiftConstraints", []), symbols.get(edge["source"], {}))
                found.add(Declaration(paths[edge["source"]], kind="conforms", signature=paths[edge["target"]] + condition))
        found.update(Declaration(path, kind="import") for path in REEXPORT.findall(texts[module]))
    return surface


def read_graph(module: str, source: str, flags: list[str]) -> JSON:
    """Returns a module's symbol graph, merged with the graphs of its extensions of other modules' types."""
    tools, target = toolchain()
    with tempfile.TemporaryDirectory() as directory:
        options = ["-target", target, "-output-dir", directory, "-skip-synthesized-members", "-skip-inherited-docs"]
        output(tools / "swift-symbolgraph-extract", "-module-name", module, *options, *flags)
        # The extractor omits names that start with MODULEVersion, such as DiscoveryVersions, because Xcode generates such constants.
        # It does list them for another module that re-exports them.
        if re.search(rf"\b{module}Version", source):
            wrapper = ["-module-name", "APIWrapper", "-I", directory, *flags]
            compiled = f"{directory}/APIWrapper.swiftmodule"
            output("swiftc", *wrapper, "-emit-module", "-o", compiled, "-", stdin=f"@_exported import {module}")
            output(tools / "swift-symbolgraph-extract", *wrapper, *options, f"-experimental-allowed-reexported-modules={module}")
        parts = [json.loads(file.read_text()) for file in sorted(Path(directory).glob("*.symbols.json"))]
    if not parts:
        raise ToolError(f"swift-symbolgraph-extract wrote no graph for {module}")
    return {key: [item for part in parts for item in part[key]] for key in ("symbols", "relationships")}


def conformances(graph: JSON) -> list[JSON]:
    return [edge for edge in graph["relationships"] if edge["kind"] in ("conformsTo", "inheritsFrom")]


def demangle(identifiers: list[str]) -> dict[str, str]:
    """Returns the paths of types that are declared outside of the package."""
    mangled = "".join(f"$s{identifier.removeprefix('s:')}\n" for identifier in identifiers)
    names = output(toolchain()[0] / "swift-demangle", "--simplified", stdin=mangled).splitlines()
    return dict(zip(identifiers, names, strict=True))


def where(constraints: list[JSON], owner: JSON) -> str:
    """Formats the constraints of an extension, except those that the extended type has anyway."""
    given = owner.get("swiftGenerics", {}).get("constraints", [])
    clauses = sorted(
        f"{constraint['lhs']} {'==' if constraint['kind'] == 'sameType' else ':'} {constraint['rhs']}"
        for constraint in constraints
        if constraint not in given
    )
    return f" where {', '.join(clauses)}" if clauses else ""


def declaration(symbol: JSON, owner: JSON, is_requirement: bool) -> Declaration:
    """Reduces a symbol to what its users depend on."""
    fragments = symbol["declarationFragments"]
    keywords = [fragment["spelling"] if fragment["kind"] == "keyword" else "" for fragment in fragments]
    at = [index for index, word in enumerate(keywords) if word in (*KINDS, "let")][:2]
    # In `class func`, the first keyword is a modifier.
    start = at[-1] if keywords[at[0]] == "class" and symbol["kind"]["identifier"] != "swift.class" else at[0]
    keyword = keywords[start]
    modifiers = MODIFIERS.intersection("".join(f["spelling"] for f in fragments[:start]).replace("class", "static").split())
    if is_requirement:
        modifiers.add("requirement")
    if symbol["accessLevel"] == "open":
        modifiers.add("open")

    text = signature(fragments[start + 1 :])
    if keyword in ("let", "var", "subscript"):
        accessors = re.search(r" \{ ([^{}]*) \}$", text)
        if "set" in accessors[1].split() if accessors else keyword == "var":
            modifiers.add("settable")
        if accessors and "nonmutating set" in accessors[1]:
            modifiers.add("nonmutating")
        if accessors:
            # What remains are the getter's effects.
            text = text[: accessors.start()] + re.sub(r" (get|(nonmutating )?set)\b", "", " " + accessors[1])
        text = text.removeprefix(": ")
    elif keyword == "protocol":
        # Inherited protocols are conformances.
        text = re.sub(r" ?: .*?(?= where |$)", "", text, count=1) if re.match(r"(<.*>)? ?: ", text) else text

    path = ".".join(component.partition("(")[0] for component in symbol["pathComponents"])
    result = Declaration(path, frozenset(modifiers), "var" if keyword == "let" else keyword, text)
    head, parameters, tail = result.split()
    if parameters is not None:
        text = f"{head}({', '.join(re.sub(' = .*', DEFAULT, parameter) for parameter in parameters)}){tail}"
    return replace(result, signature=(text + where(symbol.get("swiftExtension", {}).get("constraints", []), owner)).strip())


def signature(fragments: list[JSON]) -> str:
    """Joins the fragments after a declaration's keyword, without its name and its internal parameter names."""
    text = ""
    for index, fragment in enumerate(fragments):
        if fragment["kind"] == "internalParam":
            text = text.rstrip() if index > 1 and fragments[index - 2]["kind"] == "externalParam" else text + "_"
        elif fragment["kind"] != "identifier" or text.strip():
            text += fragment["spelling"]
    return " ".join(text.replace("`", "").split())
