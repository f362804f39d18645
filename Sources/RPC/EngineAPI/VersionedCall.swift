import StarlingBlocks
import StarlingEthNode
import StarlingJSONRPC

/// A call whose version shows which fork the consensus client expects at a block's timestamp.
struct VersionedCall {
    private let method: String
    private let forks: ClosedRange<Fork>
    private let time: UInt64
    private var isPayload: Bool = false

    init(newPayload version: Int, time: UInt64, hasWithdrawals: Bool) {
        method = "engine_newPayloadV\(version)"
        forks = version < 3 ? Self.forksBeforeCancun(hasWithdrawals) : EngineVersions.forks(ofNewPayload: version)
        self.time = time
        isPayload = true
    }

    init(forkchoiceUpdated version: Int, time: UInt64, hasWithdrawals: Bool) {
        method = "engine_forkchoiceUpdatedV\(version)"
        forks = version < 3 ? Self.forksBeforeCancun(hasWithdrawals) : EngineVersions.forks(ofForkchoice: version)
        self.time = time
    }

    init(getPayload version: Int, time: UInt64) {
        method = "engine_getPayloadV\(version)"
        forks = EngineVersions.forks(ofGetPayload: version)
        self.time = time
    }

    private static func forksBeforeCancun(_ hasWithdrawals: Bool) -> ClosedRange<Fork> {
        hasWithdrawals ? .shanghai ... .shanghai : .frontier ... .london
    }

    /// Returns a warning with the remedy if the config has another fork at that time.
    func mismatch(with config: ChainConfig) -> String? {
        let own = config.fork(number: .max, time: time)
        guard !forks.contains(own) else { return nil }
        let fact = "the consensus client calls \(method) for a block at time \(time), where this node's fork is \(own)"
        guard own < forks.lowerBound else {
            return
                "\(fact), which needs a later version: update the consensus client, or, if the network has postponed "
                + "the fork, restart with --override.\(own) TIME"
        }
        let missed = Fork.allCases.filter { $0 > max(own, .london) && $0 <= forks.lowerBound }
        let flags = missed.map { "--override.\($0) TIME" }.joined(separator: " ")
        return "this node has missed the \(forks.lowerBound) fork: \(fact); \(Standstill.Facts.forkRemedy), or with "
            + "\(flags), where TIME is the published activation time"
    }

    /// Compares the call with the node's schedule, and reports the result to the log and the health check.
    func report(_ context: RPCContext) {
        if let warning = mismatch(with: context.node.profile.config) {
            context.node.clients.forkMismatch.record(warning, blockTime: time)
        } else if isPayload {
            context.node.clients.forkMismatch.resolve(blockTime: time)
        }
    }
}
