import StarlingDevP2P
package import StarlingPrimitives

/// Statistics about the nodes learned from one source.
public struct PeerSource: Hashable, Sendable {
    /// The source from which a node was first learned. Nodes that the operator configured always count as `operator`.
    public enum Kind: String, CaseIterable, Hashable, Sendable {
        /// Configured by the operator.
        case `operator`
        /// A good peer of an earlier run.
        case memory
        /// Answered in discv4.
        case discv4
        /// Answered in discv5.
        case discv5
        /// Listed in a DNS node list.
        case dns
        /// Has announced itself on the local network.
        case lan
        /// An unverified address that only peers have reported.
        case hearsay
        /// Has dialed this node and is known from nowhere else.
        case inbound

        init(_ source: ContactSource) {
            switch source {
            case .peerExchange: self = .hearsay
            case .nodeList: self = .dns
            case .localNetwork: self = .lan
            case .discv4: self = .discv4
            case .discv5: self = .discv5
            case .previousRun: self = .memory
            case .operator, .bootnode: self = .operator
            }
        }
    }

    /// The source.
    public let kind: Kind
    /// The number of unknown nodes that it has offered since the start.
    public let offered: Int
    /// The number of these that can be dialed: they have an address and a port, and aren't banned.
    public let dialable: Int
    /// The number of these on the right chain, by their records.
    public let onChain: Int
    /// The number of dial candidates from this source; for `inbound`, the number of connected nodes.
    public let known: Int
    /// The number of connected nodes from it.
    public let connected: Int
    /// The number of nodes from it that have delivered blocks or transactions as peers.
    public let useful: Int

    /// The counts of one source.
    public init(
        _ kind: Kind, offered: Int = 0, dialable: Int = 0, onChain: Int = 0, known: Int, connected: Int, useful: Int = 0
    ) {
        self.kind = kind
        self.offered = offered
        self.dialable = dialable
        self.onChain = onChain
        self.known = known
        self.connected = connected
        self.useful = useful
    }
}

/// Counts the unknown nodes that a source has offered. Each count includes the next one.
struct SourceTally: Hashable, Sendable {
    private(set) var offered = 0
    private(set) var dialable = 0
    private(set) var onChain = 0

    /// Counts a node.
    ///
    /// - Parameter refusal: why it isn't a candidate; nil if it is.
    mutating func note(_ refusal: CandidateRefusal?) {
        offered += 1
        switch refusal {
        case .isSelf, .notDialable, .banned, .insufficientWork: return
        case .wrongFork, .notEthereum: dialable += 1
        case .hearsayFull, nil:
            dialable += 1
            onChain += 1
        }
    }
}

extension PeerInspector {
    /// The number of nodes from each source, in the order of `PeerSource.Kind`.
    ///
    /// - Parameter peers: the connected nodes.
    /// - Complexity: O(n) in the number of candidates.
    package func sources(of peers: [NodeID]) -> [PeerSource] {
        let known = book.candidates.countsByOrigin
        var connected: [PeerSource.Kind: Int] = [:]
        for peer in peers { connected[book.candidates.origin(of: peer) ?? .inbound, default: 0] += 1 }
        var useful: [PeerSource.Kind: Int] = [:]
        for (id, entry) in book.contacts.entries where entry.contribution > .nothing {
            useful[book.candidates.origin(of: id) ?? .inbound, default: 0] += 1
        }
        return PeerSource.Kind.allCases.map { kind in
            let count = connected[kind] ?? 0
            let tally = book.candidates.tallies[kind] ?? SourceTally()
            return PeerSource(
                kind, offered: tally.offered, dialable: tally.dialable, onChain: tally.onChain,
                known: kind == .inbound ? count : known[kind] ?? 0, connected: count, useful: useful[kind] ?? 0)
        }
    }
}
