import StarlingAdmission
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives

/// Finds the causes in a node's own configuration that keep it from connecting.
struct ConfigurationCheck {
    @Indirect var core: NodeCore
    /// The address that the node's sockets are bound to.
    let bound: IPAddress?

    /// Why a static node isn't dialed; nil if there is a slot for it.
    func missingSlot(for id: NodeID) -> Obstacle? {
        let limit = core.configuration.maxPeers
        guard core.peers.peerCount >= limit, !core.peers.isTrusted(id) else { return nil }
        return Obstacle(
            .local,
            limit == 0 ? "this node runs with --maxpeers 0" : "this node's peer slots are full (--maxpeers \(limit))",
            remedy: "raise --maxpeers, or add the other node to --trustednodes too")
    }

    /// Why the admission policy has refused a static node; nil if it hasn't.
    func refusal(of id: NodeID) -> Obstacle? {
        core.hosts.gate?.capability.refusals.entries.first { $0.id == id }.map { .notAdmitted($0.reason) }
    }

    /// The obstacle if a static node's URL has this node's own address and port; nil otherwise.
    func ownAddress(_ endpoint: Endpoint) -> Obstacle? {
        let isOwn = endpoint.ip == bound || endpoint.ip == .loopback && bound?.isUnspecified == true
        guard isOwn, endpoint.port == core.configuration.tcpPort else { return nil }
        return Obstacle(.mismatch, "that is this node's own address", remedy: "correct the address or port in the URL")
    }

    /// Why discovery can reach none of the bootnodes; nil if it may reach one, or has found a node.
    func unreachableBootnodes(hasRoute: (IPAddress) -> Bool) -> Obstacle? {
        guard core.configuration.discoveryEnabled, core.discovery.table.liveCount == 0 else { return nil }
        var first: Obstacle?
        for node in otherBootnodes {
            let named = core.dns.hosts.names(.bootnode).first { $0.url == node.name }?.ip
            guard let ip = node.contact?.preferring(core.discovery.reachable).ip ?? named else { continue }
            guard let obstacle = obstacle(toBootnodeAt: ip, hasRoute: hasRoute) else { return nil }
            first = first ?? obstacle
        }
        return first
    }

    /// The settings that are harmless while the node has peers, and explain why if it has none.
    var causesOfNoPeers: [Obstacle] {
        let configuration = core.configuration
        var causes: [Obstacle] = []
        let dialsTrustedNodes = configuration.staticPeers.contains { core.peers.isTrusted($0.publicKey.nodeID) }
        if configuration.maxPeers == 0, !dialsTrustedNodes {
            causes.append(Obstacle(.local, "with --maxpeers 0 only trusted nodes can be peers", remedy: "raise it"))
        }
        let hasStatics = !core.peers.staticContacts.isEmpty || !core.dns.hosts.names(.staticPeer).isEmpty
        if !configuration.discoveryEnabled, !configuration.bootnodes.isEmpty, !hasStatics {
            causes.append(
                Obstacle(
                    .local, "discovery is off (--nodiscover), so the bootnodes are not used",
                    remedy: "add peers with --staticnodes, or enable discovery"))
        }
        if !hasStatics, otherBootnodes.isEmpty, !(configuration.bootnodes + configuration.staticPeers).isEmpty {
            causes.append(
                Obstacle(
                    .local, "the only configured node has this node's own id",
                    remedy: "give another node's enode URL; if the key was copied, give each node a key of its own"))
        }
        let roles: [HostNames.Role] = configuration.discoveryEnabled ? [.staticPeer, .bootnode] : [.staticPeer]
        if let name = roles.flatMap(core.dns.hosts.names).first(where: \.isUnresolved) {
            causes.append(
                Obstacle(
                    .local, "the host name '\(name.host)' doesn't resolve",
                    remedy: "check its spelling and this machine's DNS settings"))
        }
        return causes
    }

    private var otherBootnodes: [NodeReference] {
        let own = core.configuration.key.publicKey
        return core.configuration.bootnodes.filter { $0.publicKey != own }
    }

    private func obstacle(toBootnodeAt ip: IPAddress, hasRoute: (IPAddress) -> Bool) -> Obstacle? {
        let family = ip.isV4 ? "IPv4" : "IPv6"
        let remedy = "use --addr :: to listen on all addresses"
        if let bound, bound != .v6(0, 0), bound.isV4 != ip.isV4 {
            return Obstacle(
                .local, "\(ip) is an \(family) address, and this node listens on \(bound) only", remedy: remedy)
        }
        if let bound, bound.isLoopback, !ip.isLoopback {
            return Obstacle(.local, "this node listens on loopback (\(bound)), which can't reach \(ip)", remedy: remedy)
        }
        guard !hasRoute(ip) else { return nil }
        return Obstacle(
            .local, "this machine has no \(family) route to \(ip)",
            remedy: "set up \(family) on this machine, or give --bootnodes that it can reach")
    }
}
