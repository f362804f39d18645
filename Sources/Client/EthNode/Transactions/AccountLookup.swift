import Chain
public import Execution
public import Gossip
public import Primitives
public import Storage

/// Reads a sender's account in the state of one block.
///
/// - Throws: `senderHasCode` for a contract, which can't send transactions (EIP-3607); or the error of the state.
public typealias AccountLookup = (Address) throws(ExecutionError) -> PoolAccount

/// Opens the state of a head; nil if the node doesn't know it.
public typealias AccountSource = @Sendable (_ head: ChainHead, _ store: ChainStore) -> AccountLookup?

extension WorldState {
    /// Opens the state of a head in the store; nil if it isn't there.
    @Sendable public static func accounts(of head: ChainHead, in store: ChainStore) -> AccountLookup? {
        lookup(head, store, acceptsContracts: false)
    }

    /// As `accounts`, on a development chain, where contracts send transactions too.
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

    /// The account as a transaction pool needs it.
    ///
    /// - Throws: as `AccountLookup`.
    mutating func poolAccount(
        _ address: Address, acceptsContracts: Bool = false
    ) throws(ExecutionError) -> PoolAccount {
        let account = try account(address) ?? Account()
        let isDelegated = account.hasCode ? try code(of: address).isDelegation : false
        guard !account.hasCode || isDelegated || acceptsContracts else { throw .senderHasCode(address) }
        return PoolAccount(nonce: account.nonce, balance: account.balance, isDelegated: isDelegated)
    }
}
