package import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP

/// The result of one poll of all nodes of a network, by node index.
package struct Survey: Sendable {
    /// Something that a running step wants to know from each node.
    package enum Question: Hashable, Sendable {
        case block(UInt64)
        /// The nonce after the account's pooled transactions.
        case nextNonce(of: Address)
        case success(of: Hash32)
    }

    package enum Answer: Equatable, Sendable {
        case block(Hash32, transactions: [Hash32])
        case nonce(UInt64)
        case success(Bool)

        var hash: Hash32? { if case .block(let hash, _) = self { hash } else { nil } }
        var transactions: [Hash32] { if case .block(_, let hashes) = self { hashes } else { [] } }
    }

    package struct Reading: Sendable {
        package var height: UInt64
        /// The newest block that the consensus has declared final; nil if it declares none.
        package let final: UInt64?
        package let peers: Int
        package let pool: Int
        /// The node's canonical block hashes at the heights of `Survey.heads`.
        package var hashes: [UInt64: Hash32] = [:]
        /// The timestamp of the head.
        package var timestamp: UInt64 = 0
        /// The bytes that the node has sent; nil if it doesn't report them. A restart may reset them.
        package var bytesSent: UInt64?
        /// A question has no answer if the node lacks the block or the receipt.
        package var answers: [Question: Answer] = [:]

        // The details, which a driver reads only if `Scenario.needsDetails` is true. Nil means unknown.

        package var hash: Hash32?
        package var validators: Validators?
        /// The nonces of `Submitter.senders`; nil while the node lacks the state of its head.
        package var nonces: [UInt64]?
        package var hasPendingTransactions: Bool = false
        /// The reasons that `/health` gives; empty if it reports a healthy node.
        package var healthProblems: [String]?
        /// Whether the validator has suspended signing until it has caught up, or its operator runs `validators resume`.
        package var isSuspended: Bool?
        package var peerNodes: Set<Int>?
        /// The QBFT round that decided the head.
        var round: UInt64?
        /// The most bytes of extra data that neither the hash nor a seal covers, among the inspected headers.
        var padding: (bytes: Int, block: UInt64)?

        package init(height: UInt64, final: UInt64?, peers: Int, pool: Int) {
            (self.height, self.final, self.peers, self.pool) = (height, final, peers, pool)
        }

        /// Reads the consensus fields of the head or an ancestor.
        package mutating func inspect(_ header: Header) {
            guard let extra = header.bft else { return }
            if header.number == height { round = extra.round }
            let bytes = header.extraData.count - extra.rlp.count
            if bytes > padding?.bytes ?? -1 { padding = (bytes, header.number) }
        }
    }

    /// The validators of the next block.
    package struct Validators: Sendable {
        /// Those that are nodes of this network.
        let nodes: Set<Int>
        let count: Int
        /// The number that must be connected for the chain to grow.
        let needed: Int

        /// - Parameter addresses: the address of each node's validator key.
        package init(_ all: [Address], needed: Int, among addresses: [Address?]) {
            nodes = Set(addresses.indices.filter { addresses[$0].map(all.contains) ?? false })
            count = all.count
            self.needed = needed
        }
    }

    package var readings: [Int: Reading] = [:]
    /// The nodes that should respond but don't. Nodes that were stopped or paused on purpose are neither here nor in
    /// `readings`.
    package var silent: Set<Int> = []
    package var paused: Set<Int> = []
    /// Whether a node was stopped or paused on purpose.
    package var hasAbsentNodes: Bool = false
    /// The warnings and errors that nodes have logged since the last poll; nil if the driver doesn't read the logs.
    package var warnings: [(node: Int, text: String)]?
    /// The number of faulty messages of each misbehaving node.
    package var misdeeds: [Int: Int] = [:]
    /// The nodes that reach a quorum of validators by any path; nil if no node reports the validators.
    package private(set) var connected: Set<Int>?

    package init() {}

    package var highest: UInt64 { readings.values.map(\.height).max() ?? 0 }
    package var lowest: UInt64 { readings.values.map(\.height).min() ?? 0 }

    /// The heights of all heads up to a height.
    package func heads(upTo height: UInt64) -> [UInt64] {
        Set(readings.values.map(\.height)).filter { $0 <= height }.sorted()
    }

    /// The reading with the highest head among these nodes that know the validators.
    func best(of nodes: some Sequence<Int>) -> Reading? {
        nodes.sorted().compactMap { readings[$0] }.filter { $0.validators != nil }.max { $0.height < $1.height }
    }

    /// The validators according to the highest head. A node that is behind may have an outdated set.
    var validators: Validators? { best(of: readings.keys)?.validators }

    /// Whether a node has the state of its head, and is at most two blocks behind.
    func isSynced(_ node: Int) -> Bool { readings[node].map { $0.nonces != nil && $0.height + 2 >= highest } ?? false }

    /// Sets `connected` to the one of these groups of nodes that has a quorum.
    package mutating func findQuorum(among groups: [Set<Int>]) {
        connected = validators.map { validators in
            groups.first { $0.intersection(validators.nodes).count >= validators.needed } ?? []
        }
    }
}
