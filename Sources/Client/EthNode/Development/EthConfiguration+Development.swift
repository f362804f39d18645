package import Chain
import Consensus
import Execution

extension EthConfiguration {
    /// A development chain: blocks come when the node's user says so, and transactions needn't be signed.
    ///
    /// Its node must have no peers, because nothing in a block shows that it is one of this chain.
    package static func development(_ genesis: Genesis) -> EthConfiguration {
        var executor = EVMExecutor()
        executor.acceptsContracts = true
        var chain = EthConfiguration(
            genesis: genesis, networkID: genesis.config.chainID,
            consensus: Development(producer: DevAccounts.signer(0)), executor: executor)
        chain.targetGasLimit = genesis.gasLimit
        // Snapshots may be older than any branch of other chains.
        chain.stateHistory = .max
        chain.accounts = WorldState.accountsAndContracts
        chain.buildsWithBlobs = true
        return chain
    }
}
