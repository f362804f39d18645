"""Rules for Examples: each example is documented, built and short."""

import re
from collections.abc import Iterator

from project import MANIFEST, Finding, Project, Rule, line_of, require_count

# Limits for the total length of an example's Swift files.
DEFAULT_LINE_LIMIT = 150
LINE_LIMITS = {
    "GroupChat": 15,  # The introduction to the networking library.
    "Calculator": 25,  # The introduction to request/response protocols.
    "SecretSum": 100,  # The introduction to multi-party protocols.
    "HotStuff": 240,  # Two vote types with certificates, and timers for round synchronization.
    "Stake": 165,  # A chain that grows without a quorum, plus finality.
    "Onion": 245,  # A packet format, a mix node and a CLI.
    "Membership": 265,  # A ring signature, a forum, an RLN verifier and a CLI.
    "Cheques": 285,  # A ledger, a credit protocol, a test chain and a CLI.
    "StoreAndForward": 280,  # A bundle format, a bounded on-disk store and a CLI.
}


def example_names(project: Project) -> list[str]:
    return sorted({path.split("/")[1] for path in project.paths("Examples") if path.count("/") > 1})


def examples_found(project: Project) -> Iterator[Finding]:
    """The other rules have examples to check."""
    yield from require_count("Examples", "examples", len(example_names(project)), 10)


def example_readmes(project: Project) -> Iterator[Finding]:
    """Each example has a README that is listed in the index and runs existing executables."""
    index = project.text("Examples/README.md")
    for name in example_names(project):
        readme = f"Examples/{name}/README.md"
        if not project.exists(readme):
            yield Finding(readme, 1, f"{name} has no README; add one that explains how to run it")
        if f"]({name}/README.md)" not in index:
            yield Finding("Examples/README.md", 1, f"{name} isn't listed; add a link to {name}/README.md")
        for command in re.finditer(r"(?:swift|swiftpm \w+) run ([a-z-]+)", project.text(readme)):
            if not re.search(rf'executable(\(name)?: "{command[1]}"', project.manifest):
                message = f"Package.swift has no executable '{command[1]}'; add it or correct the command"
                yield Finding(readme, line_of(command), message)


def swift_examples(project: Project) -> Iterator[Finding]:
    """Each Swift example has a target, and stays within its line limit."""
    for name in example_names(project):
        files = [file for file in project.examples if file.module == name]
        if files and f'example("{name}"' not in project.manifest:
            yield Finding(MANIFEST, 1, f'Examples/{name} has no target; add example("{name}", ...)')
        lines = sum(len(file.lines) for file in files)
        limit = LINE_LIMITS.get(name, DEFAULT_LINE_LIMIT)
        if lines > limit:
            yield Finding(files[0].path, 1, f"Examples/{name} has {lines} lines (limit {limit}); shorten it")


RULES: list[Rule] = [examples_found, example_readmes, swift_examples]
