package import StarlingBlocks
package import StarlingEthNode
package import StarlingPrimitives

/// The safe (justified) and the finalized block of a chain.
package struct Checkpoints: Equatable, Sendable {
    package let safe: BlockID
    package let finalized: BlockID

    package init(safe: BlockID, finalized: BlockID) {
        self.safe = safe.number < finalized.number ? finalized : safe
        self.finalized = finalized
    }
}

/// A call of the beacon chain to an execution client. Timestamps select the version of the Engine API method.
package enum BeaconRequest<Body: Sendable>: Sendable {
    /// Reads the latest, safe and finalized blocks.
    case readHead
    case newPayload(Body)
    case forkchoiceUpdated(ForkchoiceState, PayloadAttributes?, timestamp: UInt64)
    /// Fetches the payload that was prepared with these attributes.
    case getPayload(id: String, parent: Hash32, PayloadAttributes)
}

/// The result of a `BeaconRequest`.
package enum BeaconResponse<Body: Sendable>: Sendable {
    case head(BlockID, timestamp: UInt64, Checkpoints)
    case valid(payloadID: String?)
    /// `SYNCING` or `ACCEPTED`.
    case syncing
    case built(Hash32, Body, bytes: Int)
    /// `INVALID`, or an error that blames the request. The beacon chain is honest, so this is a bug of some client.
    case rejected(String)
    /// An internal error of the node, such as a full disk.
    case failed(String)
    case unanswered
}

/// An entry of the beacon chain's log.
package enum BeaconEvent: Equatable, Sendable, CustomStringConvertible {
    case proposed(slot: UInt64, node: String, BlockID, Checkpoints)
    case missed(slot: UInt64, node: String, reason: String)
    case rejected(node: String, String)
    case failed(node: String, String)
    case finalityStalled(at: UInt64)
    case finalityResumed(at: UInt64)

    package var description: String {
        switch self {
        case .proposed(let slot, let node, let block, let checkpoints):
            "slot \(slot): \(node) proposed block \(block.number) \(block.hash), safe \(checkpoints.safe.number), "
                + "finalized \(checkpoints.finalized.number)"
        case .missed(let slot, let node, let reason): "slot \(slot): missed by \(node), \(reason)"
        case .rejected(let node, let why): "\(node) rejected \(why)"
        case .failed(let node, let why): "\(node) failed at \(why)"
        case .finalityStalled(let block):
            "Finality stalled at block \(block): it needs two thirds of the validators, connected and synced."
        case .finalityResumed(let block): "Finality resumed at block \(block)."
        }
    }
}

extension Report.Verdict {
    package static func noRejection(_ first: BeaconEvent?) -> Self {
        safe("no node rejects an Engine API call", first == nil, first?.description ?? "none", "none")
    }
}
