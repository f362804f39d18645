"""The comparisons with other projects' data in Tools/Conformance, on small invented inputs."""

import contextlib
import io
import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tools/Conformance"))

import networks
import rpc

HASH = "0x" + "ab" * 32
SMALL, LARGE = {"target": 1, "max": 2}, {"target": 3, "max": 4}
CONFIG = {
    "chainId": 7,
    "eip158Block": 5,
    "cancunTime": 100,
    "osakaTime": 200,
    "bpo1Time": 300,
    "terminalTotalDifficulty": 10**22,
    "depositContractAddress": "0x" + "dd" * 20,
    "blobSchedule": {"bpo1": LARGE, "cancun": SMALL},
}
CODE = f"""
var WrenGenesisHash = common.HexToHash("{HASH}")
var WrenChainConfig = readChainSpec("specs/wren.json")
var WrenBootnodes = []string{{
\t"enr:first", // a comment, with a }} and a "quote
\t// "enr:retired",
\t"enode://second@192.0.2.1:1", /* "enr:other" */
}}
const signer = "enrtree://KEY@"
func KnownDNSNetwork(hash Hash, protocol string) string {{
\tswitch hash {{
\tcase WrenGenesisHash:
\t\tnet = "wren"
\t}}
\treturn signer + protocol + "." + net + ".example.org"
}}
"""
CONTACTS = "# enr:commented\nenr:first\nenode://second@192.0.2.1:1  # second\nenrtree://KEY@all.wren.example.org\n"


