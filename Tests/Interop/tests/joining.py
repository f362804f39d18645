#!/usr/bin/env python3
"""A signer that has lost its chain fetches the state from another one by `snap` while that seals blocks; then it seals too.

    python joining.py PATH-OF-STARLING [--blocks N]
"""

import argparse
import os
import re
import shutil
import subprocess
import tempfile
import time

from faults import Traffic, check_same, height, load
from nodes import wait_for
from transfers import connect


def signers(url, first, last):
    """Who has sealed these blocks."""
    client = connect(url)

    def signer(number):
        return client.provider.make_request("clique_getSnapshot", [hex(number)])["result"]["recents"][str(number)]

    return {signer(number) for number in range(first, last + 1)}


def run(starling, folder, blocks):
    path, data = os.path.join(folder, "cluster.json"), os.path.join(folder, "data")
    command = [starling, "cluster", "--nodes", "3", "--block-time", "1", "--datadir", data, "--json-file", path]
    process = subprocess.Popen([*command, "--", "--sync", "snap"], stdout=subprocess.DEVNULL)
    try:
        wait_for(lambda: os.path.exists(path), "the cluster is up", 60)
        cluster = load(path)
        joining, other = cluster["nodes"][2], cluster["nodes"][0]
        traffic = Traffic(cluster)
        traffic.start()

        def control(action):
            command = [starling, "cluster", action, "--datadir", data, joining["name"]]
            subprocess.run(command, check=True, capture_output=True)

        wait_for(lambda: height(other["rpc"]) >= blocks, f"{blocks} blocks", 3 * blocks)
        control("stop")
        shutil.rmtree(os.path.join(data, joining["name"], "chain"))
        control("start")
        began, before = time.monotonic(), height(other["rpc"])
        wait_for(lambda: (height(joining["rpc"]) or 0) >= height(other["rpc"]), "the signer has the chain", 120)
        here = height(other["rpc"])
        print(f"the signer has fetched the state and {here} blocks in {time.monotonic() - began:.0f} s; {here - before} of them are new")
        wait_for(lambda: height(other["rpc"]) >= here + 12, "12 more blocks", 60)
        traffic.stopped.set()
        traffic.join()
        time.sleep(2)
        last = height(other["rpc"]) - 1
        assert len(signers(other["rpc"], here + 1, last)) == 3, "it doesn't seal"
        check_same(cluster, last)
        with open(os.path.join(data, joining["name"] + ".log")) as log:
            assert re.search(r"the state of block \d+ is synced", log.read()), "its state wasn't fetched"
        print(f"then it seals too; all {last} blocks with {traffic.sent} transfers are the same")
    finally:
        process.terminate()
        process.wait()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling")
    parser.add_argument("--blocks", type=int, default=150, help="before the signer loses its chain (%(default)s)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        run(options.starling, folder, options.blocks)


if __name__ == "__main__":
    main()
