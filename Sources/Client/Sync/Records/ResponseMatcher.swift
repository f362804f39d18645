import StarlingBlocks
import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// Matches the items of a response to the requested blocks by the commitments in their headers.
///
/// An item's position doesn't identify its block: Besu and Erigon omit the blocks that they lack.
struct ResponseMatcher<Commitment: Hashable> {
    /// The positions in the request that are still unanswered, the first one last.
    private var unanswered: [Commitment: [Int]] = [:]

    /// - Parameter commitments: one for each requested block; nil if it is unknown.
    init(_ commitments: [Commitment?]) {
        for case (let index, let commitment?) in commitments.enumerated().reversed() {
            unanswered[commitment, default: []].append(index)
        }
    }

    /// Returns the position of the first unanswered block with this commitment, which then counts as answered.
    mutating func match(_ commitment: Commitment) -> Int? { unanswered[commitment]?.popLast() }
}

/// The fields of a header that commit to its body.
struct BodyRoots: Hashable {
    private let transactions: Hash32
    private let ommers: Hash32
    private let withdrawals: Hash32?

    init(of header: Header) {
        transactions = header.transactionsRoot
        ommers = header.ommersHash
        withdrawals = header.withdrawalsRoot
    }

    init(hashing body: BlockBody) {
        transactions = OrderedTrie.root(of: body.transactions.map { $0.encoded })
        ommers = body.ommersHash
        withdrawals = body.withdrawals.map { OrderedTrie.root(of: $0.map { $0.rlp }) }
    }
}

extension ArraySlice<UInt8> {
    /// Whether an RLP item is the empty string or list, which clients send in place of a record that they lack.
    var isPlaceholder: Bool { count == 1 && (first == 0x80 || first == 0xc0) }
}
