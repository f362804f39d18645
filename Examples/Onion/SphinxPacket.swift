import StarlingCrypto
import StarlingP2P

/// A Sphinx onion packet, as Lightning's BOLT 4 defines it. It has the same size at every hop.
struct SphinxPacket: Hashable {
    static let bodyBytes: Int = 1_300

    /// The sender's ephemeral key, blinded for this hop.
    let key: PublicKey
    let body: [UInt8]
    let mac: Hash32

    var bytes: [UInt8] { [0] + key.compressed + body + mac.bytes }

    /// Removes this hop's layer. Returns nil if the packet is damaged or is for another key.
    ///
    /// - Returns: `next` is nil at the last hop. `secret` identifies the packet, for replay detection.
    func peeled(with own: PrivateKey, associatedData: [UInt8]) -> (payload: [UInt8], next: Self?, secret: Hash32)? {
        guard let secret = try? SHA256.hash(own.sharedPoint(with: key)),
            constantTimeEqual(mac, Self.mac(secret, body + associatedData))
        else { return nil }
        let plain: [UInt8] = Self.cipher("rho", secret.bytes, body + Self.zeros(Self.bodyBytes))
        // The length is a BigSize integer.
        let (start, count): (Int, Int) = plain[0] == 0xfd ? (3, Int(plain[1]) << 8 | Int(plain[2])) : (1, Int(plain[0]))
        let end: Int = start + count
        guard plain[0] <= 0xfd, end + 32 <= Self.bodyBytes, let mac = Hash32(plain[end..<end + 32]),
            let key = try? key.multiplied(by: Self.blinding(key, secret))
        else { return nil }
        let next: Self = Self(key: key, body: Array(plain[(end + 32)...].prefix(Self.bodyBytes)), mac: mac)
        return (Array(plain[start..<end]), mac.isZero ? nil : next, secret)
    }

    private static func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }

    private static func cipher(_ label: String, _ secret: [UInt8], _ bytes: [UInt8]) -> [UInt8] {
        ChaCha20.apply(to: bytes, key: HMACSHA256.authenticate(key: Array(label.utf8), secret))
    }

    private static func mac(_ secret: Hash32, _ bytes: [UInt8]) -> Hash32 {
        HMACSHA256.authenticate(key: HMACSHA256.authenticate(key: Array("mu".utf8), secret.bytes).bytes, bytes)
    }

    private static func blinding(_ key: PublicKey, _ secret: Hash32) throws(CryptoError) -> PrivateKey {
        try PrivateKey(SHA256.hash(key.compressed + secret.bytes).bytes)
    }
}

extension SphinxPacket {
    init?(_ bytes: [UInt8]) {
        guard bytes.count == 66 + Self.bodyBytes, bytes[0] == 0, let key = try? PublicKey(compressed: bytes[1..<34]),
            let mac = Hash32(bytes.suffix(32))
        else { return nil }
        self.init(key: key, body: Array(bytes[34...].dropLast(32)), mac: mac)
    }

    /// Wraps one payload for each hop. Returns nil if the payloads don't fit.
    init?(route: [(key: PublicKey, payload: [UInt8])], sessionKey: PrivateKey, associatedData: [UInt8]) {
        var layers: [(secret: Hash32, frame: [UInt8])] = []
        var ephemeral: PrivateKey = sessionKey
        for (key, payload) in route {
            guard payload.count < Self.bodyBytes, let secret = try? SHA256.hash(ephemeral.sharedPoint(with: key)),
                let blinding = try? Self.blinding(ephemeral.publicKey, secret)
            else { return nil }
            let length: [UInt8] = (payload.count < 0xfd ? [] : [0xfd, UInt8(payload.count >> 8)])
            layers.append((secret, length + [UInt8(payload.count & 0xff)] + payload))
            ephemeral = ephemeral.multiplied(by: blinding)
        }
        guard layers.reduce(0, { $0 + $1.frame.count + 32 }) <= Self.bodyBytes else { return nil }
        // Each hop pads the body back to full size. The filler is that padding as the last hop will see it.
        var filler: [UInt8] = []
        for (secret, frame) in layers.dropLast() {
            let skipped: Int = Self.bodyBytes - filler.count
            let padded: [UInt8] = Self.zeros(skipped) + filler + Self.zeros(frame.count + 32)
            filler = Array(Self.cipher("rho", secret.bytes, padded)[skipped...])
        }
        var (body, mac): ([UInt8], Hash32) = (Self.cipher("pad", sessionKey.bytes, Self.zeros(Self.bodyBytes)), .zero)
        for (secret, frame) in layers.reversed() {
            body = Self.cipher("rho", secret.bytes, Array((frame + mac.bytes + body).prefix(Self.bodyBytes)))
            if mac.isZero { body = body.dropLast(filler.count) + filler }
            mac = Self.mac(secret, body + associatedData)
        }
        self.init(key: sessionKey.publicKey, body: body, mac: mac)
    }
}
