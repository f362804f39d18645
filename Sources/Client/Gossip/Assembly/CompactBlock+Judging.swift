import StarlingBlocks
import StarlingEthWire
import StarlingRLP

extension CompactBlock {
    /// Whether this is a valid encoding of `block`: the short ids, the prefilled transactions and the rest of the body
    /// match.
    ///
    /// - Complexity: O(transactions).
    func matches(_ block: Block) -> Bool {
        guard transactionCount == block.transactions.count, let placed = try? prefilled.decoded(),
            let rest = try? BlockBody(rlp: rest), rest.transactions.isEmpty, rest.ommers == block.body.ommers,
            rest.withdrawals == block.body.withdrawals
        else { return false }
        let hash = ShortIDHash(block: block.hash, nonce: nonce)
        var given = placed[...]
        var named = 0
        for (index, transaction) in block.transactions.enumerated() {
            if let next = given.first, Int(next.index) == index {
                guard next.transaction == transaction else { return false }
                given.removeFirst()
            } else {
                guard named < idCount, shortID(named) == hash.id(of: transaction.hash) else { return false }
                named += 1
            }
        }
        return given.isEmpty && named == idCount
    }
}

extension PartialBlock<CompactForm> {
    /// Measures the transactions of `block` that this node lacked, using a valid form; nil if no form shows that.
    func lack(of block: Block) -> RepairSize? {
        for form in forms where form.state != .refuted && form.compact.matches(block) {
            if let lack = form.lack(of: block) { return lack }
        }
        return nil
    }
}
