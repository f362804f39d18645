package import StarlingBlocks
import StarlingEngines
package import StarlingEthCrypto
import StarlingFaults
import StarlingPrimitives

/// Carries out a `ChainControl`, and looks for its effect on every node that responds.
///
/// Its driver passes surveys that answer `questions`, and performs each list of node actions before it advances again.
package struct ControlRun: Sendable {
    package enum Progress: Sendable {
        case actions([(node: Int, NodeAction.Operation)])
        case waiting(for: String)
        case done(String)
        case failed(String)
    }

    /// What a control needs to know of its network.
    package struct Network: Sendable {
        let consensus: String
        let genesis: Genesis
        /// The account that pays for transfers.
        let faucet: PrivateKey
        /// Whether blocks come without transactions.
        let makesBlocks: Bool
        /// The nodes from this index on are other clients, which take no node actions.
        let ownCount: Int

        package init(consensus: String, genesis: Genesis, faucet: PrivateKey, makesBlocks: Bool, ownCount: Int) {
            (self.consensus, self.genesis, self.faucet, self.makesBlocks) = (consensus, genesis, faucet, makesBlocks)
            self.ownCount = ownCount
        }
    }

    private enum Phase {
        case starting
        /// The first replaced block, the transactions to drop, and the time of the actions.
        case reorganizing(BlockID, dropped: [Hash32], since: Double)
        /// The chain's time before the advance, and the time of the action.
        case advancing(from: UInt64, since: Double)
        /// A block has this timestamp, and the other nodes must follow.
        case spreading(UInt64)
        case paying(Hash32)
        /// The first replaced block and the dropped transactions must stay out of the chain until a block that is built
        /// after the reorganization.
        case confirming(BlockID, dropped: [Hash32], until: UInt64, result: String)
        case ending(Progress)
    }

    /// The number of blocks by which the chain may grow between two surveys without delaying a reorganization.
    private static let lookahead: UInt64 = 4
    /// The seconds after which Clique nodes are asked again, because a new block has beaten their branch.
    private static let retrySeconds: Double = 3
    /// The allowed age of a head, in seconds, that is evidence of the new time.
    private static let slack: Double = 2

    private let control: ChainControl
    private let network: Network
    private var phase: Phase = .starting
    package private(set) var questions: Set<Survey.Question> = []

    package init(_ control: ChainControl, _ network: Network) { (self.control, self.network) = (control, network) }

    /// Whether the actions have been requested, so that their effect may still come.
    package var hasOrdered: Bool { if case .starting = phase { false } else { true } }

    /// Why a consensus can't reorganize; nil if it can.
    static func reorganizationRefusal(by consensus: String) -> String? {
        [Clique.title, ProofOfStake.title].contains(consensus)
            ? nil
            : consensus == QBFT.title
                ? "qbft has instant finality, so no block can be reorganized; use clique or pos"
                : "\(consensus) chooses its own chain, which can't be reorganized from outside; use clique or pos"
    }

    /// - Parameter now: the time of the survey in seconds, on any steady clock.
    package mutating func advance(_ survey: Survey, at now: Double) -> Progress {
        if case .ending(let result) = phase { return result }
        guard let best = survey.readings.max(by: { ($0.value.height, $1.key) < ($1.value.height, $0.key) })?.key else {
            return .waiting(for: "a node to respond")
        }
        if case .confirming(let old, let dropped, let last, let result) = phase {
            // A Clique block that was sealed during the reorganization can restore the old branch.
            let isUndone = survey.readings.values.contains { $0.answers[.block(old.number)]?.hash == old.hash }
            guard isUndone else { return confirm(dropped, until: last, survey, result: result) }
            phase = .reorganizing(old, dropped: dropped, since: now)
        }
        switch control {
        case .reorganize(let depth, let drops): return reorganize(depth, drops: drops, survey, best: best, at: now)
        case .advanceTime(let seconds): return advanceTime(by: seconds, survey, best: best, at: now)
        case .fund(let address, let wei): return pay(wei, to: address, survey)
        }
    }

    /// A waiting status for the first node that fails a condition; nil if there is none.
    private func straggler(in survey: Survey, to goal: String, _ condition: (Survey.Reading) -> Bool) -> Progress? {
        survey.readings.filter { !condition($0.value) }.keys.min().map {
            .waiting(for: "\(Roster.name($0)) to \(goal)")
        }
    }

    private func ownNodes(in survey: Survey) -> [Int] { survey.readings.keys.filter { $0 < network.ownCount }.sorted() }

    // MARK: Reorganizing

    private mutating func reorganize(_ depth: UInt64, drops: Bool, _ survey: Survey, best: Int, at now: Double)
        -> Progress
    {
        guard case .reorganizing(let old, let dropped, let since) = phase else {
            return beginReorganization(depth, drops: drops, survey, best: best, at: now)
        }
        let hashes = survey.readings.values.map { $0.answers[.block(old.number)]?.hash }
        if network.consensus == Clique.title, now >= since + Self.retrySeconds, hashes.allSatisfy({ $0 == old.hash }) {
            return replace(old, dropping: dropped, survey, best: best, at: now)
        }
        guard let new = hashes[0], new != old.hash, hashes.allSatisfy({ $0 == new }) else {
            return .waiting(for: "all nodes to replace block \(old.number)")
        }
        let range = depth == 1 ? "block \(old.number)" : "blocks \(old.number) to \(old.number + depth - 1)"
        let count = "\(dropped.count) transaction\(dropped.count == 1 ? "" : "s")"
        let result = "replaced \(range)" + (drops ? ", and dropped \(count)" : "")
        guard !dropped.isEmpty else { return .done(result) }
        let last = survey.highest + (network.makesBlocks ? 1 : 0)
        questions = Set((old.number...last).map(Survey.Question.block))
        phase = .confirming(old, dropped: dropped, until: last, result: result)
        return .waiting(for: "block \(last)")
    }

    private mutating func confirm(_ dropped: [Hash32], until last: UInt64, _ survey: Survey, result: String) -> Progress
    {
        if let status = straggler(in: survey, to: "have block \(last)", { questions.isSubset(of: $0.answers.keys) }) {
            return status
        }
        let mined = Set(survey.readings.values.flatMap { $0.answers.values.flatMap(\.transactions) })
        phase = .ending(
            dropped.first(where: mined.contains).map { .failed("transaction \($0) was mined again") } ?? .done(result))
        return .actions(ownNodes(in: survey).map { ($0, .dropOnReorganization([])) })
    }

    private mutating func beginReorganization(_ depth: UInt64, drops: Bool, _ survey: Survey, best: Int, at now: Double)
        -> Progress
    {
        if let refusal = Self.reorganizationRefusal(by: network.consensus) { return .failed(refusal) }
        let head = survey.highest
        guard depth <= head else { return .failed("the chain has only \(head) blocks") }
        let first = head - depth + 1
        if let final = survey.readings.values.compactMap(\.final).max(), final >= first {
            return .failed("block \(final) is finalized, and the head is block \(head); choose a smaller depth")
        }
        let nodes = ownNodes(in: survey)
        guard !drops || !survey.hasAbsentNodes && survey.silent.isEmpty else {
            return .failed("a node that is away would bring the transactions back; start all nodes first")
        }
        guard !drops || nodes.count == survey.readings.count else {
            return .failed("another client would bring the transactions back; reorganize without dropping them")
        }
        // A node that lacks one of the blocks still has its transactions in the pool.
        let last = drops ? head : first
        questions = Set((first...last + Self.lookahead).map(Survey.Question.block))
        let blocks = (first...last).map { survey.readings[best]?.answers[.block($0)] }
        guard let hash = blocks[0]?.hash, !blocks.contains(nil) else { return .waiting(for: "block \(first)") }
        if let status = straggler(in: survey, to: "have block \(last)", { $0.answers[.block(last)] == blocks.last }) {
            return status
        }
        let old = BlockID(number: first, hash: hash)
        let dropped = drops ? blocks.flatMap { $0?.transactions ?? [] } : []
        return replace(old, dropping: dropped, survey, best: best, at: now)
    }

    private mutating func replace(
        _ old: BlockID, dropping dropped: [Hash32], _ survey: Survey, best: Int, at now: Double
    ) -> Progress {
        phase = .reorganizing(old, dropped: dropped, since: now)
        let nodes = ownNodes(in: survey)
        // An empty list replaces the one that an interrupted run has left.
        return .actions(
            nodes.map { ($0, .dropOnReorganization(dropped)) }
                + (network.consensus == Clique.title ? nodes.map { ($0, .signTwins(of: old)) } : [(best, .orphan(old))])
        )
    }

    // MARK: Time

    private mutating func advanceTime(by seconds: UInt64, _ survey: Survey, best: Int, at now: Double) -> Progress {
        let newest = survey.readings.values.map(\.timestamp).max() ?? 0
        switch phase {
        case .starting:
            phase = .advancing(from: newest, since: now)
            return .actions([(best, .advanceClocks(seconds: seconds))])
        case .advancing(let before, let since) where network.makesBlocks:
            guard newest > before, Double(newest) + Self.slack >= Double(before + seconds) + now - since else {
                return .waiting(for: "a block with the new time")
            }
            phase = .spreading(newest)
            return advance(survey, at: now)
        case .spreading(let time):
            return straggler(in: survey, to: "have a block with the new time") { $0.timestamp >= time }
                ?? .done("block \(survey.highest) has the timestamp \(newest)")
        default:
            // Without empty blocks, only a transaction shows the new time.
            return pay(.zero, to: network.faucet.publicKey.address, survey)
        }
    }

    // MARK: Funding

    private mutating func pay(_ wei: UInt256, to address: Address, _ survey: Survey) -> Progress {
        if case .paying(let hash) = phase {
            let outcomes = survey.readings.values.map { $0.answers[.success(of: hash)] }
            guard !outcomes.contains(.success(false)) else {
                return .failed("the recipient has refused transaction \(hash)")
            }
            return straggler(in: survey, to: "have mined transaction \(hash)") { $0.answers[.success(of: hash)] != nil }
                ?? .done("transaction \(hash) is mined")
        }
        let question = Survey.Question.nextNonce(of: network.faucet.publicKey.address)
        questions = [question]
        // External nodes come last, so this is one of the cluster's own nodes.
        guard let node = survey.readings.filter({ $0.value.height + 2 >= survey.highest }).keys.min(),
            case .nonce(let nonce)? = survey.readings[node]?.answers[question]
        else { return .waiting(for: "the faucet's nonce") }
        let gwei: UInt256 = 1_000_000_000
        // A new account or a contract needs more gas than a plain transfer.
        let transaction = LegacyTransaction(
            nonce: nonce, gasPrice: gwei &* 1_000, gasLimit: min(500_000, network.genesis.gasLimit), to: address,
            value: wei, data: []
        ).signed(by: network.faucet, chainID: network.genesis.config.chainID)
        phase = .paying(transaction.hash)
        questions = [.success(of: transaction.hash)]
        return .actions([(node, .submit(transaction))])
    }
}
