"""What the check has seen so far."""

import time
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from network import Network

# The steps of `rlpx ping --sample`, with their names in the report.
PEER_STEPS: dict[str, str] = {
    "connection": "TCP", "handshake": "handshake", "forkId": "fork ID",
    "headers": "headers", "bodies": "bodies", "receipts": "receipts", "snap": "snap",
}
STEPS: dict[str, str] = {"dns": "DNS", "discovery": "discovery", **PEER_STEPS}
DATA_STEPS: tuple[str, ...] = ("headers", "bodies", "receipts", "snap")
# Some clients update the head in their Status only every 32 blocks, which take 6.4 minutes.
MAX_HEAD_AGE: int = 15 * 60
MAX_CLOCK_SKEW: int = 60


@dataclass(frozen=True)
class Finding:
    outcome: str
    detail: str


@dataclass(frozen=True)
class Sample:
    """The output of one `rlpx ping --sample`."""

    client: str | None
    fork_id: str | None
    findings: dict[str, Finding]
    hashes: frozenset[str]
    pivot_hash: str | None
    pivot_number: int | None
    # In seconds, when it was sampled.
    head_age: int | None

    @staticmethod
    def parse(output: dict[str, Any]) -> "Sample":
        headers = output["headers"]
        pivot = output.get("pivot", {})
        return Sample(
            client=output.get("client"),
            fork_id=output.get("forkId"),
            findings={one["step"]: Finding(one["outcome"], one["detail"]) for one in output["steps"]},
            hashes=frozenset(header["hash"] for header in headers),
            pivot_hash=pivot.get("hash"),
            pivot_number=pivot.get("number"),
            head_age=int(time.time()) - headers[0]["timestamp"] if headers else None,
        )

    def outcome(self, step: str) -> str | None:
        return self.findings[step].outcome if step in self.findings else None

    @property
    def fork_hash(self) -> str:
        return (self.fork_id or "").partition("/")[0]

    @property
    def is_recent(self) -> bool:
        return self.head_age is not None and -MAX_CLOCK_SKEW <= self.head_age <= MAX_HEAD_AGE


@dataclass
class Peer:
    address: str
    samples: list[Sample] = field(default_factory=list)

    @property
    def client(self) -> str | None:
        """The first part of the client ID, such as Geth. Untrusted."""
        return next((sample.client.partition("/")[0] for sample in self.samples if sample.client is not None), None)

    def finding(self, step: str) -> Finding | None:
        """The passed finding if there is one, otherwise the latest."""
        found = [sample.findings[step] for sample in reversed(self.samples) if step in sample.findings]
        return min(found, key=lambda finding: finding.outcome != "passed", default=None)


@dataclass
class Observations:
    network: Network
    # All are by node key.
    peers: dict[str, Peer] = field(default_factory=dict)
    listed: set[str] = field(default_factory=set)
    # For each discovery version, the nodes that responded, with the fork hashes in their records.
    responders: dict[str, dict[str, str | None]] = field(default_factory=lambda: {"discv4": {}, "discv5": {}})
    bootnodes: frozenset[str] = frozenset()
    # Whether listed nodes respond over UDP; tried only if no bootnode does.
    is_udp_open: bool = False
    dns_error: str | None = None
    # The failures of commands that should have printed a result.
    errors: list[str] = field(default_factory=list)
    # Whether the lists are read, and the last crawls have ended.
    is_search_over: bool = False

    def samples(self) -> list[Sample]:
        return [sample for peer in self.peers.values() for sample in peer.samples]

    def fork_ids(self, outcome: str) -> Counter[str]:
        """The number of peers with each fork ID, among those whose comparison had this outcome."""
        own = ({one.fork_id for one in peer.samples if one.fork_id and one.outcome("forkId") == outcome} for peer in self.peers.values())
        return Counter(fork_id for fork_ids in own for fork_id in sorted(fork_ids))

    def discovered(self, *versions: str) -> set[str]:
        """The nodes of this network that discovery has found. They may have passed a fork that Starling doesn't know."""
        forks = set(self.network.forks) | {fork_id.partition("/")[0] for fork_id in self.fork_ids("wrongFork")}
        nodes = {key for version in versions or self.responders for key, fork in self.responders[version].items() if fork in forks}
        return nodes - self.bootnodes

    def confirmed(self) -> list[tuple[str, Sample]]:
        """The samples of recent heads whose pivot another peer has too, each with its node key."""
        recent = [(key, sample) for key, peer in self.peers.items() for sample in peer.samples if sample.is_recent]
        return [(key, one) for key, one in recent if any(other != key and one.pivot_hash in two.hashes for other, two in recent)]

    def passed(self, step: str) -> set[str]:
        """The nodes with which a step was observed."""
        if step == "dns":
            return self.listed
        if step == "discovery":
            return self.discovered()
        if step in DATA_STEPS:
            return {key for key, sample in self.confirmed() if sample.outcome(step) == "passed"}
        return {key for key, peer in self.peers.items() if any(sample.outcome(step) == "passed" for sample in peer.samples)}
