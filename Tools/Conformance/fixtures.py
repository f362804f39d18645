"""Runs the Osaka and Amsterdam execution fixtures against starling.

Blocks go through the Engine API, or through `db import` if they are malformed or their execution requests are unknown.
The STARLING environment variable names the binary; by default it is built.
"""

import argparse
import lzma
import shutil
import signal
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Interop/library"))
from fixture_cases import Group, amsterdam, osaka, read_lines
from fixture_checks import check_group

from nodes import VECTORS

FIXTURES: Path = VECTORS / "11-execution-fixtures"
READERS: dict[str, Callable[[list[bytes]], Iterable[Group]]] = {"osaka": osaka, "amsterdam": amsterdam}
PROGRESS_SECONDS: int = 10


def run(starling: str, fork: str, groups: list[Group]) -> bool:
    """Prints the failures and a summary, and returns whether all tests passed."""
    cases = [case for group in groups for case in group.cases]
    invalid = sum(case.expects_refusal for case in cases)
    print(f"{fork}: {len(cases) - invalid} valid and {invalid} invalid cases", flush=True)
    if invalid in (0, len(cases)):
        print(f"{fork}: error: the fixtures must have both valid and invalid cases")
        return False
    done = failed = 0
    started = reported = time.monotonic()
    for group in groups:
        for name, reason in check_group(starling, group).items():
            failed += 1
            print(f"{fork}: error: {name}: {reason}", flush=True)
        done += len(group.cases)
        if time.monotonic() - reported >= PROGRESS_SECONDS:
            reported = time.monotonic()
            print(f"{fork}: {done} of {len(cases)} checked, {failed} failed", flush=True)
    print(f"{fork}: {done - failed}/{done} passed in {time.monotonic() - started:.0f} s", flush=True)
    return failed == 0


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="conformance fixtures", description=__doc__)
    parser.add_argument("--sample", action="store_true", help="run a fixed sample of both files")
    parser.add_argument("--tests", type=Path, metavar="DIRECTORY", help=f"has osaka.jsonl.xz and amsterdam.jsonl.xz (default: {FIXTURES})")
    parser.add_argument("--starling", required=True, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if not options.tests and not FIXTURES.is_dir():
        print(f"SKIPPED: execution fixtures: no vectors in {FIXTURES}; set TEST_STARLING_VECTORS")
        return 0
    if not shutil.which(options.starling):
        parser.error(f"{options.starling} isn't an executable; check the STARLING environment variable")
    has_passed = True
    for fork, reader in READERS.items():
        path = (options.tests or FIXTURES) / f"{fork}.jsonl.xz"
        try:
            groups = list(reader(read_lines(path, options.sample)))
        except (OSError, EOFError, lzma.LZMAError, ValueError, KeyError) as error:
            print(f"{fork}: error: can't read {path}: {error}")
            return 1
        has_passed &= run(options.starling, fork, groups)
    return 0 if has_passed else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        print("conformance: interrupted", file=sys.stderr)
        sys.exit(130)
