#!/usr/bin/env python3
"""A snap-synced node restores its history from nginx, which serves a publisher's directory.

    history_mirror.py STARLING [--blocks COUNT] [--file-blocks COUNT]

Every block has a transaction. The import refuses a damaged file, is killed during a download, and resumes. Other copies of the node then
use a block range, an exported directory with nginx's own listing, and `history fetch`.
"""

import argparse
import contextlib
import hashlib
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path

import chains
from coding import keccak
from nodes import Network, Node, free_port, wait_for
from pruning import KEPT, is_pruned, logged

# The blocks after those that must be restored. A pruning node keeps fewer.
RECENT = 200
NGINX = """
daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
    log_format short '$uri $status';
    access_log access.log short;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    server {
        listen 127.0.0.1:%d;
        root .;
        autoindex on;
        log_not_found off;
        if (-f $request_filename.slow) { set $limit_rate 1000; }
    }
}
"""


class Mirror(Network):
    def prepare(self, blocks: int) -> None:
        self.genesis = self.write("genesis.json", chains.genesis())
        self.transactions: list[str] = []
        builder = chains.Builder()
        with open(Path(self.folder, "chain.rlp"), "wb") as file:
            for number in range(blocks + RECENT):
                transaction = builder.transfer() if number % 4 else builder.log()
                self.transactions.append("0x" + keccak(transaction[0]).hex())
                file.write(builder.block((transaction,)))
        self.head = "0x" + builder.head.hex()
        self.run("source", "db", "import", file.name)
        self.run("source", "db", "export", "--format", "ere", f"{self.folder}/exported")

    def spawn(self, name: str, *arguments: str) -> Node:
        node = self.new_node(name)
        with open(node.log, "wb") as log:
            command = [self.starling, *arguments, "--genesis", self.genesis, "--datadir", node.folder]
            node.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return node

    def run(self, name: str, *arguments: str, status: int = 0) -> str:
        node = self.spawn(name, *arguments)
        assert node.process.wait(900) == status, f"{arguments}: {node.text()}"
        self.nodes.remove(node)
        return node.text()

    def start(self, name: str, *options: str) -> Node:
        return self.start_starling(name, self.genesis, "--nodiscover", "--nat", "none", "--checkpoint", self.head, *options)

    def serve(self) -> str:
        port = free_port()
        nginx = subprocess.check_output([Path(__file__).resolve().parents[1] / "nginx"], text=True).strip()
        self.programs.append(subprocess.Popen([nginx, "-p", self.folder, "-c", self.write("nginx.conf", NGINX % port)]))

        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_for(listens, "nginx listens")
        return f"http://127.0.0.1:{port}"

    def publish(self, file_blocks: int) -> list[Path]:
        layout = ["--history-file-blocks", str(file_blocks), "--history-depth", "0"]
        seed = self.spawn("source", "history", "seed", *layout, "--addr", "127.0.0.1", "--torrent.port", "0")
        logged(seed, "Ctrl-C stops")
        seed.stop()
        return [Path(seed.folder, "history/files", name) for name in re.findall(r"^  (\S+\.ere) ", seed.text(), re.MULTILINE)]

    def snap_sync(self) -> None:
        source = self.start("source", "--history", str(KEPT), "--http.api", "admin,debug,eth,net")
        last_old = self.transactions[-RECENT - 1]
        wait_for(lambda: not source.receipt(last_old), "the only peer has pruned the old blocks", 600)
        with contextlib.suppress(RuntimeError):
            source.call("debug_setHead", hex(len(self.transactions) - RECENT))
        assert source.height == len(self.transactions), "a rewind to a pruned block changes nothing"
        node = self.start("node", "--sync", "snap", "--staticnodes", source.enode)
        wait_for(lambda: node.receipt(self.transactions[-1]) and node.call("eth_syncing") is False, "the node is in sync", 600)
        assert is_pruned(node) and not node.receipt(self.transactions[0]) and not node.receipt(last_old)
        node.stop()
        source.stop()

    def verify(self, name: str) -> None:
        output, count = self.run(name, "db", "verify"), len(self.transactions)
        assert f"{count} blocks are linked and complete\n" in output and f"the state of block {count} is intact" in output, output


