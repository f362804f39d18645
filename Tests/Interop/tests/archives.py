#!/usr/bin/env python3
"""Exchanges ere files with go-ethereum in both directions.

For each chain, both clients execute the blocks and export them. The files must have the same names and entries, and each client
must import the other's. go-ethereum lacks QBFT, so that chain goes only from one starling to another.
"""

import argparse
import shutil
import struct
import subprocess
import tempfile
from pathlib import Path

import cramjam

import chains
import geth
from coding import content, split
from nodes import ETHTEST_CHAIN, VECTORS, Network, wait_for

HEADER, BODY, RECEIPTS, INDEX = 0x03, 0x04, 0x0A, 0x3267
# PUSH1 0 PUSH1 0 LOG0, and an invalid instruction.
LOGGING, FAILING = "0x60006000a0", "0xfe"


def run(*command: str | Path) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"{command}:\n{result.stdout}{result.stderr[-2000:]}"
    return result.stdout


def entries(path: Path) -> list[tuple[int, bytes]]:
    """The decompressed entries of a file, without the index's offsets: the clients' compressors give different sizes."""
    data, position, found = path.read_bytes(), 0, []
    while position < len(data):
        kind, size = struct.unpack_from("<HI", data, position)
        value = data[position + 8 : position + 8 + size]
        if kind in (HEADER, BODY, RECEIPTS):
            value = bytes(cramjam.snappy.decompress(value))
        found.append((kind, value[:8] + value[-16:] if kind == INDEX else value))
        position += 8 + size
    return found


def archives(directory: Path) -> list[Path]:
    return sorted(directory.glob("*.ere"))


