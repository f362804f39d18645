import StarlingJSONRPC

// Snapshots and resets.
extension RPCMethod {
    static let history: [RPCMethod] = list(
        named(
            "evm_snapshot", "anvil_snapshot", parameters: [],
            "Takes a snapshot of the chain, and returns an id for `evm_revert`."
        ) { (chain, _, _) async throws(RPCError) in .quantity(try await chain.snapshot()) },
        named(
            "evm_revert", "anvil_revert", parameters: ["id"],
            "Reverts the chain to a snapshot, and deletes that snapshot and all later ones."
        ) { (chain, arguments, _) async throws(RPCError) in .bool(try await chain.revert(to: try arguments.count(0))) },
        named("hardhat_reset", "anvil_reset", parameters: ["options?"], "Resets the chain to the genesis block.") {
            (chain, arguments, _) async throws(RPCError) in
            try arguments.refuseForking(0)
            try await chain.restart()
            return true
        },
        named(
            "hardhat_setRpcUrl", "anvil_setRpcUrl", parameters: ["url"],
            "Returns an error, because forking a live chain is out of scope."
        ) { (_, _, _) async throws(RPCError) in throw .forking })
}

extension RPCArguments {
    /// Throws if the options of a reset name a chain or block to fork. For a plain reset, viem sends `forking` with
    /// null members.
    fileprivate func refuseForking(_ index: Int) throws(RPCError) {
        guard let options = self[index] else { return }
        for object in [options, options["forking"] ?? .null] where object != .null {
            guard case .object = object else { throw .invalidArgument(index, "expected an object of options") }
            for name in ["jsonRpcUrl", "blockNumber"] where object[name] ?? .null != .null { throw .forking }
        }
    }
}

extension RPCError {
    fileprivate static let forking: RPCError = .failed("Forking a live chain is out of scope")
}
