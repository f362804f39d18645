import DevP2P
import Discovery
import EthCrypto
package import NodeRecord
import PeerBook
import Primitives
import SansIO

// Nodes that are known by host name. The driver looks the names up, and the results update the addresses of the
// nodes.
extension NodeCore {
    /// Whether `NodeInput.addPeer` has room for the node: always if its address is given.
    package func hasRoom(for peer: NodeReference) -> Bool {
        peer.name.map { dns.hosts.hasRoom(for: $0, .staticPeer) } ?? true
    }

    /// Keeps a connection to a node.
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

    /// Begins the lookups that are due, and reports those without an answer.
    mutating func resolveNames() {
        guard let deadline = dns.hosts.deadline, deadline <= now else { return }
        for outcome in dns.hosts.overdue(now: now) { perform(outcome) }
        let connected = Set(connections.values.compactMap(\.peer?.id))
        let lookups = dns.hosts.due(now: now) { id, use in
            switch use {
            case .bootnode: connected.isEmpty
            case .staticPeer: !connected.contains(id)
            }
        }
        for lookup in lookups { append(.resolve(lookup)) }
    }

    mutating func resolved(_ lookup: NameLookup, _ addresses: [IPAddress]) {
        perform(dns.hosts.answered(lookup, addresses, now: now))
    }

    private mutating func perform(_ outcome: NodeNames.Outcome) {
        switch outcome {
        case .moved(let contact, .bootnode): discovery.seed([contact])
        case .moved(let contact, .staticPeer): peers.addStatic(contact, now: now)
        case .failed(let error, let pause): emit(.nameNotFound("\(error)", again: pause))
        case .nothing: break
        }
    }
}
