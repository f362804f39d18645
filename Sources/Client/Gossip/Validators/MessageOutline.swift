package import StarlingBlocks
import StarlingEthCrypto
import StarlingEthWire
import StarlingPrimitives
package import StarlingRLP

/// A consensus message whose block's transactions are replaced by the short IDs of compact blocks.
package struct MessageOutline: Hashable, Sendable {
    /// The limit of `prefix` and `suffix` together.
    static let maxLiteralBytes: Int = BlockLimits.maxEnvelopeBytes
    static let maxTransactionBytes: Int = BlockLimits.maxProposedTransactionBytes

    /// The number of the block, as the sender claims it; 0 without a block.
    var number: UInt64
    /// The bytes before the transactions.
    private let prefix: [UInt8]
    /// The bytes after them.
    private let suffix: [UInt8]
    /// Identifies the list of transactions, and salts their short IDs.
    let digest: Hash32
    let transactionBytes: Int
    private let ids: [UInt8]

    /// Returns nil if the message lacks the transactions or exceeds a limit.
    package init?(of bytes: [UInt8], carrying block: Block?) {
        let transactions = block?.transactions ?? []
        number = block?.number ?? 0
        transactionBytes = transactions.reduce(0) { $0 + $1.size }
        guard transactionBytes <= Self.maxTransactionBytes, transactions.count <= EthLimits.maxBlockTransactions else {
            return nil
        }
        let encoded = EncodedList(transactions).payload
        let literalBytes = bytes.count - encoded.count
        guard (0...Self.maxLiteralBytes).contains(literalBytes),
            let start = Self.position(of: encoded, in: bytes)
        else { return nil }
        prefix = Array(bytes[..<start])
        suffix = Array(bytes[(start + encoded.count)...])
        digest = Self.digest(of: transactions)
        ids = ShortIDHash(block: digest, nonce: 0).packedIDs(of: transactions)
    }

    /// Finds `part` in `bytes` in linear time. Returns nil if it is absent, or if padding repeats long prefixes of it.
    private static func position(of part: ArraySlice<UInt8>, in bytes: [UInt8]) -> Int? {
        var budget = 16 * bytes.count
        for start in 0...bytes.count - part.count where budget >= 0 {
            var length = 0
            while length < part.count, bytes[start + length] == part[part.startIndex + length] { length += 1 }
            if length == part.count { return start }
            budget -= length
        }
        return nil
    }

    var transactionCount: Int { ids.count / ShortIDHash.byteCount }
    /// The approximate size on the wire.
    var byteCount: Int { 64 + prefix.count + suffix.count + ids.count }
    var shortHash: ShortIDHash { ShortIDHash(block: digest, nonce: 0) }

    func shortID(at index: Int) -> UInt64 { ShortIDHash.id(at: index, in: ids[...]) }

    func describes(_ transactions: [Transaction]) -> Bool {
        transactions.reduce(0) { $0 + $1.size } == transactionBytes && Self.digest(of: transactions) == digest
    }

    /// Returns the whole message.
    func filled(with transactions: [Transaction]) -> [UInt8] { prefix + EncodedList(transactions).payload + suffix }

    private static func digest(of transactions: [Transaction]) -> Hash32 {
        Keccak256.hash(transactions.flatMap(\.hash.bytes))
    }
}

extension MessageOutline: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(number)
            list.write(prefix)
            list.write(suffix)
            list.write(digest)
            list.write(UInt64(transactionBytes))
            list.write(ids)
        }
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        number = try list.read()
        prefix = Array(try list.readBytes(limit: Self.maxLiteralBytes))
        suffix = Array(try list.readBytes(limit: Self.maxLiteralBytes - prefix.count))
        digest = try list.read()
        transactionBytes = Int(clamping: try list.read(UInt64.self))
        ids = Array(try list.readBytes(limit: ShortIDHash.byteCount * EthLimits.maxBlockTransactions))
        try list.expectEnd()
        guard transactionBytes <= Self.maxTransactionBytes else { throw .tooMany(limit: Self.maxTransactionBytes) }
        guard ids.count.isMultiple(of: ShortIDHash.byteCount) else { throw .invalidValue }
    }
}

/// An outline with the transactions that it describes.
struct OutlinedMessage: Sendable {
    var outline: MessageOutline
    let transactions: [Transaction]
}

extension OutlinedMessage {
    init?(_ bytes: [UInt8], carrying block: Block? = nil) {
        guard let outline = MessageOutline(of: bytes, carrying: block) else { return nil }
        self.init(outline: outline, transactions: block?.transactions ?? [])
    }
}
