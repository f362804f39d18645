import Chain
import Gossip
import Primitives

/// The lines of a `TransactionJournal`. Of several lines about one transaction, the last one counts.
///
///     02f86b…                      a transaction in hexadecimal, with its blobs
///     replaced HASH [NEW-HASH]     another transaction has its nonce
///     dropped HASH REASON
///
/// Other lines are ignored.
enum JournalFormat {
    /// The line of a transaction.
    struct Line {
        let hash: Hash32
        /// Its place in the file, without the line feed.
        let range: Range<Int>
    }

    static let lineFeed: UInt8 = UInt8(ascii: "\n")

    /// Returns the line for a replaced or dropped transaction.
    static func line(of hash: Hash32, _ status: TransactionStatus) -> [UInt8] {
        let detail: String = if case .replaced(let other?) = status { "\(other)" } else { status.reason ?? "" }
        // A reason may quote the message of a plugin.
        return "\(status.name) \(hash) \(detail)".utf8.map { $0 == lineFeed ? UInt8(ascii: " ") : $0 } + [lineFeed]
    }

    /// Returns the transactions without a later outcome, in the order of the file, and adds the outcomes to `outcomes`.
    static func decode(_ text: [UInt8], outcomes: inout OutcomeHistory) -> [(
        line: Line, transaction: PooledTransaction
    )] {
        var (found, latest): ([(line: Line, transaction: PooledTransaction)], [Hash32: Int]) = ([], [:])
        for line in text.split(separator: lineFeed) {
            if let bytes = line.withUnsafeBufferPointer(Hex.decode),
                let transaction = try? PooledTransaction(encoded: bytes[...])
            {
                (latest[transaction.hash], outcomes[transaction.hash]) = (found.count, nil)
                found.append((Line(hash: transaction.hash, range: line.indices), transaction))
            } else if let (hash, status) = outcome(in: line) {
                (latest[hash], outcomes[hash]) = (nil, status)
            }
        }
        return latest.values.sorted().map { found[$0] }
    }

    private static func outcome(in line: ArraySlice<UInt8>) -> (hash: Hash32, status: TransactionStatus)? {
        let words: [String] = line.split(separator: UInt8(ascii: " "), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard words.count == 3, let hash = Hash32(hex: words[1]) else { return nil }
        let statuses: [TransactionStatus] = [.replaced(by: Hash32(hex: words[2])), .dropped(reason: words[2])]
        return statuses.first { $0.name == words[0] }.map { (hash, $0) }
    }
}
