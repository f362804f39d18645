package import StarlingApplications
package import StarlingBlocks
package import StarlingExecution
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// Reads the chain database for the RPC methods. Every read may block; see `BlockingCall`.
package struct ChainReader: Sendable {
    package typealias ReadError = StorageError

    var wantedHistory: WantedHistory = .init()
    package let store: ChainStore
    package let config: ChainConfig
    /// Whether the node has an executor, and so executes blocks itself.
    package let isExecuted: Bool
    /// Returns the account that receives a block's fees.
    package let author: @Sendable (Header) -> Address
    /// The executor of the chain's applications (docs/guides/applications.md); nil if it has none.
    package var applications: ApplicationExecutor?
    /// Whether this is a development chain, whose transactions may come from impersonated accounts.
    package var allowsImpersonation: Bool = false
    /// The block cache. Copies of the reader share it, so there is one per server.
    let recentBlocks: BlockCache = BlockCache()
    /// The state to which `pinningHead` has fixed `latest`; nil if `latest` follows the head.
    var pinnedHead: StateReader?

    private static let noChain: RPCError = .internalError("the database holds no chain")

    /// - Throws: an internal error if the store fails.
    package func load<Value>(_ body: () throws(ReadError) -> Value) throws(RPCError) -> Value {
        do throws(StorageError) {
            return try body()
        } catch {
            throw .internalError("\(error)")
        }
    }

    /// Returns a reader for which `latest` stays the current head, which saves two of the three lookups of a state read. It holds a
    /// snapshot of the database, so release it soon.
    func pinningHead() -> ChainReader {
        var reader: ChainReader = self
        if let hash: Hash32 = try? store.headHash() { reader.pinnedHead = try? store.state(after: hash) }
        return reader
    }

    package func head() throws(RPCError) -> ChainHead {
        let head: ChainHead? = try load { () throws(StorageError) in
            if let pinnedHead { try store.head(pinnedHead.block.hash) } else { try store.head() }
        }
        guard let head else { throw Self.noChain }
        return head
    }

    /// The block that a client asks for; nil if it is unknown.
    ///
    /// - Throws: for `safe` and `finalized` if there is no such block yet, as go-ethereum does.
    package func id(_ selector: BlockSelector) throws(RPCError) -> BlockID? {
        switch selector {
        case .latest, .pending:
            if let pinnedHead { return pinnedHead.block }
            guard let head = try load({ () throws(StorageError) in try store.headBlock() }) else { throw Self.noChain }
            return head
        // As in go-ethereum. A backfill doesn't move it, or a range from `earliest` would silently omit blocks.
        case .earliest: return try id(.number(min(try wantedHistory.status(in: self).start, try head().number)))
        case .number(let number):
            return try load { () throws(StorageError) in try store.canonicalHash(number) }
                .map { BlockID(number: number, hash: $0) }
        case .safe: return try newest(.safe)
        case .finalized: return try newest(.finalized)
        case .hash(let hash, let mustBeCanonical):
            guard let number = try load({ () throws(StorageError) in try store.number(of: hash) }) else { return nil }
            if mustBeCanonical, try id(.number(number))?.hash != hash {
                throw .failed("hash is not currently canonical")
            }
            return BlockID(number: number, hash: hash)
        }
    }

    private func firstCompleteBlock() throws(RPCError) -> UInt64 {
        try load { () throws(StorageError) in try ChainHistory(store).firstCompleteBlock() }
    }

    /// - Throws: `prunedHistory` if the block is older than the stored history.
    func checkStored(_ number: UInt64) throws(RPCError) {
        let first: UInt64 = try firstCompleteBlock()
        guard number < first else { return }
        let head: UInt64 = try head().number
        throw .prunedHistory(stored: first <= head ? first...head : nil)
    }

    private func newest(_ finality: Finality) throws(RPCError) -> BlockID {
        guard let head = try load({ () throws(StorageError) in try store.newest(finality) }) else {
            throw .unknownBlock(finality.rawValue)
        }
        return head.id
    }

    /// The header that a client asks for.
    ///
    /// - Throws: go-ethereum's errors if it is unknown.
    package func header(_ selector: BlockSelector) throws(RPCError) -> Header {
        guard let header = try knownHeader(selector) else {
            if case .hash = selector { throw .failed("header for hash not found") }
            throw .failed("header not found")
        }
        return header
    }

    /// The header that a client asks for; nil if it is unknown.
    package func knownHeader(_ selector: BlockSelector) throws(RPCError) -> Header? {
        guard let id = try id(selector) else { return nil }
        if let head = recentBlocks.head, head.hash == id.hash { return head.header }
        let header = try header(of: id)
        if case .latest = selector, let header { recentBlocks.head = (id.hash, header) }
        return header
    }

    /// The encoded access list of a block.
    ///
    /// - Throws: if the block predates access lists, or if its list isn't stored.
    package func accessList(of header: Header) throws(RPCError) -> [UInt8] {
        guard header.blockAccessListHash != nil else {
            throw .notFound("block \(header.number) has no access list, because it is before Amsterdam")
        }
        guard let list = try load({ () throws(StorageError) in try store.encodedAccessList(header.hash) }) else {
            try checkStored(header.number)
            // Backfill doesn't download access lists.
            throw .prunedHistory(stored: nil)
        }
        return list
    }

    /// Reads the state after the block that a client asks for.
    package func state<Value>(
        at selector: BlockSelector, _ body: (inout WorldState) throws(ExecutionError) -> Value
    ) throws(RPCError) -> Value {
        var state: WorldState = try state(of: selector)
        do throws(ExecutionError) { return try body(&state) } catch { throw .failed(error.description) }
    }

    /// Most requests are for the latest state. They need the head's header only for an error message.
    private func state(of selector: BlockSelector) throws(RPCError) -> WorldState {
        if case .latest = selector, let pinnedHead { return WorldState(pinnedHead) }
        if case .latest = selector, let hash: Hash32 = try? store.headHash(),
            let state: WorldState = try? WorldState(after: hash, in: store)
        {
            return state
        }
        return try state(after: try header(selector))
    }

    /// Returns the state after a block, for reading or for changes in memory.
    ///
    /// - Throws: an error that names the available range of blocks if this block's state isn't stored.
    package func state(after header: Header) throws(RPCError) -> WorldState {
        do throws(ExecutionError) {
            return try WorldState(after: header.hash, in: store)
        } catch .stateNotKept {
            throw try stateNotKept(header)
        } catch {
            throw .failed(error.description)
        }
    }

    /// Runs `body` with a `StateReader` for the state after a block.
    package func reader<Value>(
        after header: Header, _ body: (StateReader) throws(StateError) -> Value
    ) throws(RPCError) -> Value {
        do throws(StateError) {
            return try body(try store.state(after: header.hash))
        } catch .notKept {
            throw try stateNotKept(header)
        } catch {
            throw .internalError(error.description)
        }
    }

    /// The error for a block whose state isn't stored.
    package func stateNotKept(_ header: Header) throws(RPCError) -> RPCError {
        guard let head = try load({ () throws(StorageError) in try store.stateHead() }) else {
            return .failed(
                isExecuted ? "this node has no state yet: it is still being loaded" : "\(ExecutionError.notExecuting)")
        }
        guard header.number > head.block.number else { return .statePruned(header, stored: head) }
        // Without an executor, the node advances its state by applying block access lists (EIP-7928).
        let next = try load { () throws(StorageError) in try store.header(number: head.block.number + 1) }
        return .stateBehind(header, stored: head, isFollowing: isExecuted || next?.blockAccessListHash != nil)
    }

    package func account(_ address: Address, at selector: BlockSelector) throws(RPCError) -> Account {
        try state(at: selector) { (state) throws(ExecutionError) in try state.account(address) ?? Account() }
    }
}
