import CLibCrypto
import CQUIC
import StarlingPrimitives

/// A self-signed P-256 certificate with its private key. Peers identify it by its hash.
final class Certificate {
    /// In seconds. Browsers accept a certificate by hash only if it is valid for at most 14 days.
    private static let lifetime: Int64 = 14 * 86_400 - 3600
    /// The validity starts this many seconds before the first use, for browsers whose clocks are behind.
    private static let backdating: Int64 = 2 * 86_400

    let handle: OpaquePointer
    /// The SHA-256 hash of the DER encoding.
    let hash: Hash32

    /// The same arguments produce the same certificate.
    ///
    /// - Parameter firstUse: in Unix seconds.
    init(privateKey: Hash32, firstUse: Int64) throws(QUICError) {
        let start: Int64 = firstUse - Self.backdating
        var hash: Hash32 = Hash32()
        guard let point = Self.publicKey(of: privateKey),
            let handle = quic_certificate_new(privateKey.bytes, point, start, start + Self.lifetime, &hash)
        else { throw .certificateNotCreated }
        self.handle = handle
        self.hash = hash
    }

    deinit { quic_certificate_release(handle) }

    /// Returns the coordinates x and y, which GnuTLS can't derive from a private key.
    private static func publicKey(of privateKey: Hash32) -> [UInt8]? {
        guard let curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1) else { return nil }
        let (point, scalar): (OpaquePointer?, OpaquePointer?) = (
            EC_POINT_new(curve), BN_bin2bn(privateKey.bytes, 32, nil)
        )
        defer {
            BN_clear_free(scalar)
            EC_POINT_free(point)
            EC_GROUP_free(curve)
        }
        var encoded: [UInt8] = [UInt8](repeating: 0, count: 65)
        guard point != nil, scalar != nil, EC_POINT_mul(curve, point, scalar, nil, nil, nil) == 1,
            EC_POINT_point2oct(curve, point, POINT_CONVERSION_UNCOMPRESSED, &encoded, 65, nil) == 65
        else { return nil }
        return Array(encoded.dropFirst())
    }
}
