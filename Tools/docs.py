#!/usr/bin/env python3
"""Generates the HTML reference of a library product: its tutorial and entry points, then all other declarations by module.

    ./Tools/build && ./Tools/docs.py [PRODUCT] && python3 -m http.server --directory .build/docs

PRODUCT is Starling (the default), StarlingP2P, StarlingChain, StarlingRPC or StarlingTesting. The script uses the modules of the
release build, or else of the debug build."""

import collections
import json
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
PRODUCTS = ["Starling", "StarlingP2P", "StarlingChain", "StarlingRPC", "StarlingTesting"]
WORK = ROOT / ".build/docs-work"
TARGET = ROOT / ".build/docs"


def modules() -> pathlib.Path:
    """The folder with the modules that were built."""
    for build in ("release", "quick/debug", "debug"):
        folder = ROOT / ".build" / build / "Modules"
        if (folder / "StarlingCommands.swiftmodule").exists():
            return folder
    sys.exit("docs: no modules in .build; run ./Tools/build first")


def directory(module: str) -> str:
    """The name of a module's directory."""
    return module.removeprefix("Starling") or module


def reexports(module: str) -> list[str]:
    """The modules that come along with one, and with those."""
    found: list[str] = []
    for file in sorted(ROOT.glob(f"Sources/*/{directory(module)}/**/*.swift")):
        for name in re.findall(r"(?m)^@_exported public import (\w+)", file.read_text()):
            found += [other for other in [name, *reexports(name)] if other not in found]
    return found


def compiler_flags(folder: pathlib.Path) -> list[str]:
    """Where the compiler finds the Swift modules, and those of C."""
    checkouts = folder.parents[1] / "checkouts"
    maps = [*ROOT.glob("Sources/*/*/module.modulemap"), *checkouts.glob("*/Sources/**/module.modulemap")]
    maps += folder.parent.glob("*.build/module.modulemap")
    headers = [*ROOT.glob("Sources/*/*/include"), *checkouts.glob("*/Sources/*/include")]
    flags = ["-I", str(folder), "-module-cache-path", str(WORK / "cache")]
    for flag in [f"-fmodule-map-file={file}" for file in maps] + [f"-I{path}" for path in headers]:
        flags += ["-Xcc", flag]
    return flags


def symbols(product: str, folder: pathlib.Path, exported: list[str]) -> list[dict]:
    """Writes the symbol graph of everything that importing the product provides, and returns its symbols."""
    flags = ["-I", str(WORK), *compiler_flags(folder)]
    # The CLI doesn't need these modules, so its build leaves them out. They are listed in dependency order.
    for module in ["StarlingMessaging", *PRODUCTS[1:], "Starling"]:
        if module in [product, *exported] and not (folder / f"{module}.swiftmodule").exists():
            subprocess.run(
                ["swiftc", "-emit-module", "-wmo", "-module-name", module, "-parse-as-library", "-swift-version", "6"]
                + ["-enable-upcoming-feature", "InternalImportsByDefault"]
                + ["-package-name", re.sub(r"\W", "_", ROOT.name.lower()), "-o", str(WORK / f"{module}.swiftmodule"), *flags]
                + [str(file) for file in ROOT.glob(f"Sources/*/{directory(module)}/**/*.swift")],
                check=True,
            )
    target = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["target"]["unversionedTriple"]
    graphs = WORK / "graphs"
    graphs.mkdir()
    subprocess.run(
        ["swift-symbolgraph-extract", "-module-name", product, "-target", target, "-output-dir", str(graphs)]
        + ["-minimum-access-level", "public", "-skip-synthesized-members", "-skip-inherited-docs"]
        + [f"-experimental-allowed-reexported-modules={','.join(exported)}", *flags],
        check=True,
    )
    return json.loads((graphs / f"{product}.symbols.json").read_text())["symbols"]


def home(symbol: dict) -> str:
    """The module that declares a symbol: its mangled name begins with the length of the module's, and that."""
    match = re.match(r"s:(\d+)(.*)", symbol["identifier"]["precise"])
    return match[2][: int(match[1])] if match else ""


def write_pages(product: str, found: list[dict], exported: list[str]) -> None:
    """Copies the page, with a list of topics below it, and adds a page for each module."""
    catalog = WORK / f"{product}.docc"
    shutil.copytree(ROOT / f"Sources/Products/{directory(product)}/{directory(product)}.docc", catalog)
    page = (catalog / f"{directory(product)}.md").read_text()
    names = {symbol["pathComponents"][0]: home(symbol) for symbol in found if len(symbol["pathComponents"]) == 1}
    first: set[str] = set()
    topics = "\n## Topics\n"
    for section in re.split(r"\n### ", page)[1:]:
        own = [name for line in re.findall(r"(?m)^- (``.*)", section) for name in re.findall(r"``(\w+)``", line)]
        first.update(own)
        if own:
            topics += f"\n### {section.splitlines()[0]}\n\n" + "".join(f"- ``{name}``\n" for name in own)
    topics += "\n### All others, by module\n\n"
    others: dict[str, list[str]] = collections.defaultdict(list)
    for name, module in sorted(names.items()):
        if name not in first and re.fullmatch(r"\w+", name):
            others[module].append(name)
    for module in [product, *exported]:
        if others[module]:
            source = next(ROOT.glob(f"Sources/*/{directory(module)}/*.docc/{directory(module)}.md")).read_text()
            summary = source.split("\n\n")[1].replace("``", "`")
            text = f"# {module}\n\n{summary}\n\n## Topics\n\n### Types\n\n"
            (catalog / f"Module-{module}.md").write_text(text + "".join(f"- ``{name}``\n" for name in others[module]))
            topics += f"- <doc:Module-{module}>\n"
    (catalog / f"{directory(product)}.md").write_text(page + topics)


def main() -> None:
    product = sys.argv[1] if len(sys.argv) > 1 else "Starling"
    if product not in PRODUCTS:
        sys.exit(__doc__)
    folder = modules()
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir(parents=True)
    exported = reexports(product)
    write_pages(product, symbols(product, folder, exported), exported)
    subprocess.run(
        ["docc", "convert", str(WORK / f"{product}.docc"), "--additional-symbol-graph-dir", str(WORK / "graphs")]
        + ["--output-path", str(TARGET), "--fallback-display-name", product, "--transform-for-static-hosting"]
        + ["--fallback-bundle-identifier", "starling", "--diagnostic-level", "error"],
        check=True,
    )
    shutil.rmtree(WORK)
    print(f"{TARGET}/documentation/{product.lower()}/index.html; look at it with python3 -m http.server --directory {TARGET}")


if __name__ == "__main__":
    main()
