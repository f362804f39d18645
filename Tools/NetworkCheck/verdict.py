"""Decides whether each step has passed, and otherwise names the cause and a remedy."""

from collections import Counter
from dataclasses import dataclass, replace

from observations import MAX_HEAD_AGE, PEER_STEPS, STEPS, Observations

UPDATE: str = "Update Starling with `git pull` and ./Tools/build."
REPORT: str = "Run the check again. If it fails in the same way, report this output as a bug."


@dataclass(frozen=True)
class Result:
    step: str
    # What was observed, or the cause of the failure. It may have text from peers.
    text: str
    has_passed: bool = False
    # None if the step has passed, or wasn't reached because of an earlier one.
    remedy: str | None = None


def counted(count: int, noun: str) -> str:
    return f"{count} {noun}{'' if count == 1 else 's'}"


def results(seen: Observations) -> list[Result]:
    found = [dns(seen), discovery(seen)]
    blocker = None if seen.peers else "no node was found"
    for step in PEER_STEPS:
        result = Result(step, f"not reached: {blocker}") if blocker else with_full_peers(seen, peer_step(seen, step))
        found.append(result)
        # Bodies, receipts and the snap range don't depend on each other.
        if not (blocker or result.has_passed or step in ("bodies", "receipts")):
            blocker = f"the {STEPS[step]} step failed"
    return found


def has_passed(seen: Observations, found: list[Result]) -> bool:
    return all(result.has_passed for result in found) and not seen.errors


def dns(seen: Observations) -> Result:
    if seen.listed:
        return Result("dns", f"{counted(len(seen.listed), 'node')} with verified signatures", True)
    if seen.dns_error is None:
        remedy = "A public list has thousands of entries. Try a longer --timeout, or a faster resolver as --dns-server IP."
        return Result("dns", "the list was not read within the time limit", remedy=remedy)
    remedy = "Check that your resolver returns TXT records, or pass another one as --dns-server IP."
    return Result("dns", f"DNS failure: {seen.dns_error}", remedy=remedy)


def discovery(seen: Observations) -> Result:
    counts = ", ".join(f"{version} {len(seen.discovered(version))} of {len(nodes)}" for version, nodes in seen.responders.items())
    if seen.discovered():
        return Result("discovery", f"{counted(len(seen.discovered()), 'node')} of this network ({counts} that responded)", True)
    if any(seen.responders.values()):
        cause = f"UDP works, but no node of this network was found besides the bootnodes ({counts} that responded)"
        return Result("discovery", cause, remedy=f"Try a longer --timeout. The bootnodes or the forks may be outdated. {UPDATE}")
    if seen.is_udp_open:
        return Result("discovery", "the bootnodes are outdated: none responds, but nodes of the DNS list do", remedy=UPDATE)
    if not seen.is_search_over:
        cause = "no node responded over UDP within the time limit"
        return Result("discovery", cause, remedy="Try a longer --timeout, and check that your firewall allows outbound UDP.")
    if not seen.listed:
        remedy = "Check that this machine is online, and that your firewall allows outbound UDP."
        return Result("discovery", "no bootnode responds, and DNS fails too", remedy=remedy)
    cause = "UDP is blocked: no bootnode or listed node responds to discv4 or discv5"
    return Result("discovery", cause, remedy="Allow outbound UDP to all ports, and the replies, in your firewall.")


def peer_step(seen: Observations, step: str) -> Result:
    count = len(seen.passed(step))
    if step == "forkId" and (result := wrong_fork(seen, count)):
        return result
    if count:
        return Result(step, f"{counted(count, 'peer')}{example(seen, step)}", True)
    failures = [finding for peer in seen.peers.values() if (finding := peer.finding(step))]
    if not failures:
        return Result(step, "no peer got this far within the time limit", remedy="Try a longer --timeout.")
    if any(finding.outcome == "passed" for finding in failures):
        return unconfirmed(seen, step)
    # One peer's invalid data matters more than many refusals: it may be valid data that Starling can't read.
    outcomes = Counter(finding.outcome for finding in failures)
    outcome = "invalid" if "invalid" in outcomes and step not in ("handshake", "forkId") else outcomes.most_common(1)[0][0]
    detail = next(finding.detail for finding in failures if finding.outcome == outcome)
    cause, remedy = explanation(step, outcome)
    return Result(step, f"{cause} ({outcomes[outcome]} of {counted(len(failures), 'node')}; for example, {detail})", remedy=remedy)


