import StarlingBlocks
import StarlingDevP2P
import StarlingRLP
import StarlingSansIO

/// Edits encoded messages in ways that the node's own encoders can't express.
enum Tampering {
    /// The message IDs of `istanbul/100`.
    enum Step: UInt8 {
        case proposal = 0x12
        case prepare, commit, roundChange
    }

    /// The size limits of a small message, a pushed header, a topic message and a response.
    private static let limits: [Int] = [32 << 10, 101 << 10, 1 << 20, 1 << 20, 2 << 20]

    /// Returns a few bytes, or enough to take a message just below or past a size limit.
    static func padding(_ random: inout NodeRandom, upTo most: Int = .max) -> [UInt8] {
        let sizes = [1] + limits.flatMap { [$0 - .random(in: 600...2_000, using: &random), $0 + 1] }
        return [UInt8](repeating: 0xaa, count: sizes.filter { $0 <= most }.randomElement(using: &random) ?? 1)
    }

    /// Returns the encoded elements of a list; none if it isn't one.
    static func elements(of encoded: [UInt8]) -> [[UInt8]] {
        var reader = RLPReader(encoded)
        guard var list = try? reader.readList() else { return [] }
        var elements: [[UInt8]] = []
        while !list.isAtEnd, let element = try? list.readRaw() { elements.append(Array(element)) }
        return elements
    }

    static func list(_ elements: [[UInt8]]) -> [UInt8] {
        var writer = RLPWriter()
        writer.list { list in for element in elements { list.writeRaw(element) } }
        return writer.bytes
    }

    static func string(_ bytes: [UInt8]) -> [UInt8] {
        var writer = RLPWriter()
        writer.write(bytes)
        return writer.bytes
    }

    static func appending(_ bytes: [UInt8], toList encoded: [UInt8]) -> [UInt8] {
        list(elements(of: encoded) + [string(bytes)])
    }

    /// Appends an element to the extra data of a BFT header, which changes neither its hash nor its seals.
    static func padded(_ header: Header, with bytes: [UInt8]) -> Header {
        guard header.number > 0, header.hashOmitsSeals else { return header }
        var header = header
        header.extraData = appending(bytes, toList: header.extraData)
        return header
    }
}

extension SimulatedNode {
    /// Returns an encoded message for a connection; none if the peer lacks the capability.
    func message(_ capability: String, id: UInt8, _ rlp: [UInt8], on connection: ConnectionID) -> [OutboundMessage] {
        peers(sharing: capability).filter { $0.peer.connection == connection }.map {
            OutboundMessage(capability: $0.place, id: id, compressing: rlp)
        }
    }
}
