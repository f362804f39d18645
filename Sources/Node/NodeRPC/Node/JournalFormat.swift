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
    ///
    /// A transaction that was sent again keeps its position, but its last line counts: the blob proofs may be newer.
    static func decode(_ text: [UInt8], outcomes: inout OutcomeHistory) -> [(
        line: Line, transaction: PooledTransaction
    )] {
        var (found, places): ([(line: Line, transaction: PooledTransaction)], [Hash32: Int]) = ([], [:])
        for line in text.split(separator: lineFeed) {
            if let bytes = line.withUnsafeBufferPointer(Hex.decode),
                let transaction = try? PooledTransaction(encoded: bytes[...])
            {
                let index: Int = places[transaction.hash] ?? found.count
                (places[transaction.hash], outcomes[transaction.hash]) = (index, nil)
                let item: (Line, PooledTransaction) = (Line(hash: transaction.hash, range: line.indices), transaction)
                if index == found.count { found.append(item) } else { found[index] = item }
            } else if let (hash, status) = outcome(in: line) {
                (places[hash], outcomes[hash]) = (nil, status)
            }
        }
        return places.values.sorted().map { found[$0] }
    }

    private static func outcome(in line: ArraySlice<UInt8>) -> (hash: Hash32, status: TransactionStatus)? {
        let words: [String] = line.split(separator: UInt8(ascii: " "), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard words.count == 3, let hash = Hash32(hex: words[1]) else { return nil }
        let statuses: [TransactionStatus] = [.replaced(by: Hash32(hex: words[2])), .dropped(reason: words[2])]
        return statuses.first { $0.name == words[0] }.map { (hash, $0) }
    }
}