def restore(network: Mirror, url: str, files: list[Path]) -> None:
    before, intact = network.run("node", "db", "verify"), files[0].read_bytes()
    files[0].write_bytes(intact[:1000] + bytes([intact[1000] ^ 1]) + intact[1001:])
    assert f"{files[0].name} is damaged" in network.run("node", "db", "import", url, status=1)
    assert network.run("node", "db", "verify") == before
    files[0].write_bytes(intact)
    network.ok(f"the damaged {files[0].name} is refused, and 'db verify' reports the same blocks and state")

    slow, partial = Path(f"{files[1]}.slow"), Path(network.folder, "node/history/imports", files[1].name)
    slow.touch()
    for number, status in ((signal.SIGKILL, -signal.SIGKILL), (signal.SIGINT, 2)):
        size = partial.stat().st_size if partial.exists() else 0
        running = network.spawn("node", "db", "import", url).process
        wait_for(lambda size=size: partial.exists() and partial.stat().st_size > size, "the second file is arriving", 600)
        running.send_signal(number)
        assert running.wait(60) == status
    slow.unlink()
    output = network.run("node", "db", "import", url)
    requests = Path(network.folder, "access.log").read_text()
    assert requests.count(files[0].name) == 2 and requests.count(f"{files[1].name} 200") == 1, requests
    assert files[1].name in output and not partial.exists(), output
    network.ok("after a kill and a Ctrl-C, the import resumes in the middle of the second file")

    network.verify("node")
    node = network.start("node")
    for method in ("eth_getTransactionByHash", "eth_getTransactionReceipt"):
        found = node.calls([(method, transaction) for transaction in network.transactions])
        assert [int(one["blockNumber"], 16) for one in found] == list(range(1, len(found) + 1))
    node.stop()
    network.ok(f"without peers, the node finds all {len(network.transactions)} transactions and receipts by hash")


def other_sources(network: Mirror, url: str) -> None:
    exported = Path(network.folder, "exported")
    (exported / "index.html").unlink()
    assert "11 restored" in network.run("copy", "db", "import", f"{url}/exported", "--from", "20", "--to", "30")
    assert "and so are blocks 20 to 30; the others were pruned" in network.run("copy", "db", "verify")
    assert "no blocks in the range" in network.run("copy", "db", "import", f"{url}/exported", "--from", "10000000", status=2)
    assert "checksums.txt" in network.run("copy", "db", "import", f"{url}/nowhere", status=1)
    archives = sorted(exported.glob("*.ere"))
    (exported / "checksums.txt").write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in archives))
    Path(network.folder, "copy/history/imports", archives[0].name).write_text("a damaged partial download")
    assert "29 restored" in network.run("copy", "history", "fetch", f"{url}/exported/", "--to", "40")
    network.run("copy", "db", "import", str(exported))
    network.verify("copy")
    network.ok("block ranges, nginx's listing, sha256sum's format, 'history fetch' and a local directory work too")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling", type=os.path.abspath)
    parser.add_argument("--blocks", type=int, default=400, help="the blocks that no peer has")
    parser.add_argument("--file-blocks", type=int, help="default: half of the blocks, at most 8192")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, Mirror(folder, options.starling) as network:
        network.prepare(options.blocks)
        files = network.publish(options.file_blocks or min(8192, options.blocks // 2))
        network.ok(f"a publisher has exported {len(network.transactions)} blocks to {len(files)} files")
        network.snap_sync()
        shutil.copytree(Path(folder, "node/chain"), Path(folder, "copy/chain"))
        network.ok(f"a snap-synced node lacks the first {options.blocks} blocks")
        url = network.serve()
        restore(network, f"{url}/source/history/files", files)
        other_sources(network, url)


if __name__ == "__main__":
    main()
