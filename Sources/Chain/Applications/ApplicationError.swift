/// The reason why an application didn't complete a check, transaction or query.
public struct ApplicationError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Sendable {
        case refused
        case outOfGas
        case unavailable
        /// The transaction waits for a later block.
        case postponed
    }

    /// The maximum size of a reason in bytes; a longer one is truncated.
    private static let maxReasonBytes = 256

    package let kind: Kind
    public let description: String

    package init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        description = String(decoding: reason.utf8.prefix(Self.maxReasonBytes), as: UTF8.self)
    }

    /// The transaction or query breaks a rule of the application. All nodes must reach the same verdict.
    public static func refused(_ reason: String) -> ApplicationError { ApplicationError(.refused, reason) }

    /// This node can't get a result right now. It leaves the transaction out of its blocks, doesn't accept a block with
    /// it yet, and penalizes no peer.
    public static func unavailable(_ reason: String) -> ApplicationError { ApplicationError(.unavailable, reason) }

    static let outOfGas = ApplicationError(.outOfGas, "out of gas")
}
