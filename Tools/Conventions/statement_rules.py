#!/usr/bin/env python3
"""Rules for plain statements. Older files may keep the number of each kind that BASELINE lists.

Run this script to lower those numbers after a clean-up. It never raises one.
"""

import re
from collections.abc import Iterator
from pathlib import Path

from project import Finding, Project, Rule

BASELINE = "Tools/Conventions/old_statements.txt"
STRING = re.compile(r'"(?:\\.|[^"\\])*"')
PATTERNS = {
    # The formatter may move the value to the next line.
    "packed": re.compile(r"(?:^|[{;:] |\b(?<!case )(?:let|var|in) )\([^=\n]*,[^=\n]*\) =\s(?:try |await )*\(", re.MULTILINE),
    "repeated": re.compile(r"\b(?:let|var) \w+: ([A-Z][\w.]*)(?:<[^=\n]*>)? =\s(?:try |await )*\1(?:<[^=\n]*>)?\("),
}
MESSAGES = {
    "packed": "several assignments in one statement; write one per line",
    "repeated": "the type is repeated; write 'let x = T(…)', or 'let x: T = .init(…)' for a property",
}

Counts = dict[tuple[str, str], int]


def read_baseline(project: Project) -> Counts:
    return {(path, kind): int(count) for path, kind, count in map(str.split, project.text(BASELINE).splitlines())}


def is_tuple(code: str, start: int) -> bool:
    """Whether the parenthesis that opens before `start` has a comma of its own."""
    depth = 0
    for character in code[start:]:
        depth += (character in "([{") - (character in ")]}")
        if depth < 0 or (depth == 0 and character == ","):
            break
    return depth == 0


def occurrences(project: Project) -> dict[tuple[str, str], list[int]]:
    """Returns the line numbers of each kind of statement in each file."""
    found: dict[tuple[str, str], list[int]] = {}
    for file in project.sources + project.tests + project.examples + project.swift_files("Tools"):
        code = "\n".join(STRING.sub('""', line.text).partition(" //")[0] for line in file.code)
        for kind, pattern in PATTERNS.items():
            for match in pattern.finditer(code):
                if kind == "repeated" or is_tuple(code, match.end()):
                    found.setdefault((file.path, kind), []).append(file.code[code.count("\n", 0, match.start())].number)
    return found


def plain_statements(project: Project) -> Iterator[Finding]:
    """New code has neither `(a, b) = (x, y)` nor `x: T = T(…)`, and their number in older code only falls."""
    allowed = read_baseline(project)
    found = occurrences(project)
    for (path, kind), lines in found.items():
        limit = allowed.get((path, kind), 0)
        note = f" (the file has {len(lines)}, and may keep {limit})" if limit else ""
        if len(lines) > limit:
            yield from (Finding(path, line, MESSAGES[kind] + note) for line in lines)
    for line, (key, limit) in enumerate(allowed.items(), 1):
        if len(found.get(key, [])) < limit:
            yield Finding(BASELINE, line, f"{key[0]} has fewer now; run Tools/Conventions/statement_rules.py")


def lower_baseline(project: Project) -> None:
    found = occurrences(project)
    counts = {key: min(limit, len(found.get(key, []))) for key, limit in read_baseline(project).items()}
    (project.root / BASELINE).write_text("".join(f"{path} {kind} {count}\n" for (path, kind), count in counts.items() if count))


RULES: list[Rule] = [plain_statements]

if __name__ == "__main__":
    lower_baseline(Project(Path(__file__).resolve().parents[2]))
