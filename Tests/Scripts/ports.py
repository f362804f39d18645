"""Checks the ports that the interop scripts give to their nodes."""

import multiprocessing
import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "Interop/library"))

from nodes import free_port

ports = [free_port() for _ in range(2_000)]
assert len(set(ports)) == len(ports), "a port was handed out twice"
with socket.socket(type=socket.SOCK_DGRAM) as taken:
    taken.bind(("127.0.0.1", busy := free_port()))
    assert busy not in (free_port() for _ in range(20_000)), "a port that is in use was handed out"

with multiprocessing.get_context("fork").Pool(4) as pool:
    ports = pool.starmap(free_port, [()] * 200, chunksize=1)
assert len(set(ports)) == len(ports), "two processes got the same port"
