public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP

// Writes the records that `ChainStore` reads. These methods don't read the store; the caller decides which changes
// belong together.
extension WriteBatch {
    /// Adds a header with its number and total difficulty. The body and the state may be missing.
    public mutating func put(header: Header, hash: Hash32, totalDifficulty: UInt256) {
        put(.headers, Schema.blockKey(header.number, hash), header.rlp)
        put(.numbers, hash.bytes, Schema.numberKey(header.number))
        put(totalDifficulty: totalDifficulty, header.number, hash)
    }

    mutating func put(totalDifficulty: UInt256, _ number: UInt64, _ hash: Hash32) {
        var writer = RLPWriter()
        writer.write(totalDifficulty)
        put(.difficulties, Schema.blockKey(number, hash), writer.bytes)
    }

    /// Adds the body of a block.
    public mutating func put(body: BlockBody, number: UInt64, hash: Hash32) {
        put(body: body.rlp, number: number, hash: hash)
    }

    /// Adds the RLP of a block's body.
    public mutating func put(body: [UInt8], number: UInt64, hash: Hash32) {
        put(.bodies, Schema.blockKey(number, hash), body)
    }

    /// Adds the receipts of a block.
    public mutating func put(receipts: [Receipt], number: UInt64, hash: Hash32) {
        var writer = RLPWriter()
        writer.list { list in for receipt in receipts { receipt.encodeWithoutBloom(to: &list) } }
        put(.receipts, Schema.blockKey(number, hash), writer.bytes)
    }

    /// Adds a block.
    ///
    /// - Parameter receipts: nil if the block wasn't executed.
    public mutating func put(block: Block, receipts: [Receipt]?, totalDifficulty: UInt256) {
        put(header: block.header, hash: block.hash, totalDifficulty: totalDifficulty)
        put(body: block.body, number: block.number, hash: block.hash)
        if let receipts { put(receipts: receipts, number: block.number, hash: block.hash) }
    }

    /// Declares that all canonical blocks below this number have a record in `column`.
    public mutating func put(firstMissing number: UInt64, in column: Column) {
        put(.metadata, Array(column.name.utf8), Schema.numberKey(number))
    }

    /// Adds a block's access list, in the encoding that its header's hash commits to.
    public mutating func put(accessList: [UInt8], number: UInt64, hash: Hash32) {
        put(.accessLists, Schema.blockKey(number, hash), accessList)
    }

    /// Makes a block the canonical one with its number, and adds its transactions to the index.
    public mutating func putCanonical(_ block: Block) {
        put(canonical: block.hash, number: block.number, block.transactions)
    }

    /// Like `putCanonical`, for a block that may have no body.
    package mutating func put(canonical hash: Hash32, number: UInt64, _ transactions: [Transaction]) {
        put(.canonical, Schema.numberKey(number), hash.bytes)
        index(transactions, of: number)
    }

    /// Adds the transactions of a canonical block to the index.
    package mutating func index(_ transactions: [Transaction], of number: UInt64) {
        for (index, transaction) in transactions.enumerated() {
            let location = Schema.location(number: number, index: UInt32(truncatingIfNeeded: index))
            put(.transactions, transaction.hash.bytes, location)
        }
    }

    /// Undoes `putCanonical`. If another block becomes canonical instead, call this first, because both blocks may
    /// have the same transactions.
    public mutating func deleteCanonical(_ block: Block) {
        deleteCanonical(block.number, transactions: block.transactions)
    }

    /// Makes a canonical block the head.
    public mutating func putHead(_ hash: Hash32) { put(.metadata, Schema.headKey, hash.bytes) }

    /// Declares a canonical block safe or finalized.
    public mutating func put(_ finality: Finality, _ hash: Hash32) {
        put(.metadata, Schema.key(finality), hash.bytes)
    }

    /// Adds the code of a contract.
    public mutating func put(code: [UInt8], hash: Hash32) { put(.code, hash.bytes, code) }
}
