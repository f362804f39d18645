package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingEthWire
package import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP
package import StarlingStorage

/// Responds to GetBlockHeaders, GetBlockBodies, GetReceipts and GetBlockAccessLists.
///
/// A wrapper around the store, for use in a job. Its methods read at most twice the size of a response, whatever is
/// requested, and send records as stored. The limits are go-ethereum's.
package struct ChainServer: Sendable {
    let chain: ChainStore
    private var rules: (any ConsensusRules)?

    package init(_ chain: ChainStore) { self.chain = chain }

    package init(_ chain: ChainStore, rules: any ConsensusRules) {
        self.chain = chain
        self.rules = rules
    }

    /// Returns a large stored header without the padding that an earlier release may have accepted; nil to serve it as it is.
    func stripped(header encoded: some Collection<UInt8>) -> [UInt8]? {
        guard encoded.count > 8 << 10, let rules, let header = try? Header(rlp: Array(encoded)) else { return nil }
        return rules.strippingUnsignedBytes(from: header).rlp
    }

    func encodedHeader(of block: BlockID) throws(StorageError) -> [UInt8]? {
        try chain.encodedHeader(of: block).map { stripped(header: $0) ?? $0 }
    }

    /// Returns the response to a request; nil for a message that isn't one of these requests.
    ///
    /// Every request gets a response: an empty one if the store fails.
    ///
    /// - Parameters:
    ///   - version: the peer's version, which determines the encoding.
    ///   - maxBytes: the size up to which the response is filled, in bytes; 0 for an empty one.
    package func answer(
        to message: EthMessage, version: EthVersion, maxBytes: Int = EthLimits.softResponseBytes
    ) -> EthMessage? {
        switch message {
        case .getBlockHeaders(let id, let request):
            .blockHeaders(
                requestID: id, (try? headers(request, maxBytes: maxBytes)) ?? EncodedList(encoded: [[UInt8]]()))
        case .getBlockBodies(let id, let hashes):
            .blockBodies(
                requestID: id, (try? bodies(hashes, maxBytes: maxBytes)) ?? EncodedList(encoded: [[UInt8]]()))
        case .getReceipts(let id, let hashes, let skipping):
            .receipts(
                requestID: id,
                (try? receipts(hashes, skipping: skipping, version, maxBytes: maxBytes))
                    ?? EncodedReceipts(encoded: [[UInt8]](), form: version.receiptForm))
        case .getBlockAccessLists(let id, let hashes):
            .blockAccessLists(
                requestID: id, (try? accessLists(hashes, maxBytes: maxBytes)) ?? EncodedItems([[UInt8]]()))
        case .status, .newBlockHashes, .transactions, .blockHeaders, .blockBodies, .newBlock,
            .newPooledTransactionHashes, .getPooledTransactions, .pooledTransactions, .receipts, .blockRangeUpdate,
            .blockAccessLists, .getCells, .cells:
            nil
        }
    }

    /// The approximate maximum size of the response to a request, in bytes.
    package func largestAnswer(to message: EthMessage) -> Int {
        guard case .getBlockHeaders(_, let request) = message else { return EthLimits.softResponseBytes }
        let count = Int(clamping: min(request.limit, UInt64(EthLimits.maxHeaders)))
        return min(EthLimits.softResponseBytes, max(1, count) * Self.headerBytes)
    }

    /// Slightly more than the size of a current header, with 16 fields, a bloom filter and a signer's signature.
    private static let headerBytes = 700

    /// Returns the bodies of these blocks, canonical or not, up to the first one that this node doesn't have.
    package func bodies(
        _ hashes: [Hash32], maxBytes: Int = EthLimits.softResponseBytes
    ) throws(StorageError) -> EncodedList<BlockBody> {
        var response = ResponseBuilder(maxCount: min(hashes.count, EthLimits.maxBodies), maxBytes: maxBytes)
        if response.wantsMore {
            try chain.visitRecords(in: .bodies, of: hashes) { response.append($0) && response.wantsMore }
        }
        return EncodedList(payload: response.payload, count: response.count)
    }

    /// Returns the receipts of these blocks up to the first one whose receipts this node doesn't have.
    ///
    /// From eth/70 on, the receipts of a block that don't fit into the message are left out, and `isLastIncomplete` is set.
    ///
    /// - Parameter skipping: the number of receipts of the first block to leave out, from eth/70 on.
    /// - Complexity: with blooms, decodes the receipts and hashes every address and topic.
    package func receipts(
        _ hashes: [Hash32], skipping: UInt64 = 0, _ version: EthVersion, maxBytes: Int = EthLimits.softResponseBytes
    ) throws(StorageError) -> EncodedReceipts {
        var response = ResponseBuilder(maxCount: min(hashes.count, EthLimits.maxReceipts), maxBytes: maxBytes)
        if version.receiptForm == .withoutBloom, skipping == 0, response.wantsMore {
            try chain.visitRecords(in: .receipts, of: hashes) { response.append($0) && response.wantsMore }
        }
        var isLastIncomplete = false
        // The remaining cases: other encodings, and a block whose receipts don't fit.
        for (index, hash) in hashes.enumerated().dropFirst(response.count) {
            guard response.wantsMore, let receipts = try encodedReceipts(hash, version.receiptForm) else { break }
            let skipped = index == 0 ? skipping : 0
            if skipped == 0, response.append(receipts) { continue }
            guard version.hasPartialReceipts,
                let part = Self.part(of: receipts, skipping: skipped, response.remainingBytes)
            else {
                break
            }
            guard response.append(part.encoded) else { break }
            isLastIncomplete = !part.isComplete
            if isLastIncomplete { break }
        }
        var receipts = EncodedReceipts(payload: response.payload, count: response.count, form: version.receiptForm)
        receipts.isLastIncomplete = isLastIncomplete
        return receipts
    }

    /// The receipts of a block from an index on, as many as fit; nil if none does.
    private static func part(
        of receipts: [UInt8], skipping: UInt64, _ remainingBytes: Int
    ) -> (encoded: [UInt8], isComplete: Bool)? {
        var reader = RLPReader(receipts)
        guard var list = try? reader.readList() else { return nil }
        var index: UInt64 = 0
        var kept: [ArraySlice<UInt8>] = []
        var bytes = 0
        while !list.isAtEnd, let receipt = try? list.readRaw() {
            index += 1
            guard index > skipping else { continue }
            bytes += receipt.count
            // The header of a list has at most nine bytes.
            guard bytes + 9 <= remainingBytes else { return kept.isEmpty ? nil : (encode(kept), false) }
            kept.append(receipt)
        }
        return (encode(kept), true)
    }

    private static func encode(_ items: [ArraySlice<UInt8>]) -> [UInt8] {
        var writer = RLPWriter()
        writer.list { list in for item in items { list.writeRaw(item) } }
        return writer.bytes
    }

    /// Returns the access lists of these blocks, with the empty string for each one that this node doesn't have.
    package func accessLists(
        _ hashes: [Hash32], maxBytes: Int = EthLimits.softResponseBytes
    ) throws(StorageError) -> EncodedItems {
        var response = ResponseBuilder(maxCount: min(hashes.count, EthLimits.maxAccessLists), maxBytes: maxBytes)
        for hash in hashes {
            guard response.wantsMore, response.append(try chain.encodedAccessList(hash) ?? [0x80]) else { break }
        }
        return EncodedItems(payload: response.payload, count: response.count)
    }

    private func encodedReceipts(_ hash: Hash32, _ form: ReceiptForm) throws(StorageError) -> [UInt8]? {
        switch form {
        case .withoutBloom: try chain.encodedReceipts(hash)
        case .withBloom: try chain.receipts(hash).map { Array(EncodedReceipts([$0], form: form).payload) }
        }
    }
}

