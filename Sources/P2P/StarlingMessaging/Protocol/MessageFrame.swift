public import DevP2P
public import RLP

/// A wire message of a `MessageProtocol` (docs/specs/messaging.md). Its content is not public API.
public struct MessageFrame: CapabilityMessage {
    enum Body: Hashable {
        /// Allows the receiver of the frame to send this many more bytes of one-way messages.
        case credit(UInt64)
        case message(Envelope)
        case request(id: UInt64, Envelope)
        case response(id: UInt64, Status, payload: [UInt8])
    }

    enum Status: UInt8 {
        case success, unsupported, busy, rejected
    }

    public static let reservedIDs: UInt8 = 4

    let body: Body

    init(_ body: Body) { self.body = body }

    public var id: UInt8 {
        switch body {
        case .credit: 0
        case .message: 1
        case .request: 2
        case .response: 3
        }
    }

    public var uploadClass: UploadClass {
        switch body {
        // The class `relay` may drop a message, and its credit with it. So the sender waits for upload capacity itself.
        case .credit, .request, .message: .control
        case .response: .serving
        }
    }

    public func encode(into writer: inout RLPWriter) {
        writer.list { list in
            switch body {
            case .credit(let bytes): list.write(bytes)
            case .message(let envelope): envelope.write(to: &list)
            case .request(let id, let envelope):
                list.write(id)
                envelope.write(to: &list)
            case .response(let id, let status, let payload):
                list.write(id)
                list.write(status.rawValue)
                list.write(payload)
            }
        }
    }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        body = try WireError.decodeList(payload) { (list) throws(RLPError) in
            switch id {
            case 0: return .credit(try list.read(UInt64.self))
            case 1: return .message(try Envelope(&list))
            case 2: return .request(id: try list.read(UInt64.self), try Envelope(&list))
            default:
                let request: UInt64 = try list.read(UInt64.self)
                guard let status = Status(rawValue: try list.read(UInt8.self)) else { throw .invalidValue }
                let payload: ArraySlice<UInt8> = try list.readBytes(limit: MessageProtocol.maxMessageBytes)
                return .response(id: request, status, payload: Array(payload))
            }
        }
    }
}
