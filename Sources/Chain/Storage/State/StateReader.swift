public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// Reads the accounts, slots and codes of the state after one block.
///
/// The state of the head takes one look-up for each record. For another block, the history is searched first, with the
/// help of its index. Nothing is kept in memory but the path to the block.
///
/// While blocks are imported, read from a snapshot of the store (`ChainStore.state(after:)`), so that all reads are
/// consistent.
public struct StateReader: Sendable {
    let store: any KeyValueReader
    /// The block whose state the tables hold.
    let head: StateHead
    let path: StatePath
    /// The block whose state this reader reads.
    public let block: BlockID

    /// Nil if the state after this block isn't kept, or if the block is unknown.
    ///
    /// - Parameter store: a snapshot, or the live store if no one but the caller writes to it meanwhile.
    public init?(after hash: Hash32, in store: any KeyValueReader) throws(StorageError) {
        try self.init(after: hash, in: store, naming: StatePath.maxNamed)
    }

    fileprivate init?(after hash: Hash32, snapshotOf store: any KeyValueStore) throws(StorageError) {
        try self.init(after: hash, in: store.snapshot(), naming: StatePath.maxNamed, isLazy: true)
    }

    /// - Parameter maxNamed: the longest path from the state head whose blocks are listed (`StatePath.maxNamed`).
    package init?(after hash: Hash32, in store: any KeyValueReader, naming maxNamed: UInt64, isLazy: Bool = false)
        throws(StorageError)
    {
        guard let head = try StateHead(store) else { return nil }
        var block = head.block
        if block.hash != hash {
            guard let number = try store.number(of: hash) else { return nil }
            block = BlockID(number: number, hash: hash)
        }
        try self.init(at: block, head, in: store, naming: maxNamed, isLazy: isLazy)
    }

    /// The newest state with this root whose tries are kept; nil if there is none.
    public init?(root: Hash32, in store: any KeyValueReader) throws(StorageError) {
        guard let head = try StateHead(store) else { return nil }
        var found: BlockID?
        try store.scan(.states, from: nil, reverse: true, limit: .max) { key, record in
            guard let number = Schema.number(key[..<8]), number >= head.triesFrom else { return false }
            if Hash32(record.suffix(32)) == root { found = Hash32(key[8...]).map { BlockID(number: number, hash: $0) } }
            return found == nil
        }
        guard let found else { return nil }
        try self.init(at: found, head, in: store, naming: StatePath.maxNamed)
    }

    private init?(
        at block: BlockID, _ head: StateHead, in store: any KeyValueReader, naming maxNamed: UInt64,
        isLazy: Bool = false
    ) throws(StorageError) {
        guard let path = try StatePath(from: head, to: block, in: store, naming: maxNamed, isLazy: isLazy) else {
            return nil
        }
        (self.store, self.head, self.path, self.block) = (store, head, path, block)
    }

    private init(_ store: any KeyValueReader, _ head: StateHead, _ path: StatePath, _ block: BlockID) {
        (self.store, self.head, self.path, self.block) = (store, head, path, block)
    }

    /// The state without accounts.
    public static let empty = {
        let block = BlockID(number: 0, hash: .zero)
        return StateReader(MemoryStore(), StateHead(from: block), StatePath(at: block), block)
    }()

    /// The number of blocks that the tables would cross to reach this state; nil if it is archived.
    package var distance: Int? { isArchived ? nil : path.canonical?.blocks.count ?? path.blocks.count }

    /// Whether the state is too far below the head for its tries to be rebuilt, so that no block can be executed on it.
    package var isArchived: Bool { path.isArchived }

    /// Returns this state with a path that lists its blocks, as tries need it; nil if it is archived.
    func listingBlocks() throws(StorageError) -> StateReader? {
        guard path.isLong else { return self }
        return isArchived ? nil : try StateReader(at: block, head, in: store, naming: .max)
    }

    /// The state that the tables hold.
    var atHead: StateReader { StateReader(store, head, StatePath(at: head.block), head.block) }

