import StarlingGossip
import StarlingJSONRPC
import StarlingPrimitives

// Impersonation, and removal of transactions from the pool.
extension RPCMethod {
    static let pool: [RPCMethod] =
        list(
            named(
                "hardhat_impersonateAccount", "anvil_impersonateAccount", parameters: ["address"],
                "Lets `eth_sendTransaction` send from an account or contract without its key."
            ) { (chain, arguments, _) async throws(RPCError) in
                let address: Address = try arguments.address(0)
                await chain.update { $0.impersonation.set(address, true) }
                return true
            },
            named(
                "hardhat_stopImpersonatingAccount", "anvil_stopImpersonatingAccount", parameters: ["address"],
                "Ends `hardhat_impersonateAccount`."
            ) { (chain, arguments, _) async throws(RPCError) in
                let address: Address = try arguments.address(0)
                await chain.update { $0.impersonation.set(address, false) }
                return true
            },
            named(
                "hardhat_autoImpersonateAccount", "anvil_autoImpersonateAccount", parameters: ["flag"],
                "Enables or disables impersonation for all accounts."
            ) { (chain, arguments, _) async throws(RPCError) in
                let flag: Bool = try arguments.flag(0)
                await chain.update { $0.impersonation.includesAll = flag }
                return true
            },
            named(
                "hardhat_dropTransaction", "anvil_dropTransaction", parameters: ["hash"],
                "Removes a transaction from the pool, and returns whether it was there."
            ) { (chain, arguments, _) async throws(RPCError) in
                let hash: Hash32 = try arguments.hash(0)
                return .bool(try await chain.drop { $0.hash == hash })
            },
            named(
                "hardhat_dropAllTransactions", "anvil_dropAllTransactions", parameters: [],
                "Removes all transactions from the pool."
            ) { (chain, _, _) async throws(RPCError) in
                try await chain.drop { _ in true }
                return .null
            },
            named(
                "anvil_removePoolTransactions", parameters: ["address"],
                "Removes the transactions of one sender from the pool."
            ) { (chain, arguments, _) async throws(RPCError) in
                let sender: Address = try arguments.address(0)
                try await chain.drop { $0.sender == sender }
                return .null
            }, [sendUnsignedTransaction])

    private static let sendUnsignedTransaction: RPCMethod = RPCMethod(
        "eth_sendUnsignedTransaction", ["transaction"],
        "Same as `eth_sendTransaction`, but impersonates the sender for this one transaction.",
        .write { (context, arguments) async throws(RPCError) in
            guard context.developmentChain != nil, let transaction = arguments[0],
                let send = ethAccounts.first(where: { $0.name == "eth_sendTransaction" })
            else { throw .developmentMethod("eth_sendUnsignedTransaction") }
            let sender: Address = try arguments.value(0) { (value) throws(ArgumentError) in
                try ObjectReader(value, "a transaction object").address("from")
            }
            return try await Impersonation.$unsignedSender.withValue(sender) {
                () async -> Result<[UInt8], RPCError> in
                do throws(RPCError) { return .success(try await send.call([transaction], context)) } catch {
                    return .failure(error)
                }
            }.get()
        })
}
