public import StarlingPrimitives

/// The validators of an epoch (`ValidatorEpochs`).
public struct EpochValidators: Validators, Hashable {
    public let accounts: [Address]
    public let totalWeight: UInt64
    public let domain: Hash32
    public let faultBound: FaultBound
    /// The weight of each validator.
    public let weights: [Address: UInt64]

    /// The maximum number of seals in a header.
    static let maxCount = 1_024

    /// Drops accounts with weight 0. Fails if none or more than `maxCount` remain, or if the total weight overflows 64
    /// bits.
    init?(_ weights: [Address: UInt64], domain: Hash32, faultBound: FaultBound) {
        let weights = weights.filter { $0.value > 0 }
        guard (1...Self.maxCount).contains(weights.count),
            let total = UInt64(exactly: weights.values.reduce(UInt128(0)) { $0 + UInt128($1) })
        else { return nil }
        accounts = weights.keys.sorted()
        totalWeight = total
        self.domain = domain
        self.faultBound = faultBound
        self.weights = weights
    }

    public func weight(of account: Address) -> UInt64 { weights[account] ?? 0 }
}
