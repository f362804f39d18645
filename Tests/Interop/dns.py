#!/usr/bin/env python3
"""Nodes that find each other by DNS: by a signed list that BIND serves, and on a local network.

    python3 dns.py PATH-OF-STARLING [--devp2p PATH]

--devp2p is go-ethereum's program of that name, which then reads the same list. The test runs in network and mount namespaces
of its own, where it has port 53 and /etc/resolv.conf. It needs neither root nor a Python package; where the system has no
namespaces or no BIND, it says so and skips what needs them.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time

from nodes import Network, wait_for

HERE = os.path.dirname(os.path.abspath(__file__))
GENESIS = os.path.join(HERE, "../../Genesis/devnet/genesis.json")
DOMAIN = "nodes.example.org"
NAMESPACES = ["unshare", "--map-root-user", "--mount", "--net"]


def run(*command, **options):
    return subprocess.run(command, check=True, capture_output=True, text=True, **options)


def find_named(folder):
    """BIND's server: the installed one, or else that of Debian's package, without installing it."""
    named = shutil.which("named", path=os.environ["PATH"] + ":/usr/sbin")
    if named:
        return named
    try:
        # Installing bind9 itself would start a name server on this machine.
        run(os.path.join(HERE, "../../Tools/setup"), "bind9-libs=/usr/lib/*/libns-9")
        run("apt-get", "download", "bind9", "bind9-libs", cwd=folder)
        for package in os.listdir(folder):
            run("dpkg", "-x", package, "bind", cwd=folder)
        libraries = os.path.join(folder, "bind/usr/lib", os.uname().machine + "-linux-gnu")
        os.environ["LD_LIBRARY_PATH"] = libraries
        named = os.path.join(folder, "bind/usr/sbin/named")
        run(named, "-v")
        return named
    except (OSError, subprocess.CalledProcessError):
        return None


class Test(Network):
    def __init__(self, folder, starling):
        super().__init__(folder, starling)
        self.server = None

    def __exit__(self, *failure):
        super().__exit__(*failure)
        if self.server:
            self.server.terminate()
            self.server.wait()

    def serve(self, named, zone):
        """Makes BIND serve the zone on port 53, and everything here ask it."""
        self.write("zone", zone)
        self.write(
            "named.conf",
            f'options {{ directory "{self.folder}"; listen-on {{ 127.0.0.1; }}; listen-on-v6 {{ none; }}; recursion no; '
            f'pid-file none; session-keyfile none; managed-keys-directory "{self.folder}"; }}; controls {{ }};\n'
            f'zone "{DOMAIN}" {{ type primary; file "zone"; }};\n',
        )
        log = open(os.path.join(self.folder, "named.log"), "wb")
        self.server = subprocess.Popen([named, "-g", "-c", self.folder + "/named.conf"], stdout=log, stderr=log)
        resolver = self.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:1 attempts:2\n")
        run("mount", "--bind", resolver, os.path.realpath("/etc/resolv.conf"))

        def is_up():
            with open(log.name) as file:
                text = file.read()
            assert self.server.poll() is None, text
            return "running" in text

        wait_for(is_up, "BIND answers", 10, 0.05)

    def check_list(self, named, devp2p):
        """Nodes that know nobody are in a list; another one finds them by it."""
        listed = [self.start_starling(f"listed-{index}", GENESIS, "--no-dns") for index in range(3)]
        records = self.write("records.txt", "".join(node.call("admin_nodeInfo")["enr"] + "\n" for node in listed))
        key = os.path.join(self.folder, "list.key")
        run(self.starling, "key", "generate", key)
        signed = run(
            self.starling, "dns", "sign", records, "--domain", DOMAIN, "--key", key, "--name-server", "ns.example.net"
        )
        url = signed.stderr.strip().splitlines()[-1]
        self.serve(named, signed.stdout)
        node = self.start_starling("finder", GENESIS, "--dns", url)
        wait_for(lambda: len(node.peers()) == 3, "the listed nodes are peers", 30)
        sources = {source["source"]: source for source in node.call("starling_peerSources")}
        assert sources["dns"]["connected"] >= 1, sources
        self.ok(f"a node finds the three nodes of a list by BIND ({sources['dns']['offered']} by the list itself)")
        found = run(self.starling, "dns", "sync", url).stdout.split()
        assert len(found) == 3, found
        copy = self.write("copy", run(self.starling, "dns", "to-zone", url).stdout)
        assert "3 nodes" in run(self.starling, "dns", "verify", url, copy).stdout
        if devp2p:
            folder = os.path.join(self.folder, "synced")
            run(devp2p, "dns", "sync", url, folder)
            with open(os.path.join(folder, "nodes.json")) as file:
                assert sorted(entry["record"] for entry in json.load(file).values()) == sorted(found)
            self.ok("go-ethereum's devp2p reads and verifies the same list")
        for node in self.nodes:
            node.stop()

    def check_local_network(self, family, prefix):
        """Three hosts on a bridge with one family of addresses; two nodes are of one chain."""
        bridge, size = f"bridge-{family}", 24 if family == 4 else 64
        run("ip", "link", "add", bridge, "type", "bridge")
        run("ip", "link", "set", bridge, "up")
        self.add_address(f"{prefix}fe/{size}" if family == 6 else f"{prefix}254/{size}", bridge)
        with open(GENESIS) as file:
            other = json.load(file)
        other["timestamp"] = "0x6553f101"
        other = self.write("other.json", other)
        nodes = []
        for index, genesis in enumerate([GENESIS, GENESIS, other], 1):
            host, address = f"host-{family}-{index}", f"{prefix}{index}"
            run("ip", "netns", "add", host)
            run("ip", "link", "add", host, "type", "veth", "peer", "name", "eth0", "netns", host)
            run("ip", "link", "set", host, "master", bridge, "up")
            if family == 6:
                # Otherwise the address goes with the link below.
                option = "/proc/sys/net/ipv6/conf/eth0/keep_addr_on_down"
                run("ip", "netns", "exec", host, "sh", "-c", f"echo 1 > {option}")
            else:
                run("ip", "netns", "exec", host, "sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6")
            self.add_address(f"{address}/{size}", "eth0", "-n", host)
            for device in ["lo", "eth0"]:
                run("ip", "-n", host, "link", "set", device, "up")
            # The first node listens on all addresses, the others on theirs.
            nodes.append(self.start_on(host, address, "::" if index == 1 else address, genesis))
            if index == 1:
                # The first node notices when it asks again, and binds its port anew.
                run("ip", "-n", host, "link", "set", "eth0", "down")
                time.sleep(3)
                run("ip", "-n", host, "link", "set", "eth0", "up")
        first, second, stranger = nodes
        wait_for(lambda: first.peer_count() == 1 and second.peer_count() == 1, "the nodes of one chain are peers", 30)
        time.sleep(2)
        assert [node.peer_count() for node in nodes] == [1, 1, 0]
        self.ok(f"two nodes of one chain find each other over IPv{family} on a network that was down, without a bootnode")

    def add_address(self, address, device, *options):
        # A new address of IPv6 is otherwise tried out for a second.
        run("ip", *options, "addr", "add", address, "dev", device, *(["nodad"] if ":" in address else []))

    def start_on(self, host, address, listening, genesis):
        node = self.new_node(host)
        node.address = f"[{address}]" if ":" in address else address
        command = ["ip", "netns", "exec", host, self.starling, "node", "--genesis", genesis, "--datadir", node.folder]
        command += ["--addr", listening, "--port", str(node.port), "--http.addr", address, "--http.port", str(node.http)]
        return node.launch(command + ["--lan"])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("starling", type=os.path.abspath)
    parser.add_argument("--devp2p", type=os.path.abspath)
    parser.add_argument("--named", help=argparse.SUPPRESS)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        if options.named is None:
            if not shutil.which("ip") or subprocess.run([*NAMESPACES, "true"], stderr=subprocess.DEVNULL).returncode != 0:
                return print("SKIPPED: DNS discovery: needs user namespaces and iproute2")
            # There is no network inside.
            named = find_named(folder)
            command = [*NAMESPACES, sys.executable, *sys.argv, "--named", named or ""]
            sys.exit(subprocess.run(command).returncode)
        run("ip", "link", "set", "lo", "up")
        with Test(folder, options.starling) as test:
            if options.named:
                test.check_list(options.named, options.devp2p)
            else:
                print("SKIPPED: the DNS list: BIND can't be installed (apt-get install bind9)")
            run("mount", "-t", "tmpfs", "tmpfs", "/run")
            test.check_local_network(4, "10.1.1.")
            test.check_local_network(6, "fd00:1::")


if __name__ == "__main__":
    main()
