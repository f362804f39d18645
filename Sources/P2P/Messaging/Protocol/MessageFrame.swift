public import StarlingDevP2P
public import StarlingRLP

/// A wire message of a `MessageProtocol` (docs/specs/messaging.md). Its content is not public API.
public struct MessageFrame: CapabilityMessage {
    enum Body: Hashable {
        /// Allows the receiver of the frame to send this many more bytes of one-way messages. The first Credit of a
        /// session also announces the sender's highest version, and any raised limit of requests in flight.
        case credit(UInt64, version: UInt64? = nil, maxRequests: UInt32? = nil)
        case message(Envelope)
        case request(id: UInt64, Envelope)
        case response(id: UInt64, HandlerResult)
        case cancel(id: UInt64)
        /// Confirms the arrival of the oldest unacknowledged Data frame, at this many microseconds on the sender's clock.
        case ack(arrival: UInt64? = nil)
        case stream(id: UInt64, StreamFrame)
    }

    /// The frames that share ID 0 with Credit.
    private enum Kind: UInt8 {
        case cancel, ack, open, window, data, finish, reset
    }

    public static let reservedIDs: UInt8 = 4
    /// The version of the wire format.
    static let version: UInt64 = 2
    static let maxReasonBytes: Int = 1024

    let body: Body

    init(_ body: Body) { self.body = body }

    public var id: UInt8 {
        switch body {
        case .credit, .cancel, .ack, .stream: 0
        case .message: 1
        case .request: 2
        case .response: 3
        }
    }

    /// `Control` stands for all frames that share ID 0.
    public static func traceName(of id: UInt8) -> String? {
        traceName(of: id, in: ["Control", "Message", "Request", "Response"])
    }

    public var traceSummary: String? {
        switch body {
        case .credit(let bytes, _, _): "Credit \(bytes)"
        case .message(let envelope): envelope.name
        case .request(let id, let envelope): "\(envelope.name), request \(id)"
        case .response(let id, let result): "\(result.status), request \(id)"
        case .cancel(let id): "Cancel, request \(id)"
        case .ack: "Ack"
        case .stream(let id, .open(let header)): "Open \(header.name), stream \(id)"
        case .stream(let id, .window(let bytes)): "Window \(bytes), stream \(id)"
        case .stream(let id, .data): "Data, stream \(id)"
        case .stream(let id, .finish): "Finish, stream \(id)"
        case .stream(let id, .reset(_, let reason)): "Reset, stream \(id): \(String(decoding: reason, as: UTF8.self))"
        }
    }

    /// Always `control`, because `relay` frames may be dropped. The protocol waits for upload capacity itself.
    public var uploadClass: UploadClass { .control }

    public func encode(into writer: inout RLPWriter) {
        if case .stream(_, .data(let bytes)) = body {
            writer.list(ofAbout: bytes.count + 16) { writeFields(to: &$0) }
        } else {
            writer.list { writeFields(to: &$0) }
        }
        if case .credit(_, let version?, let maxRequests) = body {
            writer.write(version)
            if let maxRequests { writer.write(maxRequests) }
        }
        if case .ack(let arrival?) = body { writer.write(arrival) }
    }

    private func writeFields(to list: inout RLPWriter) {
        func begin(_ kind: Kind, _ id: UInt64?) {
            list.list { $0.write(kind.rawValue) }
            if let id { list.write(id) }
        }
        switch body {
        case .credit(let bytes, _, _): list.write(bytes)
        case .message(let envelope): envelope.write(to: &list)
        case .request(let id, let envelope):
            list.write(id)
            envelope.write(to: &list)
        case .response(let id, let result):
            list.write(id)
            list.write(result.status.rawValue)
            Envelope.write(result.value, to: &list)
        case .cancel(let id): begin(.cancel, id)
        case .ack: begin(.ack, nil)
        case .stream(let id, .open(let header)):
            begin(.open, id)
            header.write(to: &list)
        case .stream(let id, .window(let bytes)):
            begin(.window, id)
            list.write(bytes)
        case .stream(let id, .data(let bytes)):
            begin(.data, id)
            list.write(bytes)
        case .stream(let id, .finish): begin(.finish, id)
        case .stream(let id, .reset(let isBusy, let reason)):
            begin(.reset, id)
            list.write(isBusy)
            list.write(reason)
        }
    }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        do throws(RLPError) {
            var reader = RLPReader(payload)
            var list = try reader.readList()
            switch id {
            case 0 where list.nextIsList == true: body = try Self.readExtension(from: &list, trailer: &reader)
            case 0:
                let version = try? reader.read(UInt64.self)
                body = .credit(
                    try list.read(UInt64.self), version: version,
                    maxRequests: version == nil ? nil : try? reader.read(UInt32.self))
            case 1: body = .message(try Envelope(from: &list))
            case 2: body = .request(id: try list.read(UInt64.self), try Envelope(from: &list))
            default:
                let request = try list.read(UInt64.self)
                guard let status = HandlerResult.Status(rawValue: try list.read(UInt8.self)) else {
                    throw .invalidValue
                }
                body = .response(id: request, HandlerResult(status: status, value: try Envelope.readValue(from: &list)))
            }
            try list.expectEnd()
        } catch {
            throw WireError(error)
        }
    }

    private static func readExtension(from list: inout RLPReader, trailer: inout RLPReader) throws(RLPError) -> Body {
        var tag = try list.readList()
        guard let kind = Kind(rawValue: try tag.read(UInt8.self)) else { throw .invalidValue }
        try tag.expectEnd()
        let id = kind == .ack ? 0 : try list.read(UInt64.self)
        switch kind {
        case .cancel: return .cancel(id: id)
        case .ack: return .ack(arrival: try? trailer.read(UInt64.self))
        case .open:
            let header = try Envelope(from: &list)
            guard header.value.byteCount <= StreamFrame.maxHeaderBytes else {
                throw .tooMany(limit: StreamFrame.maxHeaderBytes)
            }
            return .stream(id: id, .open(header))
        case .window: return .stream(id: id, .window(try list.read(UInt32.self)))
        case .data:
            let bytes = try list.readBytes(limit: StreamFrame.maxDataBytes)
            guard !bytes.isEmpty else { throw .invalidValue }
            return .stream(id: id, .data(bytes))
        case .finish: return .stream(id: id, .finish)
        case .reset:
            let isBusy = try list.read(Bool.self)
            return .stream(id: id, .reset(isBusy: isBusy, reason: Array(try list.readBytes(limit: maxReasonBytes))))
        }
    }
}