class Exchange(Network):
    def db(self, genesis: Path, datadir: str, *arguments: str | Path) -> str:
        return run(self.starling, "db", *arguments, "--genesis", genesis, "--datadir", Path(self.folder, datadir))

    def geth_command(self, genesis: Path, datadir: str, *arguments: str | Path) -> None:
        command = [self.geth, "--datadir", Path(self.folder, datadir), "--cache", "128"]
        if not Path(self.folder, datadir).exists():
            run(*command, "init", genesis)
        run(*command, *arguments)

    def export(self, genesis: Path, datadir: str) -> list[Path]:
        self.db(genesis, datadir, "export", "--format", "ere", Path(self.folder, datadir + "-ere"))
        return archives(Path(self.folder, datadir + "-ere"))

    def check_import(self, name: str, genesis: Path, files: list[Path], ours: list[Path], *options: str) -> None:
        """starling imports the files, and then exports the same bytes as the starling that made `ours`."""
        self.db(genesis, name, "import", *options, *files)
        self.db(genesis, name, "verify")
        assert [path.read_bytes() for path in self.export(genesis, name)] == [path.read_bytes() for path in ours]

    def check_geth_import(self, name: str, genesis: Path, ours: list[Path], last: int) -> None:
        # go-ethereum looks only for the names of public networks.
        directory = Path(self.folder, name + "-renamed")
        directory.mkdir()
        shutil.copy(ours[0].parent / "checksums.txt", directory)
        for path in ours:
            shutil.copy(path, directory / "-".join(["mainnet", *path.name.split("-")[-3:]]))
        self.geth_command(genesis, name + "-geth-imported", "import-history", "--era.format", "ere", directory)
        calls = [(method, hex(number)) for number in range(1, last + 1) for method in ("debug_getRawBlock", "debug_getRawReceipts")]
        results = []
        for datadir in (name + "-geth", name + "-geth-imported"):
            node = self.start_geth(datadir, genesis, network_id=1234)
            results.append(node.calls(calls))
            node.stop()
        assert results[0] == results[1], "go-ethereum has other blocks or receipts after the import"

    def exchange(self, name: str, genesis: Path, blocks: Path, is_clique: bool = False) -> None:
        last = int(self.db(genesis, name, "import", blocks).split("head ")[1].split()[0])
        ours = self.export(genesis, name)
        directory = Path(self.folder, name + "-geth-ere")
        self.geth_command(genesis, name + "-geth", "import", blocks)
        self.geth_command(genesis, name + "-geth", "export-history", "--era.format", "ere", directory, "0", str(last))
        theirs = archives(directory)
        assert [path.name.split("-")[-3:] for path in ours] == [path.name.split("-")[-3:] for path in theirs] != []
        found = [entry for path in ours for entry in entries(path)]
        assert found == [entry for path in theirs for entry in entries(path)], "the entries differ"
        self.check_geth_import(name, genesis, ours, last)
        self.check_import(name + "-executed", genesis, theirs, ours)
        if not is_clique:
            # Without execution, the receipts can come only from the files.
            mirrored = [path.rename(path.with_suffix(".erae")) for path in theirs]
            self.check_import(name + "-unexecuted", genesis, mirrored, ours, "--unexecuted")
        receipts = [split(receipt) for kind, value in found if kind == RECEIPTS for receipt in split(value)]
        types = sorted({int.from_bytes(content(receipt[0]), "big") for receipt in receipts})
        self.ok(f"{name}: {last} blocks in {len(ours)} files, with {len(receipts)} receipts of types {types}, cross both ways")

    def seal(self, name: str, genesis: Path) -> None:
        """Produces blocks with transactions of types 0, 1 and 2, a log and a failure."""
        key = self.write("signer.key", geth.SIGNER.key.hex().removeprefix("0x"))
        node = self.start_starling(name, genesis, "--nodiscover", "--mine", "--miner.key", key)
        fees = {"maxFeePerGas": 10**11, "maxPriorityFeePerGas": 10**9}
        kinds = [{"gasPrice": 10**11}, {"gasPrice": 10**11, "accessList": [], "type": 1}, fees]
        for nonce in range(6):
            fields = {"chainId": geth.CHAIN_ID, "nonce": nonce, "gas": 100_000, "data": (LOGGING, FAILING)[nonce % 2]}
            signed = geth.RICH[0].sign_transaction(fields | kinds[nonce % 3])
            sent = node.call("eth_sendRawTransaction", "0x" + bytes(signed.raw_transaction).hex())
            wait_for(lambda sent=sent: node.receipt(sent), "the transaction is mined", 30)
        node.stop()

    def run(self) -> None:
        genesis = Path(self.write("clique.json", geth.genesis(0, geth.SIGNER, terminalTotalDifficulty=2**63 - 1)))
        self.seal("signer", genesis)
        self.db(genesis, "signer", "export", Path(self.folder, "clique.rlp"))
        self.exchange("clique", genesis, Path(self.folder, "clique.rlp"), is_clique=True)

        options = ["--consensus", "qbft", "--block-time", "1", "--validators", geth.SIGNER.address, "--chain-id", str(geth.CHAIN_ID)]
        text = run(self.starling, "genesis", "new", *options, "--alloc", f"{geth.RICH[0].address}={10**24}")
        genesis = Path(self.write("qbft.json", text))
        self.seal("validator", genesis)
        ours = self.export(genesis, "validator")
        self.check_import("qbft", genesis, ours, ours)
        self.ok("qbft: another starling imports the files, and exports the same bytes")

        chains.History(8_300, 3).write(Path(self.folder, "stake.rlp"))
        self.exchange("post-merge", Path(self.write("stake.json", chains.genesis())), Path(self.folder, "stake.rlp"))

        # The first begins with Homestead and merges at block 36; in the second only the genesis block has a difficulty.
        for chain in (VECTORS / "02b-execution-apis-chain", ETHTEST_CHAIN):
            if chain.is_dir():
                self.exchange(chain.name, chain / "genesis.json", chain / "chain.rlp")
            else:
                print(f"SKIPPED: a chain across the merge: {chain} is missing")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["archives"])
    parser.add_argument("--geth", required=True, help="a go-ethereum whose export-history has --era.format ere")
    parser.add_argument("--starling", required=True)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, Exchange(folder, options.starling, options.geth) as exchange:
        exchange.run()
    print("archives: passed")


if __name__ == "__main__":
    main()
