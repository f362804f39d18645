#!/usr/bin/env python3
"""Compares the built-in networks with go-ethereum's: genesis hash, chain configuration, bootnodes and DNS node lists.

    ./Tools/conformance networks --go-ethereum DIRECTORY [--genesis DIRECTORY]

It reads only the directory `params` of go-ethereum's source code, and needs neither a build nor a network connection.

exit codes: 0 if every difference is deliberate, 1 if not, 2 if the data can't be read.
"""

import argparse
import json
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# The deliberate differences, by network and subject, each with its reason. One that no longer exists fails the comparison.
DELIBERATE: dict[tuple[str, str], str] = {
    ("bloatnet", "network"): "it is a benchmark copy of mainnet, without bootnodes of its own",
    ("devnet", "network"): "it is Starling's own private chain",
    ("holesky", "network"): "go-ethereum removed it in August 2026, but `--network holesky` is a released option",
    ("v5", "network"): "V5Bootnodes is a list of mostly consensus clients, and Starling starts discv5 from a network's own bootnodes",
}
# Keys of a chain configuration that have no effect on a proof-of-stake network. Every other key is compared, known or not.
IGNORED_KEYS: set[str] = {"chainName", "consensus", "ethash"}
# Of the DNS lists that go-ethereum can name, its nodes use this one.
DNS_LIST: str = "all"


class DataError(Exception):
    """The data isn't in the expected place or format."""


@dataclass(frozen=True)
class Network:
    genesis_hash: str
    config: dict[str, Any]
    # Enode URLs, ENRs and the URLs of DNS node lists.
    contacts: list[str]


@dataclass(frozen=True)
class Difference:
    network: str
    subject: str
    fact: str
    remedy: str


def read_json(path: Path, key: str | None = None) -> Any:
    try:
        content = json.loads(path.read_text())
        return content[key] if key else content
    except (OSError, ValueError, KeyError) as error:
        raise DataError(f"can't read {path}: {error!r}") from error


def read_built_in(directory: Path) -> Network:
    contacts = re.sub("#.*", "", (directory / "bootnodes.txt").read_text()).replace(",", " ").split()
    return Network(read_json(directory / "expected.json", "hash"), read_json(directory / "genesis.json", "config"), contacts)


class GoEthereum:
    """The networks in go-ethereum's package `params`."""

    def __init__(self, root: Path) -> None:
        self.directory = root / "params"
        text = "\n".join(path.read_text() for path in sorted(self.directory.glob("*.go")) if not path.stem.endswith("_test"))
        # Removes the comments. Strings are matched too, because URLs contain `//`.
        self.code = re.sub(r'("(?:\\.|[^"\\\n])*"|`[^`]*`)|//[^\n]*|/\*.*?\*/', lambda found: found[1] or "", text, flags=re.DOTALL)
        self.hashes = self.by_network(r'(\w+)GenesisHash\s*=\s*common\.HexToHash\("(0x[0-9a-fA-F]{64})"\)')
        self.config_files = self.by_network(r'(\w+)ChainConfig\s*=\s*readChainSpec\("([^"]+)"\)')
        self.bootnodes = self.by_network(r"(\w+)Bootnodes\s*=\s*\[\]string\{([^}]*)\}")
        self.dns_names = self.by_network(r'case (\w+)GenesisHash:\s*net = "([^"]+)"')
        self.names = {*self.hashes, *self.config_files, *self.bootnodes, *self.dns_names}
        if not self.names:
            raise DataError(f"found no network in {self.directory}")

    def by_network(self, pattern: str) -> dict[str, str]:
        return {name.lower(): value for name, value in re.findall(pattern, self.code)}

    def network(self, name: str) -> Network:
        tables = {"genesis hash": self.hashes, "configuration": self.config_files, "bootnodes": self.bootnodes, "DNS list": self.dns_names}
        if missing := [what for what, table in tables.items() if not table.get(name, "").strip()]:
            raise DataError(f"found no {' and no '.join(missing)} for {name} in {self.directory}")
        entries = [entry.strip() for entry in self.bootnodes[name].split(",") if entry.strip()]
        if unknown := [entry for entry in entries if not re.fullmatch(r'"(enode://|enr:)[^"]+"', entry)]:
            raise DataError(f"a bootnode of {name} in {self.directory} is neither an enode URL nor an ENR: {unknown[0]}")
        contacts = [*(entry.strip('"') for entry in entries), self.dns_url(self.dns_names[name])]
        return Network(self.hashes[name], read_json(self.directory / self.config_files[name]), contacts)

    def dns_url(self, name: str) -> str:
        """Evaluates the string concatenation at the end of `KnownDNSNetwork`."""
        values = dict(re.findall(r'const (\w+) = "([^"]*)"', self.code)) | {"protocol": DNS_LIST, "net": name}
        result = re.search(r"func KnownDNSNetwork\(.*?\n\treturn ([^\n]+)\n\}", self.code, re.DOTALL)
        terms = [term.strip() for term in result[1].split("+")] if result else []
        url = "".join(term.strip('"') if term.startswith('"') else values.get(term, "?") for term in terms)
        if not re.fullmatch(r"enrtree://\w+@[\w.-]+", url):
            raise DataError(f"can't evaluate KnownDNSNetwork in {self.directory}")
        return url


