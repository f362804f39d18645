"""The progress on standard error, and the final report."""

import sys
import time
from collections import Counter, defaultdict

from observations import PEER_STEPS, STEPS, Observations
from verdict import REPORT, UPDATE, Result, counted, has_passed

MAX_CLIENTS: int = 20
MAX_NOTES: int = 20


def printable(text: str, limit: int = 300) -> str:
    """Makes a peer's text safe for terminals, and for GitHub's logs, where ##[ begins a command."""
    safe = "".join(one if " " <= one <= "~" else "?" for one in text.replace("…", "...")).replace("##[", "##?")
    return safe if len(safe) <= limit else safe[: limit - 3] + "..."


def client_name(name: str | None) -> str:
    # The name begins a line, where :: would begin a GitHub command too.
    return "(no Hello)" if name is None else printable(name, 20).strip(" :") or "(unnamed)"


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class Progress:
    """Logs each step when it first passes, and the state of the others at an interval."""

    def __init__(self, seconds: int) -> None:
        self.seconds = seconds
        self.began = time.monotonic()
        self.logged = self.began
        self.passed: set[str] = set()

    def update(self, seen: Observations, results: list[Result]) -> None:
        now = time.monotonic()
        new = [result.step for result in results if result.has_passed and result.step not in self.passed]
        if not new and now < self.logged + self.seconds:
            return
        self.passed.update(new)
        self.logged = now
        missing = ", ".join(STEPS[result.step] for result in results if not result.has_passed)
        dialed = sum(bool(peer.samples) for peer in seen.peers.values())
        state = f"waiting for {missing}" if missing else "every step has passed"
        log(f"{now - self.began:4.0f} s  {dialed} of {counted(len(seen.peers), 'node')} dialed; {state}")


def table(seen: Observations) -> str:
    """The number of nodes with which each step was observed, by client."""
    rows: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for step in STEPS:
        for key in seen.passed(step):
            rows[client_name(seen.peers[key].client if key in seen.peers else None)][step] += 1
    names = sorted(rows, key=lambda name: (-rows[name]["headers"], -rows[name].total(), name))
    for name in names[MAX_CLIENTS:]:
        rows["(others)"] += rows[name]
    names[MAX_CLIENTS:] = ["(others)"] if len(names) > MAX_CLIENTS else []
    lines = ["client".ljust(20) + "".join(f"  {title}" for title in STEPS.values())]
    for name in names:
        lines.append(name.ljust(20) + "".join(f" {rows[name][step]:{len(title) + 1}}" for step, title in STEPS.items()))
    return "\n".join(lines)


def failures(seen: Observations) -> list[str]:
    """Why peers didn't pass, by client. Invalid responses come first, because they may show a bug in Starling."""
    details: defaultdict[tuple[str, str, str], list[str]] = defaultdict(list)
    for peer in seen.peers.values():
        for step in PEER_STEPS:
            finding = peer.finding(step)
            if finding and finding.outcome != "passed":
                details[client_name(peer.client), step, finding.outcome].append(finding.detail)
    groups = sorted(details.items(), key=lambda group: (group[0][2] != "invalid", -len(group[1]), group[0]))
    lines = [f"  {name}, {STEPS[step]}, {counted(len(texts), 'node')}: {printable(texts[0])}" for (name, step, _), texts in groups]
    return lines[:MAX_NOTES] + ([f"  and {len(lines) - MAX_NOTES} more"] if len(lines) > MAX_NOTES else [])


def fork_warnings(seen: Observations) -> list[str]:
    """Compatible peers may already announce a fork at which Starling would stop following the chain."""
    lines = []
    for fork_id, count in seen.fork_ids("passed").most_common(3):
        fork, _, following = fork_id.partition("/")
        if following and seen.network.forks.get(fork) != int(following):
            lines.append(f"warning: an unknown fork at block or time {following} is announced by {counted(count, 'peer')}. {UPDATE}")
    return lines


def summary(seen: Observations, results: list[Result]) -> str:
    lines = ["", table(seen), ""]
    if notes := failures(seen):
        lines += ["Steps that single peers didn't pass, with an example each:", *notes, ""]
    for result in results:
        mark = "ok" if result.has_passed else "FAILED" if result.remedy else "-"
        lines.append(f"{mark:7}{STEPS[result.step]:11}{printable(result.text)}")
        if result.remedy:
            lines.append(" " * 18 + result.remedy)
    lines += [f"{'FAILED':7}{'starling':11}{printable(error, 600)}\n{' ' * 18}{REPORT}" for error in seen.errors[:3]]
    lines += [*fork_warnings(seen), ""]
    if not has_passed(seen, results):
        return "\n".join([*lines, f"{seen.network.name}: the check failed."])
    sample = next(sample for _, sample in seen.confirmed() if sample.outcome("snap") == "passed")
    lines.append(f"{seen.network.name}: the check passed. Compare block {sample.pivot_number} with a block explorer:")
    return "\n".join([*lines, f"{sample.pivot_hash}"])
