"""How fast a cluster starts: the time until each node has its peers, and the CPU time and memory of a node at that moment.

    ./Tools/interop start [--nodes 50] [--peers 8] [--runs 3]

Memory is the proportional set size (PSS), which counts a page that N processes share as 1/N in each, and adds up to what the
cluster costs. The resident size (RSS) counts the program and its libraries in every node.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from resources import Figures, memory, usage


def measure(cluster: int, nodes: list[int]) -> Figures:
    own, used = usage(cluster), [usage(pid) for pid in nodes]
    sizes = [memory(pid) for pid in nodes]
    return {
        "CPU of all, s": own["cpu"] + sum(each["cpu"] for each in used),
        "CPU of the cluster's process, s": own["cpu"],
        "CPU a node, ms": 1000 * statistics.mean(each["cpu"] for each in used),
        "threads a node": statistics.mean(each["threads"] for each in used),
        "PSS a node, MB": statistics.mean(each["Pss"] for each in sizes),
        "RSS a node, MB": statistics.mean(each["Rss"] for each in sizes),
        "PSS of all, MB": memory(cluster)["Pss"] + sum(each["Pss"] for each in sizes),
    }


def run(starling: str, nodes: int, peers: int, options: list[str]) -> Figures:
    with tempfile.TemporaryDirectory() as folder:
        manifest = Path(folder, "manifest.json")
        # A block that never comes keeps the cluster running while it is measured.
        command = [starling, "cluster", "--nodes", str(nodes), "--until-peered", str(peers), "--until-block", "1000000"]
        command += ["--http.port", "0", "--json-file", str(manifest), *options]
        began = time.monotonic()
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as cluster:
            try:
                if not any(line.startswith("Every node has at least") for line in cluster.stdout or []):
                    sys.exit("the cluster has ended before its nodes had their peers")
                seconds = time.monotonic() - began
                pids = [node["pid"] for node in json.loads(manifest.read_text())["nodes"]]
                return {"until peered, s": seconds} | measure(cluster.pid, pids)
            finally:
                cluster.terminate()
                cluster.communicate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["start"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--nodes", type=int, default=50)
    parser.add_argument("--peers", type=int, default=8)
    parser.add_argument("--runs", type=int, default=3, choices=range(1, 101), metavar="RUNS")
    parser.epilog = "Other options, such as --topology random-8, go to the cluster."
    given, options = parser.parse_known_args()
    cores, load = len(os.sched_getaffinity(0)), os.getloadavg()[0]
    print(f"{given.nodes} nodes, {given.peers} peers each; {cores} cores, load {load:.1f} before", flush=True)
    runs = []
    for number in range(given.runs):
        runs.append(run(given.starling, given.nodes, given.peers, options))
        print(f"run {number + 1}: {runs[-1]['until peered, s']:.2f} s", file=sys.stderr)
    print(f"{'':32}{'median':>9}{'least':>9}{'most':>9}")
    for name in runs[0]:
        values = [each[name] for each in runs]
        print(f"{name:32}{statistics.median(values):9.2f}{min(values):9.2f}{max(values):9.2f}")


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
