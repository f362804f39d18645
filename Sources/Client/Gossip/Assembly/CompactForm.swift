import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives

/// One peer's compact block, with the transactions found for its short ids.
struct CompactForm: AssemblyForm {
    /// Where the transactions of a block may be found.
    struct Source {
        let pool: TransactionPool
        /// Blocks of the same height or above: the pool has already removed the transactions that they include.
        let rivals: [Block]
        /// The transactions of recent proposals.
        var proposed: [[Transaction]] = []
    }

    let compact: CompactBlock
    let sender: Peer
    /// Whether this node requested it.
    let isPulled: Bool
    var state = FormState.new
    var request: FormRequest?
    /// Indices of the transactions that the pool lacked and a peer supplied. Other nodes may lack them too.
    private(set) var brought: [UInt16]
    /// Indices of transactions that were neither in the pool nor prefilled.
    private(set) var lacking: [UInt16] = []

    private let rest: BlockBody
    private let shortHash: ShortIDHash
    /// Indices of the prefilled transactions, ascending.
    private let given: [UInt16]
    private var transactions: [Transaction] = []
    /// For each index of the block: the offset in `transactions` plus one, or one of the constants below.
    private var slots: [UInt32]
    private static let empty: UInt32 = 0
    /// Two indices of the block, or two transactions of the pool, have the same short id. Only the sender can tell
    /// which transaction is meant.
    private static let ambiguous = UInt32.max

    private(set) var missingCount: Int
    private var transactionBytes = 0

    /// - Throws: if the prefilled transactions don't decode or have no valid index.
    init(_ compact: CompactBlock, hash: Hash32, from sender: Peer, isPulled: Bool) throws(WireError) {
        self.compact = compact
        self.sender = sender
        self.isPulled = isPulled
        rest = try WireError.decode(from: compact.rest)
        guard rest.transactions.isEmpty else { throw .ruleBroken }
        shortHash = ShortIDHash(block: hash, nonce: compact.nonce)
        let count = compact.transactionCount
        let placed = try compact.prefilled.decoded()
        given = placed.map(\.index)
        guard zip(given, given.dropFirst()).allSatisfy({ $0 < $1 }), given.last.map({ $0 < count }) ?? true else {
            throw .ruleBroken
        }
        brought = given
        slots = [UInt32](repeating: Self.empty, count: count)
        missingCount = count
        for entry in placed { put(entry.transaction, at: Int(entry.index), isOwn: true) }
    }

    /// Whether any transaction is known only by its short id.
    var isGuessed: Bool { !compact.ids.isEmpty }

    /// The size in memory: the message, the arrays, and the transactions with their fixed overhead. Transactions from
    /// the pool share their bytes with it.
    var byteCount: Int {
        compact.byteCount + MemoryLayout<Self>.stride + slots.count * MemoryLayout<UInt32>.stride
            + (given.count + brought.count + lacking.count) * MemoryLayout<UInt16>.stride
            + (request?.indices.bytes.count ?? 0) + transactionBytes
    }

    private static let transactionHead = MemoryLayout<Transaction>.stride
    /// The overhead of an array that holds a transaction's bytes.
    private static let arrayHead = 48

    /// Stores a transaction. With `isOwn` its bytes aren't shared with the pool, and count towards `byteCount`.
    private mutating func put(_ transaction: Transaction, at index: Int, isOwn: Bool) {
        if slots[index] == Self.empty || slots[index] == Self.ambiguous { missingCount -= 1 }
        transactions.append(transaction)
        slots[index] = UInt32(transactions.count)
        transactionBytes += Self.transactionHead + (isOwn ? transaction.size + Self.arrayHead : 0)
    }

    private func transaction(at index: Int) -> Transaction? {
        let slot = slots[index]
        return slot == Self.empty || slot == Self.ambiguous ? nil : transactions[Int(slot) - 1]
    }

    /// Indices without a transaction, ascending.
    var missing: [Int] { slots.indices.filter { slots[$0] == Self.empty || slots[$0] == Self.ambiguous } }

    /// Estimates the size from the block's gas, at 16 gas per byte of call data. If most transactions are known, the
    /// largest of them caps the estimate, because the gas may be for computation.
    var missingBytes: Int {
        let gas = Int(clamping: compact.header.gasUsed) / max(1, slots.count)
        let largest = transactions.count < missingCount ? nil : transactions.lazy.map(\.size).max()
        return missingCount * min(max(0, gas - 21_000) / 16, largest ?? EthLimits.maxPooledTransactionBytes)
    }

    /// Reads the short ids at `indices` from the message. The indices must be ascending, and not prefilled.
    private func ids(at indices: some Sequence<Int>) -> [(id: UInt64, index: Int)] {
        var result: [(id: UInt64, index: Int)] = []
        var before = 0
        for index in indices {
            while before < given.count, given[before] < index { before += 1 }
            result.append((compact.shortID(index - before), index))
        }
        return result
    }

