package import StarlingBlocks
package import StarlingEthCrypto
package import StarlingPrimitives

/// Keys, accounts and transfers for new tests, the same in all of them.
///
///     let transfer = Fixture.transfer(0, from: Fixture.key(1), to: Fixture.address(2))
package enum Fixture {
    /// A key for each number.
    package static func key(_ number: Int) -> PrivateKey {
        let digest = Keccak256.hash("fixture \(number)".utf8)
        guard let key = try? PrivateKey(digest.bytes) else { preconditionFailure("one in 2^128 hashes is no key") }
        return key
    }

    /// The account of a key.
    package static func address(_ number: Int) -> Address { key(number).publicKey.address }

    /// The keys of a number of validators or signers, in the order of their addresses.
    package static func keys(_ count: Int) -> [PrivateKey] {
        (0..<count).map(key).sorted { $0.publicKey.address < $1.publicKey.address }
    }

    /// A signed transfer that any block of a devnet takes.
    package static func transfer(
        _ nonce: UInt64, from sender: PrivateKey = Fixture.key(0), to recipient: Address = Fixture.address(1),
        value: UInt256 = 1_000,
        tip: UInt256 = 1_000_000_000, chainID: UInt64 = Genesis.devnetChainID
    ) -> Transaction {
        DynamicFeeTransaction(
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: tip &+ 30_000_000_000,
            gasLimit: 21_000, to: recipient, value: value
        ).signed(by: sender)
    }

    /// A private chain on which these keys have money.
    package static func genesis(rich keys: [PrivateKey] = [Fixture.key(0)], signers: [Address] = []) -> Genesis {
        var genesis = Genesis.devnet(signers: signers)
        let million = GenesisAccount(balance: UInt256(1_000_000_000_000_000_000) &* 1_000_000)
        genesis.setAlloc(keys.map { GenesisAllocation(address: $0.publicKey.address, account: million) })
        return genesis
    }
}
