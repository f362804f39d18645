import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

/// Collects the logs of a simulated transaction.
///
/// With `traceTransfers`, each ether transfer adds an ERC-20 `Transfer` log from the ERC-7528 address.
final class TransferTracer: BudgetedTracer {
    private static let ether = Address(hex: "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee") ?? .zero
    /// Keccak-256 of `Transfer(address,address,uint256)`.
    private static let transfer =
        Hash32(hex: "ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef") ?? .zero

    /// A log with its index in the block.
    typealias Entry = (index: Int, log: Log)

    let budget: TraceBudget
    private let tracesTransfers: Bool
    private(set) var logs: [Entry] = []
    /// For each open call frame, the number of logs when it was entered.
    private var starts: [Int] = []
    private let firstIndex: Int

    var nextIndex: Int { firstIndex + logs.count }

    init(tracesTransfers: Bool, firstIndex: Int, budget: TraceBudget) {
        self.tracesTransfers = tracesTransfers
        self.firstIndex = firstIndex
        self.budget = budget
    }

    /// The size of a log in the response, with its block's and its transaction's fields.
    private static func size(of log: Log) -> Int { 360 + 69 * log.topics.count + 2 * log.data.count }

    let watchesSteps = false

    func entered(_ frame: TracedFrame) {
        starts.append(logs.count)
        switch frame.kind {
        case .delegateCall, .callCode, .staticCall: return
        case .call, .create, .create2, .selfDestruct: break
        }
        guard tracesTransfers, !frame.value.isZero else { return }
        let topics = [Self.transfer] + [frame.from, frame.to].map { UInt256(bigEndian: $0.bytes)?.bigEndian ?? .zero }
        logged(Log(address: Self.ether, topics: topics, data: frame.value.bigEndian.bytes))
    }

    func left(_ outcome: Outcome, gasUsed: UInt64) {
        guard let start = starts.popLast(), outcome.ending != .returned else { return }
        for entry in logs[start...] { budget.release(Self.size(of: entry.log)) }
        logs.removeSubrange(start...)
    }

    func logged(_ log: Log) {
        guard budget.reserve(Self.size(of: log)) else { return }
        logs.append((nextIndex, log))
    }
}
