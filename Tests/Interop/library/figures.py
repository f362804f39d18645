"""Measurements in turns, and their medians as a table or a file."""

import argparse
import json
import re
import statistics
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from contenders import progress

ROOT = Path(__file__).resolve().parents[3]
RATE = "a second"
FACTORS = {"us": 1e6, "ms": 1e3, "B": 1, "MB": 1e-6}


@dataclass
class Turn:
    """The seconds for one item, and what the program has answered."""

    seconds: float
    answers: list[bytes] = field(default_factory=list)


@dataclass
class Figure:
    """A row: the seconds or bytes for one item in each turn, by the title of the column."""

    group: str
    name: str
    # The least ratio to the reference column, or the highest value.
    least_ratio: float | None = None
    most: float | None = None
    is_rate: bool = False
    is_bytes: bool = False
    turns: dict[str, list[float]] = field(default_factory=dict)

    def add(self, title: str, seconds: float) -> None:
        self.turns.setdefault(title, []).append(seconds)

    def median(self, title: str) -> float:
        return statistics.median(self.turns[title])

    def ratio(self, ours: str, other: str) -> float | None:
        """How many times as long the other takes."""
        return self.median(other) / self.median(ours) if other in self.turns else None

    def unit(self, ours: str) -> str:
        if self.is_bytes:
            return "B" if self.median(ours) < 1e6 else "MB"
        return RATE if self.is_rate else "us" if self.median(ours) < 1e-3 else "ms"

    def value(self, title: str, unit: str) -> float:
        seconds = self.median(title)
        return rounded(1 / seconds if unit == RATE else seconds * FACTORS[unit])

    def text(self, title: str) -> str:
        return f"{self.value(title, self.unit(title)):,g} {self.unit(title)}" if title in self.turns else ""

    def goal(self, ours: str, reference: str) -> tuple[str, bool] | None:
        """The goal and whether it is reached, if there is one and this run can tell."""
        if self.most:
            unit = self.unit(ours)
            return f"value <= {self.most * FACTORS[unit]:g} {unit}", self.median(ours) <= self.most
        ratio = self.ratio(ours, reference)
        return (f"ratio >= {self.least_ratio:g}", ratio >= self.least_ratio) if ratio and self.least_ratio else None

    def record(self, ours: str, reference: str) -> dict[str, object]:
        """The form of Tools/Benchmarks/Results."""
        unit = self.unit(ours)
        record = {"group": self.group, "name": self.name, "unit": unit, "value": self.value(ours, unit)}
        record |= {title: self.value(title, unit) for title in self.turns if title not in (ours, reference)}
        if ratio := self.ratio(ours, reference):
            record |= {"besides": reference, "reference": self.value(reference, unit), "ratio": rounded(ratio)}
        if goal := self.goal(ours, reference):
            record |= {"goal": goal[0], "isMet": goal[1]}
        return record


def rounded(value: float) -> float:
    return float(f"{value:.3g}")


def order(titles: list[str], number: int) -> list[str]:
    """Who goes first changes with each round."""
    start = number % len(titles)
    return titles[start:] + titles[:start]


def in_turns(
    figure: Figure,
    titles: list[str],
    rounds: range,
    turn: Callable[[str, int], Turn],
    agree: Callable[[bytes, bytes], bool] | None = None,
) -> Figure:
    """Lets each column take a turn in each round. Round 0 warms up, and doesn't count. `agree` compares two answers."""
    for number in rounds:
        turns = {title: turn(title, number) for title in order(titles, number)}
        for title in titles:
            if number > 0:
                figure.add(title, turns[title].seconds)
            for ours, theirs in zip(turns[titles[0]].answers, turns[title].answers, strict=False) if agree else ():
                assert agree(ours, theirs), f"{figure.name}: {titles[0]} and {title} give different answers"
    progress(f"{figure.name}: " + ", ".join(f"{title} {figure.text(title)}" for title in titles))
    return figure


def table(figures: list[Figure], titles: list[str], reference: str) -> str:
    """The first column is what the others are compared with."""
    ours, others = titles[0], titles[1:]
    rows = [["", ours, *(cell for title in others for cell in (title, "ratio")), "goal"]]
    for figure in figures:
        row = [figure.name, figure.text(ours)]
        for title in others:
            ratio = figure.ratio(ours, title)
            row += [figure.text(title), f"{ratio:.2f}" if ratio else ""]
        goal = figure.goal(ours, reference)
        rows.append([*row, f"{goal[0]}: {'reached' if goal[1] else 'NOT reached'}" if goal else ""])
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join(
        "  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:-1], widths[1:]), row[-1]]).rstrip() for row in rows
    )


def write(path: Path, figures: list[Figure], ours: str, reference: str, keep: bool = False) -> None:
    """With `keep`, figures of the file that this run hasn't measured stay."""
    records = {record["name"]: record for record in json.loads(path.read_text())["figures"]} if keep else {}
    records |= {figure.name: figure.record(ours, reference) for figure in figures}
    content = {"date": time.strftime("%Y-%m-%d"), "figures": list(records.values())}
    if processor := re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text()):
        content["processor"] = processor[1]
    path.write_text(json.dumps(content, indent=2, sort_keys=True) + "\n")


def command_line(what: str, description: str, known: list[str]) -> argparse.ArgumentParser:
    """The options that all measurements have."""

    def rows(text: str) -> list[str]:
        if not set(text.split(",")) <= set(known):
            raise argparse.ArgumentTypeError(f"there are these: {', '.join(known)}")
        return text.split(",")

    def file(text: str) -> Path:
        if Path(text).is_dir() or not Path(text).parent.is_dir():
            raise argparse.ArgumentTypeError(f"{text} can't be written")
        return Path(text)

    parser = argparse.ArgumentParser("interop", description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=[what])
    parser.add_argument("--starling", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rows", type=rows, default=known, metavar="NAME,…", help=f"some of: {', '.join(known)}")
    parser.add_argument("--json", type=file, metavar="FILE", help="write the figures to this file too")
    about = "where chains and databases stay for the next run (.build/chains)"
    parser.add_argument("--cache", type=Path, default=ROOT / ".build/chains", metavar="FOLDER", help=about)
    return parser
