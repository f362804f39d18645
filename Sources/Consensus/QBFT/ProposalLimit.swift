import StarlingBlocks

/// Adapts the size and the execution time of a validator's proposals to the network.
///
/// A proposal spreads quickly only if the pools already have its transactions. A validator can't see that, and the one that receives a
/// backlog first would lose each of its rounds.
struct ProposalLimit: Sendable {
    static let minBytes: Int = 256 << 10

    /// The limit for the transactions of the next proposal; `.max` for none.
    private(set) var bytes: Int = .max
    /// The size of this validator's proposal in the current round.
    private var pending: Int?
    private var halvings: Int = 0

    /// The time for executing the next proposal. The others repeat that work within the same round, maybe on slower machines.
    func executionTime(_ settings: QBFTConfig) -> Duration { .seconds(settings.requestTimeout) / (4 << halvings) }

    mutating func proposed(_ block: Block) { pending = block.transactionBytes }

    mutating func roundFailed() {
        if pending ?? 0 > 0 { halvings = min(halvings + 1, 3) }
        if let size = pending.take(), size > Self.minBytes { bytes = max(Self.minBytes, size / 8) }
    }

    /// - Parameter isPrompt: whether the round took less than half of its timeout.
    mutating func decided(isPrompt: Bool) {
        guard let size = pending.take(), isPrompt else { return }
        halvings = max(halvings - 1, 0)
        // A block well below the limit shows that the backlog is mined.
        bytes = size < bytes / 2 ? .max : bytes + bytes / 2
    }
}

extension Block {
    var transactionBytes: Int { transactions.reduce(0) { $0 + $1.size } }
}
