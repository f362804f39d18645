import StarlingBlocks
import StarlingEthCrypto
package import StarlingPrimitives

extension NetworkDefinition {
    /// The maximum number of signers of a cluster, whose keys are derived from their index.
    private static let maxPublicSigners = 64

    /// The addresses of `DevAccounts`, and the first ones of anvil's and Hardhat's mnemonic.
    private static let publicAddresses: Set<Address> = {
        let own: [PrivateKey] = (0..<maxPublicSigners).flatMap { [DevAccounts.signerKey($0), DevAccounts.nodeKey($0)] }
        let anvil: [PrivateKey] = (try? Mnemonic.standard.keys(count: maxPublicSigners)) ?? []
        return Set((own + DevAccounts.funded + anvil).map(\.publicKey.address))
    }()

    /// Whether everyone has the private key of an address.
    package static func isPublic(_ address: Address) -> Bool { publicAddresses.contains(address) }

    /// The start of the warning that a node logs because of `hasPublicSigners`.
    package static let publicSignersWarning: String = "the validator keys of this network are public"

    /// Whether the private key of a signer of the genesis is public: one of `DevAccounts`, or of anvil's accounts.
    package var hasPublicSigners: Bool {
        if let bft = genesis.header(stateRoot: .zero).bft { return bft.validators.contains(where: Self.isPublic) }
        guard genesis.config.clique != nil else { return false }
        // Vanity, signers, seal (EIP-225).
        let signers = genesis.extraData.dropFirst(32).dropLast(65)
        return stride(from: signers.startIndex, to: signers.endIndex, by: 20).contains { start in
            Address(signers[start...].prefix(20)).map(Self.isPublic) ?? false
        }
    }

    /// The default address on which a node of the network listens for peers: only loopback if the signers' keys are
    /// public, because anyone who reaches such a node can rewrite its chain.
    package var listenAddress: String { hasPublicSigners ? "127.0.0.1" : "::" }
}
