package import StarlingPrimitives

/// The permanent *name* of a chain's history: the Ed25519 public key under which its *publisher* stores the newest
/// manifest's info hash in the DHT (BEP 46). That signed DHT item is the name's *value*.
package struct HistoryName: Hashable, Sendable, CustomStringConvertible {
    private static let magnetPrefix: String = "magnet:?xs=urn:btpk:"

    let publicKey: Hash32

    package init(_ publicKey: Hash32) { self.publicKey = publicKey }

    /// Parses 64 hexadecimal digits, or a BEP 46 magnet link without a salt.
    package init?(_ text: String) {
        guard let key = Hash32(hex: text.trimmingPrefix(Self.magnetPrefix)) else { return nil }
        publicKey = key
    }

    package var description: String { publicKey.hex }
}
