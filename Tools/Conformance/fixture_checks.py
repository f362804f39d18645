"""Checks a group of execution fixtures against a new data directory."""

import re
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPException
from pathlib import Path

from fixture_cases import Case, Group

from beacon import ZERO, Engine, EngineError, amsterdam_attributes
from nodes import Network

SERVER_ERROR: int = -32000
# `db import` also exits with status 1 for errors that don't concern the block.
REFUSAL: re.Pattern[str] = re.compile(r"is rejected: block \d+ \(0x\w+\): (?!the parent)|has no valid block at byte")
# These fail a case. None of them is a verdict on a block.
FAILURES: tuple[type[Exception], ...] = (AssertionError, EngineError, HTTPException, OSError, subprocess.TimeoutExpired)


def expect(condition: object, message: str) -> None:
    if not condition:
        raise AssertionError(message)


class EngineCheck:
    def __init__(self, group: Group, engine: Engine, rpc: Engine) -> None:
        self.group, self.engine, self.rpc = group, engine, rpc
        self.has_built_block: bool = False

    def run(self, case: Case) -> None:
        expect(case.blocks or case.rejected, "the test has no blocks or transactions")
        for number, block in enumerate(case.blocks, 1):
            assert block.call
            response = self.engine.call(*block.call)
            status = "VALID" if block.is_valid else "INVALID"
            expect(response["status"] == status, f"block {number}: expected {status}, got {response}")
        if case.head:
            state = {"headBlockHash": case.head, "safeBlockHash": ZERO, "finalizedBlockHash": ZERO}
            self.engine.call("engine_forkchoiceUpdatedV3", state, None)
            self.expect_block("latest", case.head)
        if case.rejected:
            self.expect_rejection(case)

    def expect_block(self, tag: str, expected: str) -> None:
        found = (self.rpc.call("eth_getBlockByNumber", tag, False) or {}).get("hash")
        expect(found == expected, f"the {tag} block is {found}, expected {expected}")

    def expect_rejection(self, case: Case) -> None:
        # An empty block shows that the transactions cause the error. In the other cases, a system contract may fail in any block.
        if not self.has_built_block and case.reason.startswith("could not apply tx"):
            self.build([])
        try:
            self.build(case.rejected)
        except EngineError as error:
            if error.code != SERVER_ERROR:
                raise
        else:
            raise AssertionError(f"a block was built, expected: {case.reason}")

    def build(self, transactions: list[str]) -> None:
        genesis = self.group.genesis
        timestamp = int(genesis["timestamp"], 16) + 12
        attributes = {
            "timestamp": hex(timestamp),
            "prevRandao": ZERO,
            "suggestedFeeRecipient": "0x" + "11" * 20,
            "withdrawals": [],
            "parentBeaconBlockRoot": ZERO,
        }
        if timestamp >= genesis["config"]["amsterdamTime"]:
            attributes |= amsterdam_attributes(1, int(genesis["gasLimit"], 16))
        self.rpc.call("testing_buildBlockV1", self.group.genesis_hash, attributes, transactions)
        self.has_built_block = True


@contextmanager
def start_node(starling: str, group: Group) -> Iterator[EngineCheck]:
    with tempfile.TemporaryDirectory() as directory:
        network = Network(directory, starling)
        options = ["--nodiscover", "--maxpeers", "0", "--syncmode", "full", "--http.api", "eth,testing"]
        try:
            node = network.start_starling("node", network.write("genesis.json", group.genesis), *options, engine=True)
            # Unlike `Node.call`, this client keeps its connection and reports error codes.
            engine, rpc = Engine(node.engine, node.secret), Engine(node.http, node.secret)
            with closing(engine.connection), closing(rpc.connection):
                check = EngineCheck(group, engine, rpc)
                check.expect_block("earliest", group.genesis_hash)
                yield check
        finally:
            # A clean shutdown would flush a database that is about to be deleted.
            for node in network.nodes:
                if node.process:
                    node.kill()


def check_import(starling: str, group: Group, case: Case) -> None:
    with tempfile.TemporaryDirectory() as directory:
        genesis = Network(directory).write("genesis.json", group.genesis)
        file = Path(directory, "block.rlp")
        command = [starling, "db", "import", str(file), "--genesis", genesis, "--datadir", f"{directory}/node"]
        head = group.genesis_hash
        for number, block in enumerate(case.blocks, 1):
            file.write_bytes(block.rlp)
            result = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
            outcome = f"exit status {result.returncode}: {result.stdout}{result.stderr}"
            if block.is_valid:
                heads = re.findall(r"(?m)^head \d+ (0x\w+)", result.stdout)
                expect(result.returncode == 0 and heads, f"block {number}: expected an import, got {outcome}")
                head = heads[-1]
            else:
                expect(result.returncode == 1 and REFUSAL.search(result.stderr), f"block {number}: expected a refusal, got {outcome}")
        expect(head == case.head, f"the latest block is {head}, expected {case.head}")


def check_group(starling: str, group: Group) -> dict[str, str]:
    """Returns the reason for each failure, by the name of its case."""
    failures: dict[str, str] = {}

    @contextmanager
    def recording(*cases: Case) -> Iterator[None]:
        try:
            yield
        except FAILURES as error:
            failures.update({case.name: " ".join(str(error).split()) or repr(error) for case in cases})

    if shared := [case for case in group.cases if not case.needs_import]:
        with recording(*shared), start_node(starling, group) as check:
            for case in shared:
                with recording(case):
                    check.run(case)
    for case in group.cases:
        if case.needs_import:
            with recording(case):
                check_import(starling, group, case)
    return failures
