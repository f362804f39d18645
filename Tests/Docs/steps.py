"""Parses a Markdown page into the steps that its reader performs.

Every fenced code block must be one of these:

    sh       Commands. Each must exit with status 0. Exported variables and the working directory carry over to the next block.
    text     The expected output of the preceding commands. Its lines must appear in order, and … matches any text.
    swift    A part of an example. Tools/lint checks these blocks.

HTML comments, which readers don't see, modify the steps:

    <!-- test: foreground -->             The next block keeps running, as if in its own terminal.
    <!-- test: Ctrl-C -->                 Interrupts the foreground block. The end of the page does the same.
    <!-- test: allow exit status N -->    The next block may also exit with this status.
    <!-- test: skip, because REASON -->   The next block isn't run.
"""

import re
from dataclasses import dataclass, field


class PageError(Exception):
    """A page has a block that can't be tested, or a command doesn't behave as the page says."""

    def __init__(self, line: int, problem: str) -> None:
        super().__init__(f"{line}: {problem}")


@dataclass
class Commands:
    line: int
    script: str
    is_foreground: bool
    allowed_status: int
    expected: list[str] = field(default_factory=list)

    def first_missing(self, output: str) -> str | None:
        """Returns the first expected line that the output lacks. The number of spaces between words doesn't matter."""
        remaining = (" ".join(line.split()) for line in output.splitlines())
        for line in self.expected:
            pattern = ".*".join(map(re.escape, " ".join(line.split()).split("…")))
            if not any(re.fullmatch(pattern, candidate) for candidate in remaining):
                return line
        return None


@dataclass
class Interrupt:
    line: int


@dataclass
class Skipped:
    line: int


Step = Commands | Interrupt | Skipped

ELEMENT = re.compile(
    r"^```(?P<language>\w*)\n(?P<body>(?s:.*?))^```$"
    r"|^<!-- test: (?P<marker>.*) -->$"
    r"|^(?P<unsupported>[ \t>]*(```|~~~)|(?<=\n\n)( {4}|\t))",
    re.MULTILINE,
)


def parse(text: str) -> list[Step]:
    """Returns the steps of a page. Raises PageError for any block that would be neither run nor explicitly skipped."""
    steps: list[Step] = []
    marker, marker_end = "", 0
    for element in ELEMENT.finditer(text):
        line = text.count("\n", 0, element.start()) + 1
        language, body = element["language"], element["body"]
        if element["unsupported"]:
            raise PageError(line, "use an unindented ``` block with a language, so that the test can run it")
        if marker and (body is None or element.start() != marker_end + 1):
            raise PageError(line, f"the marker '{marker}' must directly precede a code block")
        if element["marker"] == "Ctrl-C":
            steps.append(Interrupt(line))
        elif body is None:
            marker, marker_end = element["marker"], element.end()
            if not re.fullmatch(r"foreground|allow exit status \d+|skip, because .+", marker):
                raise PageError(line, f"unknown marker '{marker}'")
            continue
        elif marker.startswith("skip"):
            steps.append(Skipped(line))
        elif language == "sh":
            allowed_status = int(marker.split()[-1]) if marker.startswith("allow") else 0
            steps.append(Commands(line, body, marker == "foreground", allowed_status))
        elif language == "text" and steps and isinstance(steps[-1], Commands):
            steps[-1].expected += [row for row in body.splitlines() if row.strip() not in ("", "…")]
        elif language != "swift":
            raise PageError(line, f"this '{language}' block isn't tested; make it testable, or mark it as skipped with a reason")
        marker = ""
    if not any(isinstance(step, Commands) for step in steps):
        raise PageError(1, "the page has no commands to run")
    return steps
