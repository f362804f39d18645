package import StarlingBlocks
package import StarlingEthCrypto
package import StarlingPrimitives

/// The test accounts that a node signs for: `DevAccounts`, if the genesis block funds them, and a development chain's own.
///
/// The keys of `DevAccounts` are public, so anybody else could sign for them too. No public network funds them.
package struct KnownAccounts: Sendable {
    /// The result of `eth_accounts`.
    package let addresses: [Address]
    private let keys: [Address: PrivateKey]

    /// - Parameter listed: the keys that `eth_accounts` lists, in order. The node also signs for unlisted `DevAccounts`.
    package init(in genesis: Genesis, listing listed: [PrivateKey] = DevAccounts.funded) {
        let funded: Set<Address> = Set(genesis.alloc.map(\.address))
        addresses = listed.map(\.publicKey.address).filter(funded.contains)
        let all: [(Address, PrivateKey)] = (listed + DevAccounts.funded).map { ($0.publicKey.address, $0) }
        keys = Dictionary(all.filter { funded.contains($0.0) }) { first, _ in first }
    }

    /// Returns an account's key; nil if the node doesn't sign for the account.
    package subscript(_ address: Address) -> PrivateKey? { keys[address] }
}
