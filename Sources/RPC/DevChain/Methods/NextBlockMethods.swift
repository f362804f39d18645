import StarlingBlocks
import StarlingEthNode
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

// The header fields of the next blocks, other than the timestamp.
extension RPCMethod {
    static let nextBlock: [RPCMethod] = list(
        named(
            "evm_setBlockGasLimit", "anvil_setBlockGasLimit", parameters: ["gasLimit"],
            "Sets the gas limit of subsequent blocks."
        ) { (chain, arguments, _) async throws(RPCError) in
            let limit: UInt64 = try arguments.count(0)
            guard (GasRules.minGasLimit...GasRules.maxGasLimit).contains(limit) else {
                throw .invalidArgument(0, "the gas limit must be between \(GasRules.minGasLimit) and 2^63 - 1")
            }
            try await chain.configure { (settings, _, _) throws(RPCError) in settings.limits.gasLimit = limit }
            return true
        },
        named(
            "hardhat_setNextBlockBaseFeePerGas", "anvil_setNextBlockBaseFeePerGas", parameters: ["wei"],
            "Sets the base fee of the next block. Later blocks continue from it by the rules of EIP-1559."
        ) { (chain, arguments, _) async throws(RPCError) in
            let fee: UInt256 = try arguments.amount(0)
            // The limit prevents an overflow when later base fees are computed.
            guard fee <= UInt256(UInt64.max) &* UInt256(UInt64.max) else {
                throw .invalidArgument(0, "the base fee must be below 2^128")
            }
            try await chain.configure { (settings, head, _) throws(RPCError) in
                guard head.header.baseFeePerGas != nil else {
                    throw .invalidParameters("blocks have no base fee before London: use anvil_setMinGasPrice")
                }
                settings.limits.baseFee = fee
            }
            return true
        },
        named(
            "hardhat_setMinGasPrice", "anvil_setMinGasPrice", parameters: ["wei"],
            "Sets the lowest gas price that the node accepts. Only before London."
        ) { (chain, arguments, _) async throws(RPCError) in
            let price: UInt256 = try arguments.amount(0)
            try await chain.configure { (settings, head, _) throws(RPCError) in
                guard head.header.baseFeePerGas == nil else {
                    throw .invalidParameters(
                        "a minimum gas price is not supported when EIP-1559 is active: use anvil_setNextBlockBaseFeePerGas"
                    )
                }
                settings.minGasPrice = price
            }
            return true
        },
        named(
            "hardhat_setCoinbase", "anvil_setCoinbase", parameters: ["address"],
            "Sets the account that receives the fees of subsequent blocks."
        ) { (chain, arguments, _) async throws(RPCError) in
            let coinbase: Address = try arguments.address(0)
            try await chain.configure { (settings, _, _) throws(RPCError) in settings.coinbase = coinbase }
            return true
        },
        named(
            "hardhat_setPrevRandao", "anvil_setNextBlockPrevRandao", parameters: ["value"],
            "Sets the `PREVRANDAO` of the next block."
        ) { (chain, arguments, _) async throws(RPCError) in
            let value: Hash32 = try arguments.hash(0)
            try await chain.configure { (settings, _, _) throws(RPCError) in settings.randomness = value }
            return true
        })
}
