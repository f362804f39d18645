"""A `starling cluster` as a process, and requests to its nodes. Needs nothing but Python."""

import contextlib
import json
import os
import subprocess
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from nodes import Network, wait_for

# Stand-ins for other releases: shell commands that run before a node starts.
RELEASES = {
    "good": ":",
    "crashing": "exit 3",
    # It follows the chain and signs, but with a new key that isn't a validator's. Under proof of stake, it refuses its consensus client.
    "idle": '''case "$*" in *--jwt-secret*) set -- "$@" --jwt-secret "$0.key";;
                             *--miner.key*) printf %064x $$ >"$0.$$.key"; set -- "$@" --miner.key "$0.$$.key";; esac''',
}


class Cluster:
    """A running cluster. It ends with its network."""

    def __init__(self, network, *options):
        self.starling, self.folder = network.starling, Path(network.folder) / "cluster"
        command = [self.starling, "cluster", "--block-time", "1", "--http.port", "0", "--datadir", self.folder, *options]
        network.programs.append(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        wait_for((self.folder / "manifest.json").exists, "the cluster is up")
        self.info = json.loads(self.run("info"))

    def run(self, *words, status=0):
        command = [self.starling, "cluster", *words, "--cluster", self.folder]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == status, f"{words}: exit {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def disrupt(self, text):
        return self.run("disrupt", *text.split())

    def soon(self, condition):
        self.run("assert", condition + " within 150s")


@contextlib.contextmanager
def temporary_network(starling):
    with tempfile.TemporaryDirectory() as folder, Network(folder, starling) as network:
        yield network


def release(network, name, fragment):
    path = Path(network.folder) / name
    path.write_text(f'#!/bin/sh\nif [ "$1" = node ]; then\n{fragment}\nfi\nexec "{os.path.abspath(network.starling)}" "$@"\n')
    path.chmod(0o755)
    path.with_suffix(".key").write_text("11" * 32)
    return str(path)


def http(method, url, body=None, **headers):
    """The status, the ETag and the JSON of a response."""
    headers |= {"Content-Type": "application/json"} if body else {}
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=30) as response:
            return response.status, response.headers["ETag"], json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, None, None


def call(url, method, *parameters):
    response = http("POST", url, {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})[2]
    return response["result"] if "result" in response else response["error"]["message"]


def send_blob(starling, url):
    """Returns the mined transaction."""
    first = int(call(url, "eth_blockNumber"), 16) + 1
    subprocess.run([starling, "load", "--rpc", url, "--mix", "blob", "--tps", "1", "--duration", "1s"], check=True)
    blocks = [call(url, "eth_getBlockByNumber", hex(number), True) for number in range(first, int(call(url, "eth_blockNumber"), 16) + 1)]
    return next(item for block in blocks for item in block["transactions"])
