package import StarlingDevP2P

/// A version of the `eth` protocol.
package enum EthVersion: UInt64, CaseIterable, Comparable, Sendable {
    /// EIP-5793: announcements carry type and size. Spoken by older go-ethereum, besu and others.
    case eth68 = 68
    /// EIP-7642: Status and BlockRangeUpdate with the range of blocks, receipts without bloom.
    case eth69 = 69
    /// EIP-7975: a block's receipts may be split across responses.
    case eth70 = 70
    /// EIP-8159: block access lists (EIP-7928).
    case eth71 = 71
    /// EIP-8070: blob transactions are sent without their blobs, which are fetched separately as cells.
    case eth72 = 72

    /// The version negotiated with a peer of the `eth` capability.
    package init(of peer: Peer) { self = EthVersion(rawValue: peer.version) ?? .newest }

    /// The newest version implemented.
    package static let newest = EthVersion.eth72

    /// The versions that a node offers, ascending.
    ///
    /// - Parameter withCells: whether the node can check blobs and compute their cells. Otherwise it couldn't serve the
    ///   versions that have them.
    package static func offered(withCells: Bool = false) -> [EthVersion] {
        allCases.filter { withCells || !$0.hasCells }
    }

    /// The number in Hello and Status, for example 69.
    package var number: UInt64 { rawValue }

    /// The capability's name and version, as in Hello.
    package var name: CapabilityName { CapabilityName("eth", version: number) }

    /// The number of message ids that it reserves.
    package var messageCount: UInt8 {
        switch self {
        case .eth68: 17
        case .eth69, .eth70: 18
        case .eth71: 20
        case .eth72: 22
        }
    }

    /// The encoding of receipts in its Receipts message.
    package var receiptForm: ReceiptForm { self < .eth69 ? .withBloom : .withoutBloom }

    /// Whether GetReceipts and Receipts can ask for and carry a part of a block's receipts.
    package var hasPartialReceipts: Bool { self >= .eth70 }

    /// Whether there are messages for access lists.
    package var hasAccessLists: Bool { self >= .eth71 }

    /// Whether blobs are announced and fetched as cells.
    package var hasCells: Bool { self >= .eth72 }

    /// Whether peers announce their block range in Status and BlockRangeUpdate. In eth/68 they announce their head with
    /// NewBlock and NewBlockHashes instead.
    package var hasBlockRange: Bool { self >= .eth69 }

    /// The limits on messages received and not yet handled.
    package static var limits: IngressLimits {
        IngressLimits(
            maxMessageBytes: EthLimits.maxMessageBytes, maxBufferedBytes: IngressLimits.standard.maxBufferedBytes,
            maxBufferedMessages: IngressLimits.standard.maxBufferedMessages)
    }

    /// The descriptor with which connections negotiate the version.
    package var descriptor: CapabilityDescriptor {
        CapabilityDescriptor(name: name, messageCount: messageCount, limits: Self.limits)
    }

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
