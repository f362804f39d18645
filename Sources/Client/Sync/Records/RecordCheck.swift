import StarlingBlocks
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTrie

/// Checks a response with bodies, receipts or access lists, and stores those that belong to requested blocks.
///
/// Honest peers may omit records or send placeholders. Only a record that matches none of the blocks, or partial
/// receipts that their block's gas can't have paid for, prove a response invalid.
struct RecordCheck {
    /// No transaction uses less gas (21,000 before Amsterdam). This bounds the receipts that are kept of an incomplete
    /// block.
    private static let minTransactionGas: UInt64 = 4_500

    private let request: RecordDownloader.Request
    private var headers: [Header?] = []
    private var stored: Set<Int> = []
    private var batch = WriteBatch()
    private var result = RecordTask.Checked()

    private init(_ request: RecordDownloader.Request) { self.request = request }

    static func run(
        _ records: EncodedRecords, _ request: RecordDownloader.Request, _ chain: ChainStore
    ) throws(StorageError) -> RecordTask.Checked {
        var check = RecordCheck(request)
        for block in request.blocks { check.headers.append(try chain.header(number: block.number, hash: block.hash)) }
        switch records {
        case .bodies(let bodies): try check.add(bodies, chain)
        case .receipts(let receipts): check.add(receipts)
        case .accessLists(let lists): check.add(lists)
        }
        // Another peer may have been faster.
        if let block = check.result.partial?.block, let index = request.blocks.firstIndex(of: block),
            try chain.hasRecord(in: .receipts, number: block.number, hash: block.hash)
        {
            check.stored.insert(index)
            check.result.partial = nil
        }
        try chain.store.write(check.batch, durable: false)
        var result = check.result
        result.rest = request.blocks.indices.filter { !check.stored.contains($0) }.map { request.blocks[$0] }
        return result
    }

    private mutating func markStored(_ index: Int, bytes: Int) -> BlockID {
        stored.insert(index)
        result.byteCount += bytes
        return request.blocks[index]
    }

    /// Handles a record that matches no header. That proves nothing if one of the headers is no longer stored.
    private mutating func mismatch() { result.isValid = headers.contains { $0 == nil } }

    private mutating func add(_ bodies: EncodedList<BlockBody>, _ chain: ChainStore) throws(StorageError) {
        var matcher = ResponseMatcher<BodyRoots>(headers.map { $0.map(BodyRoots.init(of:)) })
        // One by one: decoded transactions take more memory than encoded ones.
        for item in bodies.items() where !item.isPlaceholder {
            guard let body = try? bodies.decode(item), let index = matcher.match(BodyRoots(hashing: body)) else {
                return mismatch()
            }
            let block = markStored(index, bytes: item.count)
            batch.put(body: Array(item), number: block.number, hash: block.hash)
            // The receipts may come much later, and the transactions must not look unmined until then.
            if try chain.canonicalHash(block.number) == block.hash { batch.index(body.transactions, of: block.number) }
        }
    }

    private mutating func add(_ receipts: EncodedReceipts) {
        guard let lists = try? receipts.decoded() else { return result.isValid = false }
        var matcher = ResponseMatcher<Hash32>(headers.map { $0?.receiptsRoot })
        var next = 0
        for (position, (list, item)) in zip(lists, receipts.items()).enumerated() {
            let all = (position == 0 ? request.partial?.receipts ?? [] : []) + list
            if receipts.isLastIncomplete, position == lists.count - 1 {
                // Besu and reth send an empty list if the block's first receipt doesn't fit.
                if !list.isEmpty { keepPartial(all, of: next, isCertain: lists.count == headers.count) }
            } else if let index = matcher.match(OrderedTrie.root(of: all.map(\.consensusEncoding))) {
                let block = markStored(index, bytes: item.count)
                batch.put(receipts: all, number: block.number, hash: block.hash)
                next = max(next, index)
            } else if !list.isEmpty, request.partial?.isCertain != false {
                return mismatch()
            }
            next += 1
        }
    }

    /// Keeps the first receipts of a block until the peer sends the rest. `isCertain` says whether they must belong to
    /// the block at `index`, rather than to a later one (`PartialReceipts.isCertain`).
    private mutating func keepPartial(_ receipts: [Receipt], of index: Int, isCertain: Bool) {
        guard index < headers.count, let header = headers[index] else { return }
        let isCertain = request.partial?.isCertain ?? isCertain
        guard Self.canPay(for: receipts, in: header) else {
            // They are dropped. They prove the response invalid only if they must belong to this block.
            return result.isValid = !isCertain
        }
        result.partial = PartialReceipts(block: request.blocks[index], receipts: receipts, isCertain: isCertain)
    }

    /// Whether a block's gas could have paid for the receipts. Refunds hide up to a fifth of the gas, or half before London.
    private static func canPay(for receipts: [Receipt], in header: Header) -> Bool {
        let logGas = receipts.lazy.flatMap(\.logs).reduce(0) { $0 + 375 * (1 + $1.topics.count) + 8 * $1.data.count }
        let afterRefunds = logGas - logGas / (header.baseFeePerGas == nil ? 2 : 5)
        return UInt64(receipts.count) <= header.gasUsed / minTransactionGas && afterRefunds <= header.gasUsed
    }

    private mutating func add(_ lists: EncodedItems) {
        var matcher = ResponseMatcher<Hash32>(headers.map { $0?.blockAccessListHash })
        for item in lists.items() {
            if let index = matcher.match(Keccak256.hash(item)) {
                let block = markStored(index, bytes: item.count)
                batch.put(accessList: Array(item), number: block.number, hash: block.hash)
            } else if !item.isPlaceholder {
                mismatch()
            }
        }
    }
}
