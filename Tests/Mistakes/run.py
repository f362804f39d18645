#!/usr/bin/env python3
"""Plants mistakes in copies of five consensus, and lets `fuzz` look for each. Prints a table in Markdown.

Without --seconds each search has a number of schedules, so that the result is the same on any machine, and slow ones are left out.
"""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

import plant

# The titles of mistakes that take many schedules end with SLOW.
QUICK_SCHEDULES = 1500
SLOW = "(slow)"


@dataclass
class Search:
    seconds: float
    schedules: int
    failure: str
    report: str

    def cell(self) -> str:
        return f"{self.seconds:.1f} s, {self.schedules:,}" if self.failure else f"**not found** in {self.schedules:,}"


def build(consensus: list[plant.Consensus], profile: str) -> Path:
    folder = plant.ROOT / ".build/mistakes"
    plant.write(folder, consensus)
    shutil.copy(plant.ROOT / "Package.resolved", folder)
    swiftpm = [plant.ROOT / "Tools/swiftpm", profile]
    built = subprocess.run([*swiftpm, "build", "--package-path", folder], capture_output=True, text=True, check=False)
    if built.returncode != 0:
        sys.exit(built.stdout + built.stderr)
    return Path(subprocess.check_output([*swiftpm, "path"], text=True).strip(), "mistakes")


def verdict(program: Path, number: int, consensus: str, options: list[str]) -> Search:
    start = time.monotonic()
    done = subprocess.run(
        [program, "fuzz", "--consensus", plant.title(consensus), "--validators", "4", *options],
        env=os.environ | {"MISTAKE": str(number)},
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode not in (0, 1, 5) or not done.stdout:
        sys.exit(f"mistake {number}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    count = re.search(r"([\d,]+) schedules", done.stdout.split("\n")[0])
    failure = re.search(r"(?m)^([A-Z][a-z ]+): .*\.\n\n  1\. ", done.stdout)
    return Search(
        time.monotonic() - start,
        int(count[1].replace(",", "")) if count else 0,
        failure[1].lower() if failure else "",
        done.stdout,
    )


def is_confirmed(program: Path, mistake: plant.Mistake, search: Search) -> bool:
    """Whether the printed command fails in the same way with the mistake, and holds without it."""
    command = shlex.split(search.report.split("To repeat it:\n")[1].split("\n")[0])
    again, sound = (verdict(program, number, mistake.consensus, command[4:]) for number in (mistake.number, 0))
    return again.failure == search.failure and not sound.failure


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="consensus, or numbers of mistakes; default: all")
    parser.add_argument("--seconds", type=int, help="time for each search")
    parser.add_argument("--plain", type=int, metavar="SECONDS", help="also give plain random testing so much time")
    parser.add_argument("--misses", type=int, default=0, help="the number of mistakes that may stay unfound")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--profile", default="quick", help="the profile of Tools/swiftpm whose build is reused (default: quick)")
    parser.add_argument("--release", dest="profile", action="store_const", const="release", help="the same as --profile release")
    parser.add_argument("--show", action="store_true", help="print the reports")
    arguments = parser.parse_args()
    consensus = plant.read()
    program = build(consensus, arguments.profile)
    limit = ["--duration", str(arguments.seconds)] if arguments.seconds else ["--schedules", str(QUICK_SCHEDULES)]
    limit += ["--seed", arguments.seed]
    mistakes = [
        mistake
        for each in consensus
        for mistake in each.mistakes
        if not arguments.names or {each.name, str(mistake.number)} & set(arguments.names)
        if arguments.seconds or not mistake.title.endswith(SLOW)
    ]
    titles = ["", "consensus", "mistake", "shows as", "time, schedules"] + ["plain random"] * bool(arguments.plain)
    print("| " + " | ".join(titles) + " |\n" + "|---" * len(titles) + "|", flush=True)
    missed = 0
    for mistake in mistakes:
        search = verdict(program, mistake.number, mistake.consensus, limit)
        if search.failure and not is_confirmed(program, mistake, search):
            sys.exit(f"mistake {mistake.number}: the failure doesn't repeat, or isn't the mistake's:\n{search.report}")
        missed += not search.failure
        cells = [str(mistake.number), mistake.consensus, mistake.title.removesuffix(SLOW).strip(), search.failure, search.cell()]
        if arguments.plain:
            plain = ["--plain", "--duration", str(arguments.plain), "--seed", arguments.seed]
            cells.append(verdict(program, mistake.number, mistake.consensus, plain).cell())
        print("| " + " | ".join(cells) + " |" + ("\n" + search.report if arguments.show else ""), flush=True)
    print(f"\nmistakes: {len(mistakes) - missed} passed, {missed} failed")
    return 1 if missed > arguments.misses else 0


if __name__ == "__main__":
    sys.exit(main())
