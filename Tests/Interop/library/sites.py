"""A small internet of network namespaces: public hosts, and homes behind routers of several kinds.

The process that uses it must be in a network namespace of its own, which is the internet; so no packet leaves the machine.
"""

import argparse
import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable

from nodes import Network, Node, wait_for

PORT = 30303
# The outer port of the NATs that don't keep the inner one.
SHIFTED = 40303
KINDS = ["full-cone", "address-restricted", "port-restricted", "symmetric", "two NATs", "IPv6 firewall"]
HOME = "192.168.1.2"


class Host:
    """A network namespace, which lives as long as the network."""

    def __init__(self, network: Network) -> None:
        self.network = network
        holder = subprocess.Popen(["unshare", "-n", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        network.programs.append(holder)
        holder.stdout.readline()
        self.pid = holder.pid
        self.prefix = ["nsenter", "-t", str(self.pid), "-n"]
        self.run("ip link set lo up; sysctl -qw net.ipv6.conf.default.accept_dad=0")

    def run(self, script: str, text: str | None = None) -> str:
        return subprocess.run([*self.prefix, "sh", "-ec", script], input=text, text=True, check=True, stdout=subprocess.PIPE).stdout

    def start(self, name: str, *command: str) -> subprocess.Popen:
        with open(f"{self.network.folder}/{name}.log", "ab") as log:
            program = subprocess.Popen([*self.prefix, *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.network.programs.append(program)
        return program

    def node(self, name: str, *options: str) -> "FarNode":
        node = FarNode(name, self)
        command = [self.network.starling, "node", "--genesis", f"{self.network.folder}/genesis.json", "--datadir", node.folder]
        return node.launch([*self.prefix, *command, "--metrics", *options])


class FarNode(Node):
    """A node in another namespace, which is asked by its Unix socket."""

    def __init__(self, name: str, host: Host, socket_name: str = "starling.ipc") -> None:
        super().__init__(name, host.network.folder)
        self.host, self.path = host, os.path.join(self.folder, socket_name)
        host.network.nodes.append(self)

    def call(self, method, *parameters):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(self.path)
            connection.sendall(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode() + b"\n")
            response = json.loads(connection.makefile().readline())
        if "error" in response:
            raise RuntimeError(f"{self.name} {method}: {response['error']}")
        return response["result"]

    def get(self, path: str) -> str:
        return self.host.run(f"curl -s --noproxy '*' http://127.0.0.1:8545{path}")

    def at(self, address: str, port: int = PORT) -> str:
        """Its enode URL with an address or name."""
        return f"{self.enode.split('@')[0]}@{f'[{address}]' if ':' in address else address}:{port}"

    def peer(self, other: "FarNode") -> dict | None:
        wanted = other.call("admin_nodeInfo")["id"]
        return next((peer for peer in self.call("admin_peers") if peer["id"] == wanted), None)

    def reach(self) -> dict:
        return self.call("starling_status")["reach"]

    def says(self, text: str, seconds: float = 30) -> str:
        """Waits for a line of the log, and returns its message."""
        lines = wait_for(lambda: [line for line in self.text().splitlines() if text in line], f"{self.name} says '{text}'", seconds)
        return lines[-1].split(None, 2)[2]


class Site:
    """A host with a line to the internet: by itself, or behind a router of some kind."""

    count = 0

    def __init__(self, network: Network, kind: str | None = None) -> None:
        Site.count += 1
        self.number, self.kind = Site.count, kind
        self.v4, self.v6 = f"11.{self.number}.0.2", f"2a00:{self.number}::2"
        self.edge = self.router = self.host = Host(network)
        line = f"line{self.number}"
        setup = f"ip link add {line} type veth peer name wan netns {self.router.pid}; ip link set {line} up"
        setup += f"; ip addr add 11.{self.number}.0.1/24 dev {line}; ip addr add 2a00:{self.number}::1/64 dev {line} nodad"
        subprocess.run(["sh", "-ec", setup], check=True)
        self.router.run(f"ip link set wan up; ip addr add {self.v4}/24 dev wan; ip route add default via 11.{self.number}.0.1")
        self.router.run(f"ip addr add {self.v6}/64 dev wan nodad; ip -6 route add default via 2a00:{self.number}::1")
        if kind == "two NATs":
            self.router = self.behind(self.router, "port-restricted", "100.64.0")
        if kind:
            self.host = self.behind(self.router, kind, "192.168.1")

    @property
    def address(self) -> str:
        """Where others would dial it."""
        return self.v6 if self.kind == "IPv6 firewall" else self.v4

    def behind(self, router: Host, kind: str, subnet: str) -> Host:
        host = Host(router.network)
        router.run(f"ip link add lan type veth peer name wan netns {host.pid}; ip link set lan up; ip addr add {subnet}.1/24 dev lan")
        router.run("sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
        router.run("nft -f -", rules(kind, f"{subnet}.2", self.v4))
        host.run("ip link set wan up")
        if kind == "IPv6 firewall":
            prefix = f"2a00:{self.number}:1:"
            subprocess.run(["ip", "-6", "route", "add", f"{prefix}:/64", "via", self.v6], check=True)
            router.run(f"ip addr add {prefix}:1/64 dev lan nodad; ip addr add fe80::1/64 dev lan nodad")
            host.run(f"ip addr add {prefix}:2/64 dev wan nodad; ip -6 route add default via fe80::1 dev wan")
            self.v6 = f"{prefix}:2"
        else:
            host.run(f"ip addr add {subnet}.2/24 dev wan; ip route add default via {subnet}.1")
        return host


def rules(kind: str, inner: str, outer: str) -> str:
    """A router that drops what it doesn't expect. The chains of miniupnpd are empty unless that runs."""
    both = "meta l4proto { tcp, udp }"
    known = "ip saddr . meta l4proto @known"
    inward = {
        "full-cone": f"{both} th dport {PORT} dnat ip to {inner}",
        "address-restricted": f"{both} th dport {SHIFTED} {known} dnat ip to {inner}:{PORT}",
    }
    outward = {
        "address-restricted": f"{both} th sport {PORT} snat ip to {outer}:{SHIFTED}",
        "port-restricted": f"{both} th sport {PORT} snat ip to {outer}:{SHIFTED}",
        "symmetric": "masquerade fully-random",
    }
    return f"""table inet filter {{
        set known {{ type ipv4_addr . inet_proto; flags dynamic; timeout 2m; }}
        chain miniupnpd {{ }}
        chain prerouting_miniupnpd {{ }}
        chain postrouting_miniupnpd {{ }}
        chain input {{
            type filter hook input priority 0
            iifname wan {both} ct state new drop
        }}
        chain forward {{
            type filter hook forward priority 0; policy drop
            iifname lan {both} th sport {PORT} update @known {{ ip daddr . meta l4proto }}
            iifname lan accept
            ct state established,related accept
            ct status dnat accept
            jump miniupnpd
        }}
        chain prerouting {{
            type nat hook prerouting priority -100
            jump prerouting_miniupnpd
            iifname wan {inward.get(kind, "counter")}
        }}
        chain postrouting {{
            type nat hook postrouting priority 100
            jump postrouting_miniupnpd
            meta nfproto ipv4 oifname wan {outward.get(kind, "counter")}
            meta nfproto ipv4 oifname wan masquerade
        }}
    }}"""


def start_geth(network: Network, site: Site, *extra: str) -> FarNode:
    geth = FarNode("geth", site.host, "geth.ipc")
    command = [*site.host.prefix, network.geth, "--datadir", geth.folder]
    subprocess.run([*command, "init", f"{network.folder}/genesis.json"], capture_output=True, check=True)
    options = ["--networkid", "4242", "--syncmode", "full", "--nat", "none", "--nodiscover", "--bootnodes", "", "--cache", "128"]
    return geth.launch([*command, *options, *extra])


def run_parts(what: str, description: str, *functions: Callable[[Network], None], uses_geth: bool = False) -> None:
    """The main function of a script of `Tools/interop`: runs each part on a new `Network`, in a network namespace."""
    parts = {function.__name__: function for function in functions}
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=[what])
    parser.add_argument("--starling", required=True, type=os.path.abspath)
    if uses_geth:
        parser.add_argument("--geth", default=os.environ.get("TEST_STARLING_GETH"))
    parser.add_argument("--only", default=",".join(parts), metavar="PART,…")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not set(options.only.split(",")) <= set(parts):
        parser.error(f"the parts are {', '.join(parts)}")
    if not options.inside:
        os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv, "--inside"])
    subprocess.run(["sh", "-ec", "ip link set lo up; sysctl -qw net.ipv4.ip_forward=1"], check=True)
    # The sites can't reach a proxy of the host.
    os.environ["no_proxy"] = "*"
    for name in ("http_proxy", "https_proxy", "all_proxy"):
        for spelling in (name, name.upper()):
            os.environ.pop(spelling, None)
    for part in options.only.split(","):
        with tempfile.TemporaryDirectory() as folder, Network(folder, options.starling, vars(options).get("geth")) as network:
            parts[part](network)
