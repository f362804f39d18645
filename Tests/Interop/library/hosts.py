"""Ordinary hosts that are hard to reach: the part `hosts` of reach.py."""

import re

from name_server import TruncatingNameServer
from nodes import Network, wait_for
from sites import HOME, PORT, FarNode, Site


def drop(site: Site, condition: str) -> None:
    site.host.run("nft -f -", f"table inet block {{ chain input {{ type filter hook input priority 0; iif wan {condition} drop; }}; }}\n")


def live_addresses(node: FarNode) -> list[str]:
    return [entry["address"] for entry in node.call("starling_discoveryTable") if entry["live"]]


def blocked_udp(network: Network) -> None:
    server, client = Site(network), Site(network)
    drop(client, "meta l4proto udp")
    bootnode = server.host.node("udp-boot")
    node = client.host.node("udp", "--bootnodes", bootnode.at(server.v4))
    wait_for(lambda: node.peer(bootnode), "the bootnode is dialed without discovery", 20)
    network.ok("with UDP blocked, the bootnode becomes a peer")


def rejected_udp(network: Network) -> None:
    server, client = Site(network), Site(network)
    bootnode = server.host.node("reject-boot")
    refused = [Site(network).host.node(f"reject-other{index}", "--nodiscover") for index in range(2)]
    addresses = [f"11.{server.number}.0.8", f"11.{server.number}.0.9"]
    urls = [other.at(address) for other, address in zip(refused, addresses, strict=True)]
    rules = f"ip daddr {addresses[0]} reject; ip daddr {addresses[1]} drop; udp dport 5353 reject"
    client.host.run("nft -f -", f"table inet block {{ chain output {{ type filter hook output priority 0; {rules}; }}; }}\n")
    node = client.host.node("reject", "--lan", "--bootnodes", ",".join([*urls, bootnode.at(server.v4)]))

    def sockets() -> set[str]:
        return set(re.findall(r"ino:\d+", client.host.run(f"ss -uane sport = {PORT} or sport = 5353")))

    def dropped() -> int:
        return int(re.findall(r"^\w*datagrams_dropped\w* (\d+)", node.get("/metrics"), re.MULTILINE)[0])

    before = sockets()
    assert len(before) == 3, f"the sockets of discovery and of multicast DNS in both families aren't all open: {before}"
    count = dropped()
    wait_for(lambda: dropped() > count and live_addresses(node) == [f"{server.v4}:{PORT}"], "discovery works beside refusals", 90)
    assert sockets() == before, "a send error has closed a socket"
    network.ok("a firewall that refuses some destinations closes no UDP socket")


def silent_name_server(network: Network) -> None:
    site = Site(network)
    server = TruncatingNameServer(f"11.{site.number}.0.1")
    settings = network.write("resolv.conf", f"nameserver {server.address}\n")
    site.host.prefix += ["unshare", "--mount", "sh", "-c", f'mount --bind {settings} /etc/resolv.conf && exec "$@"', "sh"]
    other = Site(network).host.node("names-other", "--nodiscover")
    names = ["--bootnodes", other.at("boot.test"), "--staticnodes", other.at("static.test"), "--nat", "stun:stun.test"]
    proxy = ["--proxy", "socks5://proxy.test:1080", "--nodiscover", "--addr", "127.0.0.1", "--port", "30304", "--http.port", "8547"]
    sources = ["--tracker", "http://http.test/announce", "--tracker", "udp://udp.test:6969"]
    programs = [
        site.host.node("names", *names).process,
        site.host.node("names-proxy", *proxy, "--staticnodes", other.at("11.0.0.1")).process,
        site.host.start("names-seed", network.starling, "torrent", "seed", settings, *sources),
    ]
    wait_for(lambda: server.abandoned >= {"boot", "static", "stun", "proxy", "http", "udp"}, "every lookup ends", 90)
    assert all(program and program.poll() is None for program in programs)
    network.ok("lookups end if the name server is silent over TCP")


def second_address(network: Network) -> None:
    for index, listening in enumerate([[], ["--addr", "0.0.0.0"]]):
        server = Site(network)
        address = f"11.{server.number}.0.3"
        server.host.run(f"ip addr add {address}/24 dev wan")
        bootnode = server.host.node(f"second-boot{index}", *listening)
        node = Site(network, "port-restricted").host.node(f"second{index}", "--bootnodes", bootnode.at(address))
        wait_for(lambda: live_addresses(node) == [f"{address}:{PORT}"] and node.peer(bootnode), "the bootnode responds", 20)  # noqa: B023
    network.ok("a bootnode replies from the address at which it was contacted")


def dropped_ipv4(network: Network) -> None:
    server, client = Site(network), Site(network)
    drop(server, "meta nfproto ipv4")
    bootnode = server.host.node("dual-boot", "--nat", f"extip:{server.v4},{server.v6}")
    record = bootnode.call("admin_nodeInfo")["enr"]
    fields = server.host.run(f"{network.starling} enr decode {record}")
    assert "udp6" in fields and "tcp6" in fields, fields
    node = client.host.node("dual", "--bootnodes", record)
    static = Site(network).host.node("dual-static", "--nodiscover", "--staticnodes", record)
    wait_for(lambda: live_addresses(node) and node.peer(bootnode) and static.peer(bootnode), "both connect over IPv6", 40)
    network.ok("with IPv4 dropped, discovery and dials use IPv6")


def published_port(network: Network) -> None:
    server = Site(network, "port-restricted")
    rule = f"iif wan meta l4proto {{ tcp, udp }} th dport 40404 dnat to {HOME}:{PORT}"
    server.router.run("nft flush ruleset; nft -f -", f"table ip publish {{ chain in {{ type nat hook prerouting priority -100; {rule}; }}; }}\n")
    bootnode = server.host.node("container")
    node = Site(network, "port-restricted").host.node("published", "--bootnodes", bootnode.at(server.v4, 40404))
    peer = wait_for(lambda: node.peer(bootnode), "the URL's port is dialed", 10)
    assert peer["network"]["remoteAddress"] == f"{server.v4}:40404", peer
    network.ok("a container is dialed at its published port")


def two_hosts(network: Network) -> None:
    server, client = Site(network), Site(network)
    bootnode = server.host.node("pair-boot")
    node = client.host.node("pair", "--bootnodes", bootnode.at(server.v4), "--http.api", "admin,starling")
    wait_for(lambda: [one.call("admin_nodeInfo")["ip"] for one in (bootnode, node)] == [server.v4, client.v4], "the addresses", 20)
    network.ok("two hosts advertise their own addresses")

    def peers(arguments: str) -> str:
        return client.host.run(f"{network.starling} peers {arguments}")

    short = wait_for(lambda: node.peer(bootnode), "they connect", 20)["id"][:8]
    assert "it is connected" in peers(f"why {short}") and short in peers("discovery")
    peers(f"ban {server.v4}/24")
    wait_for(lambda: not node.peer(bootnode), "the ban disconnects", 5)
    assert "the operator has banned" in peers(f"why {short}") and "never" in peers("bans")
    peers(f"unban {server.v4}/24")
    assert "0 bans" in peers("bans") and "will be dialed" in peers(f"why {short}")
    network.ok("'peers ban', 'why' and 'unban' work")


def hosts(network: Network) -> None:
    for case in (blocked_udp, rejected_udp, silent_name_server, second_address, dropped_ipv4, published_port, two_hosts):
        case(network)
