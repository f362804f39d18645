package import StarlingBlocks
public import StarlingPrimitives
package import StarlingSansIO

/// The part of a sender's account that the pool needs, in the state of the head block.
public struct PoolAccount: Hashable, Sendable {
    /// The nonce of the next transaction.
    public var nonce: UInt64
    /// The balance in wei.
    public var balance: UInt256
    /// Whether the account has an EIP-7702 delegation, which lets others spend its balance.
    public var isDelegated: Bool

    public init(nonce: UInt64, balance: UInt256, isDelegated: Bool = false) {
        self.nonce = nonce
        self.balance = balance
        self.isDelegated = isDelegated
    }
}

/// A transaction for the pool. A job has recovered its sender and read the sender's account.
///
/// The account must be in the state of the pool's head. If the job read an older state, run it again.
package struct PoolCandidate: Sendable {
    /// The transaction, with the sidecar if it has blobs. The sidecar has been verified.
    package let pooled: PooledTransaction
    /// The address recovered from the signature.
    package let sender: Address
    /// The sender's account in the state of the head block.
    package let account: PoolAccount
    let authorizations: [PoolAuthorization]

    package init(
        _ pooled: PooledTransaction, sender: Address, account: PoolAccount, authorities: [Address] = []
    ) {
        // The nonces are unknown here, so these authorizations count as applicable for ever.
        let authorizations: [PoolAuthorization] = authorities.map { PoolAuthorization(authority: $0, nonce: .max) }
        self.init(pooled, sender: sender, account: account, authorizations: authorizations)
    }

    package init(
        _ pooled: PooledTransaction, sender: Address, account: PoolAccount, authorizations: [PoolAuthorization]
    ) {
        self.pooled = pooled
        self.sender = sender
        self.account = account
        self.authorizations = authorizations
    }

    /// The transaction without the sidecar.
    package var transaction: Transaction { pooled.transaction }
}

/// A transaction in the pool.
package struct PoolEntry: Sendable {
    /// The transaction, with the sidecar if it has blobs.
    package let pooled: PooledTransaction
    /// The address recovered from the signature.
    package let sender: Address
    /// The position in the order of arrival.
    package let sequence: UInt64
    /// When it was added.
    package let added: Instant
    /// The maximum that it can cost the sender, in wei.
    let cost: UInt256
    /// Whether the sender is known to be able to pay for it. False if its account is unknown (`TransactionPool.relay`).
    package internal(set) var isPayable = true
    /// Its EIP-7702 authorizations.
    var authorizations: [PoolAuthorization] = []

    /// The transaction without the sidecar.
    package var transaction: Transaction { pooled.transaction }
    /// The size of the blobs with commitments and proofs, in bytes.
    var blobBytes: Int { pooled.size - pooled.transaction.size }
    /// The hash of the transaction.
    package var hash: Hash32 { transaction.hash }
    /// The nonce of the transaction.
    package var nonce: UInt64 { transaction.nonce }
}

/// A transaction that has left the pool without being mined or replaced.
package struct PoolRemoval: Sendable {
    package let entry: PoolEntry
    /// The sender's account at the time of the removal.
    let account: PoolAccount
}
