public import StarlingKeyValue
public import StarlingRLP

/// The columns of the chain. `Schema` describes their keys and values. A new column needs no migration, because a
/// store creates the columns that it lacks.
extension Column {
    /// The identity of the chain, its head, and the newest safe and finalized blocks.
    public static let metadata = Column("metadata").cached()
    /// Headers by number and hash.
    public static let headers = Column("headers", isCompressible: true)
    /// Block numbers by hash.
    public static let numbers = Column("numbers").cached()
    /// Hashes of the canonical blocks by number.
    public static let canonical = Column("canonical").cached()
    /// Bodies by number and hash.
    public static let bodies = Column("bodies", isCompressible: true)
    /// Receipts by number and hash.
    public static let receipts = Column("receipts", isCompressible: true)
    /// The senders of a block's transactions by number and hash.
    package static let senders: Column = Column("senders")
    /// Access lists of blocks (EIP-7928) by number and hash.
    public static let accessLists = Column("access_lists", isCompressible: true)
    /// Total difficulties by number and hash.
    public static let difficulties = Column("difficulties").cached()
    /// Locations of the transactions of the canonical chain by hash.
    public static let transactions = Column("transactions")
    /// Accounts by the hashes of their addresses.
    public static let accounts = Column("accounts").cached()
    /// Storage slots by the hashes of account and slot.
    public static let slots = Column("slots").cached()
    /// Nodes of the account trie and of the storage tries by their paths.
    package static let trieNodes = Column("trie_nodes").cached().sorted(withinPrefixOf: 1)
    /// The blocks whose states are kept.
    package static let states = Column("states").cached()
    /// The state history: each block's state diff. It is pruned by range, with 9-byte bounds: a table and a window.
    package static let stateHistory = Column("state_history", isCompressible: true, isOnlyScanned: true)
        .sorted(withinPrefixOf: 10)
    /// The parts of the state that snap sync still has to download (`MissingPart`).
    package static let missingState = Column("missing_state", isOnlyScanned: true)
    /// Downloaded accounts, slots and trie nodes that aren't loaded into their tables yet.
    package static let stagedState = Column("staged_state", isOnlyScanned: true)
    /// The tables of a downloaded state while an older state is still in use (`IncomingState`).
    package static let incomingState: Column = Column("incoming_state")
    /// Hashes of the trusted chain by number, on chains whose seals this node can't check, until they are canonical.
    public static let trusted = Column("trusted")
    /// Contract code by hash.
    public static let code = Column("code", isCompressible: true)
    /// The logs by address and topic.
    package static let logIndex: Column = Column("log_index")
    /// The blocks that changed each account and slot.
    package static let stateIndex: Column = Column("state_index")
}

extension ChainStore {
    /// All columns of a chain.
    public static let columns: [Column] =
        [
            .metadata, .headers, .numbers, .canonical, .bodies, .receipts, .difficulties, .transactions, .trusted,
            .accessLists, .code, .senders, .logIndex, .stateIndex,
        ] + stateColumns

    /// The columns of the state, except for `code`.
    static let stateColumns: [Column] = [
        .accounts, .slots, .trieNodes, .states, .stateHistory, .missingState, .stagedState, .incomingState,
    ]
}

extension StorageError {
    /// Creates the error for a record that isn't the RLP that the schema defines.
    public static func malformedRecord(_ column: Column, key: [UInt8], _ error: RLPError) -> StorageError {
        .malformedRecord(column, key: key, reason: "\(error)")
    }
}
