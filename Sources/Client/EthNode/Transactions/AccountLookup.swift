import StarlingBlocks
public import StarlingExecution
public import StarlingGossip
public import StarlingPrimitives
public import StarlingStorage

/// Reads a sender's account in the state of one block.
///
/// - Throws: `senderHasCode` for a contract, which can't send transactions (EIP-3607); or the error of the state.
public typealias AccountLookup = (Address) throws(ExecutionError) -> PoolAccount

/// Returns a lookup for the accounts in a head's state; nil if the node doesn't have that state.
public typealias AccountSource = @Sendable (_ head: ChainHead, _ store: ChainStore) -> AccountLookup?

extension WorldState {
    /// Returns a lookup for the accounts in a head's state; nil if the store doesn't have that state.
    @Sendable public static func accounts(of head: ChainHead, in store: ChainStore) -> AccountLookup? {
        lookup(head, store, acceptsContracts: false)
    }

    /// Like `accounts`, but for a development chain, where contracts may also send transactions.
    @Sendable package static func accountsAndContracts(of head: ChainHead, in store: ChainStore) -> AccountLookup? {
        lookup(head, store, acceptsContracts: true)
    }

    private static func lookup(_ head: ChainHead, _ store: ChainStore, acceptsContracts: Bool) -> AccountLookup? {
        var state: WorldState
        do throws(ExecutionError) {
            state = try WorldState(after: head.hash, in: store)
        } catch .stateNotKept {
            return nil
        } catch {
            return { (_) throws(ExecutionError) in throw error }
        }
        return { (address) throws(ExecutionError) in
            try state.poolAccount(address, acceptsContracts: acceptsContracts)
        }
    }

    /// Returns the nonce, balance and delegation status of an account, for the pool.
    ///
    /// - Throws: the same errors as `AccountLookup`.
    mutating func poolAccount(
        _ address: Address, acceptsContracts: Bool = false
    ) throws(ExecutionError) -> PoolAccount {
        let account = try account(address) ?? Account()
        let isDelegated = account.hasCode ? try code(of: address).isDelegation : false
        guard !account.hasCode || isDelegated || acceptsContracts else { throw .senderHasCode(address) }
        return PoolAccount(nonce: account.nonce, balance: account.balance, isDelegated: isDelegated)
    }
}
