"""Nodes behind routers, firewalls and proxies, in network namespaces (docs/guides/nat.md).

    ./Tools/interop reach [--geth PATH] [--only PART,…]

    pairs     which nodes behind which kinds of NAT become peers, by which way, how fast
    checks    nodes find out whether they can be reached, and those that can't find each other
    hosts     blocked and rejected UDP, broken DNS, a second address, dropped IPv4, a published container port, two hosts, and bans
    library   two copies of Examples/GroupChat connect through two NATs
    mapping   UPnP, NAT-PMP and PCP with miniupnpd, STUN with coturn; go-ethereum dials in
    proxy     no packet goes past microsocks or Tor
    changes   another network, another outer address, a sleep

It needs root, and names the Debian packages that it lacks. All runs inside a network namespace of its own.
"""

import argparse
import itertools
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from hosts import hosts
from nodes import Network, wait_for
from sites import HOME, KINDS, PORT, FarNode, Site, start_geth

PACKAGES = {
    "pairs": ["iproute2", "nftables", "procps"],
    "checks": ["conntrack", "curl"],
    "hosts": ["curl"],
    "library": [],
    "mapping": ["miniupnpd-nftables", "miniupnpd", "libminiupnpc17", "libnatpmp1", "coturn"],
    "proxy": ["tshark", "microsocks", "tor"],
    "changes": ["conntrack"],
}
FORKS = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london"
# A chain that go-ethereum takes too. It stands still: only connections matter here.
GENESIS = {
    "config": {"chainId": 4242, "terminalTotalDifficulty": 0, "shanghaiTime": 0} | {f"{fork}Block": 0 for fork in FORKS.split()},
    "gasLimit": "0x1c9c380",
    "difficulty": "0x0",
    "alloc": {},
}


def expected_way(first: str, second: str) -> str:
    """What NATs allow without guessing ports."""
    if (first == "IPv6 firewall") != (second == "IPv6 firewall"):
        return "relay"
    if second == "full-cone":
        return "dial"
    blind = {"symmetric", "port-restricted", "two NATs"}
    return "relay" if "symmetric" in (first, second) and {first, second} <= blind else "hole-punching"


def connect_pairs(network: Network, batch: list[tuple[str, str]]) -> dict[tuple[str, str], tuple[str, float]]:
    """Both nodes of each pair know a third one. Then the first is told to connect to the second."""
    middle = Site(network)
    relay = middle.host.node(f"relay{middle.number}", "--nodiscover", "--relay")
    nodes = {}
    for pair in batch:
        sites = [Site(network, kind) for kind in pair]
        options = [["--nodiscover", "--staticnodes", relay.at(middle.v6 if s.address == s.v6 else middle.v4)] for s in sites]
        first = sites[0].host.node(f"home{sites[0].number}", *options[0])
        second = sites[1].host.node(f"home{sites[1].number}", *options[1], "--trustednodes", first.enode)
        nodes[pair] = (first, second, second.at(sites[1].address))
    wait_for(lambda: relay.peer_count() == 2 * len(batch), "all have the relay as a peer", 30)
    began, found = time.monotonic(), {}
    for first, _, enode in nodes.values():
        first.call("admin_addPeer", enode)
    while len(found) < len(batch) and time.monotonic() < began + 30:
        for pair, (first, second, _) in nodes.items():
            if pair not in found and (peer := first.peer(second)) and second.peer(first):
                found[pair] = (peer.get("way", "dial"), time.monotonic() - began)
        time.sleep(0.05)
    for node in [relay, *(node for first, second, _ in nodes.values() for node in (first, second))]:
        node.stop()
    return found


def pairs(network: Network) -> None:
    every, found = list(itertools.product(KINDS, KINDS)), {}
    for index in range(0, len(every), len(KINDS)):
        print(f"connecting from {every[index][0]}", flush=True)
        found |= connect_pairs(network, every[index : index + len(KINDS)])
    print("\n| from, to | " + " | ".join(KINDS) + " |\n|" + "---|" * (len(KINDS) + 1))
    for first in KINDS:
        cells = ["{}, {:.1f} s".format(*found[first, second]) if (first, second) in found else "no" for second in KINDS]
        print(f"| {first} | " + " | ".join(cells) + " |")
    wrong = [pair for pair in every if found.get(pair, ("",))[0] != expected_way(*pair)]
    assert not wrong, f"not by the expected way: {wrong}"
    network.ok(f"all {len(every)} pairs become peers")


def public_nodes(network: Network, count: int) -> tuple[list[FarNode], str]:
    """Returns the nodes, and the bootnode among them."""
    nodes: list[FarNode] = []
    for site in [Site(network) for _ in range(count)]:
        bootnodes = ["--bootnodes", nodes[0].enode] if nodes else []
        nodes.append(site.host.node(f"public{site.number}", "--nat", f"extip:{site.v4}", *bootnodes))
    return nodes, nodes[0].enode


