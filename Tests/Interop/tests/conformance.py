#!/usr/bin/env python3
"""go-ethereum's conformance suites against a node of starling.

    ./Tools/conformance eth|snap|snap2|discv4|discv5 --devp2p PATH

The suites of eth and snap need a chain, which is imported first: a folder with the files of go-ethereum's
cmd/devp2p/internal/ethtest/testdata. The node uses its built-in EVM and blob verifier. Exits with an error if a test fails.
"""

import argparse
import gzip
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import ETHTEST_CHAIN, Network

# What the node must say that it speaks, and the suite's command.
SUITES = {
    "eth": ("eth/", ["rlpx", "eth-test"]),
    "snap": ("snap/1", ["rlpx", "snap-test"]),
    "snap2": ("snap/2", ["rlpx", "snap2-test"]),
    "discv4": (None, ["discv4", "test"]),
    "discv5": (None, ["discv5", "test"]),
}
PRIVATE = {"chainId": 20_262, "terminalTotalDifficulty": 0, "shanghaiTime": 0}


class Conformance(Network):
    def __init__(self, options, folder):
        super().__init__(folder, options.starling)
        self.options = options

    def command(self, *arguments):
        return subprocess.run([self.starling, *arguments], capture_output=True, text=True, check=False)

    def start_node(self):
        """A node that has the chain, and the folder with the unpacked files of that."""
        chain = Path(self.folder, "files")
        chain.mkdir()
        for file in Path(self.options.chain).iterdir():
            content = file.read_bytes()
            if file.suffix == ".gz":
                content = gzip.decompress(content)
            (chain / file.name.removesuffix(".gz")).write_bytes(content)
        genesis = chain / "genesis.json"
        target = ["--genesis", str(genesis), "--datadir", os.path.join(self.folder, "node")]
        imported = self.command("db", "import", str(chain / "chain.rlp"), *target)
        if imported.returncode != 0:
            sys.exit(f"the chain can't be imported: {imported.stdout}{imported.stderr}")
        self.ok(f"chain imported, {imported.stdout.splitlines()[-1]}")
        return self.start_starling("node", str(genesis), "--nodiscover", engine=True), chain

    def run(self):
        suite = self.options.suite
        capability, command = SUITES[suite]
        if capability:
            node, chain = self.start_node()
            spoken = self.command("rlpx", "ping", node.enode).stdout
            if capability not in spoken:
                sys.exit(f"this starling doesn't offer {capability}: nothing was tested")
            secret = Path(node.secret).read_text().strip()
            command += ["--chain", str(chain), "--node", node.enode, "--jwtsecret", secret]
            command += ["--engineapi", f"http://127.0.0.1:{node.engine}"]
        else:
            forks = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london"
            config = {**{f"{fork}Block": 0 for fork in forks.split()}, **PRIVATE}
            genesis = {"config": config, "gasLimit": hex(30_000_000), "difficulty": "0x0", "alloc": {}}
            node = self.start_starling("node", self.write("genesis.json", genesis))
            if suite == "discv4":
                command += ["--remote", node.enode]
            else:
                if "discv5" not in self.command("node", "--help").stdout + self.command("--help").stdout:
                    sys.exit("this starling has no discv5: nothing was tested")
                command += [node.call("admin_nodeInfo")["enr"]]
        if self.options.run:
            command += ["--run", self.options.run]
        return self.report([self.options.devp2p, *command])

    def report(self, command):
        """Shows one line a test; of a failed one the last things that it said."""
        suite = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        passed, failed, said = 0, 0, []
        for line in suite.stdout:
            result = re.match(r"-- (OK|FAIL|RUN) (\S+)", line)
            if not result:
                said.append(" ".join(line.split()))
                continue
            if result[1] == "OK":
                passed += 1
                self.ok(result[2])
            elif result[1] == "FAIL":
                failed += 1
                faults = [text for text in said if re.search("failed|wrong|error", text)] or said[-8:]
                print(f"MISS          {result[2]}: {'; '.join(faults)[:600]}", flush=True)
            said = []
        suite.wait()
        if passed + failed == 0:
            sys.exit(f"the suite has tested nothing: {'; '.join(said[-8:])}")
        print(f"{self.options.suite}: {passed}/{passed + failed} passed")
        if failed == 0 and suite.returncode != 0:
            sys.exit(f"devp2p exited with status {suite.returncode}: {'; '.join(said[-8:])}")
        return failed == 0


def main():
    parser = argparse.ArgumentParser(prog="conformance", description=__doc__.split("\n")[0])
    parser.add_argument("suite", choices=SUITES)
    parser.add_argument("--devp2p", required=True, metavar="PATH", help="go-ethereum's program devp2p")
    parser.add_argument("--chain", default=ETHTEST_CHAIN, metavar="FOLDER", help="the chain (%(default)s)")
    parser.add_argument("--run", metavar="PATTERN", help="only the tests whose names match")
    parser.add_argument("--starling", required=True, metavar="PATH", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if SUITES[options.suite][0] and not Path(options.chain, "genesis.json").is_file():
        parser.error(f"{options.chain} has no genesis.json; set --chain to go-ethereum's cmd/devp2p/internal/ethtest/testdata")
    with tempfile.TemporaryDirectory() as folder, Conformance(options, folder) as run:
        passed = run.run()
    sys.exit(0 if passed else 1)


if __name__ == "__main__":
    main()