def with_full_peers(seen: Observations, result: Result) -> Result:
    """On a public network, the peers with free slots are often those that are syncing or stuck, so their failure says little."""
    if result.has_passed or result.step in ("connection", "handshake"):
        return result
    full = sum(finding.outcome == "full" for peer in seen.peers.values() if (finding := peer.finding("handshake")))
    if full <= len(seen.passed("handshake")):
        return result
    return replace(result, remedy=f"Most peers were full ({full}), so first try a longer --timeout. Otherwise: {result.remedy}")


def example(seen: Observations, step: str) -> str:
    if step == "forkId":
        return f", most with {seen.fork_ids('passed').most_common(1)[0][0]}"
    samples = [sample for _, sample in seen.confirmed() if sample.outcome(step) == "passed"]
    if step in ("connection", "handshake") or not samples:
        return ""
    return f"; for example, {samples[0].findings[step].detail}"


def wrong_fork(seen: Observations, compatible: int) -> Result | None:
    """Fails the step also if some peers are compatible: those that missed a fork may keep the old chain alive."""
    wrong = seen.fork_ids("wrongFork")
    unknown = sum(count for fork_id, count in wrong.items() if fork_id.partition("/")[0] not in seen.network.forks)
    if not wrong or compatible > unknown:
        return None
    cause = f"wrong fork ID: {counted(wrong.total(), 'peer')} with an incompatible one, most with {wrong.most_common(1)[0][0]}"
    remedy = f"{UPDATE} If that doesn't help, compare the fork times in {seen.network.genesis} with the network's."
    return Result("forkId", f"{cause}, and {compatible} with a compatible one", remedy=remedy)


def unconfirmed(seen: Observations, step: str) -> Result:
    """Explains why the verified responses don't count."""
    samples = [sample for sample in seen.samples() if sample.outcome(step) == "passed"]
    if any(sample.is_recent for sample in samples):
        return Result(step, "unconfirmed head: no second peer has the sampled block", remedy="Try again, or with a longer --timeout.")
    age = min((sample.head_age or 0 for sample in samples), key=abs)
    when = f"{age // 60} minutes old, and the limit is {MAX_HEAD_AGE // 60}" if age > 0 else f"{-age // 60} minutes in the future"
    remedy = f"Check this machine's clock. If it is right, these peers are syncing, or have missed a fork. {UPDATE}"
    return Result(step, f"no recent head: the best one is {when}", remedy=remedy)


def explanation(step: str, outcome: str) -> tuple[str, str]:
    """The cause and the remedy for a step's most common outcome."""
    match step, outcome:
        case "connection", _:
            return "TCP is blocked: no node accepts a connection", "Allow outbound TCP to all ports in your firewall. Most nodes use 30303."
        case _, "full":
            return "the peers are full", "Try again, or with a longer --timeout: a free slot can take a while."
        case _, "otherNetwork":
            return "the peers are on other networks", "Check that genesis.json and bootnodes.txt belong to the same network."
        case _, "invalid":
            return "the responses fail verification", f"{UPDATE} {REPORT}"
        case _, "emptyBlocks":
            return "the recent blocks are empty", "Send a transaction, and run the check again when it is 8 to 63 blocks deep."
        case "snap", "absent":
            return "peers without state", "Try again later. A snap sync needs a synced peer that serves snap, such as go-ethereum."
        case "headers", "absent":
            return "the peers serve too few blocks", "Try again once they have synced."
        case _, "absent":
            return "the peers don't serve recent blocks", "Try again later, when other peers have free slots."
        case "handshake", _:
            return "the connections end before the handshake", "Check that no proxy or firewall filters them, and try again."
        case _:
            return "the peers disconnect or don't respond", f"A sample is a few MB, and must arrive within 30 s. {REPORT}"