    /// The state at the common ancestor of this block and the state head.
    var atAncestor: StateReader { StateReader(store, head, path.toAncestor, path.ancestor) }

    /// The account with this address hash; nil if there is none.
    public func account(_ hash: Hash32) throws(StorageError) -> Account? {
        guard let bytes = try value(StateKey(table: .accounts, key: hash.bytes)) else { return nil }
        return try Self.account(bytes, hash)
    }

    static func account(_ slim: [UInt8], _ hash: Hash32) throws(StorageError) -> Account {
        do throws(RLPError) {
            return try Account(slim: slim)
        } catch {
            throw .malformedRecord(.accounts, key: hash.bytes, error)
        }
    }

    /// The value of a slot, as the storage trie has it: the RLP of a number; nil if it is 0.
    ///
    /// - Parameters:
    ///   - slot: the Keccak-256 hash of the slot's 32 bytes.
    ///   - account: the Keccak-256 hash of the account's address.
    public func slot(_ slot: Hash32, of account: Hash32) throws(StorageError) -> [UInt8]? {
        try value(StateKey(table: .slots, key: Schema.slotKey(account, slot)))
    }

    /// A contract's code; nil if it is unknown. Code isn't pruned with its accounts.
    public func code(_ hash: Hash32) throws(StorageError) -> [UInt8]? {
        hash == .emptyCodeHash ? [] : try store.get(hash.bytes, in: .code)
    }

    /// The store's cache of decoded and computed values; nil if it has none.
    package var objects: HashCache<any AnyObject & Sendable>? { store.objectCache }

    /// A code in decoded form, which the store caches; nil if the code is unknown.
    ///
    /// - Parameter decode: creates the object. The cache counts it as an eighth larger than the code.
    package func code<Object: AnyObject & Sendable>(
        _ hash: Hash32, decode: ([UInt8]) -> Object
    ) throws(StorageError) -> Object? {
        let cache = objects
        if let object = cache?[hash] as? Object { return object }
        guard let bytes = try code(hash) else { return nil }
        let object = decode(bytes)
        cache?.insert(object, bytes: bytes.count + bytes.count / 8, for: hash)
        return object
    }

    /// Reads the branches above a key, so that the store caches them.
    ///
    /// - Parameter owner: zero for the account trie, else the account of a storage trie.
    package func readPath(to key: Hash32, in owner: Hash32) throws(StorageError) {
        let (bytes, value) = (key.bytes, owner.isZero ? try account(key)?.rlp : try slot(key, of: owner))
        var path: [UInt8] = []
        var parent: [UInt8]?
        for depth in 0..<2 * bytes.count {
            path.append(depth.isMultiple(of: 2) ? bytes[depth / 2] >> 4 : bytes[depth / 2] & 15)
            // Leaves aren't stored, and the lookup of an absent key searches every level of the database.
            if let parent, !MerkleTrie.mayReadChild(of: parent, at: path, key: bytes, value: value) { return }
            parent = try store.get(Schema.nodeKey(owner, path), in: .trieNodes)
            guard parent != nil else { return }
        }
    }

    /// The state root; nil if the block has no record in `states`.
    package func root() throws(StorageError) -> Hash32? {
        block.hash.isZero ? .emptyTrieRoot : try StateRecord(of: block, in: store)?.root
    }
}

extension ChainStore {
    /// The state after a block, in a snapshot of the store: later imports don't change what it returns. Release it soon.
    ///
    /// - Throws: `notKept`.
    public func state(after hash: Hash32) throws(StateError) -> StateReader {
        let reader = try inStorage { () throws(StorageError) in try StateReader(after: hash, snapshotOf: store) }
        guard let reader else { throw .notKept(hash) }
        return reader
    }

    /// The newest state with this root whose tries are kept, in a snapshot of the store; nil if there is none.
    public func state(root: Hash32) throws(StorageError) -> StateReader? {
        try StateReader(root: root, in: store.snapshot())
    }
}
