import StarlingBlocks
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie

/// A position in a snapshot: it names the next `snap` request, and verifies the response against the state root.
///
/// The requests follow from verified data alone: an account range, the storage of its accounts, their bytecode, the next account
/// range. So a file can't omit, repeat or reorder anything, and export and import share one definition of the format.
struct SnapshotCursor {
    /// Bytecode isn't repeated until this many hashes are remembered. The value is part of the format.
    private static let maxKnownCodes: Int = 65_536

    /// A response that is well-formed, but doesn't answer the request.
    private struct Mismatch: Error, CustomStringConvertible {
        let description: String
    }

    private(set) var snapshot: StateSnapshot
    /// The verified rows, trie nodes and bytecode of the last response; nil if they aren't collected.
    private(set) var batch: WriteBatch?
    /// The origin of the next account range; nil after the last one.
    private var nextAccount: Hash32? = .zero
    private var storages: ArraySlice<(account: Hash32, root: Hash32)> = []
    /// The origin in the first of `storages`.
    private var nextSlot: Hash32 = .zero
    private var codes: ArraySlice<Hash32> = []
    private var knownCodes: Set<Hash32> = []

    init(_ snapshot: StateSnapshot, collects: Bool = false) {
        (self.snapshot, batch) = (snapshot, collects ? WriteBatch() : nil)
    }

    /// The share of the accounts that is done. Their hashes are uniformly distributed.
    var share: Double {
        (storages.first?.account ?? nextAccount).map { Double($0.prefix64) / Double(UInt64.max) } ?? 1
    }

    /// The request that the next record answers; nil once the state is complete.
    var request: SnapRequest? {
        let (root, limit): (Hash32, Hash32) = (snapshot.root, SnapRequest.lastHash)
        guard storages.isEmpty else {
            let accounts: [Hash32] = storages.prefix(SnapRequest.maxCount).map(\.account)
            return .slots(root: root, accounts: accounts, origin: nextSlot, limit: limit, bytes: .max)
        }
        guard codes.isEmpty else { return .codes(Array(codes.prefix(SnapRequest.maxCount)), bytes: .max) }
        return nextAccount.map { .accounts(root: root, origin: $0, limit: limit, bytes: .max) }
    }

    /// Verifies the response to `request`, and moves past it. Discard the cursor if this throws.
    mutating func advance(over response: [UInt8]) throws(SnapshotError) {
        if batch != nil { batch = WriteBatch() }
        do {
            var reader: RLPReader = RLPReader(response)
            var items: RLPReader = try reader.readList()
            if !storages.isEmpty {
                try readStorages(&items, proof: try Self.readProof(&reader))
            } else if !codes.isEmpty {
                try readCodes(&items)
            } else {
                try readAccounts(&items, proof: try Self.readProof(&reader))
            }
            try reader.expectEnd()
        } catch {
            throw .damaged(offset: snapshot.byteCount, reason: "\(error)")
        }
        snapshot.byteCount += SnapshotFormat.lengthBytes + response.count
    }

    private mutating func readAccounts(_ items: inout RLPReader, proof: [[UInt8]]) throws {
        if knownCodes.count >= Self.maxKnownCodes { knownCodes = [] }
        (storages, codes) = ([], [])
        var entries: PackedEntries = PackedEntries()
        while !items.isAtEnd {
            var item: RLPReader = try items.readList()
            let hash: Hash32 = try item.read()
            let account: Account = try Account(slim: Array(item.readRaw()))
            try item.expectEnd()
            entries.append(hash, account.rlp[...])
            batch?.put(account: account, at: hash)
            if account.storageRoot != .emptyTrieRoot { storages.append((hash, account.storageRoot)) }
            if account.hasCode, knownCodes.insert(account.codeHash).inserted { codes.append(account.codeHash) }
        }
        nextAccount = try verify(entries, from: nextAccount ?? .zero, owner: .zero, root: snapshot.root, proof)
        snapshot.accounts += entries.count
    }

    private mutating func readStorages(_ lists: inout RLPReader, proof: [[UInt8]]) throws {
        repeat {
            guard let (account, root) = storages.first, !lists.isAtEnd else {
                throw Mismatch(description: "the storage ranges don't match the accounts")
            }
            var items: RLPReader = try lists.readList()
            var entries: PackedEntries = PackedEntries()
            while !items.isAtEnd {
                var item: RLPReader = try items.readList()
                let slot: Hash32 = try item.read()
                let value: ArraySlice<UInt8> = try item.readBytes(limit: 33)
                try item.expectEnd()
                entries.append(slot, value)
                batch?.put(slot: Array(value), at: slot, of: account)
            }
            // Only the last storage of a response may be partial.
            let next: Hash32? = try verify(
                entries, from: nextSlot, owner: account, root: root, lists.isAtEnd ? proof : [])
            if next == nil { storages.removeFirst() }
            nextSlot = next ?? .zero
            snapshot.slots += entries.count
        } while !lists.isAtEnd
    }

    private mutating func readCodes(_ items: inout RLPReader) throws {
        repeat {
            let code: [UInt8] = items.isAtEnd ? [] : Array(try items.readBytes())
            guard let hash = codes.popFirst(), Keccak256.hash(code) == hash else {
                throw Mismatch(description: "bytecode is missing, or doesn't match its hash")
            }
            batch?.put(code: code, hash: hash)
        } while !items.isAtEnd
    }

    /// Verifies a range of a trie, and collects the nodes above it.
    ///
    /// - Parameter owner: zero for the account trie, else the account of a storage trie.
    /// - Returns: the origin of the next range; nil if this one is the last.
    private mutating func verify(
        _ entries: PackedEntries, from origin: Hash32, owner: Hash32, root: Hash32, _ proof: [[UInt8]]
    ) throws -> Hash32? {
        guard origin.isZero || !proof.isEmpty else { throw Mismatch(description: "a range lacks its proof") }
        let (hasMore, nodes): (Bool, PackedEntries) = try RangeProof.verify(
            root: root, first: origin.bytes, entries: entries, nodes: proof.isEmpty ? nil : proof,
            keepsNodes: batch != nil)
        batch?.put(
            (0..<nodes.count).map {
                StateNode(owner: owner, path: Array(nodes.key(at: $0)), encoding: Array(nodes.value(at: $0)))
            })
        guard hasMore, let last = Hash32(entries.key(at: entries.count - 1)) else { return nil }
        return HashRange.all.after(last)?.first
    }

    private static func readProof(_ reader: inout RLPReader) throws(RLPError) -> [[UInt8]] {
        // Two paths of at most 64 nodes each.
        try reader.readList(limit: 128) { list throws(RLPError) in Array(try list.readBytes()) }
    }
}

extension PackedEntries {
    fileprivate mutating func append(_ key: Hash32, _ value: ArraySlice<UInt8>) {
        key.withUnsafeBytes { key in value.withUnsafeBytes { append(key, $0) } }
    }
}