def checks(network: Network) -> None:
    public, bootnode = public_nodes(network, 3)
    sites = [Site(network, kind) for kind in ("port-restricted", "port-restricted", "two NATs")]
    record = f"{network.folder}/home.rec"
    hidden = [
        site.host.node(f"home{site.number}", "--bootnodes", bootnode, *(["--record", record] if site is sites[0] else []))
        for site in sites
    ]
    network.ok(public[1].says("others can reach this node at"))
    network.ok(hidden[0].says(f"others can't reach this node at {sites[0].v4}:{PORT}"))
    assert json.loads(hidden[0].get("/health"))["reach"]["reachable"] is False
    assert 'starling_reachable{family="ipv4"} 0' in hidden[0].get("/metrics")
    assert 'starling_reachable{family="ipv4"} 1' in public[1].get("/metrics")
    wait_for(lambda: all(one.peer(other) for one, other in itertools.permutations(hidden, 2)), "the hidden nodes have each other")
    network.ok("three nodes behind NATs have found each other: " + hidden[0].says("is connected through"))
    flows = f"conntrack -L -p udp -d {sites[1].v4} 2>/dev/null"
    wait_for(lambda: any("UNREPLIED" not in line for line in sites[0].router.run(flows).splitlines()), "UDP goes through", 10)
    network.ok("their discovery goes through both NATs")
    hidden[0].stop()
    subprocess.run([network.starling, "replay", record, "--nodekey", f"{hidden[0].folder}/nodekey"], capture_output=True, check=True)
    network.ok("the record of one of them replays")


def library(network: Network) -> None:
    """The chat is the one beside starling, unless TEST_STARLING_CHAT names another."""
    program = os.environ.get("TEST_STARLING_CHAT") or str(Path(network.starling).with_name("starling-group-chat"))

    def start(name: str, site: Site, *urls: str) -> tuple[subprocess.Popen, Path, str]:
        log = Path(network.folder, f"{name}.log")
        with log.open("wb") as output:
            chat = subprocess.Popen([*site.host.prefix, program, *urls], stdin=subprocess.PIPE, stdout=output, stderr=output)
        network.programs.append(chat)
        wait_for(lambda: "\n" in log.read_text(), f"{name} has connected", 60)
        url = log.read_text().splitlines()[0]
        assert url.startswith("enode://"), url
        return chat, log, url

    introducer, _, public = start("introducer", Site(network))
    first, first_log, hidden = start("first", Site(network, "port-restricted"), public)
    second, second_log, _ = start("second", Site(network, "port-restricted"), public, hidden)
    # Without the introducer, only a direct connection can carry the lines.
    introducer.terminate()
    assert introducer.wait() == 0
    for chat, log, text in [(first, second_log, "hello"), (second, first_log, "good evening")]:
        chat.stdin.write(f"{text}\n".encode())
        chat.stdin.flush()
        wait_for(lambda log=log, text=text: text in log.read_text(), f"'{text}' arrives", 20)
    network.ok("two group chats talk through two NATs, after the introducer has stopped")


def start_miniupnpd(network: Network, site: Site) -> None:
    settings = "ext_ifname=wan listening_ip=lan enable_upnp=yes enable_natpmp=yes secure_mode=yes min_lifetime=2 max_lifetime=6"
    settings += " uuid=3d3cec3a-8cf0-11e0-98ee-001a6bd2d07b upnp_table_name=filter upnp_nat_table_name=filter"
    path = network.write(f"upnp{site.number}.conf", "\n".join(settings.split()) + "\n")
    site.router.start(f"upnp{site.number}", "miniupnpd", "-d", "-f", path, "-P", path + ".pid")
    wait_for(lambda: ":5351" in site.router.run("ss -lun"), "miniupnpd listens", 10)


def forwards(site: Site) -> bool:
    return str(PORT) in site.router.run("nft list chain inet filter miniupnpd")


