package import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGossip

extension EthConfiguration {
    /// A development chain, which mines blocks on demand and accepts unsigned transactions.
    ///
    /// Its node must have no peers, because its blocks aren't authenticated.
    package static func development(_ genesis: Genesis, safeDepth: UInt64 = 0) -> EthConfiguration {
        var executor = EVMExecutor()
        executor.acceptsContracts = true
        var chain = EthConfiguration(
            genesis: genesis, networkID: genesis.config.chainID,
            consensus: Development(producer: DevAccounts.signer(0), safeDepth: safeDepth), executor: executor)
        chain.targetGasLimit = genesis.gasLimit
        // A snapshot can be older than the usual state history.
        chain.stateHistory = .max
        chain.accounts = WorldState.accountsAndContracts
        chain.buildsWithBlobs = true
        chain.pool = .development
        return chain
    }
}
