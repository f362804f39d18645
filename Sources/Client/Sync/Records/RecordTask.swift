import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
package import StarlingStorage

/// Work for a worker thread: looks up blocks without a record, or checks and stores records.
///
/// Pass the result of `run` to `RecordDownloader.taskCompleted`.
package struct RecordTask: Sendable {
    enum Work: Sendable {
        /// `from` is nil for the first block without a record, as the store knows it. All blocks below `done` have theirs.
        case lookUp(WantedBlocks, from: UInt64?, done: UInt64?)
        /// Looks up blocks from the top of a range downwards.
        case lookDown(ClosedRange<UInt64>)
        case check(EncodedRecords, RecordDownloader.Request, DownloadRequest)
    }

    /// The result of a task.
    package struct Result: Sendable {
        enum Outcome: Sendable {
            /// Blocks without a record, and the number of the next block to look up.
            case missing([BlockID], next: UInt64)
            case checked(Checked, RecordDownloader.Request, DownloadRequest)
            /// The request is nil for a look-up.
            case failed(StorageError, DownloadRequest?)
        }

        let outcome: Outcome
    }

    /// The result of checking a response.
    struct Checked: Sendable {
        /// The requested blocks whose records aren't stored, in the order of the request.
        var rest: [BlockID] = []
        /// Whether all records match the headers.
        var isValid = true
        var partial: PartialReceipts?
        /// The size of the records that match their headers.
        var byteCount: Int = 0
    }

    /// The maximum numbers of blocks that one task looks up, and that it returns.
    private static let maxLookUps = 16_384
    private static let maxFound = 1_024
    /// After a crash, the chain may have another branch below the last block that was recorded as complete.
    private static let overlap: UInt64 = 256

    let kind: RecordKind
    let work: Work

    /// Runs the task.
    package func run(on chain: ChainStore) -> Result {
        do throws(StorageError) { return Result(outcome: try outcome(chain)) } catch {
            guard case .check(_, _, let request) = work else { return Result(outcome: .failed(error, nil)) }
            return Result(outcome: .failed(error, request))
        }
    }

    private func outcome(_ chain: ChainStore) throws(StorageError) -> Result.Outcome {
        switch work {
        case .lookUp(let wanted, let first, let done): try lookUp(wanted, from: first, done: done, chain)
        case .lookDown(let numbers): try lookDown(numbers, chain)
        case .check(let records, let content, let request):
            .checked(try RecordCheck.run(records, content, chain), content, request)
        }
    }

    private func lookUp(
        _ wanted: WantedBlocks, from first: UInt64?, done: UInt64?, _ chain: ChainStore
    ) throws(StorageError) -> Result.Outcome {
        var found: [BlockID] = []
        var number = first ?? 0
        if first == nil {
            let known = try chain.firstMissing(in: kind.column)
            number = max(wanted.first, known - min(known, Self.overlap))
        }
        var budget: Int = Self.maxLookUps
        var batch = WriteBatch()
        if let done { batch.put(firstMissing: done, in: kind.column) }
        while number <= wanted.last, budget > 0, found.count < Self.maxFound {
            if let skipped = wanted.skipped.first(where: { $0.contains(number) }) {
                number = min(skipped.upperBound, wanted.last + 1)
                continue
            }
            budget -= 1
            var hash = wanted.trusted.contains(number) ? try chain.trustedHash(number) : nil
            if hash == nil { hash = try chain.canonicalHash(number) }
            if let hash, try isMissing(number, hash, chain, &batch) {
                found.append(BlockID(number: number, hash: hash))
            }
            number += 1
        }
        try chain.store.write(batch, durable: false)
        return .missing(found, next: number)
    }

    private func lookDown(_ numbers: ClosedRange<UInt64>, _ chain: ChainStore) throws(StorageError) -> Result.Outcome {
        var (found, batch): ([BlockID], WriteBatch) = ([], WriteBatch())
        var next: UInt64 = numbers.upperBound
        let complete: Range<UInt64> = kind == .accessLists ? try ChainHistory(chain).backfilledAccessLists() : 0..<0
        for number in numbers.reversed().prefix(Self.maxLookUps) where found.count < Self.maxFound {
            if complete.contains(number), complete.contains(number + Self.overlap) {
                next = max(complete.lowerBound, numbers.lowerBound) - 1
                break
            }
            if let hash = try chain.canonicalHash(number), try isMissing(number, hash, chain, &batch) {
                found.append(BlockID(number: number, hash: hash))
            }
            next = number - 1
        }
        try chain.store.write(batch, durable: false)
        return .missing(found, next: next)
    }

    /// Whether a block's record must be requested. If the header shows an empty record, it is stored at once.
    private func isMissing(
        _ number: UInt64, _ hash: Hash32, _ chain: ChainStore, _ batch: inout WriteBatch
    ) throws(StorageError) -> Bool {
        guard try !chain.hasRecord(in: kind.column, number: number, hash: hash),
            let header = try chain.header(number: number, hash: hash)
        else { return false }
        switch kind {
        case .bodies:
            guard let body = BlockQueue.emptyBody(header) else { return true }
            batch.put(body: body, number: number, hash: hash)
            return false
        case .receipts:
            guard header.receiptsRoot == .emptyTrieRoot else { return true }
            batch.put(receipts: [], number: number, hash: hash)
            return false
        case .accessLists: return header.blockAccessListHash != nil
        }
    }
}
