import StarlingDevP2P
import StarlingPrimitives
import StarlingRLP

extension EthMessage {
    /// Decodes a payload, except the items of responses, which are only counted.
    init(_ id: EthMessageID, _ payload: ArraySlice<UInt8>, _ version: EthVersion) throws(WireError) {
        do {
            try self.init(reading: id, payload, version)
        } catch {
            throw WireError(error)
        }
        switch self {
        case .newPooledTransactionHashes(let announcements) where !announcements.isConsistent: throw .ruleBroken
        case .cells(_, let response) where !response.isConsistent: throw .ruleBroken
        default: break
        }
    }

    private init(
        reading id: EthMessageID, _ payload: ArraySlice<UInt8>, _ version: EthVersion
    ) throws(RLPError) {
        var reader = RLPReader(ignoringPadding: payload)
        switch id {
        case .status:
            self = .status(try EthStatus(from: &reader, version))
        case .newBlockHashes:
            self = .newBlockHashes(try reader.readList(limit: EthLimits.maxAnnouncedBlocks))
        case .transactions:
            self = .transactions(try EncodedList(from: &reader, limit: EthLimits.maxTransactions))
        case .newBlock:
            self = try Self.newBlock(&reader)
        case .newPooledTransactionHashes:
            self = .newPooledTransactionHashes(try TransactionAnnouncements(from: &reader, version))
        case .blockRangeUpdate:
            var list = try reader.readList()
            self = .blockRangeUpdate(try BlockRange(fieldsFrom: &list))
            try list.expectEnd()
        case .getBlockHeaders, .blockHeaders, .getBlockBodies, .blockBodies, .getPooledTransactions,
            .pooledTransactions, .getReceipts, .receipts, .getBlockAccessLists, .blockAccessLists, .getCells, .cells:
            var list = try reader.readList()
            self = try Self.exchange(id, requestID: try list.read(), &list, version)
            try list.expectEnd()
        }
    }

    /// Decodes a request or response, which has the form `[request-id, body]`.
    private static func exchange(
        _ id: EthMessageID, requestID: UInt64, _ list: inout RLPReader, _ version: EthVersion
    ) throws(RLPError) -> Self {
        switch id {
        case .getBlockHeaders:
            .getBlockHeaders(requestID: requestID, try list.read())
        case .blockHeaders:
            .blockHeaders(requestID: requestID, try EncodedList(from: &list, limit: EthLimits.maxHeaders))
        case .getBlockBodies:
            .getBlockBodies(requestID: requestID, try list.readFirstHashes())
        case .blockBodies:
            .blockBodies(requestID: requestID, try EncodedList(from: &list, limit: EthLimits.maxBodies))
        case .getPooledTransactions:
            .getPooledTransactions(requestID: requestID, try list.readFirstHashes())
        case .pooledTransactions:
            .pooledTransactions(requestID: requestID, try EncodedList(from: &list, limit: EthLimits.maxTransactions))
        case .getReceipts:
            try getReceipts(requestID, &list, version)
        case .receipts:
            try receipts(requestID, &list, version)
        case .getBlockAccessLists:
            .getBlockAccessLists(requestID: requestID, try list.readFirstHashes())
        case .blockAccessLists:
            .blockAccessLists(requestID: requestID, try EncodedItems(from: &list, limit: EthLimits.maxAccessLists))
        case .getCells: .getCells(requestID: requestID, try CellsRequest(fieldsFrom: &list))
        case .cells: .cells(requestID: requestID, try CellsResponse(fieldsFrom: &list))
        case .status, .newBlockHashes, .transactions, .newBlock, .newPooledTransactionHashes, .blockRangeUpdate:
            throw .invalidValue
        }
    }

    /// `[request-id, first receipt, hashes]` from eth/70 on, before that without the second element.
    private static func getReceipts(
        _ requestID: UInt64, _ list: inout RLPReader, _ version: EthVersion
    ) throws(RLPError) -> Self {
        let skipping = version.hasPartialReceipts ? try list.read(UInt64.self) : 0
        return .getReceipts(requestID: requestID, try list.readFirstHashes(), skipping: skipping)
    }

    /// `[request-id, is the last block incomplete, receipts]` from eth/70 on, before that without the second element.
    private static func receipts(
        _ requestID: UInt64, _ list: inout RLPReader, _ version: EthVersion
    ) throws(RLPError) -> Self {
        let isLastIncomplete = version.hasPartialReceipts ? try list.read(Bool.self) : false
        var receipts = try EncodedReceipts(from: &list, form: version.receiptForm, limit: EthLimits.maxReceipts)
        receipts.isLastIncomplete = isLastIncomplete
        return .receipts(requestID: requestID, receipts)
    }

    /// `[block, total-difficulty]`; only the block's header is decoded.
    private static func newBlock(_ reader: inout RLPReader) throws(RLPError) -> Self {
        var list = try reader.readList()
        let block = try EncodedBlock(from: &list)
        let totalDifficulty = try list.read(UInt256.self)
        try list.expectEnd()
        return .newBlock(block, totalDifficulty: totalDifficulty)
    }
}

extension RLPReader {
    /// Reads up to `limit` hashes from a list, and ignores the rest.
    mutating func readFirstHashes(_ limit: Int = EthLimits.maxRequestedHashes) throws(RLPError) -> [Hash32] {
        var list = try readList()
        var hashes: [Hash32] = []
        while !list.isAtEnd, hashes.count < limit { hashes.append(try list.read()) }
        return hashes
    }
}