def mapping(network: Network) -> None:
    outside = Site(network)
    dialer = start_geth(network, outside) if network.geth else outside.host.node("outside", "--nodiscover")
    cases = [("upnp", "UPnP"), ("pmp", "NAT-PMP"), ("pcp", "PCP"), ("any", "PCP")]
    for kind, (option, method) in [*(("symmetric", case) for case in cases), *(("IPv6 firewall", case) for case in cases[::2])]:
        site = Site(network, kind)
        start_miniupnpd(network, site)
        node = site.host.node(f"home{site.number}", "--nat", option)
        line = node.says(f"the router forwards the port ({method})")
        assert site.address in line and forwards(site), line
        if option == "pcp":
            # Its leases are short here.
            time.sleep(14)
        dialer.call("admin_addPeer", node.at(site.v6) if site.address == site.v6 else node.enode)
        peer = wait_for(lambda node=node: node.peer(dialer), f"{dialer.name} dials in", 20)
        assert peer["network"]["inbound"] and node.reach()["reachable"]
        node.stop()
        # miniupnpd 2.3.1 renews a pinhole of PCP, but refuses the same nonce for its removal. It ends with its lease.
        is_removed = not forwards(site)
        assert is_removed or (kind, option) == ("IPv6 firewall", "pcp"), "the mapping has outlived the node"
        end = "removed at the stop" if is_removed else "the router refuses to remove it"
        network.ok(f"--nat {option}: {line}; {peer['name'].split('/')[0]} has dialed in; {end}")
    site = Site(network, "two NATs")
    network.ok("without a router that answers: " + site.host.node("alone", "--nat", "any").says("doesn't forward"))
    files = ["--log-file", "stdout", "--pidfile", f"{network.folder}/turn.pid", "--db", f"{network.folder}/turn.db"]
    outside.host.start("coturn", "turnserver", "-n", "--stun-only", "--no-cli", "--no-tls", "--no-dtls", "-L", outside.v4, *files)
    wait_for(lambda: ":3478" in outside.host.run("ss -lun"), "coturn listens", 10)
    site = Site(network, "two NATs")
    node = site.host.node("stun", "--nat", f"stun:{outside.v4}")
    network.ok(node.says("as seen by STUN"))
    assert f"@{site.v4}:{PORT}" in node.enode


def captured(network: Network, site: Site, proxy_port: int, work) -> tuple[int, list[str]]:
    """Captures on all interfaces of a site while `work` runs. Returns the number of packets to and from the proxy, and all others."""
    path = f"{network.folder}/capture{site.number}"
    capture = site.host.start(f"tshark{site.number}", "tshark", "-n", "-i", "any", "-f", "tcp or udp or icmp", "-w", path)
    wait_for(lambda: os.path.exists(path) and os.path.getsize(path) > 0, "tshark captures", 30)
    time.sleep(1)
    work()
    time.sleep(1)
    capture.terminate()
    capture.wait()

    def packets(condition: str) -> list[str]:
        command = ["tshark", "-n", "-r", path, "-Y", condition]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()

    return len(packets(f"tcp.port == {proxy_port}")), packets(f"!(tcp.port == {proxy_port})")


def proxy(network: Network) -> None:
    gate, targets = Site(network), [Site(network), Site(network)]
    peers = [site.host.node(f"peer{site.number}", "--nodiscover") for site in targets]
    # Only the proxy knows the name.
    hosts = network.write("hosts", f"{targets[1].v4} peer.test\n")
    gate.host.start("microsocks", "unshare", "-m", "sh", "-c", f"mount --bind {hosts} /etc/hosts && exec microsocks -i {gate.v4}")
    hiding = ["--nodiscover", "--addr", "127.0.0.1", "--private-transactions"]
    hiding += ["--staticnodes", f"{peers[0].at(targets[0].v4)},{peers[1].at('peer.test')}"]
    home = Site(network, "port-restricted")

    def through_microsocks() -> None:
        node = home.host.node("hidden", "--proxy", f"socks5://{gate.v4}:1080", *hiding)
        wait_for(lambda: node.peer_count() == 2, "two peers through microsocks", 20)
        assert all(peer.peer(node)["network"]["remoteAddress"].startswith(gate.v4) for peer in peers)
        time.sleep(6)
        assert "warning" not in node.text()
        node.stop()

    count, others = captured(network, home, 1080, through_microsocks)
    assert count > 20 and not others, others
    network.ok(f"microsocks: two peers, one by name, see only the proxy; {count} packets with it, none past it")

    gate.host.start("microsocks-login", "microsocks", "-i", gate.v4, "-p", "1081", "-u", "alice", "-P", "p@ss:word")
    # The other peers would throttle a second connection from the proxy's address.
    site = Site(network)
    options = ["--nodiscover", "--addr", "127.0.0.1", "--staticnodes", site.host.node("fresh", "--nodiscover").at(site.v4)]
    node = home.host.node("member", "--proxy", f"socks5://alice:p%40ss%3Aword@{gate.v4}:1081", *options)
    wait_for(node.peer_count, "a peer through microsocks with a password", 20)
    node.stop()
    wrong = home.host.node("stranger", "--proxy", f"socks5://alice:guess@{gate.v4}:1081", *options)
    wait_for(lambda: "rejects the user name or password" in wrong.text(), "the wrong password is reported", 60)
    assert "ss%3Aword" not in node.text() and "guess" not in wrong.text() and wrong.peer_count() == 0
    network.ok("microsocks: the right password connects, a wrong one is reported, and neither is logged")

    alone = Site(network)
    options = ["-f", network.write("torrc", ""), "--defaults-torrc", "/dev/null", "--DataDirectory", f"{network.folder}/tor"]
    # Without a network. It has one bridge, which its own namespace has no route to.
    options += ["--UseBridges", "1", "--Bridge", "192.0.2.1:9", "--SocksPort", "9050", "--Log", "debug stdout", "--SafeLogging", "0"]
    alone.host.run("ip route del default; ip -6 route del default")
    tor = alone.host.start("tor", "tor", *options)
    log = Path(network.folder, "tor.log")
    wait_for(lambda: ":9050" in alone.host.run("ss -ltn"), "Tor listens", 30)

    def through_tor() -> None:
        node = alone.host.node("onion", "--proxy", "socks5://127.0.0.1:9050", *hiding)
        wait_for(lambda: "peer.test" in log.read_text() and targets[0].v4 in log.read_text(), "Tor is asked for both", 20)
        node.stop()
        tor.terminate()
        tor.wait()
        network.ok("without Tor: " + node.launch(node.command).says("can't be reached"))
        node.stop()

    count, others = captured(network, alone, 9050, through_tor)
    assert count > 10 and not others, others
    network.ok(f"Tor: it is asked for the address and the name; {count} packets with it, none past it")


