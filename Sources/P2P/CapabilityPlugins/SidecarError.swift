/// An error caused by an external plugin. The node sends the plugin its description and closes the connection.
package enum SidecarError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A frame whose length prefix is 0, so it lacks even the type byte.
    case emptyFrame
    /// A frame whose length prefix exceeds the limit. Both values are in bytes.
    case oversizedFrame(bytes: Int, limit: Int)
    /// A frame whose type byte is not a request of the sidecar protocol.
    case unknownFrame(type: UInt8)
    /// A frame that ends before its last field, or continues after it.
    case malformedFrame(type: UInt8)
    /// The first frame wasn't attach, or a later one was.
    case outOfOrder
    /// The attach frame requests a protocol version other than `SidecarSession.version`.
    case unsupportedVersion(UInt8)
    /// The socket serves another capability, of this name.
    case otherCapability(String)
    /// Another plugin is already serving the socket's capability.
    case alreadyAttached
    /// A message id that is not below `count`, the number of ids that the capability reserves.
    case unknownMessageID(UInt8, count: UInt8)
    /// A message payload that is not exactly one canonical RLP item.
    case payloadIsNotRLP
    /// A payload larger than the capability's `IngressLimits.maxMessageBytes`, or a topic message larger than 1 MiB.
    case oversizedPayload(bytes: Int, limit: Int)
    /// A reported offence whose name is not a raw value of `Offence`.
    case unknownOffence(String)
    /// A credited merit whose name is not a raw value of `Merit`.
    case unknownMerit(String)
    /// A disconnect code that is not a raw value of `DisconnectReason`.
    case unknownReason(UInt8)

    package var description: String {
        switch self {
        case .emptyFrame: "a frame of length 0"
        case .oversizedFrame(let bytes, let limit): "a frame of \(bytes) bytes; at most \(limit) are allowed"
        case .unknownFrame(let type): "an unknown frame type \(type)"
        case .malformedFrame(let type): "a frame of type \(type) that ends too early or too late"
        case .outOfOrder: "attach must come first, and once"
        case .unsupportedVersion(let version): "version \(version) of this protocol isn't spoken here; 1 is"
        case .otherCapability(let name): "this socket is for \(name)"
        case .alreadyAttached: "another program is attached"
        case .unknownMessageID(let id, let count): "message id \(id), and the capability reserves \(count)"
        case .payloadIsNotRLP: "a payload that isn't exactly one RLP item"
        case .oversizedPayload(let bytes, let limit): "a payload of \(bytes) bytes; at most \(limit) are allowed"
        case .unknownOffence(let name): "no offence is called '\(name)'"
        case .unknownMerit(let name): "no merit is called '\(name)'"
        case .unknownReason(let code): "no reason for a disconnect has the number \(code)"
        }
    }
}
