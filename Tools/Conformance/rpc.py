#!/usr/bin/env python3
"""The tests of github.com/ethereum/execution-apis against a node of starling.

    ./Tools/conformance rpc --tests FOLDER [--only METHOD] [--verbose]

FOLDER is the folder `tests` of that repository: requests with the answers of go-ethereum, and the chain that they are about. The chain is
imported into a new node, which then answers all requests. It prints how many answers are equal for each method, and ends with an error if
one differs. As in ethereum/hive, the words of an error aren't compared, and where a test says `speconly`, only the kinds of the values are.
"""

import argparse
import base64
import hashlib
import hmac
import json
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Interop/library"))
from nodes import Network, Node

# Answers that differ, by the beginning of the test's path, each with a reason that holds for every user.
KNOWN: dict[str, str] = {
    "eth_capabilities/": "the answer is about the node, which keeps other data than go-ethereum",
}


@dataclass
class Case:
    """A file of requests, each with the answer that it must get."""

    path: Path
    is_about_kinds: bool = False
    exchanges: list[tuple[str, Any]] = field(default_factory=list)

    @classmethod
    def read(cls, path: Path) -> "Case":
        case, request = cls(path), ""
        for line in path.read_text().splitlines():
            if line.startswith("//"):
                case.is_about_kinds |= line[2:].strip().startswith("speconly:")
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


def differences(found: Any, wanted: Any, only_kinds: bool, path: str = "") -> Iterator[str]:
    """Where an answer differs, with both values."""
    if isinstance(found, dict) and isinstance(wanted, dict):
        if only_kinds and wanted and all(name[:1].isdigit() for name in wanted):
            # Addresses and numbers, each with a value of the same kind.
            found, wanted = {"*": next(iter(found.values()), None)}, {"*": next(iter(wanted.values()))}
        for name in sorted(found.keys() | wanted.keys()):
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


def post(port: int, body: str, token: str | None = None) -> Any:
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    request = urllib.request.Request(f"http://127.0.0.1:{port}", body.encode(), headers)
    with urllib.request.urlopen(request, timeout=60) as response:
        return json.load(response)


def engine_token(secret: Path) -> str:
    """What a consensus client proves itself with: a JSON Web Token of this moment."""

    def text(content: bytes) -> str:
        return base64.urlsafe_b64encode(content).rstrip(b"=").decode()

    head = text(b'{"alg":"HS256","typ":"JWT"}') + "." + text(json.dumps({"iat": int(time.time())}).encode())
    key = bytes.fromhex(secret.read_text().strip().removeprefix("0x"))
    return head + "." + text(hmac.digest(key, head.encode(), hashlib.sha256))


def start(network: Network, program: str, tests: Path) -> Node:
    """A node that has the chain, and whose consensus client has named its last block as final."""
    node = network.new_node("node")
    chain = ["--genesis", str(tests / "genesis.json"), "--datadir", node.folder]
    subprocess.run([program, "db", "import", *chain, str(tests / "chain.rlp")], check=True, capture_output=True)
    command = [program, "node", *chain, "--addr", "127.0.0.1", "--port", str(node.port), "--nodiscover", "--maxpeers", "0"]
    command += ["--http.port", str(node.http), "--http.api", "web3,net,eth,txpool,debug,testing"]
    # A debug build takes longer than the default for some simulations.
    command += ["--rpc.evmtimeout", "60s"]
    node.launch([*command, "--engine-port", str(node.engine), "--jwt-secret", node.secret])
    answer = post(node.engine, (tests / "headfcu.json").read_text(), engine_token(Path(node.secret)))
    assert answer["result"]["payloadStatus"]["status"] == "VALID", answer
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
    has_unknown = False
    with tempfile.TemporaryDirectory() as folder, Network(folder) as network:
        node = start(network, options.program, options.tests)
        for case in cases:
            found = [
                difference
                for request, wanted in case.exchanges
                for difference in differences(post(node.http, request), wanted, case.is_about_kinds)
            ]
            results.setdefault(case.method, []).append(not found)
            if not found:
                continue
            reason = next((why for name, why in KNOWN.items() if case.name.startswith(name)), None)
            has_unknown |= reason is None
            print(f"{'known' if reason else 'differs'}  {case.name}" + (f": {reason}" if reason else ""))
            for difference in found[:8] if options.verbose else []:
                print(f"         {difference}")
    width = max(map(len, results))
    for method, outcomes in results.items():
        print(f"{method:{width}}  {sum(outcomes)}/{len(outcomes)}")
    total = [outcome for outcomes in results.values() for outcome in outcomes]
    print(f"{'all':{width}}  {sum(total)}/{len(total)}")
    sys.exit(1 if has_unknown else 0)


if __name__ == "__main__":
    main()
