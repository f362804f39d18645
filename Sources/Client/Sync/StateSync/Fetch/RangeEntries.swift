import StarlingBlocks
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie

/// The trie entries of a range response. The proof verifies that the keys ascend.
struct RangeEntries {
    /// No proof of two paths needs more nodes. As in go-ethereum.
    private static let maxProofNodes: Int = 128

    /// Their RLP items.
    var items: ArraySlice<UInt8> = []
    var keys: [Hash32] = []
    /// All received entries, in the trie's encoding.
    var packed: PackedEntries = .init()
    /// The index in `packed` of the first of `keys`.
    var start: Int = 0
    /// Accounts with storage or code, which are few.
    var contracts: [(hash: Hash32, account: Account)] = []

    /// Reads the slots of one account.
    static func slots(_ lists: inout RLPReader) throws(RLPError) -> RangeEntries {
        var list: RLPReader = try lists.readList()
        var entries: RangeEntries = RangeEntries(items: list.remaining)
        while !list.isAtEnd {
            var item: RLPReader = try list.readList()
            let hash: Hash32 = try item.read(Hash32.self)
            try item.readBytes(limit: 33).withUnsafeBytes { entries.append(hash, $0) }
            try item.expectEnd()
        }
        return entries
    }

    /// Reads the proof that follows the entries.
    static func readProof(_ reader: inout RLPReader) throws(RLPError) -> [[UInt8]] {
        var list = try reader.readList()
        var nodes: [[UInt8]] = []
        while !list.isAtEnd {
            guard nodes.count < maxProofNodes else { throw .tooMany(limit: maxProofNodes) }
            nodes.append(Array(try list.readBytes()))
        }
        return nodes
    }

    mutating func append(_ key: Hash32, _ value: UnsafeRawBufferPointer) {
        keys.append(key)
        key.withUnsafeBytes { packed.append($0, value) }
    }

    /// Drops the entries outside a range, which the last one may exceed.
    mutating func cut(to range: HashRange) throws(RLPError) {
        guard let first = keys.first, let last = keys.last, first < range.first || last > range.last else { return }
        let below = keys.prefix { $0 < range.first }.count
        keys = Array(keys[below...].prefix { $0 <= range.last })
        start = below
        contracts.removeAll { !range.contains($0.hash) }
        var reader = RLPReader(items)
        for _ in 0..<below { try reader.skip() }
        let offset = reader.remaining.startIndex
        for _ in keys { try reader.skip() }
        items = items[offset..<reader.remaining.startIndex]
    }
}
