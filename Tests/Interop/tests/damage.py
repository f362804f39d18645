#!/usr/bin/env python3
"""Damages one file of a data directory or backup at a time. The node must have all its data or name the damage, as must `db verify`.

    damage.py STARLING CASES KILLS

Case N depends only on N and the files. Afterwards a node is killed KILLS times, which must cause no alarm.
"""

import collections
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

from geth import CHAIN_ID, RICH, SIGNER, genesis
from nodes import Network, Node, wait_for

TABLES = "chain/*.sst"
KINDS = ["chain/*.log", TABLES, "chain/MANIFEST-*", "chain/CURRENT", "chain/COMMITTED", "nodekey*", "transactions"]
OWN_KINDS = {"killed": ["chain/IDENTITY", "transactions.checksum"], "stopped": ["signed-height-*"], "backup": ["chain/SHA256SUMS"]}
WAYS = ["flipped", "truncated", "missing"]
# Most files are tables.
CASES = [(source, kind, way) for source, own in OWN_KINDS.items() for kind in [*KINDS, *own, *[TABLES] * 3] for way in WAYS]
random.Random(1).shuffle(CASES)
# Short runs always damage the log.
CASES.sort(key=lambda case: case[:2] != ("killed", "chain/*.log"))
ALARM = re.compile(r"damaged|has lost|key file|lacks its last")


