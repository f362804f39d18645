"""A part of a test run, and how its output is evaluated."""

import math
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path

ROOT: Path = Path(__file__).resolve().parents[2]

# Values of `Part.cores`.
WAITS: float = 0.25
MIXED: float = 0.5
ALONE: float = math.inf


@dataclass(frozen=True)
class Part:
    name: str
    command: list[str]
    # The parts that must pass first.
    needs: tuple[str, ...] = ("build",)
    # The share of the machine that the scheduler reserves. It is below 1 for a part that mostly waits.
    cores: float = 1
    # Whether it binds ports or starts clusters, which would collide with those of another part.
    uses_network: bool = False
    runs_swift_tests: bool = False
    environment: dict[str, str] = field(default_factory=dict)
    # Returns why it can't run on this machine, or "". It is called after packages are installed.
    obstacle: Callable[[], str] | None = None


class Status(Enum):
    PASSED = "passed"
    # Some or all of its checks didn't run, and none failed.
    INCOMPLETE = "incomplete"
    FAILED = "FAILED"
    NOT_RUN = "not run"


@dataclass(frozen=True)
class Skip:
    what: str
    reason: str

    @property
    def is_expected(self) -> bool:
        """Whether the check is opt-in, or needs data or hardware that no script can install."""
        return bool(re.search(r"only with (--long|(TEST_)?STARLING_\w+)|no vectors|this machine lacks BMI", self.reason))


@dataclass
class Result:
    name: str
    status: Status
    elapsed: float = 0
    cpu: float = 0
    swift_tests: int = 0
    skips: list[Skip] = field(default_factory=list)
    # Why it failed or didn't run.
    details: list[str] = field(default_factory=list)


def evaluate(part: Part, exit_code: int, output: str) -> Result:
    """Scripts report a skip as a line `SKIPPED: WHAT: REASON`."""
    script_skips = [Skip(*found) for found in re.findall(r"(?m)^SKIPPED: (.+?): (.+)$", output)]
    test_skips = [
        Skip(name, reason or "no reason is given")
        for name, reason in re.findall(r'(?m)^\S+ +Test (.+?) skipped(?:\.|: "(.*)")$', output)
    ]
    result = Result(part.name, Status.PASSED, skips=script_skips + test_skips)
    total = sum(map(int, re.findall(r"(?m)^\S+ +Test run with (\d+) test", output)))
    result.swift_tests = max(total - len(test_skips), 0)
    if exit_code != 0:
        result.status = Status.FAILED
        result.details = failure_lines(output) or [f"exit status {exit_code}, and no output"]
    elif part.runs_swift_tests and total == 0:
        result.status = Status.FAILED
        result.details = ["no test ran"]
    elif script_skips or (test_skips and result.swift_tests == 0) or not all(skip.is_expected for skip in test_skips):
        result.status = Status.INCOMPLETE
    return result


def failure_lines(output: str) -> list[str]:
    """Returns the failed expectations with their comments, or else the errors and the last lines."""
    issues = "".join(re.findall(r"(?m)^✘ .* recorded an issue.*\n(?:↳.*\n)*", output)).splitlines()
    errors = [line for line in output.splitlines() if re.search(r"(^|: )([Ff]atal )?error: ", line)]
    return [line[:400] for line in dict.fromkeys(issues or errors[:10] + output.splitlines()[-25 + len(errors[:10]) :])][:25]
