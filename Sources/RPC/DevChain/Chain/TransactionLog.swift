import Dispatch
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRPC
import StarlingExecution
import StarlingPrimitives
import Synchronization

/// Writes a line for each mined transaction and each `console.log` message.
///
/// Lines are written on a queue of their own, and dropped if too many are waiting: test fixtures often connect the
/// node's output to a pipe that they never read, and that mustn't stall the chain.
final class TransactionLog: Sendable {
    private static let maxWaiting: Int = 10_000
    /// The maximum bytes of a revert reason or of revert data in a line.
    private static let maxReasonBytes: Int = 200
    /// The maximum bytes of a `console.log` message.
    private static let maxMessageBytes: Int = 8192

    private let enabled: Atomic<Bool> = Atomic(true)
    private let output: @Sendable (String) -> Void
    private let queue: DispatchQueue = DispatchQueue(label: "starling.dev.log")
    private let counts: Mutex<(waiting: Int, dropped: Int)> = Mutex((0, 0))

    init(_ output: @escaping @Sendable (String) -> Void) { self.output = output }

    /// Whether transactions and their messages are logged. Mining errors always are.
    var isEnabled: Bool {
        get { enabled.load(ordering: .relaxed) }
        set { enabled.store(newValue, ordering: .relaxed) }
    }

    func write(_ console: ConsoleCalls) {
        for input in console.inputs {
            let text = Self.shortened(ConsoleMessage.text(of: input), to: Self.maxMessageBytes)
            for line in text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false) {
                write("console.log: " + Self.printable(String(line)))
            }
        }
        if console.droppedCount > 0 {
            write("\(console.droppedCount) console.log messages were dropped: the limit is 1 MB for each transaction")
        }
    }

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
        return ": " + printable(shortened(text, to: maxReasonBytes))
    }

    private static func shortened(_ text: String, to maxBytes: Int) -> String {
        text.utf8.count <= maxBytes ? text : String(decoding: text.utf8.prefix(maxBytes), as: UTF8.self) + "…"
    }

    /// Replaces control characters with spaces, so that a contract's text can't break the line or control the terminal.
    private static func printable(_ text: String) -> String {
        String(
            String.UnicodeScalarView(text.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }))
    }
}
