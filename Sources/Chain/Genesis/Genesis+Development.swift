package import StarlingBlocks
import StarlingPrimitives

extension Genesis {
    /// Returns the genesis of a post-merge development chain, with the fork's system contracts. The accounts of
    /// `DevAccounts` have a million ether each.
    ///
    /// - Parameters:
    ///   - timestamp: the genesis timestamp, in seconds since the Unix epoch.
    ///   - fork: the fork that is active at genesis.
    ///   - settings: the mnemonic's accounts, which have 10,000 ether each, the CREATE2 factory and the code size limit.
    package static func development(
        chainID: UInt64, timestamp: UInt64, fork: Fork, settings: DevelopmentSettings = DevelopmentSettings()
    ) -> Genesis {
        var genesis = Genesis.devnet(chainID: chainID, timestamp: timestamp)
        genesis.config.clique = nil
        genesis.config.terminalTotalDifficulty = .zero
        genesis.difficulty = .zero
        genesis.extraData = []
        genesis.begin(with: fork)
        // Test suites give a transaction the whole block's gas, so that must not exceed the cap of EIP-7825.
        if fork >= .osaka { genesis.gasLimit = Transaction.maxGasLimit }
        let balance = settings.ether.map { UInt256($0) &* GenesisRecipe.ether } ?? GenesisRecipe.testBalance
        var added = settings.fundedAccounts.map {
            GenesisAllocation(address: $0, account: GenesisAccount(balance: balance))
        }
        if settings.hasCreate2Factory { added.append(create2Factory) }
        genesis.setAlloc(genesis.alloc + added)
        genesis.config.contractSizeLimit = settings.codeSizeLimit.map { UInt64($0) }
        // EIP-3860 defines its limit as twice the code size limit.
        genesis.config.initCodeSizeLimit = settings.codeSizeLimit.map { 2 * $0 }
        return genesis
    }

    /// The deterministic deployment proxy, which Foundry and other deployment tools expect at this address on every chain.
    package static var create2Factory: GenesisAllocation {
        let code: String =
            "7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe03601600081602082378035828234f5"
            + "8015156039578182fd5b8082525050506014600cf3"
        return GenesisAllocation(
            address: Address(hex: "4e59b44847b379578588920ca78fbf26c0b4956c") ?? .zero,
            account: GenesisAccount(balance: .zero, nonce: 1, code: [UInt8](hex: code) ?? []))
    }
}
