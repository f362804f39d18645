"""Installs what the tests need, builds, and runs one tier of tests.

The default tier uses the build of ./Tools/up --quick: lint, unit and known-answer tests, fuzz replay, a few
scenarios, and one run each of a testnet node, a cluster and a custom consensus.
A tier consists of parts, which run concurrently and log to .build/test-logs.
"""

import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
import time

import builds
import modules
import tiers
from part import ROOT, Part, Status
from scheduler import Scheduler, succeeds_in_isolation
from summary import summarize, times

# Parts that wait fill the capacity beyond the machine's cores.
OVERCOMMIT: float = 1.25


class UsageError(Exception):
    """An option selects no test."""


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("./Tools/test", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    tier = parser.add_mutually_exclusive_group()
    for name, text in {
        "integration": "release build: simulations, sockets, clusters, interop, the browser, the docs and the package",
        "nightly": "release build: conformance suites, benchmarks, instruction counts, injected bugs, fuzzers and the last release's examples",
        "long": "release build: all other tiers at larger sizes, and soak and chaos tests (hours)",
    }.items():
        tier.add_argument(f"--{name}", dest="tier", action="store_const", const=name, default="default", help=text)
    subset = parser.add_mutually_exclusive_group()
    subset.add_argument("--filter", metavar="REGEX", help="run only the matching Swift tests of any tier, with a separate, incremental build")
    subset.add_argument("--only", metavar="PART,...", help="run only these parts and those that they need, such as 'lint,main uses'")
    subset.add_argument("--from", metavar="PART", dest="first", help="start at this part, in the order of --list")
    parser.add_argument("--list", action="store_true", help="print the names of the parts, and run nothing")
    return parser.parse_args()


def install(packages: str) -> None:
    """Runs in the foreground, because sudo may prompt for a password."""
    for script in ("Tools/setup", "Tools/pin"):
        if subprocess.run([ROOT / script], check=False).returncode != 0:
            sys.exit(1)
    if subprocess.run([ROOT / "Tools/setup", *packages.split()], check=False).returncode != 0:
        print("test: continuing without these packages; the tests that need them will fail or be skipped", flush=True)


def filtered_modules(pattern: str) -> list[str]:
    try:
        names = modules.matching(re.compile(pattern), ROOT / "Tests", modules.ALL)
    except re.error as error:
        raise UsageError(f"--filter '{pattern}' is not a regular expression: {error}") from None
    if not names:
        raise UsageError(f"no Swift test matches '{pattern}'; name a module, suite or function, such as GossipTests")
    return names


def select(parts: list[Part], only: str | None, first: str | None) -> list[Part]:
    names = [part.name for part in parts]
    wanted = only.split(",") if only is not None else [first] if first is not None else names
    if unknown := [name for name in wanted if name not in names]:
        raise UsageError(f"this tier has no part named '{unknown[0]}'; see --list, or add --integration, --nightly or --long")
    if first is not None:
        wanted = names[names.index(first) :]
    # A module includes its slow suites.
    needed = {name for name in names if name in wanted or name.partition(".")[0] in wanted}
    while indirect := {name for part in parts if part.name in needed for name in part.needs} - needed:
        needed |= indirect
    return [part for part in parts if part.name in needed]


def plan(options: argparse.Namespace) -> tuple[list[Part], str]:
    """Returns the parts to run, and the Debian packages that they need."""
    is_default = options.tier == "default"
    if options.filter is not None:
        parts = tiers.filtered(builds.DEBUG if is_default else builds.RELEASE, filtered_modules(options.filter), options.filter)
        return parts, tiers.NETWORK_PACKAGES if any(part.uses_network for part in parts) else tiers.DEFAULT_PACKAGES
    parts = {"default": tiers.default, "integration": tiers.integration, "nightly": tiers.nightly, "long": tiers.long}[options.tier]()
    return select(parts, options.only, options.first), tiers.DEFAULT_PACKAGES if is_default else tiers.INTEGRATION_PACKAGES


def main() -> int:
    options = parse()
    start = time.monotonic()
    if errors := modules.tier_errors(ROOT / "Tests", modules.ALL):
        sys.exit("\n".join(f"test: {error}; update Tools/Testing/modules.py" for error in errors))
    parts, packages = plan(options)
    if options.list:
        print(*(part.name for part in parts), sep="\n")
        return 0
    install(packages)
    if options.tier == "long":
        os.environ["TEST_STARLING_LONG"] = "1"
    # A background job starts with SIGINT ignored, and the parts would inherit that.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        signal.signal(signal.SIGHUP, signal.default_int_handler)

    # The default tier has no use for the directory, and may run beside another tier.
    if options.tier != "default":
        shutil.rmtree(builds.SCRATCH, ignore_errors=True)
        builds.SCRATCH.mkdir(parents=True)
    logs = ROOT / ".build/test-logs" / options.tier
    print(f"test: building, and running {len(parts)} parts; their logs are in {logs}", flush=True)
    scheduler = Scheduler(parts, logs, OVERCOMMIT * len(os.sched_getaffinity(0)), succeeds_in_isolation("true"))
    results = scheduler.run()
    if options.filter is None:
        print("", *times(results), "", sep="\n")
    elif results[-1].status is not Status.NOT_RUN:
        print((logs / "tests.log").read_text(encoding="utf-8", errors="replace"))
    if options.only or options.first:
        print("not run (not selected): all other parts of this tier")
    succeeded = summarize(results, time.monotonic() - start, bool(os.environ.get("CI")))
    return 130 if scheduler.was_interrupted else 0 if succeeded else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except UsageError as problem:
        print(f"test: {problem}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
