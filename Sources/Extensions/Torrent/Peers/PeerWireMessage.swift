import StarlingBencode
import StarlingPrimitives

/// The part of a piece that one request covers.
struct BlockRange: Hashable, Sendable {
    static let maxLength: Int = 16_384

    let piece: Int
    let offset: Int
    let length: Int

    /// The number of blocks in a piece of this length.
    static func count(in length: Int) -> Int { (length - 1) / maxLength + 1 }

    /// Its position among the blocks of its piece.
    var number: Int { offset / Self.maxLength }
}

/// A message of the peer wire protocol (BEP 3), or the handshake that precedes them.
enum PeerWireMessage: Hashable, Sendable {
    case handshake(infoHash: Hash20, peerID: Hash20, hasExtensions: Bool)
    case keepAlive
    case choke
    case unchoke
    case interested
    case notInterested
    case have(Int)
    case bitfield(ArraySlice<UInt8>)
    case request(BlockRange)
    case block(piece: Int, offset: Int, ArraySlice<UInt8>)
    case cancel(BlockRange)
    /// A message of the extension protocol (BEP 10).
    case extended(id: UInt8, ArraySlice<UInt8>)
    /// A message of an extension that this client lacks.
    case unknown(id: UInt8)

    static let handshakePrefix: [UInt8] = [19] + Array("BitTorrent protocol".utf8)

    var encoded: [UInt8] {
        switch self {
        case .handshake(let infoHash, let peerID, let hasExtensions):
            let flags: [UInt8] = [0, 0, 0, 0, 0, hasExtensions ? 0x10 : 0, 0, 0]
            return Self.handshakePrefix + flags + infoHash.bytes + peerID.bytes
        case .keepAlive: return [0, 0, 0, 0]
        case .choke: return Self.frame(0)
        case .unchoke: return Self.frame(1)
        case .interested: return Self.frame(2)
        case .notInterested: return Self.frame(3)
        case .have(let piece): return Self.frame(4, [piece])
        case .bitfield(let bytes): return Self.frame(5, [], bytes)
        case .request(let range): return Self.frame(6, [range.piece, range.offset, range.length])
        case .block(let piece, let offset, let bytes): return Self.frame(7, [piece, offset], bytes)
        case .cancel(let range): return Self.frame(8, [range.piece, range.offset, range.length])
        case .extended(let id, let bytes): return Self.frame(20, [], [id] + bytes)
        case .unknown(let id): return Self.frame(id)
        }
    }

    private static func frame(_ id: UInt8, _ numbers: [Int] = [], _ payload: ArraySlice<UInt8> = []) -> [UInt8] {
        var bytes: [UInt8] = []
        func append(_ number: Int) { withUnsafeBytes(of: UInt32(clamping: number).bigEndian) { bytes += $0 } }
        bytes.reserveCapacity(5 + 4 * numbers.count + payload.count)
        append(1 + 4 * numbers.count + payload.count)
        bytes.append(id)
        for number in numbers { append(number) }
        bytes += payload
        return bytes
    }
}