class Networks(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.deliberate = self.enterContext(mock.patch.object(networks, "DELIBERATE", {}))
        self.write("Genesis/wren/genesis.json", {"config": CONFIG})
        self.write("Genesis/wren/expected.json", {"hash": HASH})
        self.write("Genesis/wren/bootnodes.txt", CONTACTS)

    def write(self, name, content):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def expect(self, status, *texts, code=CODE, **changes):
        """Compares with an upstream that has this code, and these changes to its configuration."""
        self.write("params/all.go", code)
        self.write("params/specs/wren.json", CONFIG | changes)
        output = io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
            found = networks.main(["--go-ethereum", str(self.root), "--genesis", str(self.root / "Genesis")])
        self.assertEqual(found, status, output.getvalue())
        for text in texts:
            self.assertIn(text, output.getvalue())

    def test_equal_networks_pass(self):
        self.expect(0, "wren: the genesis hash")

    def test_spellings_of_one_configuration_pass(self):
        schedule = CONFIG["blobSchedule"] | {"osaka": SMALL}
        self.expect(0, blobSchedule=schedule, eip170Block=5, daoForkSupport=True, ethash={}, depositContractAddress="0x" + "DD" * 20)

    def test_every_setting_is_compared(self):
        changes = {"chainId": 8, "osakaTime": 201, "cancunTime": None, "eip170Block": 6, "terminalTotalDifficulty": 10**22 + 1}
        for key, value in (changes | {"depositContractAddress": "0x" + "ee" * 20}).items():
            self.expect(1, f"error: wren: {key}: ", "Genesis/wren/genesis.json", **{key: value})

    def test_unknown_fork_differs(self):
        self.expect(1, "zanzibarTime: Starling has none, go-ethereum has 400", zanzibarTime=400)
        self.expect(1, "zanzibarBlock: Starling has none, go-ethereum has 0", zanzibarBlock=0)

    def test_blob_parameters_differ(self):
        self.expect(1, "blobSchedule.osaka", blobSchedule=CONFIG["blobSchedule"] | {"osaka": LARGE})
        self.expect(1, "blobSchedule.bpo1", blobSchedule={"cancun": SMALL, "bpo1": LARGE | {"max": 5}})
        self.expect(1, "blobSchedule.bpo1", blobSchedule={"cancun": SMALL})

    def test_genesis_hash_differs(self):
        self.expect(1, "wren: genesis hash", code=CODE.replace("abab", "cdcd"))

    def test_bootnodes_differ(self):
        texts = ["192.0.2.1:2: only go-ethereum has it. Add", "192.0.2.1:1: only Starling has it. Remove"]
        self.expect(1, *texts, code=CODE.replace("192.0.2.1:1", "192.0.2.1:2"))

    def test_dns_lists_differ(self):
        for old, new in [("KEY", "OTHER"), ("example.org", "example.net"), ('"wren"', '"tit"')]:
            self.expect(1, "DNS list enrtree://KEY@all.wren.example.org: only Starling", code=CODE.replace(old, new))

    def test_added_and_dropped_networks_differ(self):
        for line in CODE.replace("Wren", "Lark").splitlines()[1:3]:
            self.expect(1, "lark: network: only go-ethereum", code=CODE + line)
        shutil.copytree(self.root / "Genesis/wren", self.root / "Genesis/dodo")
        self.expect(1, "dodo: network: only Starling")

    def test_deliberate_difference_needs_a_reason_and_must_exist(self):
        self.deliberate["wren", "osakaTime"] = ""
        self.expect(1, osakaTime=201)
        self.deliberate["wren", "osakaTime"] = "it was postponed"
        self.expect(0, "it was postponed", osakaTime=201)
        self.expect(1, "chainId", osakaTime=201, chainId=8)
        self.expect(1, "no longer differs")

    def test_unreadable_data_fails(self):
        self.expect(2, "found no network", code="")
        self.expect(2, "no network in common", code=CODE.replace("Wren", "Lark"))
        for old in ["HexToHash", "readChainSpec", "specs/wren", "[]string", '"enr:first"', "net =", "KnownDNSNetwork", "const signer"]:
            self.expect(2, "update Tools/Conformance/networks.py", code=CODE.replace(old, "changed"))


class Responses(unittest.TestCase):
    def differences(self, found, wanted, comment="", script=""):
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(f"// {comment}\n>> {{}}\n<< {json.dumps({'result': wanted})}\n--\n{script}\n<< 1\n")
            file.flush()
            case = rpc.Case.read(Path(file.name))
        [(_, response)] = case.exchanges
        return list(case.compare({"result": found}, response))

    def test_only_speconly_tests_ignore_values(self):
        self.assertTrue(self.differences({"gas": "0x1"}, {"gas": "0x2"}))
        self.assertFalse(self.differences({"gas": "0x1"}, {"gas": "0x2"}, "speconly: x"))
        self.assertTrue(self.differences({"gas": 1}, {"gas": "0x2"}, "speconly: x"))
        self.assertTrue(self.differences({}, {"gas": "0x2"}, "speconly: x"))

    def test_maps_are_compared_by_their_shared_keys(self):
        wanted = {"1": {"gasPrice": "0x1"}, "2": {"tip": "0x1"}}
        self.assertFalse(self.differences({"2": {"tip": "0x2"}, "3": {}}, wanted, "speconly: x"))
        for found in ({}, {"3": {"tip": "0x1"}}, {"2": {"gasPrice": "0x1"}}):
            self.assertTrue(self.differences(found, wanted, "speconly: x"))

    def test_traces_may_differ_only_in_error_texts(self):
        def differ(found, wanted):
            return self.differences([found], [wanted], "speconly: x", "check(message.expected)")

        step = {"op": "ADD", "gas": 1, "error": "one text"}
        self.assertFalse(differ(step | {"error": "another"}, step))
        for other in (step | {"gas": 2}, step | {"error": ""}, {"op": "ADD", "gas": 1}):
            self.assertTrue(differ(other, step))
        self.assertTrue(differ({"error": "halted"}, {"error": "execution reverted"}))
        for output, is_compared in (("0x4e487b71", False), ("0x08c379a0", True)):
            self.assertEqual(bool(differ({"output": output, "revertReason": "a"}, {"output": output, "revertReason": "b"})), is_compared)


if __name__ == "__main__":
    unittest.main()
