import StarlingBlocks

/// One peer's outline, with the transactions found for it so far.
struct PartialMessage: Sendable {
    let outline: MessageOutline
    /// False once a short ID has matched a wrong transaction. The peer must then send all transactions, and is
    /// responsible for the result.
    private(set) var matchesShortIDs: Bool = true
    private let index: ShortIDIndex
    private var slots: [Int: Transaction] = [:]
    private var receivedBytes: Int = 0
    /// The size of the matched transactions, which may outlive their source.
    private var matchedBytes: Int = 0

    init(_ outline: MessageOutline) {
        self.outline = outline
        index = ShortIDIndex((0..<outline.transactionCount).map { (id: outline.shortID(at: $0), index: $0) })
    }

    var missing: [Int] { (0..<outline.transactionCount).filter { slots[$0] == nil } }
    var isComplete: Bool { slots.count == outline.transactionCount }
    var transactions: [Transaction] { (0..<outline.transactionCount).compactMap { slots[$0] } }

    /// The memory that isn't shared with the pool.
    var byteCount: Int {
        outline.byteCount + 8 * outline.transactionCount + 2 * slots.count * MemoryLayout<Transaction>.stride
            + receivedBytes
    }

    /// Takes the transactions that have a missing short ID. Returns whether there were any.
    ///
    /// - Parameter visit: passes each candidate to its argument.
    @discardableResult
    mutating func match(_ visit: ((Transaction) -> Void) -> Void) -> Bool {
        guard matchesShortIDs, !isComplete else { return false }
        let (hash, count) = (outline.shortHash, slots.count)
        visit { transaction in
            if let position = index[hash.id(of: transaction.hash)], slots[position] == nil,
                matchedBytes + transaction.size <= outline.transactionBytes
            {
                matchedBytes += transaction.size
                slots[position] = transaction
            }
        }
        return slots.count > count
    }

    /// Takes the peer's response. Returns false if it contradicts the outline.
    mutating func insert(_ response: [Transaction], at indices: [Int]) -> Bool {
        let hash = outline.shortHash
        receivedBytes += response.reduce(0) { $0 + $1.size }
        guard receivedBytes <= outline.transactionBytes,
            response.map({ hash.id(of: $0.hash) }) == indices.map(outline.shortID)
        else { return false }
        for (position, transaction) in zip(indices, response) { slots[position] = transaction }
        return true
    }

    mutating func discardMatches() {
        self = PartialMessage(outline)
        matchesShortIDs = false
    }
}
