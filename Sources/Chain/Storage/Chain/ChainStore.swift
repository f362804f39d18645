public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP

/// Reads blocks, receipts and indices from a key-value store. Extensions of `WriteBatch` write them.
///
/// Copies share the store, and may be used on other threads. All methods throw the errors of the store,
/// `malformedRecord` if a record can't be decoded, and `damaged` if a known block lacks its header or total difficulty, or a
/// number up to the head's has no canonical block.
public struct ChainStore: Sendable {
    /// The key-value store.
    public let store: any KeyValueStore
    /// The length of the state history in blocks, at least `StateHead.rowsKept`; `.max` for an archive node.
    package var statesKept = StateHead.rowsKept
    /// Caps the height from which `statesKept` is counted. Set it to the chain head's number while the state head moves
    /// ahead of the chain (`StateLead`), so that those blocks don't prune any states.
    package var pruningHeight: UInt64 = .max

    /// Creates a reader of this store.
    public init(_ store: any KeyValueStore) { self.store = store }

    /// The head of the canonical chain; nil before the genesis block is written.
    public func head() throws(StorageError) -> ChainHead? {
        guard let hash: Hash32 = try headHash() else { return nil }
        guard let head = try head(hash) else { throw .malformedRecord(.metadata, key: Schema.headKey, .invalidValue) }
        return head
    }

    /// The hash of the head, in one lookup; nil before the genesis block is written.
    package func headHash() throws(StorageError) -> Hash32? { try store.headHash() }

    /// The head by number and hash; nil before the genesis block is written.
    package func headBlock() throws(StorageError) -> BlockID? { try store.headBlock() }

    /// The newest block that was declared safe or finalized; nil if none was. A finalized block is also safe.
    public func newest(_ finality: Finality) throws(StorageError) -> ChainHead? {
        let key = Schema.key(finality)
        guard let bytes = try store.get(key, in: .metadata) else {
            return finality == .safe ? try newest(.finalized) : nil
        }
        guard let hash = Hash32(bytes), let head = try head(hash) else {
            throw .malformedRecord(.metadata, key: key, .invalidValue)
        }
        guard finality == .safe, let finalized = try newest(.finalized) else { return head }
        return finalized.number > head.number ? finalized : head
    }

    /// A block with its total difficulty, canonical or not; nil if it is unknown.
    public func head(_ hash: Hash32) throws(StorageError) -> ChainHead? {
        guard let header = try header(hash),
            let total = try totalDifficulty(of: BlockID(number: header.number, hash: hash))
        else { return nil }
        return ChainHead(hash: hash, header: header, totalDifficulty: total)
    }

    /// The header of a block, canonical or not; nil if it is unknown.
    public func header(_ hash: Hash32) throws(StorageError) -> Header? {
        guard let number = try number(of: hash) else { return nil }
        return try header(number: number, hash: hash)
    }

    /// The canonical header with this number; nil if the number is above the head.
    public func header(number: UInt64) throws(StorageError) -> Header? {
        guard let hash = try canonicalHash(number) else { return nil }
        return try header(number: number, hash: hash)
    }

    /// The canonical header with a number that can't be above the head's, because no import runs meanwhile.
    package func canonicalHeader(_ number: UInt64) throws(StorageError) -> Header {
        guard let header = try header(number: number) else { throw .damaged(reason: "block \(number) is missing") }
        return header
    }

    /// Whether the store has the block, canonical or not.
    public func contains(_ hash: Hash32) throws(StorageError) -> Bool { try number(of: hash) != nil }

    /// The number of a block, canonical or not; nil if it is unknown.
    public func number(of hash: Hash32) throws(StorageError) -> UInt64? { try store.number(of: hash) }

    /// The hash of the canonical block with this number; nil if the number is above the head.
    public func canonicalHash(_ number: UInt64) throws(StorageError) -> Hash32? {
        try store.canonicalBlock(number)?.hash
    }

    /// Whether the block is in the canonical chain.
    public func isCanonical(_ hash: Hash32) throws(StorageError) -> Bool {
        guard let number = try number(of: hash) else { return false }
        return try canonicalHash(number) == hash
    }

    /// The body of a block; nil if it is unknown.
    public func body(_ hash: Hash32) throws(StorageError) -> BlockBody? {
        guard let number = try number(of: hash) else { return nil }
        return try body(number: number, hash: hash)
    }

    /// A block, canonical or not; nil if it is unknown.
    public func block(_ hash: Hash32) throws(StorageError) -> Block? {
        guard let header = try header(hash), let body = try body(hash) else { return nil }
        return Block(header: header, body: body)
    }

    /// The receipts of a block; nil if they aren't stored.
    public func receipts(_ hash: Hash32) throws(StorageError) -> [Receipt]? {
        guard let number = try number(of: hash) else { return nil }
        return try receipts(of: BlockID(number: number, hash: hash))
    }

    package func receipts(of block: BlockID) throws(StorageError) -> [Receipt]? {
        let key = Schema.blockKey(block.number, block.hash)
        guard let bytes = try store.get(key, in: .receipts) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            let receipts = try reader.readList(limit: .max) { (list) throws(RLPError) in
                try Receipt(withoutBloomFrom: &list)
            }
            try reader.expectEnd()
            return receipts
        } catch {
            throw .malformedRecord(.receipts, key: key, error)
        }
    }

    /// The total difficulty of the branch up to and including this block; nil if it is unknown.
    public func totalDifficulty(_ hash: Hash32) throws(StorageError) -> UInt256? {
        guard let number = try number(of: hash) else { return nil }
        return try totalDifficulty(of: BlockID(number: number, hash: hash))
    }

    package func totalDifficulty(of block: BlockID) throws(StorageError) -> UInt256? {
        let key = Schema.blockKey(block.number, block.hash)
        let record = try store.get(key, in: .difficulties) { (store) throws(StorageError) in
            try store.number(of: block.hash) == block.number
        }
        guard let bytes = record else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            return try reader.read(UInt256.self)
        } catch {
            throw .malformedRecord(.difficulties, key: key, error)
        }
    }

    /// The position of a transaction in the canonical chain; nil if it isn't in it.
    public func transactionLocation(_ hash: Hash32) throws(StorageError) -> TransactionLocation? {
        guard let bytes = try store.get(hash.bytes, in: .transactions) else { return nil }
        guard let (number, index) = Schema.location(bytes) else {
            throw .malformedRecord(.transactions, key: hash.bytes, .invalidValue)
        }
        guard let blockHash = try canonicalHash(number) else { return nil }
        return TransactionLocation(blockHash: blockHash, number: number, index: index)
    }

    /// A contract's code; nil if it is unknown.
    public func code(_ hash: Hash32) throws(StorageError) -> [UInt8]? {
        hash == .emptyCodeHash ? [] : try store.get(hash.bytes, in: .code)
    }
}
