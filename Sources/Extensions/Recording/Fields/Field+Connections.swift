import StarlingDevP2P
import StarlingRLP
import StarlingRLPx

// Connection events and errors.

extension DisconnectReason: Field {}
extension CloseCause.Phase: Field {}

extension ConnectionID: Field {
    func write(to out: FieldWriter) { out.number(rawValue) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        Self(rawValue: try fields.take())
    }
}

extension CapabilityName: Field {
    func write(to out: FieldWriter) { out.put(name).put(version) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(fields.take(), version: fields.take())
    }
}

extension ConnectionEvent: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .identified(let key): out.byte(0).put(key)
        case .ready(let hello):
            out.byte(1).put(hello.clientID).put(hello.p2pVersion).put(hello.listenPort).put(hello.capabilities).put(
                hello.shared)
        case .message(let capability, let id, let payload): out.byte(2).put(capability).byte(id).bytes(payload)
        case .closed(let cause): out.byte(3).put(cause)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .identified(fields.take())
        case 1:
            try .ready(
                PeerHello(
                    clientID: fields.take(), p2pVersion: fields.take(), listenPort: fields.take(),
                    capabilities: fields.take(), shared: fields.take()))
        case 2: try .message(capability: fields.take(), id: fields.byte(), payload: fields.bytes())
        case 3: try .closed(fields.take())
        default: throw MalformedField()
        }
    }
}

extension CloseCause: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .remote(let reason): out.byte(0).put(reason)
        case .local(let reason): out.byte(1).put(reason)
        case .network: out.byte(2)
        case .timeout(let phase): out.byte(3).put(phase)
        case .outputOverflow: out.byte(4)
        case .protocolError(let error): out.byte(5).put(error)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .remote(fields.take(DisconnectReason?.self))
        case 1: try .local(fields.take())
        case 2: .network
        case 3: try .timeout(fields.take())
        case 4: .outputOverflow
        case 5: try .protocolError(fields.take())
        default: throw MalformedField()
        }
    }
}

extension ConnectionError: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .handshake(let error): out.byte(0).put(error)
        case .frame(let error): out.byte(1).put(error)
        case .corruptCompression: out.byte(2)
        case .oversizedMessage(let bytes, let limit): out.byte(3).put(bytes).put(limit)
        case .malformedHello(let error): out.byte(4).put(error)
        case .invalidIdentity: out.byte(5)
        case .helloExpected(let code): out.byte(6).put(code)
        case .codeOutOfRange(let code): out.byte(7).put(code)
        case .pingFlood: out.byte(8)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .handshake(fields.take())
        case 1: try .frame(fields.take())
        case 2: .corruptCompression
        case 3: try .oversizedMessage(bytes: fields.take(), limit: fields.take())
        case 4: try .malformedHello(fields.take())
        case 5: .invalidIdentity
        case 6: try .helloExpected(code: fields.take())
        case 7: try .codeOutOfRange(fields.take())
        case 8: .pingFlood
        default: throw MalformedField()
        }
    }
}

extension RLPxError: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .handshakeSize(let size): out.byte(0).put(size)
        case .undecryptableHandshake: out.byte(1)
        case .malformedHandshake(let error): out.byte(2).put(error)
        case .invalidKey: out.byte(3)
        case .badHeaderMAC: out.byte(4)
        case .badFrameMAC: out.byte(5)
        case .frameTooLarge(let bytes, let limit): out.byte(6).put(bytes).put(limit)
        case .invalidMessageCode: out.byte(7)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .handshakeSize(fields.take())
        case 1: .undecryptableHandshake
        case 2: try .malformedHandshake(fields.take())
        case 3: .invalidKey
        case 4: .badHeaderMAC
        case 5: .badFrameMAC
        case 6: try .frameTooLarge(bytes: fields.take(), limit: fields.take())
        case 7: .invalidMessageCode
        default: throw MalformedField()
        }
    }
}

extension RLPError: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .truncated: out.byte(0)
        case .nonCanonicalLength: out.byte(1)
        case .nonCanonicalInteger: out.byte(2)
        case .integerOverflow: out.byte(3)
        case .expectedString: out.byte(4)
        case .expectedList: out.byte(5)
        case .wrongLength(let expected, let found): out.byte(6).put(expected).put(found)
        case .trailingBytes: out.byte(7)
        case .tooDeep: out.byte(8)
        case .tooMany(let limit): out.byte(9).put(limit)
        case .invalidValue: out.byte(10)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: .truncated
        case 1: .nonCanonicalLength
        case 2: .nonCanonicalInteger
        case 3: .integerOverflow
        case 4: .expectedString
        case 5: .expectedList
        case 6: try .wrongLength(expected: fields.take(), found: fields.take())
        case 7: .trailingBytes
        case 8: .tooDeep
        case 9: try .tooMany(limit: fields.take())
        case 10: .invalidValue
        default: throw MalformedField()
        }
    }
}
