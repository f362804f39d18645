public import StarlingPrimitives
public import StarlingRLP

/// An account as stored in the state trie, RLP `[nonce, balance, storageRoot, codeHash]` (Yellow Paper, section 4.1).
public struct Account: Hashable, Sendable {
    /// The number of transactions that the account has sent.
    public var nonce: UInt64
    /// In wei.
    public var balance: UInt256
    /// The root of the account's storage trie.
    public var storageRoot: Hash32
    /// Keccak-256 of the account's code.
    public var codeHash: Hash32

    public init(
        nonce: UInt64 = 0, balance: UInt256 = .zero, storageRoot: Hash32 = .emptyTrieRoot,
        codeHash: Hash32 = .emptyCodeHash
    ) {
        self.nonce = nonce
        self.balance = balance
        self.storageRoot = storageRoot
        self.codeHash = codeHash
    }

    /// Whether the account is a contract.
    public var hasCode: Bool { codeHash != .emptyCodeHash }

    /// Whether the account counts as absent (EIP-161): no nonce, no balance, no code.
    public var isEmpty: Bool { nonce == 0 && balance.isZero && !hasCode }
}

extension Account: RLPEncodable, RLPDecodable {
    /// The longest encoding. Reserving it saves growing the output four times.
    private static let maxEncodedBytes: Int = 110

    public func encode(to writer: inout RLPWriter) {
        if writer.bytes.isEmpty { writer.reserveCapacity(Self.maxEncodedBytes) }
        writer.list { list in
            list.write(nonce)
            list.write(balance)
            list.write(storageRoot)
            list.write(codeHash)
        }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        nonce = try list.read()
        balance = try list.read()
        storageRoot = try list.read()
        codeHash = try list.read()
        try list.expectEnd()
    }
}

// The slim encoding that `snap` and the database use: an empty string replaces the empty storage root and the empty
// code hash. For an account without storage and code, it is a fifth of the size.
extension Account {
    /// Decodes the slim encoding.
    public init(slim bytes: [UInt8]) throws(RLPError) {
        func hash(_ bytes: ArraySlice<UInt8>, orEmpty empty: Hash32) throws(RLPError) -> Hash32 {
            if bytes.isEmpty { return empty }
            guard let hash = Hash32(bytes) else { throw .wrongLength(expected: 32, found: bytes.count) }
            return hash
        }
        var reader = RLPReader(bytes)
        var list = try reader.readList()
        try reader.expectEnd()
        nonce = try list.read()
        balance = try list.read()
        storageRoot = try hash(try list.readBytes(), orEmpty: .emptyTrieRoot)
        codeHash = try hash(try list.readBytes(), orEmpty: .emptyCodeHash)
        try list.expectEnd()
    }

    /// The slim encoding.
    public var slim: [UInt8] {
        var writer = RLPWriter()
        writer.reserveCapacity(hasCode ? Self.maxEncodedBytes : 24)
        writer.list { list in
            list.write(nonce)
            list.write(balance)
            for (hash, empty) in [(storageRoot, Hash32.emptyTrieRoot), (codeHash, .emptyCodeHash)] {
                if hash == empty { list.write([]) } else { list.write(hash) }
            }
        }
        return writer.bytes
    }
}
