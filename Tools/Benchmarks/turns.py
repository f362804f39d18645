"""Runs the groups of the benchmarks, each with the last release's program first if there is one. `./Tools/bench` calls it."""

import argparse
import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import page

Report = dict[str, Any]
# The exit status of a program that doesn't have the group.
NO_SUCH_GROUP = 2


def measure(program: str, group: str, output: int | None = None) -> Report:
    """What a program finds. Its table goes to `output`."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "report.json")
        subprocess.run([program, group, "--json", file], stdout=output, stderr=output, check=True, text=True)
        return dict(json.loads(file.read_text(encoding="utf-8")))


def old_values(program: str, group: str) -> dict[tuple[str, str], float]:
    """The figures of the last release by name and unit; none if it lacks the group."""
    print(f"bench: {group}, the last release", file=sys.stderr)
    try:
        figures = measure(program, group, subprocess.PIPE)["figures"]
    except subprocess.CalledProcessError as error:
        if error.returncode != NO_SUCH_GROUP:
            print(error.stderr, end="", file=sys.stderr)
            raise
        return {}
    return {(figure["name"], figure["unit"]): figure["value"] for figure in figures}


def in_turns(given: argparse.Namespace, group: str) -> Report:
    """This tree's report, with `lastRelease` in each figure that the last release has too."""
    old = old_values(given.old, group) if given.old else {}
    report = measure(given.program, group)
    if old:
        report["release"] = given.release
        print(f"{group}, now and in the last release ({given.release}):")
    for figure in report["figures"]:
        if (value := old.get((figure["name"], figure["unit"]))) is not None:
            figure["lastRelease"] = value
            print(f"  {figure['name']}: {page.short(figure['value'])} and {page.short(value)} {figure['unit']}")
    sys.stdout.flush()
    return report


def write(report: Report, path: Path) -> None:
    path.write_text(json.dumps(report, indent=2, sort_keys=True) + "\n", encoding="utf-8")


def save(report: Report, group: str) -> None:
    """Replaces the results of a group, unless the page shows one that this run lacks, such as a ratio to another client."""
    if lacking := page.lacking(group, report["figures"]):
        more = f" and {len(lacking) - 1} more" if lacking[1:] else ""
        print(
            f"bench: the saved results of {group} stay, because this run lacks {{{lacking[0]}}}{more} (see --help)",
            file=sys.stderr,
        )
    else:
        write(report, page.RESULTS / f"{group}.json")


def main() -> int:
    """Measures, and writes the results."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("group")
    parser.add_argument("--program", required=True)
    parser.add_argument("--old", help="the program of the last release")
    parser.add_argument("--release", help="its name")
    parser.add_argument("--json", required=True, type=Path)
    parser.add_argument("--save", action="store_true")
    given = parser.parse_args()
    whole: Report = {"figures": []}
    try:
        groups = subprocess.check_output([given.program, "--list"], text=True).split() if given.group == "all" else [given.group]
        reports = {group: in_turns(given, group) for group in groups}
    except subprocess.CalledProcessError as error:
        print(
            f"bench: {error.cmd[0]} {error.cmd[1]} has ended with the status {error.returncode}; nothing is saved",
            file=sys.stderr,
        )
        return max(1, error.returncode)
    for group, report in reports.items():
        whole |= report | {"figures": whole["figures"] + report["figures"]}
        if given.save:
            save(report, group)
    write(whole, given.json)
    print(f"bench: written to {given.json}", file=sys.stderr)
    return page.main([]) if given.save else 0


if __name__ == "__main__":
    sys.exit(main())
