/// Why an application hasn't done what it was asked.
public struct ApplicationError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Sendable {
        case refused
        case outOfGas
        case unavailable
        /// The transaction waits for a later block.
        case postponed
    }

    /// The maximum size of a reason in bytes; the rest is cut off.
    private static let maxReasonBytes = 256

    package let kind: Kind
    public let description: String

    package init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        description = String(decoding: reason.utf8.prefix(Self.maxReasonBytes), as: UTF8.self)
    }

    /// The transaction or query breaks a rule of the application. All nodes must say so.
    public static func refused(_ reason: String) -> ApplicationError { ApplicationError(.refused, reason) }

    /// This node can't tell now. The transaction stays out of its blocks, a block with it isn't accepted yet, and nobody is blamed.
    public static func unavailable(_ reason: String) -> ApplicationError { ApplicationError(.unavailable, reason) }

    static let outOfGas = ApplicationError(.outOfGas, "out of gas")
}
