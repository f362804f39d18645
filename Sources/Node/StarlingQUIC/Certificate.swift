import CQUIC
import Primitives

/// A self-signed P-256 certificate with its private key. Peers identify it by its hash.
final class Certificate {
    /// In seconds. Browsers accept a certificate by hash only if it is valid for at most 14 days.
    private static let lifetime: Int64 = 14 * 86_400 - 3600
    /// The validity starts this many seconds in the past, for browsers whose clocks are behind.
    private static let backdating: Int64 = 86_400

    let handle: OpaquePointer
    /// The SHA-256 hash of the DER encoding.
    let hash: Hash32

    init(unixSeconds now: Int64) throws(QUICError) {
        let start: Int64 = now - Self.backdating
        var hash: Hash32 = Hash32()
        guard let handle = quic_certificate_new(start, start + Self.lifetime, &hash) else {
            throw .certificateNotCreated
        }
        self.handle = handle
        self.hash = hash
    }

    deinit { quic_certificate_release(handle) }
}
