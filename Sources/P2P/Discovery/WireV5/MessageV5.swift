package import StarlingPrimitives
import StarlingRLP

/// A message of discv5: `type || [request-id, ...]` (discv5-wire.md, "Protocol Messages"). The messages of topic
/// discovery, 7 to 10, are unknown, as in go-ethereum.
package struct MessageV5: Hashable, Sendable {
    /// The content of a message.
    package enum Body: Hashable, Sendable {
        /// Type 1.
        case ping(recordSeq: UInt64)
        /// Type 2, with the endpoint from which the ping has come.
        case pong(recordSeq: UInt64, to: Endpoint)
        /// Type 3. Distance 0 is the recipient itself.
        case findNode(distances: [Int])
        /// Type 4: one of `total` messages. The records are RLP, which isn't verified yet.
        case nodes(total: UInt8, records: [[UInt8]])
        /// Type 5: a request of an application's protocol.
        case talkRequest(protocolID: [UInt8], message: [UInt8])
        /// Type 6. Empty if the recipient doesn't know the protocol.
        case talkResponse([UInt8])
    }

    /// The maximum distance; higher ones in a request are ignored.
    static let maxDistance = 256
    /// There are only 257 distinct distances, so a longer list is rejected.
    private static let maxDistances = maxDistance + 1
    /// A packet has room for fewer than this number of records.
    private static let maxRecords = 32

    /// Repeated in the response.
    package var requestID: RequestIDV5
    /// The content.
    package var body: Body

    /// A message with these parts.
    package init(requestID: RequestIDV5, _ body: Body) {
        self.requestID = requestID
        self.body = body
    }

    /// The plaintext of the message.
    package var encoded: [UInt8] {
        var writer = RLPWriter(prefix: [type])
        writer.list { list in
            list.write(requestID.bytes)
            switch body {
            case .ping(let seq): list.write(seq)
            case .pong(let seq, let endpoint):
                list.write(seq)
                list.write(endpoint.ip.bytes)
                list.write(endpoint.port)
            case .findNode(let distances): list.list { for distance in distances { $0.write(UInt64(distance)) } }
            case .nodes(let total, let records):
                list.write(total)
                list.list { for record in records { $0.writeRaw(record) } }
            case .talkRequest(let protocolID, let message):
                list.write(protocolID)
                list.write(message)
            case .talkResponse(let message): list.write(message)
            }
        }
        return writer.bytes
    }

    /// Whether a packet of the maximum size has room for the message.
    var fitsPacket: Bool { encoded.count <= PacketV5.maxPlaintextByteCount }

    private var type: UInt8 {
        switch body {
        case .ping: 1
        case .pong: 2
        case .findNode: 3
        case .nodes: 4
        case .talkRequest: 5
        case .talkResponse: 6
        }
    }

    /// Decodes a plaintext. Unlike in discv4, nothing may follow the defined elements (as in go-ethereum).
    package init(_ plaintext: [UInt8]) throws(PacketErrorV5) {
        guard let type = plaintext.first else { throw .malformedMessage(.truncated) }
        guard (1...6).contains(type) else { throw .unknownMessage(type) }
        let id: RequestIDV5?
        do throws(RLPError) {
            var outer = RLPReader(plaintext.dropFirst())
            var list = try outer.readList()
            try outer.expectEnd()
            id = RequestIDV5(try list.readBytes())
            body = try Self.body(type, &list)
            try list.expectEnd()
        } catch {
            throw .malformedMessage(error)
        }
        guard let id else { throw .invalidRequestID }
        requestID = id
    }

    private static func body(_ type: UInt8, _ list: inout RLPReader) throws(RLPError) -> Body {
        switch type {
        case 1: return .ping(recordSeq: try list.read())
        case 2:
            let seq = try list.read(UInt64.self)
            guard let ip = IPAddress(bytes: try list.readBytes()) else { throw .invalidValue }
            return .pong(recordSeq: seq, to: Endpoint(ip: ip, port: try list.read()))
        case 3:
            let distances = try list.readList(limit: maxDistances) { (list) throws(RLPError) in
                Int(clamping: try list.read(UInt64.self))
            }
            return .findNode(distances: distances)
        case 4:
            let total = try list.read(UInt8.self)
            let records = try list.readList(limit: maxRecords) { (list) throws(RLPError) in Array(try list.readRaw()) }
            return .nodes(total: total, records: records)
        case 5: return .talkRequest(protocolID: Array(try list.readBytes()), message: Array(try list.readBytes()))
        default: return .talkResponse(Array(try list.readBytes()))
        }
    }
}
