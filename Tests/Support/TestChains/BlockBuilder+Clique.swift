package import StarlingBlockImport
package import StarlingClique
package import StarlingConsensusAPI
package import StarlingEthCrypto
package import StarlingExecution
package import StarlingStorage

extension BlockBuilder {
    /// Builds and seals a block of a Clique chain, for tools that generate a chain without running a node.
    ///
    /// - Throws: the errors of `build(on:transactions:draft:)`.
    package func build(
        on parent: ChainHead, transactions: [RecoveredTransaction], plan: CliquePlan, key: PrivateKey
    ) throws(BuildError) -> BuiltBlock {
        var built = try build(on: parent, transactions: transactions, draft: plan.draft)
        built.block = CliqueHeader.sealed(built.block, with: key)
        return built
    }
}
