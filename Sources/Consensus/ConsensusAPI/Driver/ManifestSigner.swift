public import StarlingEthCrypto

/// A consensus engine whose large blocks are forwarded in pieces, before they are validated (docs/specs/pieces-1.md).
///
/// Nodes forward the pieces of any payload signed by an account in `ConsensusRules.producers(after:chain:)`. Adopt this
/// protocol only if that set is permissioned, because each member can make every node relay 4 MiB per second.
public protocol ManifestSigner {
    /// The key of `ConsensusDriver.producer`, which signs the manifests of its blocks; nil if the node produces none.
    var manifestKey: PrivateKey? { get }
}
