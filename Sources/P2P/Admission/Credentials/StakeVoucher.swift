public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// An account's signed statement that a node may use one of the peer slots that the account's stake buys.
public struct StakeVoucher: Hashable, Sendable {
    /// The genesis hash of the network.
    public let network: Hash32
    /// The address of the node's key.
    public let holder: Address
    /// The Unix time in seconds from which the voucher is invalid.
    public let expiry: UInt64
    /// The signer.
    public let account: Address
    private let signature: Signature

    /// Signs a voucher with the account's key.
    public init(for holder: Address, network: Hash32, expiry: UInt64, by account: PrivateKey) {
        (self.network, self.holder, self.expiry, self.account) = (network, holder, expiry, account.publicKey.address)
        signature = account.sign(Self.signingHash(network, holder, expiry))
    }

    init(fields: inout RLPReader) throws(CredentialError) {
        (network, holder, expiry) = try (fields.hash(), fields.address(), fields.number())
        (signature, account) = try fields.signature(of: Self.signingHash(network, holder, expiry))
    }

    func writeFields(to writer: inout RLPWriter) {
        Self.write(network, holder, expiry, to: &writer)
        writer.write(signature.bytes)
    }

    private static func signingHash(_ network: Hash32, _ holder: Address, _ expiry: UInt64) -> Hash32 {
        SignedObject.voucher.signingHash { write(network, holder, expiry, to: &$0) }
    }

    private static func write(_ network: Hash32, _ holder: Address, _ expiry: UInt64, to writer: inout RLPWriter) {
        writer.write(network)
        writer.write(holder)
        writer.write(expiry)
    }
}
