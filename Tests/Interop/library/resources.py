"""The CPU time, memory and metrics of a cluster's nodes."""

import os
import re
import subprocess
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from nodes import cpu_seconds

Figures = dict[str, float]
OFFENCES = 'starling_peer_decisions_total{event="offence".*}'


def usage(pid: int) -> Figures:
    """CPU seconds and threads of a process, from proc(5)."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return {"cpu": cpu_seconds(pid), "threads": int(fields[17])}


def memory(pid: int) -> Figures:
    """The sizes of a process in MB."""
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()[1:]
    return {line.split(":")[0]: int(line.split()[1]) * 1024 / 1e6 for line in lines}


@dataclass
class Sample:
    """The nodes at one moment."""

    seconds: float
    cpu: list[float]
    megabytes: list[float]


def metric(entry: dict[str, Any], pattern: str) -> int:
    """The sum of a node's metrics whose name and labels match."""
    with urllib.request.urlopen(entry["metrics"], timeout=30) as response:
        return int(sum(float(value) for value in re.findall(rf"(?m)^{pattern}\S* (\S+)$", response.read().decode())))


def watch(load: subprocess.Popen[bytes], nodes: list[int], seconds: float) -> tuple[list[Sample], float]:
    """Samples the nodes each second until the load ends. Also returns the CPU time of the load."""
    began = time.monotonic()
    samples: list[Sample] = []
    print(f"{'seconds':>8}  resident MB of each node")
    while True:
        ended, status, used = os.wait4(load.pid, os.WNOHANG)
        cpu, sizes = ([usage(pid)["cpu"] for pid in nodes], [memory(pid)["Rss"] for pid in nodes])
        samples.append(Sample(time.monotonic() - began, cpu, sizes))
        if ended or (len(samples) - 1) % max(5, int(seconds / 20)) == 0:
            print(f"{samples[-1].seconds:8.0f}" + "".join(f"{size:8.0f}" for size in sizes), flush=True)
        if ended:
            load.returncode = os.waitstatus_to_exitcode(status)
            return samples, used.ru_utime + used.ru_stime
        time.sleep(1)


def growth(samples: list[Sample]) -> float:
    """By how much a node's peak of memory in the last quarter exceeds its peak before, at most."""
    cut = max(1, len(samples) * 3 // 4)
    nodes = zip(*(sample.megabytes for sample in samples), strict=True)
    return max(max(sizes[cut:] or sizes) / max(sizes[:cut]) for sizes in nodes) - 1
