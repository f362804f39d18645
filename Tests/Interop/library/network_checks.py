"""Runs Tools/check-network against local nodes, with a local name server. Needs nothing but Python."""

import os
import subprocess
from pathlib import Path

from name_server import NameServer
from nodes import Network

TOOLS = Path(__file__).resolve().parents[3] / "Tools"


class NetworkChecks:
    def __init__(self, network: Network) -> None:
        self.network = network
        self.names = NameServer()
        self.key = os.path.join(network.folder, "list.key")
        self.starling("key", "generate", self.key)

    def starling(self, *arguments: str) -> subprocess.CompletedProcess:
        return subprocess.run([self.network.starling, *arguments], capture_output=True, text=True, check=True)

    def publish_records(self, name: str, records: list[str]) -> str:
        """Serves a list of ENRs, and returns its URL."""
        domain = f"{name}.example.org"
        path = self.network.write(f"{name}.records", "".join(record + "\n" for record in records))
        signed = self.starling("dns", "sign", path, "--domain", domain, "--key", self.key)
        self.names.add(signed.stdout, domain)
        return signed.stderr.split()[-1]

    def start_check(self, name: str, bootnode: str, url: str, genesis: dict, group: int | None = None) -> subprocess.Popen:
        os.mkdir(os.path.join(self.network.folder, name))
        self.network.write(f"{name}/genesis.json", genesis)
        directory = os.path.dirname(self.network.write(f"{name}/bootnodes.txt", f"{bootnode}\n{url}\n"))
        command = [TOOLS / "check-network", directory, "--starling", self.network.starling, "--dns-server", f"127.0.0.1:{self.names.port}"]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, group=group)
        self.network.programs.append(process)
        return process


def finish(process: subprocess.Popen, code: int) -> str:
    """Returns the output of a check, which must exit with this code."""
    output = process.communicate()[0]
    print(output, flush=True)
    assert process.returncode == code, process.returncode
    return output