def changes(network: Network) -> None:
    public, bootnode = public_nodes(network, 3)
    site = Site(network, "two NATs")
    node = site.host.node("laptop", "--bootnodes", bootnode)

    def sessions() -> set[str]:
        return {peer["network"]["localAddress"] + peer["id"] for peer in node.call("admin_peers")}

    def comes_back(what: str, change, is_back) -> None:
        wait_for(lambda: node.peer_count() == 3, "three peers", 60)
        # Peers refuse a second connection from an address for 30 s.
        time.sleep(31)
        change()
        began = time.monotonic()
        wait_for(lambda: is_back() and all(peer.peer(node) for peer in public), f"peers after {what}", 60, 0.1)
        seconds = time.monotonic() - began
        network.ok(f"{what}: all peers are back after {seconds:.1f} s; " + node.says("; reconnecting"))
        assert seconds <= 10

    def move() -> None:
        site.host.run(f"ip addr del {HOME}/24 dev wan; ip addr add 192.168.1.3/24 dev wan; ip route add default via 192.168.1.1")

    def sleep() -> None:
        node.process.send_signal(signal.SIGSTOP)
        wait_for(lambda: all(peer.peer_count() == 2 for peer in public), "its peers give the sleeper up", 60)
        node.process.send_signal(signal.SIGCONT)

    def renumber() -> None:
        outer = f"11.{site.number}.0.3"
        site.edge.run(f"ip addr del {site.v4}/24 dev wan; ip addr add {outer}/24 dev wan")
        site.edge.run(f"ip route add default via 11.{site.number}.0.1")
        site.edge.run("nft flush chain inet filter postrouting; nft add rule inet filter postrouting masquerade; conntrack -F 2>&1")
        site.v4 = outer

    comes_back("another address", move, lambda: sum(one.startswith("192.168.1.3:") for one in sessions()) == 3)
    comes_back("a sleep", sleep, lambda: node.peer_count() == 3)
    time.sleep(30)
    comes_back("another outer address", renumber, lambda: all(site.v4 in str(peer.peer(node)) for peer in public))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["reach"])
    parser.add_argument("--starling", required=True)
    parser.add_argument("--geth", default=os.environ.get("TEST_STARLING_GETH"))
    parser.add_argument("--only", default=",".join(PACKAGES), metavar="PART,…")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the logs in this new folder")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    parts = options.only.split(",")
    if not set(parts) <= set(PACKAGES):
        parser.error(f"the parts are {', '.join(PACKAGES)}")
    if not options.inside:
        wanted = sorted({package for part in ["pairs", *parts] for package in PACKAGES[part]})
        found = {name: subprocess.run(["dpkg", "-s", name], capture_output=True, check=False) for name in wanted}
        if missing := [name for name in wanted if found[name].returncode]:
            sys.exit(f"these packages are missing: apt-get install --no-install-recommends {' '.join(missing)}")
        os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv, "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    settings = ["net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1", "net.ipv6.conf.default.accept_dad=0"]
    subprocess.run(["sysctl", "-qw", *settings], check=True)
    with tempfile.TemporaryDirectory() as temporary:
        for part in parts:
            folder = Path(options.keep or temporary, part)
            folder.mkdir(parents=True)
            with Network(str(folder), options.starling, options.geth) as network:
                network.write("genesis.json", GENESIS)
                {run.__name__: run for run in (pairs, checks, hosts, library, mapping, proxy, changes)}[part](network)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
