"""How many transfers a cluster seals: the rate, the CPU time and bytes for each transaction, and the memory over time.

    ./Tools/interop load [--rate 5000] [--minutes 10] [--nodes 4] [--keep FOLDER]

`starling load` signs and sends the transfers meanwhile, on the same machine. Blocks come each second, and have room for four
times the rate; pools have room for ten seconds. The run holds if every transfer is in the chain of every node at most ten
seconds after the last was due, if no node has recorded an offence, and if memory has levelled off: no node's peak in the last
quarter is a tenth above its peak before. A run of less than five minutes is too short to judge that.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from resources import OFFENCES, Sample, growth, metric, watch

Report = dict[str, Any]


def run(given: argparse.Namespace, options: list[str], folder: Path) -> tuple[Report, list[Sample], float, int, int]:
    """Returns the load's report, the samples, the load's CPU time, and the bytes sent and offences recorded by all nodes."""
    datadir, manifest, report = (folder / "cluster", folder / "manifest.json", folder / "report.json")
    command = [given.starling, "cluster", "--nodes", str(given.nodes), "--datadir", str(datadir), "--http.port", "0"]
    command += ["--metrics", "--block-time", "1", "--gas-limit", str(max(30_000_000, 4 * 21_000 * given.rate))]
    # Behind a missing nonce, ten senders at this rate overflow the default queues at once.
    slots = max(16_384, 10 * given.rate)
    for name, count in ("globalslots", slots), ("globalqueue", slots // 2), ("accountqueue", slots // 10):
        command.append(f"--node-option=--txpool.{name}={count}")
    # A block that never comes keeps the cluster running.
    command += ["--until-peered", str(min(given.nodes - 1, 8)), "--until-block", "1000000", "--timeout", "100000"]
    with subprocess.Popen([*command, "--json-file", str(manifest), *options], stdout=subprocess.PIPE, text=True) as cluster:
        try:
            if not any(line.startswith("Every node has at least") for line in cluster.stdout or []):
                sys.exit("the cluster has ended before its nodes had their peers")
            # Its output must go on being read.
            with subprocess.Popen(["cat"], stdin=cluster.stdout, stdout=subprocess.DEVNULL), report.open("w") as file:
                try:
                    entries = json.loads(manifest.read_text())["nodes"]
                    command = [given.starling, "load", "--cluster", str(datadir), "--json", "--tps", str(given.rate)]
                    command += ["--duration", f"{round(60 * given.minutes)}s"]
                    with subprocess.Popen(command, stdout=file, stderr=subprocess.DEVNULL) as load:
                        samples, cpu = watch(load, [entry["pid"] for entry in entries], 60 * given.minutes)
                    sent = sum(metric(entry, "starling_tcp_sent_bytes_total") for entry in entries)
                    offences = sum(metric(entry, OFFENCES) for entry in entries)
                finally:
                    cluster.terminate()
        finally:
            cluster.terminate()
    if not report.read_text():
        sys.exit("the load couldn't begin")
    return json.loads(report.read_text()), samples, cpu, sent, offences


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["load"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--rate", type=int, default=5000)
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--nodes", type=int, default=4, choices=range(2, 65), metavar="NODES")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the cluster's data and logs in this new folder")
    parser.epilog = "Other options, such as --consensus qbft, go to the cluster."
    given, options = parser.parse_known_args()
    seconds = round(60 * given.minutes)
    print(f"{given.nodes} nodes; {len(os.sched_getaffinity(0))} cores, load {os.getloadavg()[0]:.1f} before")
    with tempfile.TemporaryDirectory() as folder:
        if given.keep:
            given.keep.mkdir(parents=True)
        report, samples, sender, sent, offences = run(given, options, given.keep or Path(folder))
    sealed, grown = report["included"], growth(samples)
    each = [1e6 * (last - first) / max(1, sealed) for first, last in zip(samples[0].cpu, samples[-1].cpu, strict=True)]
    times = report.get("inclusion", {})
    is_known = report["agreed"] and report["lost"] == 0
    print(f"sent          {report['sent'] / seconds:.0f} a second, {report['sent']} of {report['planned']}")
    print(f"sealed        {sealed / seconds:.0f} a second, {sealed}; lost {report['lost']}; refused {report['refused']}")
    print(f"known to all  after {report['seconds']:.1f} s" if is_known else "known to all  no")
    print("inclusion     " + ", ".join(f"{name} {times[name]:.2f} s" for name in ("p50", "p95", "max") if times))
    print(f"CPU a transaction: nodes {' '.join(f'{cpu:.0f}' for cpu in each)} us, sender {1e6 * sender / max(1, sealed):.0f} us")
    print(f"upload        {sent / max(1, sealed) / given.nodes:.0f} bytes per transaction and node")
    print(f"offences      {offences}")
    print(f"memory        {100 * grown:+.0f} % in the last quarter" + ("" if seconds >= 300 else "; too short to judge"))
    holds = is_known and sealed == report["planned"] and report["seconds"] <= seconds + 10
    holds = holds and offences == 0 and (seconds < 300 or grown <= 0.1)
    print("holds" if holds else "doesn't hold")
    sys.exit(0 if holds else 1)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
