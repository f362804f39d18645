import StarlingBitTorrent
import StarlingDevP2P
import StarlingEthNode
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives

/// A host of the recorded node.
indirect enum RecordedHost: Field {
    case chain(RecordedChain)
    /// A capability that an external plugin serves. The plugin's commands are recorded as inputs.
    case sidecar(CapabilityName, messageCount: UInt8)
    /// A custom host, whose code and settings the replaying binary must provide.
    case own([CapabilityName])
    case content(ContentProtocol)

    init(_ host: any HostConfiguration) throws(RecordingError) {
        switch host {
        case let chain as EthConfiguration: self = .chain(try RecordedChain(chain))
        case let relay as CapabilityConfiguration<Relay<RawMessage>> where relay.capability.attachment == nil:
            self = .sidecar(relay.capability.descriptor.name, messageCount: relay.capability.descriptor.messageCount)
        case let sockets as SocketHostConfiguration<ContentProtocol>: self = .content(sockets.hosted)
        default: self = .own(host.capabilities)
        }
    }

    func write(to out: FieldWriter) {
        switch self {
        case .chain(let chain):
            out.byte(5).put(chain).put(chain.allowedSenders).put(chain.pool.retainsBlobs)
        case .sidecar(let name, let count): out.byte(1).put(name).byte(count)
        case .own(let names): out.byte(2).put(names)
        case .content(let hosted): out.byte(3).put(hosted)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: return try .chain(fields.take())
        case 1: return try .sidecar(fields.take(), messageCount: fields.byte())
        case 2: return try .own(fields.take())
        case 3: return try .content(fields.take())
        case 4:
            var chain = try fields.take(RecordedChain.self)
            chain.allowedSenders = try fields.take([Address].self)
            return .chain(chain)
        case 5:
            var chain = try fields.take(RecordedChain.self)
            chain.allowedSenders = try fields.take([Address]?.self)
            chain.pool.retainsBlobs = try fields.take(Bool.self)
            return .chain(chain)
        default: throw MalformedField()
        }
    }
}
