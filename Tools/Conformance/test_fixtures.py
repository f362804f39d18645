"""Checks that the fixture runner fails on tampered fixtures, and on errors that aren't refusals.

    STARLING=PATH "$(Tests/Interop/python safe-pysha3)" Tools/Conformance/test_fixtures.py
"""

import io
import lzma
import os
import sys
import tempfile
import unittest
from contextlib import nullcontext, redirect_stdout
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock, patch

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Interop/library"))
from fixture_cases import Block, Case, Group, read_lines
from fixture_checks import EngineCheck, check_group
from fixtures import FIXTURES, READERS, main, run

from beacon import ZERO, EngineError

GENESIS: dict = {"timestamp": "0x0", "gasLimit": "0x1000000", "config": {"amsterdamTime": 0}}
INVALID: Case = Case("invalid", [Block(False, ["engine_newPayloadV5"])])
REJECTED: Case = Case("rejected", [], rejected=["0x00"], reason="could not apply tx 0")


def error(code: int) -> EngineError:
    return EngineError({"code": code, "message": "an error"})


def sample(fork: str) -> list[Group]:
    return list(READERS[fork](read_lines(FIXTURES / f"{fork}.jsonl.xz", is_sample=True)))


def inverted(case: Case) -> Case:
    last = case.blocks[-1]
    return replace(case, name=f"inverted {case.name}", blocks=[*case.blocks[:-1], replace(last, is_valid=not last.is_valid)])


class MissingVerdicts(unittest.TestCase):
    def passes(self, case: Case, *responses: object) -> bool:
        group, client = Group(GENESIS, ZERO, [case]), Mock(call=Mock(side_effect=responses))
        with patch("fixture_checks.start_node", return_value=nullcontext(EngineCheck(group, client, client))):
            return not check_group("", group)

    def test_only_a_verdict_is_a_refusal(self) -> None:
        self.assertTrue(self.passes(INVALID, {"status": "INVALID"}))
        self.assertTrue(self.passes(REJECTED, {}, error(-32000)))
        self.assertFalse(self.passes(REJECTED, error(-32000), error(-32000)))
        for response in (error(-32601), error(-32602), error(-32603), ConnectionResetError(), TimeoutError(), {"status": "SYNCING"}):
            self.assertFalse(self.passes(INVALID, response), response)
            self.assertFalse(self.passes(REJECTED, {}, response), response)

    def test_empty_case(self) -> None:
        self.assertFalse(self.passes(Case("empty", [])))

    def test_binary_that_only_exits(self) -> None:
        group = Group(GENESIS, ZERO, [INVALID, *(Case(str(valid), [Block(valid, None)], ZERO) for valid in (True, False))])
        for binary in ("true", "false"):
            with redirect_stdout(io.StringIO()) as output:
                self.assertFalse(run(binary, "osaka", [group]))
            self.assertIn("0/3 passed", output.getvalue())

    def test_missing_and_empty_files(self) -> None:
        with tempfile.TemporaryDirectory() as directory, redirect_stdout(io.StringIO()):
            arguments = ["--starling", "true", "--tests", directory]
            self.assertEqual(main(arguments), 1)
            for content in (b"", lzma.compress(b"")):
                for fork in READERS:
                    Path(directory, f"{fork}.jsonl.xz").write_bytes(content)
                self.assertEqual(main(arguments), 1)


@unittest.skipUnless(FIXTURES.is_dir(), "no vectors")
class TamperedFixtures(unittest.TestCase):
    def expect_failures(self, group: Group, intact: list[Case], tampered: list[Case]) -> None:
        failures = check_group(os.environ["STARLING"], replace(group, cases=intact + tampered))
        self.assertEqual(set(failures), {case.name for case in tampered}, failures)
        for reason in failures.values():
            self.assertIn("expected", reason)

    def test_osaka(self) -> None:
        groups = {(group.cases[0].expects_refusal, group.cases[0].needs_import): group for group in sample("osaka")}
        for group in groups.values():
            case = group.cases[0]
            self.expect_failures(group, [case], [inverted(case)])
        group = groups[False, False]
        case = group.cases[0]
        self.expect_failures(replace(group, genesis_hash=ZERO), [], [case])
        imported = replace(case, name="imported", blocks=[replace(block, call=None) for block in case.blocks])
        wrong_heads = [replace(one, head="0x" + "11" * 32) for one in (case, imported)]
        self.expect_failures(group, [], [inverted(imported), *wrong_heads])

    def test_amsterdam(self) -> None:
        group = sample("amsterdam")[0]
        valid = next(case for case in group.cases if not case.expects_refusal)
        rejected = next(case for case in group.cases if case.rejected)
        accepted = replace(rejected, name="valid transactions", rejected=valid.blocks[0].call[1]["transactions"])
        self.expect_failures(group, [valid, rejected], [inverted(valid), accepted])


if __name__ == "__main__":
    if not FIXTURES.is_dir():
        print(f"SKIPPED: tampered execution fixtures: no vectors in {FIXTURES}")
    unittest.main()
