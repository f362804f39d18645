package import Chain
package import EthCrypto
package import Primitives

/// The accounts of a chain whose keys everybody knows: `DevAccounts`, as far as the genesis block gives them anything.
///
/// A node signs for them, as test suites expect, because anybody else could do so too. It has no keys of others.
package struct KnownAccounts: Sendable {
    /// In the order of `DevAccounts`.
    package let addresses: [Address]
    private let keys: [Address: PrivateKey]

    package init(in genesis: Genesis) {
        let funded = Set(genesis.alloc.map(\.address))
        let known = DevAccounts.funded.filter { funded.contains($0.publicKey.address) }
        addresses = known.map(\.publicKey.address)
        keys = Dictionary(zip(addresses, known)) { first, _ in first }
    }

    /// Nil for all other accounts.
    package subscript(_ address: Address) -> PrivateKey? { keys[address] }
}