    // MARK: Filling

    /// Matches the form with the pool and with blocks that may include the same transactions. Then it tries to recover
    /// the missing ones from the repair symbols of the compact block.
    ///
    /// - Complexity: O(n log n + p log n) for n transactions in the block and p in the pool.
    mutating func match(_ source: Source) {
        // Don't forward prefilled transactions that our pool had already.
        brought = brought.filter { index in
            transaction(at: Int(index)).map { !source.pool.contains($0.hash) } ?? true
        }
        let ids = ids(at: missing)
        let lookup = ShortIDIndex(ids)
        for index in lookup.ambiguous { slots[index] = Self.ambiguous }
        if !ids.isEmpty {
            source.visit { offer($0, lookup, isOwn: false) }
        }
        lacking = missing.map { UInt16(truncatingIfNeeded: $0) }
        repair()
        state = .open
    }

    /// Fills missing indices with the matching transactions of another sender's response.
    mutating func offer(_ transactions: [Transaction]) {
        guard missingCount > 0, state != .new, state != .refuted else { return }
        let lookup = ShortIDIndex(ids(at: missing))
        for transaction in transactions { offer(transaction, lookup, isOwn: true) }
    }

    /// Stores a transaction at its index, if the block has its short id.
    private mutating func offer(_ transaction: Transaction, _ lookup: ShortIDIndex, isOwn: Bool) {
        guard let index = lookup[shortHash.id(of: transaction.hash)], slots[index] != Self.ambiguous else {
            return
        }
        if let known = self.transaction(at: index) {
            guard known != transaction else { return }
            slots[index] = Self.ambiguous
            missingCount += 1
        } else {
            put(transaction, at: index, isOwn: isOwn)
            if isOwn { brought.append(UInt16(truncatingIfNeeded: index)) }
        }
    }

    private mutating func repair() {
        let missing = missing
        guard !missing.isEmpty, let repair = compact.repair, repair.mayGive(missing.count) else { return }
        var named: [Transaction?] = []
        var before = 0
        for index in slots.indices {
            if before < given.count, given[before] == index {
                before += 1
            } else {
                named.append(transaction(at: index))
            }
        }
        guard let found = repair.missing(of: named, seed: compact.nonce) else { return }
        // Invalid repair symbols are ignored: the block is completed as if there had been none.
        guard fits(found, ids(at: missing)) else { return }
        for (index, transaction) in zip(missing, found) { put(transaction, at: index, isOwn: true) }
    }

    private func fits(_ transactions: [Transaction], _ ids: [(id: UInt64, index: Int)]) -> Bool {
        transactions.count == ids.count
            && zip(transactions, ids).allSatisfy { shortHash.id(of: $0.hash) == $1.id }
    }

    // MARK: Responses

    /// - Returns: false if a transaction doesn't match the short id that the same peer gave for its index. One of the
    ///   two is then wrong, and this peer has sent both.
    mutating func answered(_ response: [Transaction]) -> Bool {
        guard let request, state != .refuted else { return true }
        let ids = ids(at: request.indices.indices)
        guard fits(response, ids) else { return false }
        for ((_, index), transaction) in zip(ids, response) where self.transaction(at: index) == nil {
            put(transaction, at: index, isOwn: true)
            brought.append(UInt16(truncatingIfNeeded: index))
        }
        return true
    }

    /// Marks the form as invalid, so that it is never completed. The sender's claims are kept, and checked once the
    /// valid block is known.
    mutating func refute() {
        state = .refuted
        transactions = []
        slots = []
        transactionBytes = 0
    }

    // MARK: Results

    /// The completed block; nil while transactions are missing.
    var block: Block? {
        guard isComplete else { return nil }
        var body = rest
        body.transactions = slots.map { transactions[Int($0) - 1] }
        return Block(header: compact.header, body: body)
    }

    /// Measures the transactions of `block` that this node lacked; nil if the form says nothing about the pool.
    func lack(of block: Block) -> RepairSize? {
        guard isGuessed, state != .new, block.transactions.count == compact.transactionCount else { return nil }
        let parts = lacking.reduce(0) { $0 + BlockRepair.partCount(block.transactions[Int($1)].size) }
        return RepairSize(transactions: lacking.count, parts: parts)
    }
}

extension CompactForm.Source {
    /// The source for a block with this number.
    init(_ pool: TransactionPool, _ gossip: BlockGossip, number: UInt64) {
        self.init(pool: pool, rivals: gossip.held.blocks(from: number), proposed: gossip.proposed)
    }

    func visit(_ body: (Transaction) -> Void) {
        pool.visit(body)
        for transaction in (rivals.map(\.transactions) + proposed).joined() { body(transaction) }
    }
}
