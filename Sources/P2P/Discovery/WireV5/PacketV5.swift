import StarlingEthCrypto
package import StarlingPrimitives

/// A packet of discv5, unmasked. Its message is still encrypted (discv5-wire.md, "Packet Encoding").
///
///     packet        = masking-iv || masked(header) || message
///     header        = static-header || authdata
///     static-header = "discv5" || version || flag || nonce || authdata-size
package struct PacketV5: Hashable, Sendable {
    /// The minimum size of a packet, in bytes: that of a WHOAREYOU packet.
    package static let minByteCount = 63
    /// The maximum size of a packet, in bytes.
    package static let maxByteCount = 1280
    /// The size of the masking-iv, in bytes.
    package static let maskingIVByteCount = 16
    private static let staticHeaderByteCount = 23
    /// The maximum size of a message in a session, unencrypted, in bytes.
    static let maxPlaintextByteCount = maxByteCount - authdataStart - NodeID.byteCount - AES128GCM.tagByteCount
    private static let protocolID = Array("discv5".utf8)
    private static let version: UInt16 = 1
    /// The size of the masking-iv and the static header.
    static let authdataStart = maskingIVByteCount + staticHeaderByteCount
    static let nonceRange = maskingIVByteCount + 9..<maskingIVByteCount + 21

    /// The flag of a packet with its authdata.
    package enum Authdata: Hashable, Sendable {
        /// Flag 0: a message in a session, or random bytes if the sender has no session.
        case message(from: NodeID)
        /// Flag 1, WHOAREYOU: demands a handshake. The packet's nonce is that of the packet that it answers.
        case whoareyou(idNonce: [UInt8], recordSeq: UInt64)
        /// Flag 2: a message with a handshake.
        case handshake(HandshakeV5)
    }

    /// The flag and the authdata.
    package let authdata: Authdata
    /// The nonce of the message, 12 bytes.
    package let nonce: [UInt8]
    /// The masking-iv and the unmasked header: the associated data for AES-GCM. In a WHOAREYOU packet, this is the
    /// challenge-data.
    package let head: [UInt8]
    /// The encrypted message; empty in a WHOAREYOU packet.
    package let message: [UInt8]

    /// Creates a packet without a message. `masked(for:message:)` adds the message.
    package init(_ authdata: Authdata, nonce: [UInt8], maskingIV: [UInt8]) {
        let data = authdata.bytes
        self.authdata = authdata
        self.nonce = nonce
        head =
            maskingIV + Self.protocolID + Self.version.bigEndianBytes + [authdata.flag] + nonce
            + UInt16(data.count).bigEndianBytes + data
        message = []
    }

    /// Unmasks a datagram that was sent to the node `local`, and decodes its header. Nothing is authenticated yet. For many
    /// packets there is `PacketReaderV5`.
    package init(datagram: ArraySlice<UInt8>, to local: NodeID) throws(PacketErrorV5) {
        var reader = PacketReaderV5(for: local)
        authdata = try reader.read(datagram)
        nonce = reader.nonce
        head = reader.head
        message = reader.message
    }

    /// Returns the flag and authdata size from an unmasked static header; nil if it isn't a discv5 header.
    static func staticHeader(_ header: ArraySlice<UInt8>) -> (flag: UInt8, authdataByteCount: Int)? {
        let start = header.startIndex
        // As in go-ethereum, later versions are accepted: their header has the same form.
        guard header.starts(with: protocolID), UInt16(header[start + 6]) << 8 | UInt16(header[start + 7]) >= version
        else {
            return nil
        }
        return (header[start + 8], Int(header[start + 21]) << 8 | Int(header[start + 22]))
    }

    /// The datagram for the node `destination`, with an encrypted message behind the header.
    package func masked(for destination: NodeID, message: [UInt8]) -> [UInt8] {
        var datagram = head + message
        var mask = Self.mask(for: destination)
        head.withUnsafeBytes { mask.begin(iv: UnsafeRawBufferPointer(rebasing: $0[..<Self.maskingIVByteCount])) }
        datagram.withUnsafeMutableBytes {
            mask.apply(UnsafeMutableRawBufferPointer(rebasing: $0[Self.maskingIVByteCount..<head.count]))
        }
        return datagram
    }

    /// The AES-CTR mask for the headers of packets to a node. It keeps middleboxes from recognising the protocol, and
    /// isn't secret.
    static func mask(for destination: NodeID) -> AESMask { AESMask(key: Array(destination.bytes.prefix(16))) }
}

/// The authdata of a handshake packet (discv5-wire.md, "Handshake Message Packet").
package struct HandshakeV5: Hashable, Sendable {
    /// The sender.
    package var source: NodeID
    /// The sender's signature of the challenge, as `r` and `s`, 64 bytes.
    package var signature: [UInt8]
    /// The compressed public key that the session keys are derived from, 33 bytes.
    package var ephemeralKey: [UInt8]
    /// The RLP of the sender's record; empty if the recipient has the newest one.
    package var record: [UInt8]

    /// The authdata with these parts.
    package init(source: NodeID, signature: [UInt8], ephemeralKey: [UInt8], record: [UInt8]) {
        self.source = source
        self.signature = signature
        self.ephemeralKey = ephemeralKey
        self.record = record
    }
}

extension PacketV5.Authdata {
    fileprivate static let signatureByteCount = 64

    fileprivate var flag: UInt8 {
        switch self {
        case .message: 0
        case .whoareyou: 1
        case .handshake: 2
        }
    }

    fileprivate var bytes: [UInt8] {
        switch self {
        case .message(let source): source.bytes
        case .whoareyou(let idNonce, let seq): idNonce + seq.bigEndianBytes
        case .handshake(let handshake):
            handshake.source.bytes + [UInt8(Self.signatureByteCount), UInt8(PublicKey.compressedByteCount)]
                + handshake.signature + handshake.ephemeralKey + handshake.record
        }
    }

    /// Nil if the flag is unknown, or if the bytes don't have the form that belongs to it.
    init?(flag: UInt8, _ bytes: ArraySlice<UInt8>) {
        let idByteCount = NodeID.byteCount
        switch flag {
        case 0:
            guard let source = NodeID(bytes) else { return nil }
            self = .message(from: source)
        case 1:
            guard bytes.count == 24 else { return nil }
            self = .whoareyou(idNonce: Array(bytes.prefix(16)), recordSeq: UInt64(bigEndianBytes: bytes.suffix(8)))
        case 2:
            let sizes = [UInt8(Self.signatureByteCount), UInt8(PublicKey.compressedByteCount)]
            let rest = bytes.dropFirst(idByteCount + 2)
            guard let source = NodeID(bytes.prefix(idByteCount)),
                bytes.dropFirst(idByteCount).prefix(2).elementsEqual(sizes),
                rest.count >= Self.signatureByteCount + PublicKey.compressedByteCount
            else { return nil }
            let keyAndRecord = rest.dropFirst(Self.signatureByteCount)
            self = .handshake(
                HandshakeV5(
                    source: source, signature: Array(rest.prefix(Self.signatureByteCount)),
                    ephemeralKey: Array(keyAndRecord.prefix(PublicKey.compressedByteCount)),
                    record: Array(keyAndRecord.dropFirst(PublicKey.compressedByteCount))))
        default: return nil
        }
    }
}
