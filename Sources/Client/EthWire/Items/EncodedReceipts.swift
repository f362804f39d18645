package import StarlingBlocks
package import StarlingDevP2P
package import StarlingRLP

/// The encoding of receipts in a Receipts message.
package enum ReceiptForm: Hashable, Sendable {
    /// Up to eth/68: as in the receipts' trie, typed ones wrapped as byte strings.
    case withBloom
    /// From eth/69 on: `[type, status, cumulativeGasUsed, logs]` (EIP-7642).
    case withoutBloom
}

/// The receipts of several blocks, one list per block, still encoded.
///
/// It is a slice of the received message, and keeps all of it in memory.
package struct EncodedReceipts: Hashable, Sendable {
    /// The encoding of each receipt.
    package let form: ReceiptForm
    /// The concatenated lists of the blocks, without the outer list header.
    package let payload: ArraySlice<UInt8>
    /// The number of blocks.
    package let count: Int
    /// Whether the last block has more receipts than these, from eth/70 on.
    package var isLastIncomplete = false

    /// Encodes the receipts of these blocks.
    ///
    /// - Complexity: with bloom, one hash per address and topic of the logs.
    package init(_ blocks: some Collection<[Receipt]>, form: ReceiptForm) {
        var writer = RLPWriter()
        for receipts in blocks {
            writer.list { list in
                for receipt in receipts {
                    switch form {
                    case .withBloom: receipt.encode(to: &list)
                    case .withoutBloom: receipt.encodeWithoutBloom(to: &list)
                    }
                }
            }
        }
        self.form = form
        payload = writer.bytes[...]
        count = blocks.count
    }

    /// Creates a value from each block's receipt list, already encoded in `form`, for example as stored.
    package init(encoded blocks: some Collection<some Collection<UInt8>>, form: ReceiptForm) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(blocks.reduce(0) { $0 + $1.count })
        for block in blocks { bytes.append(contentsOf: block) }
        self.form = form
        payload = bytes[...]
        count = blocks.count
    }

    /// Creates a value from the concatenated receipt lists of `count` blocks, already encoded in `form`.
    package init(payload: [UInt8], count: Int, form: ReceiptForm) {
        (self.payload, self.count, self.form) = (payload[...], count, form)
    }

    init(from reader: inout RLPReader, form: ReceiptForm, limit: Int) throws(RLPError) {
        let list = try reader.readList()
        count = try list.countItems(limit: limit)
        payload = list.remaining
        self.form = form
    }

    /// The encoded list of each block.
    package func items() -> [ArraySlice<UInt8>] { RLPReader.items(in: payload, count: count) }

    /// Decodes the receipts, one array per block.
    ///
    /// - Throws: `limitExceeded` for a block of more than `EthLimits.maxBlockTransactions` receipts, else `malformed`.
    package func decoded() throws(WireError) -> [[Receipt]] {
        var reader = RLPReader(payload)
        var blocks: [[Receipt]] = []
        blocks.reserveCapacity(count)
        do {
            while !reader.isAtEnd { blocks.append(try decodeBlock(&reader)) }
        } catch {
            throw WireError(error)
        }
        return blocks
    }

    private func decodeBlock(_ reader: inout RLPReader) throws(RLPError) -> [Receipt] {
        try reader.readList(limit: EthLimits.maxBlockTransactions) { (list) throws(RLPError) in
            switch form {
            case .withBloom: try Receipt(from: &list)
            case .withoutBloom: try Receipt(withoutBloomFrom: &list)
            }
        }
    }
}

extension EncodedReceipts: RLPEncodable {
    package func encode(to writer: inout RLPWriter) {
        writer.write(listOf: payload)
    }
}
