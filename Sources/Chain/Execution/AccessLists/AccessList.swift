package import StarlingPrimitives
import StarlingRLP

/// The state changes of a block, decoded from its block access list (EIP-7928). Applying them to the parent's state
/// gives the block's state without execution.
///
///     list      [[address, [[slot, [[index, value], …]], …], [read slot, …], [[index, balance], …], [[index, nonce], …],
///                 [[index, code], …]], …]
///     index     0 before the transactions, n for the nth transaction, one more after the last
///
/// Slots and values are integers without leading zeros, as in go-ethereum, although the `eth` specification has 32
/// bytes for each. Only the last value of each field and slot is kept.
package struct AccessList: Hashable, Sendable {
    /// The changed accounts by ascending address.
    ///
    /// Accounts that the block only read are omitted. They aren't touched, so they survive even if empty (EIP-161).
    package let changes: [AccountChange]

    /// Decodes a list and validates it against each `AccessListRule`.
    ///
    /// - Parameters:
    ///   - rlp: the list, whose hash the caller has compared with the header.
    ///   - gasLimit: the block's gas limit, which bounds the number of accounts and slots.
    ///   - transactionCount: the number of the block's transactions; nil if the body isn't known.
    /// - Complexity: O(size). Memory use is bounded by the gas limit and the size.
    package init(rlp: [UInt8], gasLimit: UInt64, transactionCount: Int? = nil) throws(AccessListError) {
        var decoder = AccessListDecoder(gasLimit: gasLimit, transactionCount: transactionCount)
        do throws(RLPError) {
            changes = try decoder.changes(rlp)
        } catch {
            throw decoder.brokenRule.map(AccessListError.brokenRule) ?? .malformed(error)
        }
    }

    /// Merges the changes into those of earlier blocks, so that a state can advance several blocks at once. The last
    /// value of each field and slot wins.
    package func merge(into changes: inout [Address: AccountChange]) {
        for change in self.changes { changes[change.address, default: AccountChange(change.address)].merge(change) }
    }
}

extension AccountChange {
    /// Merges a later block's changes to the same account.
    fileprivate mutating func merge(_ later: AccountChange) {
        balance = later.balance ?? balance
        nonce = later.nonce ?? nonce
        code = later.code ?? code
        slots.merge(later.slots) { _, later in later }
    }
}
