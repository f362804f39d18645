"""Ordinary hosts that are hard to reach: the part `hosts` of reach.py."""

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
    for case in (blocked_udp, second_address, dropped_ipv4, published_port, two_hosts):
        case(network)