def settings(config: dict[str, Any]) -> dict[str, Any]:
    """Flattens a chain configuration, and omits the keys that only repeat a default."""
    found = {key: value for key, value in config.items() if key not in IGNORED_KEYS and value is not None}
    if "daoForkBlock" not in found:
        found.pop("daoForkSupport", None)
    if found.get("eip170Block") == found.get("eip158Block"):
        found.pop("eip170Block", None)
    # A fork without blob parameters inherits those of the previous fork.
    inherited = None
    for fork, blobs in sorted(found.pop("blobSchedule", {}).items(), key=lambda entry: config.get(f"{entry[0]}Time") or 0):
        if blobs != inherited:
            found[f"blobSchedule.{fork}"] = blobs
        inherited = blobs
    return {key: value.lower() if isinstance(value, str) else value for key, value in found.items()}


def compare(name: str, ours: Network, theirs: Network) -> Iterator[Difference]:
    def values(our: Any, their: Any) -> str:
        our_text, their_text = ("none" if value is None else json.dumps(value, sort_keys=True) for value in (our, their))
        return f"Starling has {our_text}, go-ethereum has {their_text}"

    if ours.genesis_hash.lower() != theirs.genesis_hash.lower():
        yield Difference(name, "genesis hash", values(ours.genesis_hash, theirs.genesis_hash), f"Replace Genesis/{name}/genesis.json.")
    our_settings, their_settings = settings(ours.config), settings(theirs.config)
    for key in sorted(our_settings.keys() | their_settings.keys()):
        if our_settings.get(key) != their_settings.get(key):
            remedy = f"Update Genesis/{name}/genesis.json and expected.json. If Starling lacks this setting's rules, implement them first."
            yield Difference(name, key, values(our_settings.get(key), their_settings.get(key)), remedy)
    for holder, contacts, others, action in (
        ("go-ethereum", theirs.contacts, ours.contacts, "Add it to"),
        ("Starling", ours.contacts, theirs.contacts, "Remove it from"),
    ):
        for contact in contacts:
            if contact not in others:
                kind = "DNS list" if contact.startswith("enrtree:") else "bootnode"
                yield Difference(name, f"{kind} {contact}", f"only {holder} has it", f"{action} Genesis/{name}/bootnodes.txt.")


def differences(genesis: Path, upstream: GoEthereum) -> tuple[list[str], list[Difference]]:
    """Returns the networks that both clients have, and all differences."""
    built_in = {path.parent.name for path in genesis.glob("*/genesis.json")}
    shared = sorted(built_in & upstream.names)
    if not shared:
        raise DataError(f"{genesis} and {upstream.directory} have no network in common")
    found = [Difference(name, "network", "only go-ethereum has it", "Add it to Genesis.") for name in sorted(upstream.names - built_in)]
    found += [Difference(name, "network", "only Starling has it", "Check whether it still runs.") for name in sorted(built_in - upstream.names)]
    for name in shared:
        found += compare(name, read_built_in(genesis / name), upstream.network(name))
    return shared, found


def report(shared: list[str], found: list[Difference], deliberate: dict[tuple[str, str], str]) -> bool:
    """Prints the result, and returns whether the comparison has passed."""
    failures = []
    for difference in found:
        text = f"{difference.network}: {difference.subject}: {difference.fact}"
        if reason := deliberate.get((difference.network, difference.subject)):
            print(f"{text} (deliberate: {reason})")
        else:
            failures.append((difference.network, f"{text}. {difference.remedy}"))
    for network, subject in sorted(deliberate.keys() - {(difference.network, difference.subject) for difference in found}):
        failures.append((network, f"{network}: {subject}: no longer differs. Remove it from DELIBERATE."))
    for name in shared:
        if name not in dict(failures):
            print(f"{name}: the genesis hash, configuration, bootnodes and DNS list match")
    for _, text in failures:
        print(f"error: {text}")
    if failures:
        print("If a difference is intended, add it with its reason to DELIBERATE in Tools/Conformance/networks.py.")
    return not failures


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="conformance networks", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--go-ethereum", type=Path, required=True, metavar="DIRECTORY", help="a checkout of ethereum/go-ethereum")
    default = Path(__file__).resolve().parents[2] / "Genesis"
    parser.add_argument("--genesis", type=Path, default=default, metavar="DIRECTORY", help="the built-in networks (default: Genesis)")
    options = parser.parse_args(arguments)
    try:
        shared, found = differences(options.genesis, GoEthereum(options.go_ethereum))
    except (DataError, OSError) as error:
        print(f"error: {error}. Check the paths. If go-ethereum's layout has changed, update Tools/Conformance/networks.py.", file=sys.stderr)
        return 2
    return 0 if report(shared, found, DELIBERATE) else 1


if __name__ == "__main__":
    sys.exit(main())
