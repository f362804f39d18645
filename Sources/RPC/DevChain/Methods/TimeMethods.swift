import StarlingJSONRPC
import StarlingStorage

// Time travel.
extension RPCMethod {
    static let time: [RPCMethod] = list(
        named(
            "evm_increaseTime", "anvil_increaseTime", parameters: ["seconds"],
            "Advances the timestamp of subsequent blocks, and returns the total adjustment in seconds."
        ) { (chain, arguments, _) async throws(RPCError) in
            let seconds: UInt64 = try arguments.count(0)
            return try await chain.configure { (settings, head, now) throws(RPCError) -> JSON in
                try settings.clock.advance(by: seconds, after: head.timestamp, now: now)
                return .number(String(settings.clock.adjustment))
            }
        },
        named(
            "evm_setNextBlockTimestamp", "anvil_setNextBlockTimestamp", parameters: ["timestamp"],
            "Sets the timestamp of the next block. Later blocks continue from it."
        ) { (chain, arguments, _) async throws(RPCError) in
            let timestamp: UInt64 = try arguments.count(0)
            return try await chain.configure { (settings, head, _) throws(RPCError) -> JSON in
                try settings.clock.choose(timestamp, after: head.timestamp)
                return .null
            }
        },
        named(
            "evm_setTime", "anvil_setTime", parameters: ["timestamp"],
            "Sets the chain's clock, and returns the seconds by which it has advanced."
        ) { (chain, arguments, _) async throws(RPCError) in
            let given: UInt64 = try arguments.count(0)
            // Ganache takes milliseconds, and anvil tells them from seconds by this threshold.
            let time: UInt64 = given > 1_000_000_000_000 ? given / 1000 : given
            return try await chain.configure { (settings, head, now) throws(RPCError) -> JSON in
                let before: UInt64 = settings.clock.timestamp(after: head.timestamp, now: now)
                try settings.clock.set(to: time, after: head.timestamp, now: now)
                return .number(String(time - min(time, before)))
            }
        },
        named(
            "anvil_setBlockTimestampInterval", parameters: ["seconds"],
            "Makes each block's timestamp that of its parent plus this interval."
        ) { (chain, arguments, _) async throws(RPCError) in
            _ = try await setTimestampInterval(try arguments.count(0), chain)
            return .null
        },
        // Hardhat doesn't have this method, but viem's test client calls it in `hardhat` mode.
        named(
            "hardhat_setBlockTimestampInterval", parameters: ["milliseconds"],
            "Same as `anvil_setBlockTimestampInterval`, in milliseconds."
        ) { (chain, arguments, _) async throws(RPCError) in
            let milliseconds: UInt64 = try arguments.count(0)
            guard milliseconds % 1000 == 0 else { throw .invalidArgument(0, "expected whole seconds, in milliseconds") }
            _ = try await setTimestampInterval(milliseconds / 1000, chain)
            return .null
        },
        named(
            "anvil_removeBlockTimestampInterval", "hardhat_removeBlockTimestampInterval", parameters: [],
            "Makes timestamps follow the clock again, and returns whether an interval was set."
        ) { (chain, _, _) async throws(RPCError) in .bool(try await setTimestampInterval(nil, chain)) })

    /// Returns whether an interval was set before.
    private static func setTimestampInterval(
        _ seconds: UInt64?, _ chain: DevelopmentChain
    ) async throws(RPCError) -> Bool {
        try await chain.configure { (settings, head, now) throws(RPCError) -> Bool in
            let wasSet: Bool = settings.clock.interval != nil
            try settings.clock.setInterval(seconds, after: head.timestamp, now: now)
            return wasSet
        }
    }
}
