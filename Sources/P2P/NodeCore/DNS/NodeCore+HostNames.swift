import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
package import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives

// Nodes that are configured by host name. The driver resolves the names, and the results update their addresses.
extension NodeCore {
    /// Whether `NodeInput.addPeer` can add the node. Only the number of host names is limited.
    package func hasCapacity(for peer: NodeReference) -> Bool {
        peer.name.map { dns.hosts.hasCapacity(for: $0, .staticPeer) } ?? true
    }

    /// Adds a static peer.
    mutating func addPeer(_ peer: NodeReference) {
        switch peer {
        case .contact(let contact):
            dns.hosts.removeStatic(contact.id)
            peers.addStatic(contact, now: now)
        case .named(let url):
            addStatic(url)
            resolveNames()
        }
    }

    private mutating func addStatic(_ url: EnodeURL) {
        if dns.hosts.add(url, .staticPeer, now: now) { peers.addStatic(named: url.publicKey.nodeID, now: now) }
    }

    mutating func removePeer(_ id: NodeID) {
        dns.hosts.removeStatic(id)
        peers.removeStatic(id, now: now)
    }

    /// Adds the bootnodes and static peers that the configuration gives by name.
    mutating func addConfiguredNames() {
        for url in configuration.bootnodes.compactMap(\.name) { dns.hosts.add(url, .bootnode, now: now) }
        for url in configuration.staticPeers.compactMap(\.name) { addStatic(url) }
        resolveNames()
    }

    /// Starts the lookups that are due, and reports those that have timed out.
    mutating func resolveNames() {
        guard let deadline = dns.hosts.deadline, deadline <= now else { return }
        for outcome in dns.hosts.overdue(now: now) { perform(outcome) }
        let connected = Set(connections.values.compactMap(\.peer?.id))
        let lookups = dns.hosts.due(now: now) { id, role in
            switch role {
            case .bootnode: connected.isEmpty
            case .staticPeer: !connected.contains(id)
            }
        }
        for lookup in lookups { append(.resolve(lookup)) }
    }

    mutating func resolved(_ lookup: NameLookup, _ addresses: [IPAddress]) {
        perform(dns.hosts.resolved(lookup, addresses, now: now))
    }

    private mutating func perform(_ outcome: HostNames.Outcome) {
        switch outcome {
        case .moved(let contact, .bootnode): discovery.seed([contact])
        case .moved(let contact, .staticPeer): peers.addStatic(contact, now: now)
        case .failed(let error, let delay): emit(.nameNotFound("\(error)", again: delay))
        case .nothing: break
        }
    }
}
