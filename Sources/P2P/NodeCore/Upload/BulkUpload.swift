import StarlingDevP2P
import StarlingSansIO

/// The upload of the node's `SocketProtocol`, which gets the capacity that devp2p leaves unused.
struct BulkUpload: Sendable {
    /// The size of the pending `requestUpload`.
    private var requested: Int?
    /// The bytes that were granted, and so are charged already, but not yet sent.
    private var credit: Int = 0

    /// Charges the budget for an effect, and returns the number of bytes that it sends.
    mutating func charge(_ effect: SocketEffect, to budget: inout UploadBudget, now: Instant) -> Int {
        switch effect {
        case .requestUpload(let bytes):
            requested = max(1, min(bytes, budget.maxResponseBytes))
            return 0
        case .send(_, let bytes), .sendDatagram(let bytes, _):
            let covered = min(credit, bytes.count)
            credit -= covered
            budget.charge(bytes.count - covered, .serving, now: now)
            return bytes.count
        case .listen, .bind, .dial, .close, .fetch, .cancelFetch, .resolve: return 0
        }
    }

    /// When the budget allows the pending request.
    func deadline(_ budget: UploadBudget) -> Instant? { requested.flatMap { budget.sendTime(for: $0, .serving) } }

    /// Grants the pending request if the budget allows it now.
    mutating func grant(from budget: inout UploadBudget, now: Instant) -> Int? {
        guard let bytes = requested, budget.admits(bytes, .serving, now: now) else { return nil }
        budget.charge(bytes, .serving, now: now)
        requested = nil
        if budget.isLimited { credit += bytes }
        return bytes
    }
}
