"""Rules that keep the Markdown documentation consistent with the source tree."""

import posixpath
import re
from collections.abc import Iterator

from project import MANIFEST, Finding, Project, Rule, line_of, require_count
from source import count_identifiers

ROOT_PAGES = ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"]
USER_DIRECTORIES = ["docs", "Examples", "Genesis", "Testnet"] + [
    f"Sources/Products/{name}" for name in ("Starling", "P2P", "Chain", "RPC", "Testing")
]
REFERENCE_PAGE = "Sources/Products/Starling/Starling.docc/Starling.md"
MIN_REFERENCE_SYMBOLS = 80
MAX_REFERENCE_SYMBOLS = 120

LINK = re.compile(r"\]\(([^)#\s]*)#?([^)\s]*)\)")
SYMBOL_LINK = re.compile(r"``([\w/.]+)[^`\n]*``")
MODULE_PATH = re.compile(r"`(\w+)/([\w/+]+\.swift)`")
ROOT_PATH = re.compile(r"(?m)(?:^|[ `(])((?:Sources|Tests|Examples|Tools|docs|Testnet|Genesis)/[\w/.+-]*\w)")
SWIFT_BLOCK = re.compile(r"```swift\n(.*?)(?=\n```|```swift\n|\Z)", re.DOTALL)


def module_pages(project: Project) -> list[str]:
    return project.paths("Sources", ".md")


def user_pages(project: Project) -> list[str]:
    return ROOT_PAGES + [page for directory in USER_DIRECTORIES for page in project.paths(directory, ".md")]


def anchors(markdown: str) -> set[str]:
    """Returns the URL fragment of each heading."""
    headings = (line.lstrip("# ").lower() for line in markdown.split("\n") if line.startswith("#"))
    return {re.sub(r"[^\w -]", "", heading).replace(" ", "-") for heading in headings}


def pages_found(project: Project) -> Iterator[Finding]:
    """The other rules have module articles to check."""
    yield from require_count("Sources", "Markdown files", len(module_pages(project)), 30)


def module_articles(project: Project) -> Iterator[Finding]:
    """Each Swift library module has a DocC article."""
    for name, module in project.modules.items():
        is_c_module = name.startswith("C") and not name[1:2].islower()
        article = f"{module.directory}/{name}.docc/{name}.md"
        if not is_c_module and name != "Main" and not project.exists(article):
            yield Finding(MANIFEST, module.line, f"{name} has no DocC article; add {article}")


def symbol_links(project: Project) -> Iterator[Finding]:
    """DocC symbol links name identifiers that occur in the module's code."""
    for page in module_pages(project):
        module = "".join(page.split("/")[2:3])
        # Starling re-exports the other modules.
        files = project.sources if module == "Starling" else project.sources_in(module)
        if not files:
            continue
        known = {module, f"Starling{module}", *count_identifiers(files)}
        for link in SYMBOL_LINK.finditer(project.text(page)):
            if not known.issuperset(re.findall(r"\w+", link[1])):
                yield Finding(page, line_of(link), f"{module} has no symbol {link[1]}; update the link")


def file_paths(project: Project) -> Iterator[Finding]:
    """Paths in the documentation exist. They start at the repository root, or with a module name."""
    for page in sorted({*module_pages(project), *user_pages(project)}):
        text = project.text(page)
        for match in MODULE_PATH.finditer(text):
            module = project.modules.get(match[1])
            directory = module.directory if module else f"Sources/{match[1]}"
            if match[1] != "Sources" and not project.exists(f"{directory}/{match[2]}"):
                yield Finding(page, line_of(match), f"{directory}/{match[2]} doesn't exist; update {match[0]}")
        for match in ROOT_PATH.finditer(text):
            parts = match[1].split("/")
            in_readers_package = parts[0] == "Sources" and parts[1] not in project.layers
            if not in_readers_package and not project.exists(match[1]):
                yield Finding(page, line_of(match), f"{match[1]} doesn't exist; update the path")


def markdown_links(project: Project) -> Iterator[Finding]:
    """Relative links point to existing files and headings."""
    for page in sorted({*module_pages(project), *user_pages(project)}):
        for link in LINK.finditer(project.text(page)):
            path, anchor = link.groups()
            if "://" in path:
                continue
            target = posixpath.join(posixpath.dirname(page), path.lstrip("/")) if path else page
            if not project.exists(target):
                yield Finding(page, line_of(link), f"{path} doesn't exist; update the link")
            elif anchor and anchor not in anchors(project.text(target)):
                yield Finding(page, line_of(link), f"{path or page} has no heading #{anchor}; update the link")


def swift_snippets(project: Project) -> Iterator[Finding]:
    """Each Swift snippet appears in a compiled example, apart from indentation."""
    files = project.examples + [file for file in project.tests if file.module == "ExamplesTests"]
    examples = ["\n".join(file.lines) for file in files]
    for page in user_pages(project):
        for block in SWIFT_BLOCK.finditer(project.text(page)):
            # A package manifest can't be part of an example. OwnConsensusTests builds it.
            if block[1].startswith("// swift-tools-version"):
                continue
            snippet = re.sub(r"(?m)^ +", "", block[1])
            if not any(snippet in example for example in examples):
                message = "no example contains this snippet; copy it verbatim from Examples or Tests/Products/ExamplesTests"
                yield Finding(page, line_of(block), message)


def reference_index(project: Project) -> Iterator[Finding]:
    """The API reference's landing page lists about a hundred distinct symbols, each with a description."""
    names: list[str] = []
    for item in re.finditer(r"(?m)^- ``.*", project.text(REFERENCE_PAGE)):
        if ": " not in item[0]:
            yield Finding(REFERENCE_PAGE, line_of(item), "entry has no description; add one after a colon")
        for name in re.findall(r"``([^`]+)``", item[0]):
            if name in names:
                yield Finding(REFERENCE_PAGE, line_of(item), f"{name} is already listed; remove the duplicate")
            names.append(name)
    if not MIN_REFERENCE_SYMBOLS <= len(names) <= MAX_REFERENCE_SYMBOLS:
        message = f"the index has {len(names)} symbols; list {MIN_REFERENCE_SYMBOLS} to {MAX_REFERENCE_SYMBOLS}"
        yield Finding(REFERENCE_PAGE, 1, message)


RULES: list[Rule] = [
    pages_found, module_articles, symbol_links, file_paths, markdown_links, swift_snippets, reference_index,
]
