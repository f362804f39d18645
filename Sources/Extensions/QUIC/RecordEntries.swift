import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP

/// The node record (ENR) entries `quic`, with the UDP port, and `qh`, with the certificate hashes.
struct RecordEntries {
    let port: UInt16
    /// The SHA-256 hash of the current certificate, followed by that of the next one if it is announced already.
    let certificateHashes: [UInt8]

    init(port: UInt16, certificateHashes: [Hash32]) {
        self.port = port
        self.certificateHashes = certificateHashes.flatMap { hash in hash.withUnsafeBytes { Array($0) } }
    }

    /// Returns nil if an entry is missing or malformed. Ports up to 1024 are refused, so that a record can't direct
    /// dials at a well-known service.
    init?(_ record: NodeRecord) {
        guard let value = record.value(of: "quic"), let hashes = record.bytes(of: "qh") else { return nil }
        var reader: RLPReader = RLPReader(value)
        guard let port = try? reader.read(UInt16.self), port > 1024, [32, 64].contains(hashes.count) else {
            return nil
        }
        self.port = port
        certificateHashes = Array(hashes)
    }

    /// The RLP values by key.
    var encoded: [String: [UInt8]?] {
        var portWriter: RLPWriter = RLPWriter()
        portWriter.write(port)
        var hashWriter: RLPWriter = RLPWriter()
        hashWriter.write(certificateHashes)
        return ["quic": portWriter.bytes, "qh": hashWriter.bytes]
    }
}
