import StarlingBencode
import StarlingPrimitives

/// Splits the bytes of a connection into a handshake and messages.
struct PeerWireReader: Sendable {
    enum Failure: Error, Hashable {
        /// Other clients try an encrypted handshake first, and dial again in plaintext once that is closed.
        case notBitTorrent
        case invalidLength(id: UInt8, bytes: Int)
    }

    private static let handshakeBytes: Int = 68

    private var buffer: [UInt8] = []
    private var position: Int = 0
    private var hasHandshake: Bool = false

    mutating func append(_ bytes: [UInt8]) {
        if position > 0 { (buffer, position) = (Array(buffer[position...]), 0) }
        if buffer.isEmpty { buffer = bytes } else { buffer += bytes }
    }

    /// Returns nil if the next message is incomplete. A length is checked before its payload is awaited.
    mutating func next() throws(Failure) -> PeerWireMessage? {
        guard hasHandshake else { return try handshake() }
        guard buffer.count - position >= 4 else { return nil }
        let length: Int = number(at: position)
        guard length > 0 else {
            position += 4
            return .keepAlive
        }
        guard buffer.count - position > 4 else { return nil }
        let id: UInt8 = buffer[position + 4]
        guard Self.payloadLengths(id).contains(length - 1) else { throw .invalidLength(id: id, bytes: length) }
        guard buffer.count - position - 4 >= length else { return nil }
        let start: Int = position + 5
        position += 4 + length
        switch id {
        case 0: return .choke
        case 1: return .unchoke
        case 2: return .interested
        case 3: return .notInterested
        case 4: return .have(number(at: start))
        case 5: return .bitfield(buffer[start..<position])
        case 6: return .request(range(at: start))
        case 7: return .block(piece: number(at: start), offset: number(at: start + 4), buffer[start + 8..<position])
        case 8: return .cancel(range(at: start))
        case 20: return .extended(id: buffer[start], buffer[start + 1..<position])
        default: return .unknown(id: id)
        }
    }

    private static func payloadLengths(_ id: UInt8) -> ClosedRange<Int> {
        switch id {
        case 0...3: 0...0
        case 4: 4...4
        case 5: 0...(Metainfo.maxPieces + 7) / 8
        case 6, 8: 12...12
        case 7: 8...8 + BlockRange.maxLength
        case 20: 1...2 * BlockRange.maxLength
        default: 0...2 * BlockRange.maxLength
        }
    }

    private mutating func handshake() throws(Failure) -> PeerWireMessage? {
        guard zip(buffer, PeerWireMessage.handshakePrefix).allSatisfy({ $0 == $1 }) else { throw .notBitTorrent }
        guard buffer.count >= Self.handshakeBytes, let infoHash = Hash20(buffer[28..<48]),
            let peerID = Hash20(buffer[48..<68])
        else { return nil }
        (position, hasHandshake) = (Self.handshakeBytes, true)
        return .handshake(infoHash: infoHash, peerID: peerID, hasExtensions: buffer[25] & 0x10 != 0)
    }

    private func number(at index: Int) -> Int { Int(bigEndianBytes: buffer[index..<index + 4]) }

    private func range(at index: Int) -> BlockRange {
        BlockRange(piece: number(at: index), offset: number(at: index + 4), length: number(at: index + 8))
    }
}
