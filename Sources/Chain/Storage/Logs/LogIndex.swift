package import StarlingBlocks
package import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

/// Finds the logs of the canonical chain that may match a query. For blocks that aren't indexed, it reads the headers' bloom filters.
package struct LogIndex: Sendable {
    /// A block whose logs the caller must check against its filter.
    package struct Candidate: Hashable, Sendable {
        package let block: BlockID
        /// The ascending indices of the logs to check; nil for all of them.
        package fileprivate(set) var logs: [Int]?

        package init(block: BlockID, logs: [Int]? = nil) {
            self.block = block
            self.logs = logs
        }
    }

    /// The candidates in ascending order, and the first block that is left to search.
    package typealias Step = (candidates: [Candidate], next: UInt64)

    private static let maxHeadersPerStep: Int = 4_096
    private static let maxCandidatesPerStep: Int = 1_024
    private static let maxRoundsPerStep: Int = 8_192
    /// The most log indices that a candidate lists. With more matches, decoding all of the block's logs costs little
    /// extra.
    private static let maxListedLogs: Int = 64

    private let chain: ChainStore
    private let snapshot: any KeyValueReader
    private let segments: ArraySlice<IndexSegment>
    private let historyStart: UInt64

    /// Takes a snapshot of the store, so release the index soon.
    package init(_ chain: ChainStore) throws(StorageError) {
        self.chain = chain
        snapshot = try chain.store.snapshot()
        segments = try IndexManifest(of: .logIndex, in: snapshot).validSegments(in: snapshot)
        historyStart = try chain.historyStart()
    }

    /// Searches the first blocks of a range.
    ///
    /// - Complexity: for indexed blocks, a seek for each term of the query and each candidate.
    package func search(_ range: ClosedRange<UInt64>, for query: LogQuery) throws(StorageError) -> Step {
        let first = range.lowerBound
        // The genesis block has no logs.
        guard first > 0 else { return ([], 1) }
        // A search of pruned blocks has the same outcome whether or not their segment is deleted yet.
        guard first >= historyStart else { return try scan(first...min(range.upperBound, historyStart - 1), query) }
        guard let segment = segments.first(where: { $0.last.number >= first }) else { return try scan(range, query) }
        guard segment.first <= first else { return try scan(first...min(range.upperBound, segment.first - 1), query) }
        return try intersect(query, in: first...min(range.upperBound, segment.last.number), of: segment)
    }

    /// A leapfrog join: each condition in turn skips ahead to its next position, until all are at the same log.
    private func intersect(
        _ query: LogQuery, in range: ClosedRange<UInt64>, of segment: IndexSegment
    ) throws(StorageError) -> Step {
        // The last topic is usually the most selective condition, and the address the least.
        var conditions = (query.terms.isEmpty ? [[LogSource.anyLog]] : query.terms.reversed()).map {
            $0.map(PostingCursor.init)
        }
        var candidates: [Candidate] = []
        var position = Posting.position(block: range.lowerBound)
        let end = Posting.position(block: range.upperBound + 1)
        var rounds = 0
        while let next = try leap(&conditions, in: position..<end, of: segment) {
            let number = Posting.block(at: next.position)
            let isNewBlock = candidates.last?.block.number != number
            rounds += 1
            if isNewBlock, number > range.lowerBound,
                rounds > Self.maxRoundsPerStep || candidates.count >= Self.maxCandidatesPerStep
            {
                return (candidates, number)
            }
            position = next.position
            guard next.isMatch else { continue }
            if isNewBlock {
                guard let block = try snapshot.canonicalBlock(number) else { break }
                candidates.append(Candidate(block: block, logs: []))
            }
            let offset = Int(position - Posting.position(block: number))
            if query.terms.isEmpty || offset == Posting.maxOffset || candidates.last?.logs?.count == Self.maxListedLogs
            {
                candidates[candidates.count - 1].logs = nil
                position = Posting.position(block: number + 1)
            } else {
                candidates[candidates.count - 1].logs?.append(offset)
                position += 1
            }
        }
        return (candidates, range.upperBound + 1)
    }

    /// Performs one round of the join. Returns the lowest position at which a match is still possible; nil if the range
    /// has none.
    private func leap(
        _ conditions: inout [[PostingCursor]], in range: Range<UInt64>, of segment: IndexSegment
    ) throws(StorageError) -> (position: UInt64, isMatch: Bool)? {
        var position = range.lowerBound
        var isMatch = true
        for index in conditions.indices {
            var lowest = range.upperBound
            for choice in conditions[index].indices {
                let next = try conditions[index][choice].first(in: position..<range.upperBound, of: segment, snapshot)
                lowest = min(lowest, next ?? lowest)
            }
            guard lowest < range.upperBound else { return nil }
            if index > 0, lowest > position { isMatch = false }
            position = lowest
        }
        return (position, isMatch)
    }

    private func scan(_ range: ClosedRange<UInt64>, _ query: LogQuery) throws(StorageError) -> Step {
        var candidates: [Candidate] = []
        var number = range.lowerBound
        var failure: StorageError?
        try chain.visitCanonicalHeaders(from: number, limit: min(range.count, Self.maxHeadersPerStep)) { hash, header in
            guard let bloom = Self.bloom(of: header) else {
                failure = .malformedRecord(.headers, key: Schema.blockKey(number, hash), .invalidValue)
                return false
            }
            if query.matches(bloom: bloom) { candidates.append(Candidate(block: BlockID(number: number, hash: hash))) }
            number += 1
            return true
        }
        if let failure { throw failure }
        // Without any header, the head has moved below the range since the search began.
        return (candidates, number > range.lowerBound ? number : range.upperBound + 1)
    }

    /// The fields before the bloom filter have fixed sizes: five hashes and the beneficiary.
    private static func bloom(of header: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer? {
        guard let first = header.first, first > 0xf7 else { return nil }
        let start = 1 + Int(first - 0xf7) + 5 * 33 + 21 + 3
        guard header.count >= start + Bloom.byteCount, header[start - 3..<start].elementsEqual([0xb9, 1, 0]) else {
            return nil
        }
        return UnsafeRawBufferPointer(rebasing: header[start..<start + Bloom.byteCount])
    }
}
