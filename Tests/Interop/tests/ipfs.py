#!/usr/bin/env python3
"""Compares `starling cid` with kubo, and has kubo import its CAR files.

    python ipfs.py PATH-OF-STARLING PATH-OF-IPFS [--large]

kubo runs offline, in a network namespace without interfaces, which needs root. --large adds a sparse file of 8 GB, whose DAG has
three levels.
"""

import gzip
import os
import random
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import wait_for

CHUNK, LINKS = 256 * 1024, 174
SIZES = [0, 1, CHUNK, CHUNK + 1, LINKS * CHUNK, LINKS * CHUNK + 1, (2 * LINKS + 3) * CHUNK - 7]


def numbered(path: Path, size: int) -> Path:
    """Writes a sparse file in which each chunk begins with its number, like the files of the Swift tests."""
    with open(path, "wb") as file:
        for number, start in enumerate(range(0, size, CHUNK), 1):
            file.seek(start)
            file.write(str(number).encode())
        file.truncate(size)
    return path


class Check:
    def __init__(self, starling: str, ipfs: str, directory: Path) -> None:
        self.starling, self.directory = starling, directory
        self.kubo = ["unshare", "--net", "env", f"IPFS_PATH={directory / 'repository'}", ipfs, "--offline"]
        self.ipfs("init", "--empty-repo", "--profile", "test")

    def ipfs(self, *arguments: str | Path, stdin: bytes = b"") -> bytes:
        return subprocess.run([*self.kubo, *arguments], input=stdin, stdout=subprocess.PIPE, check=True).stdout

    def cid(self, *arguments: str | Path, stdin: bytes = b"") -> subprocess.CompletedProcess:
        return subprocess.run([self.starling, "cid", *arguments], input=stdin, capture_output=True, check=False)

    def compare(self, path: Path) -> str:
        # --only-hash stores nothing, so kubo can get the blocks only from a CAR file.
        expected = self.ipfs("add", "--only-hash", "--quieter", "--cid-version", "1", path).decode().strip()
        found = self.cid(path).stdout.decode()
        assert found == f"{expected}  {path}\n", f"kubo has {expected}, and starling {found}"
        print(f"ok   {path.stat().st_size} bytes: {expected}", flush=True)
        return expected

    def check_import(self, files: dict[Path, str]) -> None:
        car = self.directory / "export.car"
        assert self.cid(*files, "--car", car).stdout.decode().split()[::2] == list(files.values())
        lines = self.ipfs("dag", "import", car).decode().splitlines()
        assert sorted(lines) == sorted(f"Pinned root\t{cid}\tsuccess" for cid in files.values()), lines
        for path, cid in files.items():
            assert self.ipfs("cat", "--progress=false", cid) == path.read_bytes(), f"kubo has other bytes for {path}"
        car.unlink()

    def check_pipes(self, path: Path, cid: str) -> None:
        assert self.cid("-", stdin=path.read_bytes()).stdout.decode() == f"{cid}  -\n"
        assert cid in self.ipfs("dag", "import", stdin=self.cid(path, "--car", "-").stdout).decode()
        refused = self.cid("-", "--car", self.directory / "pipe.car", stdin=b"x")
        assert refused.returncode == 1 and b"must be read twice" in refused.stderr, refused
        print("ok   standard input and output")

    def check_interrupt(self) -> None:
        source = self.directory / "endless"
        with open(source, "wb") as file:
            file.truncate(1 << 40)
        process = subprocess.Popen([self.starling, "cid", source, "--car", f"{source}.car"], stderr=subprocess.PIPE)
        try:
            wait_for(lambda: list(self.directory.glob("endless.car*")), "the export has begun", 30, 0.01)
            process.send_signal(signal.SIGINT)
            assert b"interrupted" in process.communicate(timeout=30)[1] and process.returncode == 130
        finally:
            process.kill()
        assert not list(self.directory.glob("*.car*")), "an incomplete CAR file is left"
        print("ok   Ctrl-C leaves no file")

    def run(self, is_large: bool) -> None:
        paths = [numbered(self.directory / f"numbered-{size}", size) for size in SIZES]
        # A compressed file is hashed as it is, and a file of zeros repeats one block.
        contents = {"random.gz": gzip.compress(random.Random(1).randbytes(3_000_000), mtime=0), "zeros": bytes(4 * CHUNK)}
        for name, content in contents.items():
            paths.append(self.directory / name)
            paths[-1].write_bytes(content)
        files = {path: self.compare(path) for path in paths}
        for path, cid in files.items():
            self.check_import({path: cid})
        # kubo sorts its arguments by name.
        small = [self.directory / f"small-{number:02}" for number in range(30)]
        for path in small:
            path.write_text(path.name)
        self.check_import(dict(zip(small, self.ipfs("add", "-nq", "--cid-version", "1", *small).decode().split())))
        print("ok   kubo imports each CAR file under the same CID and with the same bytes, and one with 30 roots")
        self.check_pipes(paths[-2], files[paths[-2]])
        self.check_interrupt()
        if is_large:
            self.compare(numbered(self.directory / "large", LINKS * LINKS * CHUNK + 1))


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as directory:
        Check(os.path.abspath(sys.argv[1]), sys.argv[2], Path(directory)).run("--large" in sys.argv[3:])
    print("interop with kubo: passed")


if __name__ == "__main__":
    main()
