"""The summary at the end of a test run."""

from collections import Counter, defaultdict

from part import Result, Status


def times(results: list[Result]) -> list[str]:
    """Returns a table of the parts that ran, slowest first."""
    ran = sorted((result for result in results if result.status is not Status.NOT_RUN), key=lambda result: -result.elapsed)
    width = max([30, *(len(each.name) for each in ran)]) + 2
    return [f"{'part':{width}}{'result':12}{'elapsed':>9}{'CPU':>9}{'tests':>7}"] + [
        f"{each.name:{width}}{each.status.value:12}{each.elapsed:7.0f} s{each.cpu:7.0f} s{each.swift_tests or '':>7}".rstrip()
        for each in ran
    ]


def omissions(results: list[Result]) -> list[str]:
    """Returns a line for each reason why something didn't run."""
    reasons: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for result in results:
        for skip in result.skips:
            title = f"{'skipped' if skip.is_expected else 'UNEXPECTEDLY SKIPPED'} ({skip.reason})"
            reasons[title][result.name if result.swift_tests else skip.what] += 1
        if result.status is Status.NOT_RUN and result.details:
            reasons[f"not run ({result.details[0]})"][result.name] += 1
    modules = {result.name for result in results if result.swift_tests}
    return [
        f"{title}: " + ", ".join(f"{count} in {name}" if name in modules else name for name, count in names.items())
        for title, names in reasons.items()
    ]


def summarize(results: list[Result], elapsed: float, is_ci: bool) -> bool:
    """Prints the summary, and returns whether the run succeeded."""
    for line in omissions(results):
        print(line)
    failures = [result for result in results if result.status is Status.FAILED]
    for result in failures:
        print(f"\n{result.name} FAILED:", *result.details, sep="\n    ")
    has_forbidden_skip = is_ci and any(not skip.is_expected for result in results for skip in result.skips)
    if has_forbidden_skip:
        print("\ntest: FAILED, because CI allows no unexpected skip. Provide what the reasons above name.")
    counts = Counter(result.status for result in results)
    print(
        f"\ntest: {sum(result.swift_tests for result in results):,} Swift tests ran; "
        f"{elapsed:.0f} s elapsed, {sum(result.cpu for result in results):.0f} s of CPU time"
    )
    skipped = counts[Status.INCOMPLETE] + counts[Status.NOT_RUN]
    print(f"parts: {counts[Status.PASSED]} passed, {len(failures)} failed, {skipped} skipped")
    return not failures and not has_forbidden_skip
