import NIOCore
import StarlingEthCrypto
package import StarlingPrimitives

/// Derives a node's certificates from a secret and the time, so that they survive a restart without being stored.
///
/// Time is divided into *epochs*, with one certificate each. A server can present only one certificate, so the next one
/// is announced before its epoch. This overlap is short, and each node's epochs begin at different times, because
/// go-ethereum dials TCP while a node record has two hashes. Times are nanoseconds since 1970 on the system clock, to
/// which a certificate's validity refers.
package struct CertificateSchedule {
    private let secret: Hash32
    private let period: Int64
    private let overlap: Int64
    /// How long before a multiple of `period` each epoch begins.
    private let phase: Int64

    package init(secret: Hash32, limits: QUICLimits) {
        self.secret = secret
        (period, overlap) = (limits.certificatePeriod.nanoseconds, limits.certificateOverlap.nanoseconds)
        phase = Int64(bigEndianBytes: secret.derived("phase").bytes.prefix(7)) % period
    }

    /// The current epoch, and shortly before its end also the next one.
    package func announcedEpochs(at now: Int64) -> ClosedRange<Int64> {
        (now + phase) / period...(now + phase + overlap) / period
    }

    func certificate(of epoch: Int64) throws(QUICError) -> Certificate {
        var key: Hash32 = secret.derived("certificate \(epoch)")
        // This keeps the key below the order of the curve.
        key.withUnsafeMutableBytes { $0[0] &= 0x7f }
        return try Certificate(privateKey: key, firstUse: (epoch * period - phase) / 1_000_000_000)
    }
}

extension Hash32 {
    /// Derives an independent key for one purpose from this secret.
    func derived(_ purpose: String) -> Hash32 { HMACSHA256.authenticate(key: bytes, Array(purpose.utf8)) }
}
