package import StarlingPrimitives

/// The rules of blob gas in headers (EIP-4844), with the parameters of each fork (EIP-7691, EIP-7892, EIP-7918).
package enum BlobGas {
    /// `BLOB_BASE_COST` of EIP-7918: a blob's reserve price, in units of execution gas.
    private static let baseCost: UInt64 = 8_192

    /// The price of a unit of blob gas in a block, in wei; nil before Cancun, if the genesis file has no schedule for the
    /// fork, or if the price has more than 256 bits.
    package static func price(of header: Header, config: ChainConfig) -> UInt256? {
        header.excessBlobGas.flatMap { price(excess: $0, at: header.timestamp, config: config) }
    }

    /// The price in a block with this excess blob gas, in wei; nil as for `price(of:config:)`.
    ///
    /// - Parameter time: the timestamp of the block.
    package static func price(excess: UInt64, at time: UInt64, config: ChainConfig) -> UInt256? {
        guard let parameters = parameters(at: time, config: config) else { return nil }
        return config.zeroBaseFee ? .zero : price(excess, parameters)
    }

    /// The price of a unit of blob gas in the block after `parent`, in wei; nil as for `price(of:config:)`.
    ///
    /// - Parameter time: the timestamp of the block.
    package static func nextPrice(parent: Header, time: UInt64, config: ChainConfig) -> UInt256? {
        guard let excess = nextExcess(parent: parent, time: time, config: config) else { return nil }
        return price(excess: excess, at: time, config: config)
    }

    /// The excess blob gas of the block after `parent`; nil if the genesis file has no schedule for the fork.
    ///
    /// - Parameter time: the timestamp of the block.
    package static func nextExcess(parent: Header, time: UInt64, config: ChainConfig) -> UInt64? {
        guard let parameters = parameters(at: time, config: config), parameters.max > 0,
            parameters.target <= parameters.max
        else { return nil }
        let (excess, used) = (parent.excessBlobGas ?? 0, parent.blobGasUsed ?? 0)
        let (sum, overflow) = excess.addingReportingOverflow(used)
        let (target, isLarge) = parameters.target.multipliedReportingOverflow(by: GasRules.gasPerBlob)
        guard !overflow, !isLarge else { return nil }
        if sum < target { return 0 }
        guard config.osakaTime.map({ $0 <= time }) ?? false, let baseFee = parent.baseFeePerGas,
            let reserve = baseFee.multiplied(by: UInt256(baseCost)), let price = price(excess, parameters),
            let blobPrice = price.multiplied(by: UInt256(GasRules.gasPerBlob)), reserve > blobPrice
        else { return sum - target }
        // The blob price is below the reserve price, so the excess doesn't decrease (EIP-7918).
        let (product, isTooLarge) = used.multipliedReportingOverflow(by: parameters.max - parameters.target)
        return isTooLarge ? nil : excess &+ product / parameters.max
    }

    /// The parameters that are in force at a time; nil before Cancun, or if the genesis file doesn't have them.
    package static func parameters(at time: UInt64, config: ChainConfig) -> BlobParameters? {
        for (name, start) in schedule.reversed() where start(config).map({ $0 <= time }) ?? false {
            if let parameters = config.blobSchedule[name] { return parameters }
        }
        return nil
    }

    /// The forks that can change the parameters, in order. As in go-ethereum, Osaka and Amsterdam can't, whatever the genesis file says.
    private static let schedule: [(name: String, start: @Sendable (ChainConfig) -> UInt64?)] = [
        ("cancun", { $0.cancunTime }), ("prague", { $0.pragueTime }), ("bpo1", { $0.bpo1Time }),
        ("bpo2", { $0.bpo2Time }), ("bpo3", { $0.bpo3Time }), ("bpo4", { $0.bpo4Time }), ("bpo5", { $0.bpo5Time }),
    ]

    private static func price(_ excess: UInt64, _ parameters: BlobParameters) -> UInt256? {
        let fraction = parameters.baseFeeUpdateFraction
        return fraction > 0 ? exponential(excess, over: fraction) : nil
    }

    /// Approximates e to the power of `numerator / denominator` with integers (`fake_exponential` in EIP-4844).
    private static func exponential(_ numerator: UInt64, over denominator: UInt64) -> UInt256? {
        guard numerator > 0 else { return .one }
        var sum = UInt256.zero
        var term = UInt256(denominator)
        var step: UInt64 = 1
        while !term.isZero {
            // The terms shrink once `step` exceeds the exponent. A large exponent overflows early, so the loop is
            // short.
            guard let total = sum.adding(term), let product = term.multiplied(by: UInt256(numerator)),
                let divisor = UInt256(denominator).multiplied(by: UInt256(step)),
                let next = product.dividedBy(divisor)?.quotient
            else { return nil }
            (sum, term, step) = (total, next, step + 1)
        }
        return sum.dividedBy(UInt256(denominator))?.quotient
    }
}
