package import StarlingPrimitives

/// Ethash's difficulty adjustment, including the difficulty bomb (EIP-2, EIP-100).
package enum Difficulty {
    private static let minimum: UInt256 = 131_072
    /// One adjustment step is the parent's difficulty divided by this.
    private static let stepDivisor: UInt256 = 2_048
    /// The number of blocks after which the bomb doubles.
    private static let bombPeriod: UInt64 = 100_000

    /// The difficulty of the block after `parent`.
    ///
    /// - Parameter time: the timestamp of the block.
    package static func next(parent: Header, time: UInt64, config: ChainConfig) -> UInt256 {
        if let fixed = config.fixedDifficulty { return UInt256(fixed) }
        let number = parent.number &+ 1
        let elapsed = time - min(time, parent.timestamp)
        let steps = steps(after: elapsed, parent, at: config.fork(number: number, time: time))
        let step = parent.difficulty.dividedBy(stepDivisor)?.quotient ?? .zero
        let change = step &* UInt256(steps.magnitude)
        let difficulty = steps < 0 ? parent.difficulty &- change : parent.difficulty &+ change
        return max(difficulty, minimum).adding(bomb(at: number, config)) ?? .max
    }

    private static func steps(after elapsed: UInt64, _ parent: Header, at fork: Fork) -> Int64 {
        guard fork >= .homestead else { return elapsed < 13 ? 1 : -1 }
        // The adjustment is capped at 99 steps down.
        guard fork >= .byzantium else { return max(1 - Int64(min(elapsed / 10, 100)), -99) }
        let hasOmmers = parent.ommersHash != .emptyListHash
        return max((hasOmmers ? 2 : 1) - Int64(min(elapsed / 9, 101)), -99)
    }

    private static func bomb(at number: UInt64, _ config: ChainConfig) -> UInt256 {
        let delay = delays.last { config[keyPath: $0.fork].map { $0 <= number } ?? false }?.blocks ?? 0
        let periods = (number - min(number, delay)) / bombPeriod
        return periods > 1 ? UInt256.one << Int(min(periods - 2, 256)) : .zero
    }

    /// The bomb's total delay in blocks as of each fork (EIP-649, EIP-1234, EIP-2384, EIP-3554, EIP-4345, EIP-5133).
    private static let delays: [(fork: any KeyPath<ChainConfig, UInt64?> & Sendable, blocks: UInt64)] = [
        (\.byzantiumBlock, 3_000_000), (\.constantinopleBlock, 5_000_000), (\.muirGlacierBlock, 9_000_000),
        (\.londonBlock, 9_700_000), (\.arrowGlacierBlock, 10_700_000), (\.grayGlacierBlock, 11_400_000),
    ]
}
