package import StarlingPrimitives

/// The result of the operator's request to let a validator sign, and what the node knew when it decided.
package struct SigningStatus: Hashable, Sendable {
    /// A peer's unverified claim about its chain.
    package struct Peer: Hashable, Sendable {
        package let key: PublicKey
        /// Nil if the peer hasn't announced the number.
        package let head: UInt64?
        package let isAhead: Bool
    }

    package enum Outcome: String, Sendable {
        case resumed, notWaiting, noRecord, locked, starting, behind, alone

        /// Why the request was refused, with the remedy; nil if the validator may sign.
        package var refusal: String? {
            switch self {
            case .resumed, .notWaiting: nil
            case .noRecord: "this node isn't a validator that records its signed height; choose the validator's node"
            case .locked: SigningStatus.lockWarning
            case .starting: "the node has just started, and still waits for its peers; try again in a few seconds"
            case .behind:
                "a peer has later blocks; try again once the node has them, or ban a peer that doesn't deliver them"
            case .alone:
                "the key may have signed later blocks, and no peer was compared; connect the nodes that may have them, "
                    + "or pass --force if there are none"
            }
        }
    }

    package static let lockWarning: String =
        "another running node uses this validator key, and has locked its signed height, so this one doesn't sign; "
        + "stop this node, or stop the other one and restart this one"

    package let outcome: Outcome
    /// The record before the request; nil for `noRecord`.
    package let signed: SignedHeight?
    package let head: UInt64
    package let peers: [Peer]
}
