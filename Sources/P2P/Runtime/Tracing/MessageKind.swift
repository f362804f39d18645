package import StarlingDevP2P

/// One message type of one version of a capability.
package struct MessageKind: Sendable {
    package let capability: CapabilityName
    package let id: UInt8
    /// Unique within the capability.
    package let name: String
    private let type: (any VersionedMessage.Type)?

    /// Returns a capability's message types, in the order of their IDs.
    package static func all(of descriptor: CapabilityDescriptor) -> [MessageKind] {
        var taken: Set<String> = []
        return (0..<descriptor.messageCount).map { id in
            let number: String = (id < 16 ? "0x0" : "0x") + String(id, radix: 16)
            var name: String = descriptor.messageType?.traceName(of: id) ?? number
            while !taken.insert(name).inserted { name += "-" + number }
            return MessageKind(capability: descriptor.name, id: id, name: name, type: descriptor.messageType)
        }
    }

    /// Decodes a payload as the capability does. Returns nil if the capability's host declares no message type.
    package func decode(_ payload: [UInt8]) throws(WireError) -> (any VersionedMessage)? {
        guard let type else { return nil }
        return try type.init(id: id, payload: payload[...], version: capability.version)
    }
}

/// The totals of one message type since the node started. Bytes are those of uncompressed payloads.
package struct MessageTotals: Sendable {
    package let kind: MessageKind
    package var received: UInt64 = 0
    package var receivedBytes: UInt64 = 0
    package var sent: UInt64 = 0
    package var sentBytes: UInt64 = 0
    /// The time that decoding and handling took on the home loop, without the jobs that they started.
    package var handlingNanoseconds: UInt64 = 0
}