/// Collects the items of a response.
struct ResponseBuilder {
    private let maxCount: Int
    private let maxBytes: Int
    /// The concatenated items.
    private(set) var payload: [UInt8] = []
    private(set) var count = 0

    init(maxCount: Int, maxBytes: Int) {
        self.maxCount = maxCount
        self.maxBytes = min(maxBytes, EthLimits.softResponseBytes)
    }

    /// The number of further items allowed.
    var remainingCount: Int { maxCount - count }

    /// The size of the largest item that fits, in bytes.
    var remainingBytes: Int { BlockLimits.maxItemBytes - payload.count }

    /// Whether another item is wanted. The item that exceeds the soft limit is still sent.
    var wantsMore: Bool { remainingCount > 0 && payload.count < maxBytes }

    /// Appends an item. Returns false, without a change, if the message would be larger than peers accept.
    mutating func append(_ item: UnsafeRawBufferPointer) -> Bool {
        guard item.count <= remainingBytes else { return false }
        // The others are probably about as large as the first.
        if count == 0 { payload.reserveCapacity(item.count + min(maxBytes, (maxCount - 1) * item.count * 9 / 8)) }
        payload.append(contentsOf: item)
        count += 1
        return true
    }

    mutating func append(_ item: [UInt8]) -> Bool { item.withUnsafeBytes { append($0) } }
}
