package import StarlingBlocks
import StarlingEthWire
package import StarlingPrimitives
package import StarlingRLP

/// A block without the transactions that the receiver probably has: most are given by short ids, as in BIP 152.
///
///     [header, total-difficulty, nonce, ids, [[index, transaction], …], [[], ommers, withdrawals?], repair?]
///
/// `ids` has 6 bytes for each transaction that isn't prefilled, in the order of the block. `repair` is a `BlockRepair`
/// of these transactions.
package struct CompactBlock: Sendable {
    /// The header of the block.
    package let header: Header
    /// The total difficulty that the sender claims; unverified.
    package let totalDifficulty: UInt256
    /// The nonce of the short ids, drawn by the sender.
    package let nonce: UInt64
    /// The short ids: six bytes for each transaction that isn't prefilled, in the order of the block.
    package let ids: ArraySlice<UInt8>
    let prefilled: EncodedList<PrefilledTransaction>
    /// The encoded body without its transactions.
    let rest: ArraySlice<UInt8>
    /// Repair symbols, for a receiver that lacks a few of the transactions.
    let repair: BlockRepair?

    /// - Parameters:
    ///   - nonce: a random number, so that nobody can choose transactions whose short ids collide.
    ///   - prefilled: the indices of transactions that are included whole, ascending.
    ///   - demand: the number of transactions that receivers may lack; nil for no repair symbols.
    package init(
        _ block: Block, totalDifficulty: UInt256, nonce: UInt64, prefilled: [Int] = [], demand: RepairDemand? = nil
    ) {
        header = block.header
        self.totalDifficulty = totalDifficulty
        self.nonce = nonce
        var named: [Transaction] = []
        var next = prefilled[...]
        for (index, transaction) in block.transactions.enumerated() {
            if next.first == index {
                next.removeFirst()
                continue
            }
            named.append(transaction)
        }
        ids = ShortIDHash(block: block.hash, nonce: nonce).packedIDs(of: named)[...]
        let placed = prefilled.filter { block.transactions.indices.contains($0) }
            .map { PrefilledTransaction(index: UInt16(truncatingIfNeeded: $0), transaction: block.transactions[$0]) }
        self.prefilled = EncodedList(placed)
        var writer = RLPWriter()
        writer.write(BlockBody(ommers: block.body.ommers, withdrawals: block.body.withdrawals))
        rest = writer.bytes[...]
        let parts = named.reduce(0) { $0 + BlockRepair.partCount($1.size) }
        repair = demand?.size(transactions: named.count, parts: parts)
            .map { BlockRepair(named, size: $0, seed: nonce) }
    }

    /// The number of transactions in the block.
    package var transactionCount: Int { idCount + prefilled.count }

    /// The number of transactions given only by a short id.
    var idCount: Int { ids.count / ShortIDHash.byteCount }

    /// A short id, by its position among `ids`.
    func shortID(_ index: Int) -> UInt64 { ShortIDHash.id(at: index, in: ids) }

    /// The approximate size on the wire, in bytes.
    var byteCount: Int {
        600 + header.extraData.count + ids.count + prefilled.payload.count + rest.count + (repair?.byteCount ?? 0)
    }
}

extension CompactBlock: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(header)
            list.write(totalDifficulty)
            list.write(nonce)
            list.write(ids)
            list.write(prefilled)
            list.writeRaw(rest)
            if let repair { list.write(repair) }
        }
    }

    /// Prefilled transactions, ommers and withdrawals stay encoded.
    ///
    /// - Throws: `tooMany` for more than 65,536 transactions.
    package init(from reader: inout RLPReader) throws(RLPError) {
        let most = EthLimits.maxBlockTransactions
        var list = try reader.readList()
        header = try list.read()
        totalDifficulty = try list.read()
        nonce = try list.read()
        ids = try list.readBytes(limit: ShortIDHash.byteCount * most)
        guard ids.count % ShortIDHash.byteCount == 0 else { throw .invalidValue }
        prefilled = try EncodedList(from: &list, limit: most)
        guard ids.count / ShortIDHash.byteCount + prefilled.count <= most else { throw .tooMany(limit: most) }
        rest = try list.readRaw()
        try BlockBody.checkCounts(of: rest)
        repair = list.isAtEnd ? nil : try list.read()
        try list.expectEnd()
    }
}

/// A transaction that is included whole, with its index in the block: `[index, transaction]`.
struct PrefilledTransaction: WireItem {
    let index: UInt16
    let transaction: Transaction

    init(index: UInt16, transaction: Transaction) {
        self.index = index
        self.transaction = transaction
    }

    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(index)
            list.write(transaction)
        }
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        index = try list.read()
        transaction = try list.read()
        try list.expectEnd()
    }
}
