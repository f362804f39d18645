public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// Checks whether a body belongs to a header.
public enum BodyRules {
    /// The first rule that the body breaks; nil if it belongs to the header.
    ///
    /// - Complexity: hashes the whole body.
    public static func brokenRule(of body: BlockBody, header: Header) -> BlockRule? {
        brokenRule(
            transactions: body.transactions.map { $0.encoded }, ommersHash: body.ommersHash,
            withdrawals: body.withdrawals?.map { $0.rlp }, header: header)
    }

    /// The first rule that an encoded body breaks; nil if it belongs to the header. Use this to check a body before
    /// it is decoded.
    ///
    /// - Parameters:
    ///   - transactions: the consensus encodings, typed transactions with their type byte (EIP-2718).
    ///   - withdrawals: the RLP of each withdrawal.
    public static func brokenRule(
        transactions: [[UInt8]], ommersHash: Hash32, withdrawals: [[UInt8]]?, header: Header
    ) -> BlockRule? {
        guard ommersHash == header.ommersHash else { return .ommersHash }
        guard OrderedTrie.root(of: transactions) == header.transactionsRoot else { return .transactionsRoot }
        guard withdrawals.map({ OrderedTrie.root(of: $0) }) == header.withdrawalsRoot else { return .withdrawalsRoot }
        return nil
    }
}
