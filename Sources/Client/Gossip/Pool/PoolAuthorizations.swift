package import StarlingBlocks
import StarlingPrimitives

/// An EIP-7702 authorization whose signer has been recovered.
package struct PoolAuthorization: Hashable, Sendable {
    /// The account whose code it sets.
    let authority: Address
    /// The nonce that this account must have for the authorization to apply.
    let nonce: UInt64
}

extension PoolAuthorization {
    /// Recovers the authorizations of a transaction. Those for another chain, or with an invalid signature, can never
    /// apply and are left out.
    package static func all(of transaction: Transaction, chainID: UInt64) -> [PoolAuthorization] {
        transaction.authorizations.compactMap { authorization in
            guard authorization.chainID.isZero || authorization.chainID == UInt256(chainID), authorization.nonce < .max,
                let authority = try? authorization.authority()
            else { return nil }
            return PoolAuthorization(authority: authority, nonce: authorization.nonce)
        }
    }
}

/// An index of the authorizations in a pool, by authority.
struct PoolAuthorizations: Sendable {
    /// For each authority and nonce, the number of authorizations.
    private var counts: [Address: [UInt64: Int]] = [:]

    /// Whether one of the authorizations can still apply to an account with this nonce.
    func canApply(to authority: Address, nonce: UInt64) -> Bool {
        counts[authority]?.keys.contains { $0 >= nonce } ?? false
    }

    mutating func insert(_ authorizations: [PoolAuthorization]) {
        for item in authorizations { counts[item.authority, default: [:]][item.nonce, default: 0] += 1 }
    }

    mutating func remove(_ authorizations: [PoolAuthorization]) {
        for item in authorizations {
            let left: Int = (counts[item.authority]?[item.nonce] ?? 1) - 1
            counts[item.authority]?[item.nonce] = left > 0 ? left : nil
            if counts[item.authority]?.isEmpty ?? false { counts[item.authority] = nil }
        }
    }
}
