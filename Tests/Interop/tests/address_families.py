"""Checks that a node binds 127.0.0.1 as IPv4 on a machine whose other addresses are all IPv6. Needs root.

    python address_families.py PATH-OF-STARLING
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import Network

GENESIS = Path(__file__).resolve().parents[3] / "Genesis/devnet/genesis.json"

if "--inside" not in sys.argv:
    os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv, "--inside"])
subprocess.run(["ip", "-batch", "-"], input="link set lo up\naddress add fd00::1/64 dev lo\n", text=True, check=True)
with tempfile.TemporaryDirectory() as directory, Network(directory, sys.argv[1]) as network:
    node = network.start_starling("node", GENESIS)
    for protocol, port in ("tcp", node.port), ("udp", node.port), ("tcp", node.http):
        bound = [row.split()[1] for row in Path("/proc/net", protocol).read_text().splitlines()]
        assert f"0100007F:{port:04X}" in bound, f"{protocol} port {port} has no IPv4 socket"
    network.ok("the peer, discovery and JSON-RPC ports are IPv4 sockets")
