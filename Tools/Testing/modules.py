"""The tier of each Swift test module."""

import re
from collections import Counter
from pathlib import Path


def named(names: str) -> list[str]:
    return [f"{name}Tests" for name in names.split()]


# The default tier: deterministic, and quick without optimization. In each list, the slowest modules come first.
UNIT: list[str] = named("""
    Discovery Consensus Gossip Storage EthWire KeyValue PeerBook Blocks DevP2P Trie RLP Execution RLPx BlockFiles Genesis Topics
    FuzzReplay NAT Admission Applications Archives Bencode Curves EVM EthCrypto Faults Files Format VirtualNetwork NodeCore NodeLists
    NodeRecord Primitives CapabilityPlugins Crypto
""")
# The integration tier: simulations and long chains, which keep a core busy.
COMPUTE: list[str] = named("Signing Scenario Models Sync Fuzzer EthNode DHT Torrent ChainImport Voting Snapshot")
# The integration tier: sockets and processes, which mostly wait.
NETWORK: list[str] = named("Cluster NodeRPC Program Runtime BitTorrent P2P History Names OwnChain Recording QUIC Techniques Examples")
ALL: list[str] = NETWORK + COMPUTE + UNIT
# The nightly tier takes these modules and slow suites from the two lists above: propagation models, teaching examples and campaigns.
NIGHTLY: list[str] = [*named("Models Techniques"), "ScenarioTests.DialShareTests", "SigningTests.LongSequenceTests"]
# Modules and suites whose fixtures follow `TestFork`. The nightly tier runs them on Amsterdam.
ON_EACH_FORK: list[str] = ["NodeRPCTests", "ConsensusTests.BuilderTests"]
# Suites that take minutes. Each is a part of its own, so that its module doesn't outlast all other parts.
SLOW_SUITES: dict[str, list[str]] = {
    "ScenarioTests": ["SentryTests", "ScenarioRunTests", "PlaybookTests", "DialShareTests"],
    "ClusterTests": ["OwnConsensusTests", "ClusterControlTests", "StepTests"],
    "SigningTests": ["LongSequenceTests"],
}
# Modules whose tests must run serially, because they have timeouts, or measure or limit the whole process.
SERIAL: list[str] = NETWORK + named("DevP2P EthNode EthWire Files KeyValue PeerBook Snapshot")


def tier_errors(tests: Path, assigned: list[str]) -> list[str]:
    """Checks that each directory with Swift tests is in exactly one tier."""
    found = {
        file.relative_to(tests).parts[1]
        for file in tests.rglob("*.swift")
        if re.search(r"(?m)^\s*(@\w+\s+)*@Test\b", file.read_text(encoding="utf-8"))
    }
    return [
        *(f"{name} belongs to no tier" for name in sorted(found - set(assigned))),
        *(f"{name} is in a tier, but has no tests" for name in sorted(set(assigned) - found)),
        *(f"{name} is listed {count} times" for name, count in Counter(assigned).items() if count > 1),
    ]


def matching(pattern: re.Pattern[str], tests: Path, modules: list[str]) -> list[str]:
    """Returns the modules that may have a test whose ID, `MODULE.SUITE/FUNCTION()/FILE`, matches. Only those need compiling."""

    def may_match(module: str, file: Path) -> bool:
        text = file.read_text(encoding="utf-8")
        suites = [f"{name}/" for name in re.findall(r"\b(?:struct|class|enum|extension) (\w+)", text)]
        functions = re.findall(r"(?s)@Test\b.*?\bfunc (\w+)", text)
        return any(pattern.search(f"{module}.{suite}{name}()/{file.name}") for suite in ["", *suites] for name in functions)

    if pattern.pattern in modules:
        return [pattern.pattern]
    return [module for module in modules if any(may_match(module, file) for file in tests.glob(f"*/{module}/**/*.swift"))]
