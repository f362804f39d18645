import StarlingJSONRPC

// When blocks are mined.
extension RPCMethod {
    static let mining: [RPCMethod] = list(
        named(
            "evm_mine", parameters: ["options?"],
            "Mines a block, optionally at a timestamp, or several blocks (`{blocks, timestamp}`)."
        ) { (chain, arguments, _) async throws(RPCError) in
            let (count, timestamp) = try arguments.blocksToMine(0)
            try await chain.mine(count, at: timestamp)
            return "0x0"
        },
        named("hardhat_mine", parameters: ["count?", "interval?"], "Mines `count` blocks, `interval` seconds apart.") {
            (chain, arguments, _) async throws(RPCError) in
            try await chain.mine(try arguments.optionalCount(0) ?? 1, interval: try arguments.optionalCount(1))
            return true
        },
        named(
            "anvil_mine", parameters: ["count?", "interval?"],
            "Mines `count` blocks, and advances the time by `interval` seconds before each."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await chain.mine(
                try arguments.optionalCount(0) ?? 1, interval: try arguments.optionalCount(1), delaysFirst: true)
            return true
        },
        named(
            "evm_setAutomine", "anvil_setAutomine", parameters: ["flag"],
            "Enables or disables automine, which mines each executable transaction at once."
        ) { (chain, arguments, _) async throws(RPCError) in await setAutomine(try arguments.flag(0), chain) },
        named("miner_start", parameters: ["threads?"], "Enables automine, as in Ganache.") {
            (chain, _, _) async throws(RPCError) in await setAutomine(true, chain)
        },
        named("miner_stop", parameters: [], "Disables automine, as in Ganache.") {
            (chain, _, _) async throws(RPCError) in await setAutomine(false, chain)
        },
        named("hardhat_getAutomine", "anvil_getAutomine", parameters: [], "Returns whether automine is enabled.") {
            (chain, _, _) async throws(RPCError) in .bool(await chain.isAutomining)
        },
        named(
            "evm_setIntervalMining", parameters: ["milliseconds"],
            "Mines a block at this interval in milliseconds; 0 disables interval mining."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await setMiningInterval(try arguments.count(0), unit: 1, chain)
        },
        named(
            "anvil_setIntervalMining", parameters: ["seconds"],
            "Mines a block at this interval in seconds; 0 disables interval mining."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await setMiningInterval(try arguments.count(0), unit: 1000, chain)
        },
        named(
            "anvil_getIntervalMining", parameters: [],
            "Returns the mining interval in whole seconds, or null if interval mining is disabled."
        ) { (chain, _, _) async throws(RPCError) in
            await chain.mining.interval.map { .number(String($0.components.seconds)) } ?? .null
        },
        named(
            "hardhat_setLoggingEnabled", "anvil_setLoggingEnabled", parameters: ["flag"],
            "Enables or disables the output of mined transactions and `console.log` messages."
        ) { (chain, arguments, _) async throws(RPCError) in
            await chain.setLogging(try arguments.flag(0))
            return true
        })

    private static func setAutomine(_ flag: Bool, _ chain: DevelopmentChain) async -> JSON {
        await chain.setMining { $0.isInstant = flag }
        return true
    }

    /// - Parameter unit: the milliseconds per unit of `count`.
    private static func setMiningInterval(
        _ count: UInt64, unit: UInt64, _ chain: DevelopmentChain
    ) async throws(RPCError) -> JSON {
        guard count <= 86_400_000 / unit else { throw .failed("the block interval must not exceed one day") }
        await chain.setMining { $0.interval = count == 0 ? nil : .milliseconds(count * unit) }
        return true
    }
}

extension RPCArguments {
    /// Reads the argument of `evm_mine`: a timestamp, or an object with `blocks` and `timestamp` as in Ganache.
    fileprivate func blocksToMine(_ index: Int) throws(RPCError) -> (count: UInt64, timestamp: UInt64?) {
        guard case .object? = self[index] else { return (1, try optionalCount(index)) }
        return try value(index) { (value) throws(ArgumentError) in
            let object = try ObjectReader(value, "an object")
            try object.allow(["blocks", "timestamp"])
            let read = { (value: JSON) throws(ArgumentError) in try value.looseQuantity() }
            return (try object.optional("blocks", read) ?? 1, try object.optional("timestamp", read))
        }
    }
}
