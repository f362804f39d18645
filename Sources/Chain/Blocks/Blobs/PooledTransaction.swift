public import StarlingPrimitives
public import StarlingRLP

/// A transaction as in the pool and in the PooledTransactions message: a blob transaction with its sidecar (EIP-4844,
/// EIP-7594).
///
///     version 0   03 || rlp([fields, [blob…], [commitment…], [proof…]])
///     version 1   03 || rlp([fields, 1, [blob…], [commitment…], [cell proof…]])
public struct PooledTransaction: Sendable {
    /// The transaction without the sidecar.
    public let transaction: Transaction
    /// The sidecar; nil for other types, and for a blob transaction without sidecar.
    public let sidecar: BlobSidecar?
    /// The whole envelope, sidecar included.
    public let encoded: [UInt8]

    /// A transaction without a sidecar.
    public init(_ transaction: Transaction) {
        self.transaction = transaction
        sidecar = nil
        encoded = transaction.encoded
    }

    /// A blob transaction with its sidecar, to be submitted.
    ///
    /// - Parameters:
    ///   - version: 1 from Osaka on.
    ///   - proofs: `BlobSidecar.proofCount` proofs.
    /// - Throws: `wrongLength` if a blob, commitment or proof has another size.
    public init(
        _ transaction: Transaction, version: UInt8 = 1, blobs: [[UInt8]], commitments: [[UInt8]], proofs: [[UInt8]]
    ) throws(RLPError) {
        try self.init(
            encoded: Self.envelope(transaction, version, blobs: blobs, commitments: commitments, proofs: proofs)[...])
    }

    /// Decodes an envelope with or without a sidecar.
    ///
    /// - Throws: `invalidValue` for a sidecar of an unknown version, else any error of RLP.
    public init(encoded bytes: ArraySlice<UInt8>) throws(RLPError) {
        encoded = Array(bytes)
        guard bytes.first == TransactionType.blob.rawValue else {
            (transaction, sidecar) = (try Transaction(encoded: encoded), nil)
            return
        }
        var outer = RLPReader(encoded[1...])
        var parts = try outer.readList()
        try outer.expectEnd()
        guard parts.nextIsList == true else {
            (transaction, sidecar) = (try Transaction(encoded: encoded), nil)
            return
        }
        transaction = try Transaction(encoded: [TransactionType.blob.rawValue] + parts.readRaw())
        sidecar = try BlobSidecar(fieldsFrom: &parts)
    }

    /// The hash of the transaction, which doesn't cover the sidecar.
    public var hash: Hash32 { transaction.hash }

    /// The size of the envelope in bytes, sidecar included.
    public var size: Int { encoded.count }

    /// Returns the envelope with its blobs replaced. An empty array gives the eth/72 encoding.
    public func encoded(replacingBlobsBy blobs: [some Collection<UInt8>]) -> [UInt8] {
        guard let sidecar else { return encoded }
        return Self.envelope(
            transaction, sidecar.version, blobs: blobs, commitments: sidecar.commitments, proofs: sidecar.proofs)
    }

    private static func envelope(
        _ transaction: Transaction, _ version: UInt8, blobs: [some Collection<UInt8>],
        commitments: [some Collection<UInt8>], proofs: [some Collection<UInt8>]
    ) -> [UInt8] {
        var writer = RLPWriter(prefix: [TransactionType.blob.rawValue])
        writer.list { list in
            list.writeRaw(transaction.encoded.dropFirst())
            if version > 0 { list.write(version) }
            list.list { for blob in blobs { $0.write(blob) } }
            list.list { for commitment in commitments { $0.write(commitment) } }
            list.list { for proof in proofs { $0.write(proof) } }
        }
        return writer.bytes
    }
}

extension PooledTransaction: Hashable {
    public static func == (left: Self, right: Self) -> Bool { left.encoded == right.encoded }
    public func hash(into hasher: inout Hasher) { hasher.combine(transaction) }
}

extension PooledTransaction: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) {
        if transaction.type == .legacy { writer.writeRaw(encoded) } else { writer.write(encoded) }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        if reader.nextIsList == false {
            let bytes = try reader.readBytes()
            guard let first = bytes.first, first < 0xc0 else { throw .invalidValue }
            try self.init(encoded: bytes)
        } else {
            try self.init(encoded: try reader.readRaw())
        }
    }
}

extension BlobSidecar {
    /// Reads the sidecar's parts up to the end of `list`.
    fileprivate init(fieldsFrom list: inout RLPReader) throws(RLPError) {
        version = list.nextIsList == false ? try list.read() : 0
        guard version <= 1, version == 1 || list.nextIsList == true else { throw .invalidValue }
        blobs = try list.readStrings(of: Self.bytesPerBlob)
        commitments = try list.readStrings(of: Self.bytesPerCommitment)
        proofs = try list.readStrings(of: Self.bytesPerCommitment)
        try list.expectEnd()
    }
}

extension RLPReader {
    /// The elements of a list of strings that all have this length.
    fileprivate mutating func readStrings(of length: Int) throws(RLPError) -> [ArraySlice<UInt8>] {
        try readList(limit: .max) { (list) throws(RLPError) in
            let bytes = try list.readBytes()
            guard bytes.count == length else { throw .wrongLength(expected: length, found: bytes.count) }
            return bytes
        }
    }
}
