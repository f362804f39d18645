import Foundation
import StarlingBlocks
import StarlingFiles
import StarlingGossip
import StarlingPrimitives

/// The lines of a `TransactionJournal`. Of several lines about one transaction, the last one counts.
///
///     02f86b…                      a transaction in hexadecimal, with its blobs
///     replaced HASH [NEW-HASH]     another transaction has its nonce
///     dropped HASH REASON
///
/// Other lines are ignored, including the empty ones with which `AppendOnlyFile` preallocates space.
enum JournalFormat {
    /// The location of a transaction's line.
    struct Line {
        let hash: Hash32
        /// The line's byte range in the file, without the line feed.
        var range: Range<Int>
    }

    static let lineFeed: UInt8 = UInt8(ascii: "\n")

    /// Returns the line for a replaced or dropped transaction.
    static func line(of hash: Hash32, _ status: TransactionStatus) -> [UInt8] {
        let detail: String = if case .replaced(let other?) = status { "\(other)" } else { status.reason ?? "" }
        // A reason may quote a plugin's message, which may contain line feeds.
        return "\(status.name) \(hash) \(detail)".utf8.map { $0 == lineFeed ? UInt8(ascii: " ") : $0 } + [lineFeed]
    }

    /// Returns the transactions that weren't replaced or dropped later, in file order, and adds the others to
    /// `outcomes`.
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

    /// Returns each transaction's last line, at the position of its first.
    static func latest(of lines: some Sequence<Line>) -> [Line] {
        var (found, places): ([Line], [Hash32: Int]) = ([], [:])
        for line in lines {
            if let index = places[line.hash] {
                found[index] = line
            } else {
                places[line.hash] = found.count
                found.append(line)
            }
        }
        return found
    }

    /// Replaces a file by `start` and some of its lines, and updates their ranges. Returns the new size and checksum.
    ///
    /// The lines are copied in chunks, so memory doesn't grow with the size of the file.
    static func rewrite(_ path: String, start: [UInt8], lines: inout [Line]) throws(FileError) -> JournalChecksum {
        let old: FileHandle? = FileHandle(forReadingAtPath: path)
        if old == nil, FileManager.default.fileExists(atPath: path) { throw FileError(EACCES, path) }
        var text = start
        var written = JournalChecksum()
        try AtomicFile.write(to: path, mode: 0o600) { (append: AtomicFile.Append) throws(FileError) in
            for index in lines.indices {
                let (range, offset): (Range<Int>, Int) = (lines[index].range, text.count)
                text += repeatElement(lineFeed, count: range.count + 1)
                let count: Int = text.withUnsafeMutableBytes {
                    pread(
                        old?.fileDescriptor ?? -1, $0.baseAddress.map { $0 + offset }, range.count,
                        off_t(range.lowerBound))
                }
                guard count == range.count else { throw FileError(count < 0 ? errno : EIO, path) }
                lines[index].range = written.size + offset..<written.size + offset + count
                guard text.count >= 256 << 10 else { continue }
                try append(text)
                written.add(text)
                text.removeAll(keepingCapacity: true)
            }
            try append(text)
        }
        written.add(text)
        return written
    }

    private static func outcome(in line: ArraySlice<UInt8>) -> (hash: Hash32, status: TransactionStatus)? {
        let words: [String] = line.split(separator: UInt8(ascii: " "), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard words.count == 3, let hash = Hash32(hex: words[1]) else { return nil }
        let statuses: [TransactionStatus] = [.replaced(by: Hash32(hex: words[2])), .dropped(reason: words[2])]
        return statuses.first { $0.name == words[0] }.map { (hash, $0) }
    }
}
