package import StarlingPrimitives

/// Takes the place of secp256k1 while a simulation runs on a thread: it makes signatures without the curve, and counts checks.
package protocol SignatureStandIn: AnyObject, Sendable {
    func signature(of hash: Hash32, by key: PublicKey) -> Signature

    /// Nil for a signature that isn't one of the stand-in's. The curve decides on that.
    func signer(of hash: Hash32, _ signature: Signature) -> PublicKey?
}

extension Signature {
    /// Bound for the time of one call, on one thread. So nodes on sockets in the same process never see it.
    package static let standIn = TaskLocal<(any SignatureStandIn)?>(wrappedValue: nil)
}
