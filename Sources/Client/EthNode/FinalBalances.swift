import StarlingBlocks
import StarlingExecution
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingStorage

/// Reads the account balances that peer admission uses as stakes.
public enum FinalBalances {
    /// On a chain that has declared no block final, the block this far below the head counts as final.
    private static let confirmations: UInt64 = 16

    /// Reads balances in the newest final block that the node has executed. Use it as `AdmissionOptions.stakes`.
    @Sendable public static func read(_ accounts: [Address], in store: any KeyValueStore) -> [Address: UInt256]? {
        try? balances(of: accounts, ChainStore(store))
    }

    private static func balances(of accounts: [Address], _ chain: ChainStore) throws -> [Address: UInt256]? {
        guard let executed = try StateLead.executedBlock(of: chain)?.number else { return nil }
        let confirmed = executed - min(executed, confirmations)
        let number = min(executed, try chain.newest(.finalized)?.number ?? confirmed)
        guard let block = try chain.canonicalHash(number) else { return nil }
        var state = try WorldState(after: block, in: chain)
        var balances: [Address: UInt256] = [:]
        for account in accounts { balances[account] = try state.account(account)?.balance ?? 0 }
        return balances
    }
}
