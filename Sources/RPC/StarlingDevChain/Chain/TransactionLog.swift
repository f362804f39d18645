import Chain
import Dispatch
import EthCrypto
import EthNode
import Execution
import Primitives
import StarlingEthRPC
import Synchronization

/// Writes a line for each mined transaction.
///
/// Lines are written on a queue of their own, and dropped if too many are waiting: test fixtures often connect the node's output to a pipe
/// that they never read, and that mustn't stall the chain.
final class TransactionLog: Sendable {
    private static let maxWaiting: Int = 10_000
    /// The most bytes of a revert reason or of revert data in a line.
    private static let maxReasonBytes: Int = 200

    private let output: @Sendable (String) -> Void
    private let queue: DispatchQueue = DispatchQueue(label: "starling.dev.log")
    private let counts: Mutex<(waiting: Int, dropped: Int)> = Mutex((0, 0))

    init(_ output: @escaping @Sendable (String) -> Void) { self.output = output }

    func write(_ line: String) {
        let dropped: Int? = counts.withLock { counts in
            let isFull: Bool = counts.waiting >= Self.maxWaiting
            defer { counts = isFull ? (counts.waiting, counts.dropped + 1) : (counts.waiting + 1, 0) }
            return isFull ? nil : counts.dropped
        }
        guard let dropped else { return }
        queue.async { [self] in
            if dropped > 0 { output("\(dropped) lines were dropped because the output wasn't read") }
            output(line)
            counts.withLock { $0.waiting -= 1 }
        }
    }

    static func line(for mined: IncludedTransaction, inBlock number: UInt64) -> String {
        let transaction: Transaction = mined.transaction.transaction
        let start: String = "block \(number): transaction \(transaction.hash), gas used \(mined.gasUsed)"
        switch mined.failure {
        case .reverted(let data)?: return "\(start), reverted\(reason(in: data))"
        case .halted(let why)?: return "\(start), failed: \(why)"
        case .returned?, nil:
            guard let contract = mined.transaction.createdContract else { return start }
            return "\(start), created contract \(contract.checksummed)"
        }
    }

    private static func reason(in data: [UInt8]) -> String {
        guard !data.isEmpty else { return "" }
        guard let text = RevertReason.text(in: data) else {
            return
                " with data 0x\(Hex.encode(Array(data.prefix(maxReasonBytes))))\(data.count > maxReasonBytes ? "…" : "")"
        }
        // Control characters in a contract's text mustn't break the line.
        let bytes: [UInt8] = text.utf8.prefix(maxReasonBytes).map { max($0, 0x20) }
        return ": \(String(decoding: bytes, as: UTF8.self))\(text.utf8.count > maxReasonBytes ? "…" : "")"
    }
}
