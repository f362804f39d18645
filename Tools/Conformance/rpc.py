#!/usr/bin/env python3
"""The tests of github.com/ethereum/execution-apis against a node of starling.

    ./Tools/conformance rpc --tests FOLDER [--only METHOD] [--verbose]

FOLDER is the directory `tests` of that repository: requests with go-ethereum's responses, and the chain that they are about. The chain is
imported into a new node, which then gets all requests. It prints how many responses are equal for each method, and fails if one differs.

As in ethereum/hive, the text of an error isn't compared. Hive checks a `speconly` test against a schema, and runs its validation script.
Here such a test compares the types of the values. If its script reads the expected response, as those of most traces do, the values are
compared instead, except for the error texts that the specification leaves to the client.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Interop/library"))
from beacon import Engine
from nodes import Network, Node

# Methods that a client need not have. Their tests are skipped if the node doesn't know them.
OPTIONAL_METHODS: set[str] = {"testing_commitBlockV1"}
METHOD_NOT_FOUND: int = -32601
# Fields that depend on a node's settings, and may be absent where only types are compared.
OPTIONAL_FIELDS: set[str] = {"deleteStrategy"}
# The expected results of eth_simulateV1 depend on it.
GAS_CAP: int = 50_000_000


@dataclass
class Case:
    """A file of requests, each with the answer that it must get."""

    path: Path
    is_speconly: bool = False
    script: str = ""
    exchanges: list[tuple[str, Any]] = field(default_factory=list)

    @classmethod
    def read(cls, path: Path) -> "Case":
        text, _, script = path.read_text().partition("\n--\n")
        case, request = cls(path, script=script), ""
        for line in text.splitlines():
            if line.startswith("//"):
                case.is_speconly |= line[2:].strip().startswith("speconly:")
            elif line.startswith(">> "):
                request = line[3:]
            elif line.startswith("<< "):
                case.exchanges.append((request, json.loads(line[3:])))
        return case

    @property
    def method(self) -> str:
        return self.path.parent.name

    @property
    def name(self) -> str:
        return f"{self.method}/{self.path.stem}"

    def compare(self, found: Any, wanted: Any) -> Iterator[str]:
        if self.is_speconly and ".expected" in self.script:
            return differences(without_client_texts(found), without_client_texts(wanted), False)
        return differences(found, wanted, self.is_speconly)


def without_client_texts(value: Any) -> Any:
    """Blanks the texts that a client may choose in a trace: the error of a step or a halted call, and the reason of a Solidity panic."""
    if isinstance(value, list):
        return [without_client_texts(item) for item in value]
    if not isinstance(value, dict):
        return value
    free = {
        "error": "op" in value or value.get("error") != "execution reverted",
        "revertReason": str(value.get("output")).startswith("0x4e487b71"),
    }
    return {name: "*" if free.get(name) and item and isinstance(item, str) else without_client_texts(item) for name, item in value.items()}


def differences(found: Any, wanted: Any, only_kinds: bool, path: str = "") -> Iterator[str]:
    """Where an answer differs, with both values."""
    if isinstance(found, dict) and isinstance(wanted, dict):
        if only_kinds and wanted and all(name[:1].isdigit() for name in wanted):
            # A map by address or number. The keys may differ, and so may the fields of two keys' values.
            shared = found.keys() & wanted.keys()
            if not shared:
                yield f"{path} has none of the keys {', '.join(wanted)[:120]}"
            found, wanted = ({name: each[name] for name in shared} for each in (found, wanted))
        for name in sorted(found.keys() | wanted.keys()):
            if only_kinds and name in OPTIONAL_FIELDS and (name in found) != (name in wanted):
                continue
            if name not in wanted:
                yield f"{path}.{name} isn't wanted"
            elif name not in found:
                yield f"{path}.{name} is missing"
            elif not (path == ".error" and name == "message"):
                yield from differences(found[name], wanted[name], only_kinds, f"{path}.{name}")
    elif isinstance(found, list) and isinstance(wanted, list) and (only_kinds or len(found) == len(wanted)):
        for index, pair in enumerate(zip(found, wanted)):
            yield from differences(*pair, only_kinds, f"{path}[{index}]")
    elif only_kinds and found is not None and wanted is not None:
        number = (int, float)
        if type(found) is not type(wanted) and not (isinstance(found, number) and isinstance(wanted, number)):
            yield f"{path} is a {type(found).__name__}, not a {type(wanted).__name__}"
    elif found != wanted:
        yield f"{path} is {json.dumps(found)[:120]}, not {json.dumps(wanted)[:120]}"


def post(port: int, body: str) -> Any:
    request = urllib.request.Request(f"http://127.0.0.1:{port}", body.encode(), {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=60) as response:
        return json.load(response)


def start(network: Network, program: str, tests: Path) -> Node:
    """A node that has the chain, and whose consensus client has named its last block as final."""
    node = network.new_node("node")
    chain = ["--genesis", str(tests / "genesis.json"), "--datadir", node.folder]
    subprocess.run([program, "db", "import", *chain, str(tests / "chain.rlp")], check=True, capture_output=True)
    command = [program, "node", *chain, "--addr", "127.0.0.1", "--port", str(node.port), "--nodiscover", "--maxpeers", "0"]
    command += ["--http.port", str(node.http), "--http.api", "web3,net,eth,txpool,debug,testing"]
    # A debug build takes longer than the default for some simulations.
    command += ["--rpc.evmtimeout", "60s", "--rpc.gascap", str(GAS_CAP)]
    node.launch([*command, "--engine-port", str(node.engine), "--jwt-secret", node.secret])
    choice = json.loads((tests / "headfcu.json").read_text())
    answer = Engine(node.engine, node.secret).call(choice["method"], *choice["params"])
    assert answer["payloadStatus"]["status"] == "VALID", answer
    return node


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tests", type=Path, required=True, metavar="FOLDER", help="the folder tests of ethereum/execution-apis")
    parser.add_argument("--program", required=True, help="starling; by default it is built")
    parser.add_argument("--only", default="", metavar="METHOD", help="only the tests whose path begins so")
    parser.add_argument("--verbose", action="store_true", help="show how answers differ")
    options = parser.parse_args()
    cases = [case for case in map(Case.read, sorted(options.tests.glob("*/*.io"))) if case.name.startswith(options.only)]
    if not cases:
        sys.exit(f"conformance: there are no tests {options.only} in {options.tests}")
    if empty := [case.name for case in cases if not case.exchanges]:
        sys.exit(f"conformance: these tests have no request with a response: {', '.join(empty)}")
    results: dict[str, list[bool]] = {}
    with tempfile.TemporaryDirectory() as folder, Network(folder) as network:
        node = start(network, options.program, options.tests)
        for case in cases:
            responses = [(post(node.http, request), wanted) for request, wanted in case.exchanges]
            if case.method in OPTIONAL_METHODS and any(one.get("error", {}).get("code") == METHOD_NOT_FOUND for one, _ in responses):
                print(f"optional {case.name}: the node lacks the method")
                continue
            found = [difference for pair in responses for difference in case.compare(*pair)]
            results.setdefault(case.method, []).append(not found)
            if found:
                print(f"differs  {case.name}")
            for difference in found[:8] if options.verbose else []:
                print(f"         {difference}")
    if not results:
        sys.exit("conformance: no test has run")
    width = max(map(len, results))
    for method, outcomes in results.items():
        print(f"{method:{width}}  {sum(outcomes)}/{len(outcomes)}")
    total = [outcome for outcomes in results.values() for outcome in outcomes]
    print(f"{'all':{width}}  {sum(total)}/{len(total)}")
    sys.exit(0 if all(total) else 1)


if __name__ == "__main__":
    main()
