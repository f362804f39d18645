#!/usr/bin/env python3
"""Writes docs/FIGURES.md from Tools/Benchmarks/page.md and the results beside it.

    ./Tools/bench --page            python3 Tools/Benchmarks/page.py --check

In page.md, {FILE > NAME > FIELD} stands for a figure in Results/FILE.json. Without a FIELD it is the value with its unit. In the
results of `starling compare --json`, which have no names, NAME is a list such as method=kademlia, dead=0. A FIELD can end in a unit:
{propagation > policy=mesh > bytesPerNode kB}. The FIELD lastRelease is the last release's value with its unit, or nothing if the
run had none. {processors} names the processors that the results were measured on.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
RESULTS = HERE / "Results"
PAGE = HERE.parent.parent / "docs" / "FIGURES.md"
FACTORS = {"kB": 1e-3, "MB": 1e-6, "%": 100.0}
PLACEHOLDER = re.compile(r"\{([^{}]+ > [^{}]+)\}")


def short(value: float) -> str:
    """Three or four digits, as `Figure.short` prints them."""
    digits = 2 if abs(value) < 10 else 1 if abs(value) < 1000 else 0
    return f"{value:,.{digits}f}".rstrip("0").rstrip(".") if digits else f"{value:,.0f}"


def matches(entry: dict[str, Any], name: str) -> bool:
    """Whether `name` is that of the entry, or lists members that it has."""
    if "name" in entry:
        return bool(entry["name"] == name)
    members = [part.split("=", 1) for part in name.split(", ")]
    return all(len(member) == 2 and str(entry.get(member[0])) == member[1] for member in members)


def saved(words: str) -> list[dict[str, Any]]:
    """The entries in the file that a placeholder names."""
    content = json.loads((RESULTS / f"{words.split(' > ')[0]}.json").read_text(encoding="utf-8"))
    return list(content["figures"] if isinstance(content, dict) else content)


def figure(words: str, entries: list[dict[str, Any]]) -> str:
    """The text for a placeholder."""
    _, name, *rest = words.split(" > ")
    found = [entry for entry in entries if matches(entry, name)]
    if len(found) != 1:
        raise LookupError(f"{len(found)} results for {{{words}}}")
    field, _, unit = (rest[0] if rest else "value").partition(" ")
    value: Any = found[0]
    if field == "lastRelease" and field not in value:
        return ""
    for key in field.split("."):
        value = value[key]
    value *= FACTORS.get(unit, 1.0)
    if field in ("value", "lastRelease", "reference"):
        unit = found[0].get("unit", "")
    return f"{short(value)} {unit}".rstrip()


def lacking(file: str, entries: list[dict[str, Any]]) -> list[str]:
    """The placeholders of a file that these entries can't fill."""
    unfilled = []
    for words in PLACEHOLDER.findall((HERE / "page.md").read_text(encoding="utf-8")):
        try:
            if words.startswith(f"{file} > "):
                figure(words, entries)
        except LookupError:
            unfilled.append(words)
    return unfilled


def processors() -> str:
    """The models of the processors that the results were measured on."""
    contents = [json.loads(path.read_text(encoding="utf-8")) for path in RESULTS.glob("*.json")]
    models = {content["processor"].split(" (family")[0] for content in contents if "processor" in content}
    return " and ".join(sorted(models))


def page() -> str:
    """The whole page."""
    template = (HERE / "page.md").read_text(encoding="utf-8").replace("{processors}", processors())
    return PLACEHOLDER.sub(lambda match: figure(match[1], saved(match[1])), template)


def main(arguments: list[str]) -> int:
    """Writes the page, or compares it with the results."""
    try:
        text = page()
    except (OSError, LookupError, ValueError) as error:
        print(f"bench: page.md: {error}", file=sys.stderr)
        return 1
    if "--check" not in arguments:
        PAGE.write_text(text, encoding="utf-8")
    elif PAGE.read_text(encoding="utf-8") != text:
        print("docs/FIGURES.md differs from the results; write it again: ./Tools/bench --page", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
