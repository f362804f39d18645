package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingRLP

/// The messages of `reach/1` (docs/specs/reach-1.md).
///
///     0   Wait      [whom]                            the sender wants to be introduced to others
///     1   Find      [id] or []                        asks for an introduction to one node, or to any
///     2   Meet      [key, ip, tcp, udp, relays]       the introduction, which both nodes get
///     3   Reserved  [seconds, bytes]                  the sender would relay to the receiver, within these limits
///     4   Open      [id]                              asks for a circuit to a node
///     5   Opened    [circuit, key]                    the circuit, which both ends get
///     6   Data      [circuit, bytes]
///     7   Credit    [circuit, count]                  so many bytes were taken; as many more may be sent
///     8   Close     [circuit]
package enum ReachMessage: CapabilityMessage, Hashable {
    case wait(Waiting)
    case find(NodeID?)
    case meet(Introduction)
    case reserved(seconds: UInt64, bytes: UInt64)
    case open(NodeID)
    case opened(circuit: UInt64, PublicKey)
    case data(circuit: UInt64, ArraySlice<UInt8>)
    case credit(circuit: UInt64, UInt32)
    case close(circuit: UInt64)

    package static let reservedIDs: UInt8 = 9

    /// The maximum number of bytes in Data.
    static let maxData = 16 << 10
    /// The flow control window: the number of bytes that one end of a circuit may send without receiving Credit.
    static let window = 256 << 10

    package static func traceName(of id: UInt8) -> String? {
        traceName(of: id, in: ["Wait", "Find", "Meet", "Reserved", "Open", "Opened", "Data", "Credit", "Close"])
    }

    package var id: UInt8 {
        switch self {
        case .wait: 0
        case .find: 1
        case .meet: 2
        case .reserved: 3
        case .open: 4
        case .opened: 5
        case .data: 6
        case .credit: 7
        case .close: 8
        }
    }

    /// None may be dropped, and Close must not overtake Data.
    package var uploadClass: UploadClass {
        switch self {
        case .data, .close: .serving
        case .wait, .find, .meet, .reserved, .open, .opened, .credit: .control
        }
    }

    package func encode(into writer: inout RLPWriter) {
        writer.list { list in
            switch self {
            case .wait(let waiting): list.write(waiting.rawValue)
            case .find(let id): if let id { list.write(id) }
            case .meet(let introduction): introduction.encodeFields(to: &list)
            case .reserved(let seconds, let bytes):
                list.write(seconds)
                list.write(bytes)
            case .open(let id): list.write(id)
            case .opened(let circuit, let key):
                list.write(circuit)
                list.write(key)
            case .data(let circuit, let bytes):
                list.write(circuit)
                list.write(bytes)
            case .credit(let circuit, let count):
                list.write(circuit)
                list.write(count)
            case .close(let circuit): list.write(circuit)
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        self = try WireError.decodeList(payload) { (list) throws(RLPError) in try Self.read(id, &list) }
    }

    private static func read(_ id: UInt8, _ list: inout RLPReader) throws(RLPError) -> Self {
        switch id {
        case 0:
            guard let waiting = Waiting(rawValue: try list.read()) else { throw .invalidValue }
            return .wait(waiting)
        case 1: return .find(list.isAtEnd ? nil : try list.read(NodeID.self))
        case 2: return .meet(try Introduction(fieldsFrom: &list))
        case 3: return try .reserved(seconds: list.read(), bytes: list.read())
        case 4: return .open(try list.read())
        case 5: return try .opened(circuit: list.read(), list.read())
        case 6: return try .data(circuit: list.read(), list.readBytes(limit: maxData))
        case 7: return try .credit(circuit: list.read(), list.read())
        default: return .close(circuit: try list.read())
        }
    }
}

/// The introductions that a node accepts.
package enum Waiting: UInt8, Sendable {
    case nobody
    /// Only those requested for its node ID.
    case named
    case anybody
}

/// A node's key and endpoint, as observed by the introducer.
package struct Introduction: Hashable, Sendable {
    let key: PublicKey
    /// The source endpoint of its connection to the introducer.
    let endpoint: Endpoint
    let udpPort: UInt16
    /// Whether the introducer would relay to it.
    let relays: Bool
}

extension Introduction {
    fileprivate func encodeFields(to list: inout RLPWriter) {
        list.write(key)
        list.write(endpoint.ip.bytes)
        list.write(endpoint.port)
        list.write(udpPort)
        list.write(relays)
    }

    fileprivate init(fieldsFrom list: inout RLPReader) throws(RLPError) {
        key = try list.read()
        endpoint = try Endpoint(ip: list.readAddress(), port: list.read())
        udpPort = try list.read()
        relays = try list.read()
    }
}

extension RLPReader {
    mutating func readAddress() throws(RLPError) -> IPAddress {
        guard let ip = IPAddress(bytes: try readBytes()) else { throw .invalidValue }
        return ip
    }
}