class Laboratory(Network):
    def __init__(self, folder: str, starling: str) -> None:
        super().__init__(folder, starling)
        self.genesis = self.write("genesis.json", genesis(0, SIGNER))
        self.sealing = ["--miner.key", self.write("signer.key", SIGNER.key.hex())]
        self.hashes: list[str] = []

    def db(self, directory: Path | str, *arguments: str) -> tuple[bool, str]:
        command = [self.starling, "db", *arguments, "--datadir", directory, "--genesis", self.genesis]
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=120)
        assert result.returncode in (0, 1), result
        return result.returncode == 0, result.stdout + result.stderr

    def start(self, name: str, *options: str) -> Node:
        """Returns the node, which may have refused to start."""
        Path(self.folder, name + ".log").unlink(missing_ok=True)
        self.nodes[:] = [node for node in self.nodes if node.process.poll() is None]
        try:
            return self.start_starling(name, self.genesis, "--nodiscover", "--nat", "none", "--metrics", *options)
        except AssertionError:
            if self.nodes[-1].process.poll() != 1:
                raise
            return self.nodes[-1]

    def send(self, node: Node, gap: int = 0) -> str:
        """Deploys a contract that stores a slot and logs."""
        nonce = int(node.call("eth_getTransactionCount", RICH[0].address, "pending"), 16) + gap
        code = bytes.fromhex("4360015560006000a060016000f3") + random.Random(nonce).randbytes(3000)
        signed = RICH[0].sign_transaction({"nonce": nonce, "gas": 400_000, "gasPrice": 10**10, "data": code, "chainId": CHAIN_ID})
        return node.call("eth_sendRawTransaction", "0x" + signed.raw_transaction.hex())

    def answers(self, node: Node) -> list | None:
        """Returns None if a call fails."""
        calls = [("eth_blockNumber",), ("eth_getLogs", {"fromBlock": "0x0"})]
        for number, sent in enumerate(self.hashes, 1):
            calls += [("eth_getTransactionReceipt", sent), ("eth_getBlockByNumber", hex(number), True)]
            calls += [("eth_getProof", RICH[0].address, [], hex(number))]
        try:
            return [node.call("admin_nodeInfo")["id"], node.call("txpool_content"), *node.calls(calls)]
        except (OSError, RuntimeError):
            return None

    def prepare(self) -> None:
        """Writes a chain whose older blocks are in table files, and whose newer ones only in the log."""
        for end in (Node.stop, Node.kill):
            node = self.start("killed", *self.sealing)
            for _ in range(12):
                self.hashes.append(self.send(node))
                wait_for(lambda node=node: node.receipt(self.hashes[-1]), "a block", pause=0.01)
            self.send(node, gap=10_000)
            wait_for(lambda node=node: is_synced(Path(node.folder, "transactions")), "the journal is synced")
            self.expected = self.answers(node)
            end(node)
        assert self.expected and self.db(node.folder, "backup", f"{self.folder}/backup")[0]
        shutil.copytree(node.folder, f"{self.folder}/stopped", ignore=shutil.ignore_patterns("*.ipc"))
        self.start("stopped").stop()

    def check(self, number: int) -> str:
        source, kind, way = CASES[number % len(CASES)]
        copy, datadir = Path(self.folder, "copy"), Path(self.folder, "case")
        for path in (copy, datadir):
            shutil.rmtree(path, ignore_errors=True)
        shutil.copytree(f"{self.folder}/{source}", copy, ignore=shutil.ignore_patterns("*.ipc"))
        print(f"case {number}: {source}, {way}", damage(sorted(copy.glob(kind)), way, random.Random(number)), flush=True)
        is_copied, said = self.db(datadir, "restore", str(copy)) if source == "backup" else (bool(shutil.copytree(copy, datadir)), "")
        is_verified, verdict = self.db(copy, "verify")
        assert is_verified or ALARM.search(verdict), verdict
        if not is_copied:
            assert ALARM.search(said) and not is_verified and not (datadir / "chain").exists(), said
            return "restore refused"
        # The restored node replaces the original, and so keeps its node ID.
        (datadir / "nodekey.trial").unlink(missing_ok=True)
        node = self.start("case", *(self.sealing if "signed" in kind else []))
        answers = self.answers(node)
        node.stop()
        has_alarm = bool(ALARM.search(said + node.text()))
        assert answers == self.expected or has_alarm, "data is lost silently"
        assert not (has_alarm and is_verified), "db verify passes"
        return "intact" if is_verified else self.repair(datadir)

    def repair(self, datadir: Path) -> str:
        is_repaired, said = self.db(datadir, "repair")
        if "--accept-loss" in said:
            logs = {path.name: path.read_bytes() for path in Path(self.folder, "copy").glob("chain/*.log")}
            assert self.db(datadir, "repair", "--accept-loss")[0] and (datadir / "chain/ROLLED-BACK").exists()
            assert logs == {path.name: path.read_bytes() for path in datadir.glob("chain.damaged-*/*.log")}
        elif "replaced the index" not in said:
            return "reported"
        assert self.db(datadir, "verify")[0]
        node = self.start("case")
        assert self.answers(node) == self.expected if is_repaired else f"after block {node.height}," in said
        node.stop()
        return "index rebuilt" if is_repaired else "log cut"

    def check_failed_read(self) -> None:
        """Damages one table file after the other, until a node starts and then reads the damage."""
        datadir = Path(self.folder, "case")
        for table in sorted(Path(self.folder, "stopped").glob(TABLES), key=lambda path: -path.stat().st_size):
            shutil.rmtree(datadir, ignore_errors=True)
            shutil.copytree(f"{self.folder}/stopped", datadir)
            content = bytearray(table.read_bytes())
            content[10] ^= 1
            (datadir / "chain" / table.name).write_bytes(content)
            node = self.start("case")
            if self.answers(node) is None and node.process.poll() is None:
                wait_for(lambda node=node: "read failed" in node.text(), "the log reports the read")
                assert table.name in page(node, "health") and re.search(r"read_failures_total [1-9]", page(node, "metrics"))
                node.stop()
                return
            node.stop()
        raise AssertionError("no read has failed")

    def kill(self, count: int) -> None:
        chance, height = random.Random(1), 0
        for _ in range(count + 1):
            node = self.start("killed", *self.sealing)
            assert not ALARM.search(node.text()) and node.height >= height
            for _ in range(chance.randrange(1, 20)):
                self.send(node)
                height = node.height
            node.kill()
            # Also while the database is being opened.
            with subprocess.Popen(node.command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as starting:
                time.sleep(chance.random() / 5)
                starting.kill()
        assert self.db(node.folder, "verify")[0]


def damage(paths: list[Path], way: str, chance: random.Random) -> str:
    path = chance.choice(paths)
    content = bytearray(path.read_bytes() or b"\0")
    offset = chance.randrange(len(content))
    content[offset] ^= 1 << chance.randrange(8)
    if way == "missing":
        path.unlink()
    else:
        path.write_bytes(content if way == "flipped" else content[:offset])
    return f"{path.name} at {offset} of {len(content)}"


def is_synced(journal: Path) -> bool:
    checksum = journal.with_suffix(".checksum")
    if not checksum.exists():
        return False
    # A journal may end with preallocated empty lines.
    size = len(journal.read_bytes().rstrip(b"\n")) + 1
    return checksum.read_text().startswith(f"{size} ")


def page(node: Node, name: str) -> str:
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{node.http}/{name}", timeout=30).read().decode()
    except urllib.error.HTTPError as response:
        return response.read().decode()


def main(starling: str, cases: str, kills: str) -> None:
    with tempfile.TemporaryDirectory() as folder, Laboratory(folder, starling) as laboratory:
        laboratory.prepare()
        outcomes = collections.Counter(map(laboratory.check, range(int(cases))))
        assert outcomes["log cut"] and outcomes["reported"] and outcomes["restore refused"], outcomes
        laboratory.ok(f"{cases} damaged files: {dict(outcomes)}")
        laboratory.check_failed_read()
        laboratory.ok("a failed read reaches the log, /health and the metrics")
        laboratory.kill(int(kills))
        laboratory.ok(f"{kills} kills cause no alarm")


if __name__ == "__main__":
    main(*sys.argv[1:])
